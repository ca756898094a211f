package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func adviseCommand(out *display.Output) *cobra.Command {
	var s source
	var p period
	c := &cobra.Command{
		Use:   "advise [GROUP]",
		Short: "Recommend settings that would have avoided the costliest rebalances",
		Long: `advise lists the current problems of one group or of all groups, each with its fix. It then analyzes the
recorded rebalances, and lists the causes that a configuration change can address, each with the evidence, the setting
and its trade-off. Causes that paused partitions for the longest time come first. Text output shows 10 settings; -o wide
shows all of them.

` + sourceHelp,
		Example: `  kraftside advise
  kraftside advise checkout --since 7d -o json`,
		Args: takes(0, 1, "specify at most one group"),
		RunE: func(c *cobra.Command, args []string) error { return advise(c, out, &s, &p, args) },
	}
	p.addFlag(c, "rebalances", "default: all recorded")
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

func advise(c *cobra.Command, out *display.Output, s *source, p *period, args []string) error {
	if err := p.read("advise", out); err != nil {
		return err
	}
	a, err := s.openForGroups(out)
	if err != nil {
		return err
	}
	group := ""
	if len(args) > 0 {
		group = a.groupID(c.Context(), args[0])
		args = []string{group}
	}
	problems, err := currentProblems(c.Context(), a, args)
	if err != nil {
		return a.failed(err)
	}
	got, err := queryPeriod(a, out, p, func(since time.Time) (*api.Groups[api.GroupAdvice], error) {
		return a.Advice(c.Context(), since, group)
	})
	if err != nil {
		return a.failed(err)
	}
	advice := answer.NewAdvice(got.Groups, p.text(out), a.scope(&got.Completeness))
	advice.SetFindings(problems)
	if err := a.addCoverage(c.Context(), &advice.Scope, p.from(a.now(out)), group, false); err != nil {
		return a.failed(err)
	}
	return a.print(out, advice, advice.Text)
}

// currentProblems returns the findings that need attention, in the group that args names or else in the whole cluster.
func currentProblems(ctx context.Context, a querier, args []string) (problems []api.GroupFinding, err error) {
	if len(args) == 0 {
		status, err := a.Status(ctx)
		if err != nil || status.Attention == nil {
			return nil, err
		}
		return status.Attention.Groups, nil
	}
	g, err := a.Group(ctx, args[0])
	if err != nil || g.Diagnosis == nil {
		return nil, err
	}
	for _, f := range g.Diagnosis.Findings {
		if f.Severity != "info" {
			problems = append(problems, api.GroupFinding{Group: g.Group, Finding: f})
		}
	}
	return problems, nil
}
