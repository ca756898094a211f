package command

import (
	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli/check"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/text/display"
)

func checkCommand(out *display.Output) *cobra.Command {
	var log string
	c := &cobra.Command{
		Use:   "check FILE|DIR…",
		Short: "Verify that log files are intact and can be replayed",
		Long: `check validates the checksums, offsets, epochs and records of log files. It replays the metadata log into a
metadata image and compares the image with each snapshot. It replays groups the way a coordinator loads them, and
reports any record that the coordinator would reject as an anomaly.

` + filesHelp + `

Exit code 5 means that corruption was found. Otherwise, exit code 1 means that something could not be checked, such as a
record from a newer Kafka version. Group anomalies alone do not affect the exit code.`,
		Example: `  kraftside check /var/lib/kafka`,
		Args:    takes(1, -1, "specify at least one file or directory"),
		RunE: func(_ *cobra.Command, paths []string) error {
			kind, err := logfile.ParseLog(log)
			if err != nil {
				return err
			}
			report, err := check.Run(out, paths, kind)
			if err != nil {
				return err
			}
			if err := out.Print(report, report.Text); err != nil {
				return err
			}
			return report.Err()
		},
	}
	logFlag(c, &log)
	c.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveDefault)
	return c
}
