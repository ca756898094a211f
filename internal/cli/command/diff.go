package command

import (
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/imagediff"
	"github.com/kraftside/kraftside/internal/text/display"
)

func diffCommand(out *display.Output) *cobra.Command {
	var exitCode bool
	c := &cobra.Command{
		Use:   "diff A B",
		Short: "Show what changed between two states of the cluster metadata",
		Long: `diff compares two states of a cluster's metadata. A and B can each be:

  FILE          a metadata snapshot (*.checkpoint)
  DIR@OFFSET    the state after the record at OFFSET; DIR is __cluster_metadata-0 or a copy of its files
  DIR           the state at the end of the log in DIR; the last records may be uncommitted

For credentials and sensitive configuration values, diff reports only that they changed.`,
		Example: `  kraftside diff __cluster_metadata-0@12000 __cluster_metadata-0
  kraftside diff --exit-code before.checkpoint after.checkpoint`,
		Args: takes(2, 2, "specify two states to compare, A and B"),
		RunE: func(_ *cobra.Command, args []string) error {
			from, err := imagediff.Load(out, args[0])
			if err != nil {
				return err
			}
			to, err := imagediff.Load(out, args[1])
			if err != nil {
				return err
			}
			report := imagediff.Compare(from, to)
			if err := out.Print(report, report.Text); err != nil {
				return err
			}
			return cli.FoundIf(exitCode && len(report.Changes) > 0)
		},
	}
	c.Flags().BoolVar(&exitCode, "exit-code", false, "exit with code 3 if there are differences")
	c.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveDefault)
	return c
}
