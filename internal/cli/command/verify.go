package command

import (
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/topichash"
)

func verifyCommand(out *display.Output) *cobra.Command {
	var s source
	var failOn string
	c := &cobra.Command{
		Use:   "verify",
		Short: "Verify the coordinators' stored hashes against the metadata log",
		Long: `verify compares the metadata hash that the coordinator stored for each group with the hash computed from the
metadata log. For each mismatch, it explains what the mismatch means and what will resolve it.

The result for a group is its verdict, which kraftside help concepts defines. Exit code 3 means that a group has one of
the verdicts in --fail-on. An empty list disables this exit code.

` + sourceHelp,
		Example: `  kraftside verify
  kraftside verify --fail-on drift,stale -o json`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			fatal, err := parseFailOn(failOn)
			if err != nil {
				return err
			}
			a, err := s.openForGroups(out)
			if err != nil {
				return err
			}
			list, err := a.Verify(c.Context())
			if err != nil {
				return err
			}
			status, err := a.Status(c.Context())
			if err != nil {
				return err
			}
			v := answer.NewVerify(list.Groups, merge.TotalCounts(status).Verdicts, a.scope(&list.Completeness))
			return a.print(out, v, v.Text, cli.FoundIf(v.Has(fatal)))
		},
	}
	c.Flags().StringVar(&failOn, "fail-on", string(topichash.Drift),
		"exit with code 3 if any group has one of these comma-separated `VERDICTS`")
	s.addFlags(c)
	return c
}

// parseFailOn parses the value of --fail-on. An empty value selects no verdicts.
func parseFailOn(text string) ([]topichash.Verdict, error) {
	f, err := groupfilter.ParseFilter(text, "", "", "")
	if err != nil {
		return nil, cli.Errorf(cli.BadUsage, "verify: --fail-on: %w", err)
	}
	for _, v := range f.Verdicts {
		if v == topichash.Match || v == topichash.None {
			return nil, cli.Errorf(cli.BadUsage,
				"verify: --fail-on: %s is not a failure; expected one or more of drift, stale, pending and unknown", v)
		}
	}
	return f.Verdicts, nil
}
