package command

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func incidentsCommand(out *display.Output) *cobra.Command {
	var s source
	var p period
	c := &cobra.Command{
		Use:   "incidents [GROUP]",
		Short: "List ongoing and past incidents",
		Long: `incidents lists the incidents that were open at any time in a period, for the cluster, its brokers and all groups, or for
one group. The groups that a broker outage held up are part of its incident, and are listed only with -o wide. Ongoing incidents
come first, and critical incidents precede warnings. -o wide adds each incident's ID, summary and impact.

For the evidence, run kraftside explain GROUP, with --at if the incident has ended.

` + sourceHelp,
		Example: `  kraftside incidents
  kraftside incidents payments --since 7d
  kraftside incidents --since 22:00 --until 06:00`,
		Args: takes(0, 1, "specify at most one group"),
		RunE: func(c *cobra.Command, args []string) error {
			if p.readsFiles = s.isFiles(); !p.readsFiles {
				p.orLastDay()
			}
			if err := p.read("incidents", out); err != nil {
				return err
			}
			if len(args) == 1 {
				s.onlyGroup = args[0]
			}
			a, err := s.openFor(out, len(args) > 0)
			if err != nil {
				return err
			}
			which := ask.Incidents{AllSubjects: true}
			if len(args) == 1 {
				which.Group = new(a.groupID(c.Context(), args[0]))
			}
			list, err := listIncidents(c.Context(), out, a, &p, which)
			if err != nil {
				return a.failed(err)
			}
			return a.print(out, list, list.Text)
		},
	}
	p.addFlag(c, "incidents", "default: "+lastDay+", or everything when reading files")
	p.addUntil(c)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

func listIncidents(
	ctx context.Context, out *display.Output, a *openSource, p *period, which ask.Incidents,
) (*answer.IncidentList, error) {
	got, err := queryPeriod(a, out, p, func(since time.Time) (*api.IncidentList, error) {
		which.Since = since
		return a.IncidentList(ctx, which)
	})
	if err != nil {
		return nil, err
	}
	group := ""
	if which.Group != nil {
		if group = *which.Group; len(got.Incidents) == 0 {
			if err := a.checkGroup(ctx, group); err != nil {
				return nil, err
			}
		}
	}
	if until := apiTime(p.until.time(a.now(out))); p.isPast() {
		got.Incidents = slices.DeleteFunc(got.Incidents, func(i api.Incident) bool { return i.Start > until })
	}
	list := answer.NewIncidentList(got.Incidents, p.text(out), a.scope(&got.Completeness))
	coverage, err := a.Coverage(ctx, group)
	if err != nil {
		return nil, err
	}
	list.CompleteSince, list.WatchedSince, list.From = coverage.RebalancesSince, coverage.WatchedSince, which.Since
	return list, nil
}

// checkGroup returns a NotFound error if the group neither exists nor has any recorded rebalances or incidents.
func (a *openSource) checkGroup(ctx context.Context, group string) error {
	_, err := a.Rebalances(ctx, group, ask.Rebalances{Epoch: -1, Last: 1})
	if cli.ExitCode(err) != cli.NotFound {
		return nil // the result already lists any sidecar that failed
	}
	if earlier, other := a.Incidents(ctx, ask.Incidents{Group: &group}); other != nil || len(earlier) > 0 {
		return other
	}
	return err
}
