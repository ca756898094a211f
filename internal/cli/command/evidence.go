package command

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
)

// evidenceFlags has the flags of explain that select a subject, a period and logs.
type evidenceFlags struct {
	explainFlags
	incident string
}

func evidenceCommand(out *display.Output) *cobra.Command {
	var s source
	var flags evidenceFlags
	c := &cobra.Command{
		Use:   "evidence [GROUP | --broker ID | --topic NAME]",
		Short: "Show what differs from normal, for you or your assistant to interpret",
		Long: `evidence lists the problems of the cluster or of one subject, each with the changes, signals and log lines that best match
its onset and its scope. It ends with what is normal, and what could not be seen. It has at most 1,000 words, and no suspects.

With --at, --until or --incident, it shows what the incidents of that time have kept.

--client-log, --broker-log and --pods add logs and pods, which are read on this machine. For the whole cluster, name an application's
file after its group or its topic, so that its lines are listed with that problem.

` + sourceHelp,
		Example: `  kraftside evidence
  kraftside evidence payments --pods
  kraftside evidence --broker 3 --at 03:10
  kraftside evidence --client-log logs/ | llm "What is the most likely cause?"`,
		Args: cobra.ArbitraryArgs, // the shell may have expanded a pattern
		RunE: func(c *cobra.Command, args []string) error { return flags.run(c, out, &s, args) },
	}
	flags.subject.addFlags(c, "show the evidence about")
	flags.addFlag(c, "events", "default: 15 minutes before --until")
	flags.addUntil(c)
	flags.addAt(c, "show the 15 minutes on each side of `TIME`")
	c.Flags().StringVar(&flags.incident, "incident", "", "show the subject's incident with this `ID`, as in a notification")
	c.MarkFlagsMutuallyExclusive("incident", "at")
	c.MarkFlagsMutuallyExclusive("incident", "since")
	c.MarkFlagsMutuallyExclusive("incident", "until")
	flags.brokerLog.addFlags(c)
	flags.pods.addFlags(c, &s, true)
	flags.clientLog.addFlags(c, true)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

func (f *evidenceFlags) run(c *cobra.Command, out *display.Output, s *source, args []string) (err error) {
	id, args := subject.OfCluster(), f.takeFiles(args)
	switch {
	case f.subject.isGiven(c):
		if id, err = f.subject.selected(c, args); err != nil {
			return err
		}
	case len(args) > 1:
		return cli.Errorf(cli.BadUsage, "evidence: specify at most one group")
	case len(args) == 1:
		id, s.onlyGroup = subject.OfGroup(args[0]), args[0]
	}
	switch {
	case f.incident != "" && len(args) == 0 && !f.subject.isGiven(c):
		return cli.Errorf(cli.BadUsage, "evidence: --incident requires the incident's GROUP, or --broker, --topic or --cluster")
	case slices.Contains(f.clientLog.paths, "-") && slices.Contains(f.brokerLog.paths, "-"):
		return cli.Errorf(cli.BadUsage, "evidence: only one of --client-log and --broker-log can read standard input")
	case c.Flags().Changed("workload") && !id.IsGroup() && id.Kind != subject.Topic:
		return cli.Errorf(cli.BadUsage, "evidence: --workload applies only to a group or a topic")
	}
	f.readsFiles = s.isFiles()
	if err := cmp.Or(f.pods.check(c), f.clientLog.check(c), f.brokerLog.check(), f.read("evidence", out)); err != nil {
		return err
	}
	a, err := s.openFor(out, id.IsGroup())
	if err != nil {
		return err
	}
	e, err := f.query(c, out, a, id)
	if err == nil && f.readsLogs() {
		err = f.addLocalEvidence(c, out, a, e)
	}
	if err != nil {
		return a.failed(err)
	}
	e.Finish(a.unreadLogs, a.clock(out))
	return a.print(out, e, e.Text)
}

// takeFiles adds the arguments into which the shell has expanded a pattern to the logs of the same directory, and returns the others.
func (f *evidenceFlags) takeFiles(args []string) []string {
	return slices.DeleteFunc(args, func(arg string) bool {
		if info, err := os.Stat(arg); err != nil || !info.Mode().IsRegular() {
			return false
		}
		for _, paths := range []*[]string{&f.clientLog.paths, &f.brokerLog.paths} {
			if slices.ContainsFunc(*paths, func(path string) bool { return isSibling(arg, path) && filepath.Dir(path) == filepath.Dir(arg) }) {
				*paths = append(*paths, arg)
				return true
			}
		}
		return false
	})
}

func (f *evidenceFlags) query(c *cobra.Command, out *display.Output, a *openSource, id subject.ID) (*answer.Evidence, error) {
	ctx := c.Context()
	if f.isPast() || f.since.text != "" {
		if _, err := a.Coverage(ctx, ""); err != nil { // the demo reveals its time in its first response
			return nil, err
		}
	}
	if err := f.anchor(a, out); err != nil {
		return nil, err
	}
	which := f.past(a.now(out))
	which.Subject, which.Incident = id, f.incident
	if id.IsGroup() {
		which.Group = new(a.groupID(ctx, id.Name))
	}
	e, err := a.Evidence(ctx, which, a.now(out).In(cmp.Or(out.Clock.Zone, time.UTC)))
	switch id.Kind {
	case subject.Group:
		err = a.suggestTopic(ctx, err, id.Name)
	case subject.Topic:
		err = a.suggest(ctx, err, topicNames, id.Name)
	}
	if err != nil {
		return nil, err
	}
	return &answer.Evidence{EvidenceReport: *e, Scope: a.scope(&e.Completeness)}, nil
}
