package command

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// groupOrders maps the values of --sort to their implementations.
var groupOrders = map[string]func(*answer.Groups){
	"name":     func(*answer.Groups) {}, // the order in which every source lists them
	"lag":      (*answer.Groups).SortByLag,
	"severity": (*answer.Groups).SortBySeverity,
}

func groupsCommand(out *display.Output) *cobra.Command {
	var s source
	var q ask.Query
	var scheme *string
	var order string
	var severities, kinds, labels []string
	c := &cobra.Command{
		Use:   "groups [GROUP]",
		Short: "List groups with their health and lag, or describe one",
		Long: `groups lists the cluster's classic, consumer, share and streams groups, worst first. Consumer lag is the age of the
oldest message that the group has not committed, and is not available from files. -o wide adds the message count, the
epoch, the coordinator and the hash verdict of kraftside verify: match, pending, stale, unknown, none or drift.

Given a GROUP, it shows the members' assignments, each partition's lag, whether the group is catching up, the hashes,
and the verdict's meaning.

A group must match every filter. --severity selects by a group's most severe finding, and --kind by any of its findings.
Labels come from groups.rules.

` + sourceHelp,
		Example: `  kraftside groups --sort lag
  kraftside groups --topic orders
  kraftside groups --severity critical,warning --label team=payments
  kraftside groups payments --server http://broker-1:9464`,
		Args: takes(0, 1, "specify at most one group"),
		RunE: func(c *cobra.Command, args []string) error {
			q.Severity, q.Label = strings.Join(severities, ","), strings.Join(labels, ",")
			q.Kind = kindIdentifiers(kinds)
			if len(args) == 1 && q != (ask.Query{}) {
				return cli.Errorf(cli.BadUsage, "groups: --verdict, --type, --state, --match, --topic, --severity, --kind and "+
					"--label filter the list and cannot be combined with a group ID")
			}
			if _, err := groupfilter.ParseFilter(q.Verdict, q.Type, q.State, q.Match); err != nil {
				return cli.Errorf(cli.BadUsage, "groups: --%w", err)
			}
			if _, err := groupfilter.ParseSelector(q.Severity, q.Kind, q.Label); err != nil {
				return cli.Errorf(cli.BadUsage, "groups: --%w", err)
			}
			if order == "" && out.IsText() && len(args) == 0 {
				order = "severity"
			}
			sort, known := groupOrders[strings.ToLower(cmp.Or(order, "name"))]
			if !known {
				return cli.Errorf(cli.BadUsage, "groups: --sort: unknown sort order %s; expected name, lag or severity",
					humanize.Name(order))
			}
			form, err := parseScheme(c, *scheme)
			if err == nil && form == topichash.KIP && len(args) == 0 {
				err = cli.Errorf(cli.BadUsage, "groups: --scheme kip applies to a single group; specify a group ID")
			}
			if err != nil {
				return err
			}
			if len(args) == 1 {
				s.onlyGroup = args[0]
			}
			a, err := s.openForGroups(out)
			if err != nil {
				return err
			}
			if len(args) == 1 {
				return showGroup(c, out, a, a.groupID(c.Context(), args[0]), form, sort)
			}
			list, err := a.Groups(c.Context(), q)
			if err != nil {
				return err
			}
			if q.Topic != "" && len(list.Groups) == 0 {
				if _, err := a.Topic(c.Context(), q.Topic); cli.ExitCode(err) == cli.NotFound {
					return err
				}
			}
			groups := &answer.Groups{Groups: list.Groups, Scope: a.scope(&list.Completeness), ShowsVerdict: q.Verdict != ""}
			groups.Topic = q.Topic
			sort(groups)
			return a.print(out, groups, groups.Text)
		},
	}
	f := c.Flags()
	f.StringVar(&q.Verdict, "verdict", "", "filter by these comma-separated `VERDICTS`")
	f.StringVar(&q.Type, "type", "", "filter by these group `TYPES`: classic, consumer, share, streams")
	f.StringVar(&q.State, "state", "", "filter by these group `STATES`, such as Stable or Empty")
	f.StringVar(&q.Match, "match", "", "filter by a `REGEX` (RE2) that matches any part of the group ID")
	f.StringVar(&q.Topic, "topic", "", "filter by a `TOPIC` that a group subscribes to or has offsets in")
	f.StringArrayVar(&severities, "severity", nil, "filter by these `SEVERITIES`: critical, warning, info")
	f.StringArrayVar(&kinds, "kind", nil, "filter by these `KINDS` of findings, such as stalled or crashLoop")
	f.StringArrayVar(&labels, "label", nil,
		"filter by the label `NAME=VALUE`; can be repeated, and an empty value selects groups without the label")
	f.StringVar(&order, "sort", "", "sort `ORDER` for groups, or for one group's partitions: name, lag (highest first) or "+
		"severity (default: severity for a list in text output, otherwise name)")
	_ = c.RegisterFlagCompletionFunc("sort",
		cobra.FixedCompletions([]string{"name", "lag", "severity"}, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	scheme = addScheme(c)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

func showGroup(
	c *cobra.Command, out *display.Output, a *openSource, id string, scheme topichash.Scheme, sort func(*answer.Groups),
) error {
	g, err := a.Group(c.Context(), id)
	if err != nil {
		return a.failed(err)
	}
	one := &answer.Groups{Groups: []api.Group{*g}, Scope: a.scope(&api.Completeness{NotCurrent: g.NotCurrent}),
		Scheme: scheme}
	sort(one)
	return a.print(out, one, one.Details)
}

// kindIdentifiers returns the values of --kind as a list of identifiers. A user may type them as the output prints them.
func kindIdentifiers(values []string) string {
	kinds := strings.Split(strings.Join(values, ","), ",")
	for i := range kinds {
		kinds[i] = answer.KindOf(kinds[i])
	}
	return strings.Join(kinds, ",")
}
