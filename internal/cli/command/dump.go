package command

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/dump"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
)

const filesHelp = `FILE is a log segment (*.log) or a metadata snapshot (*.checkpoint). DIR is a partition directory such as
__cluster_metadata-0 or __consumer_offsets-7, any directory that contains segments or snapshots, or a log directory
from log.dirs.`

func dumpCommand(out *display.Output) *cobra.Command {
	var log string
	var from, to int64
	var secrets bool
	c := &cobra.Command{
		Use:   "dump FILE|DIR…",
		Short: "Decode metadata segments, snapshots and coordinator logs",
		Long: `dump prints the records in the metadata log, its snapshots, and the group, transaction and share coordinator
logs. With -o json it prints one line per record, with the same fields as Kafka's dump tool.

` + filesHelp + `

Secrets are redacted unless --show-secrets is set. A corrupt file is printed up to the corruption, and the command exits
with code 5.`,
		Example: `  kraftside dump /var/lib/kafka/__cluster_metadata-0
  kraftside dump --from 12000 -o json __consumer_offsets-7 | jq .key`,
		Args: takes(1, -1, "specify at least one file or directory"),
		RunE: func(_ *cobra.Command, paths []string) error {
			kind, err := logfile.ParseLog(log)
			if err != nil {
				return err
			}
			if to >= 0 && to < from {
				return cli.Errorf(cli.BadUsage, "dump: --to %d is less than --from %d", to, from)
			}
			return dump.Run(out, paths,
				dump.Options{Log: kind, ShowSecrets: secrets, From: kafka.Offset(from), To: kafka.Offset(to)})
		},
	}
	f := c.Flags()
	f.SortFlags = false
	logFlag(c, &log)
	f.Int64Var(&from, "from", 0, "first `OFFSET` to print; skips snapshots")
	f.Int64Var(&to, "to", -1, "last `OFFSET` to print, or -1 for no limit; skips snapshots")
	f.BoolVar(&secrets, "show-secrets", false, "print SCRAM keys and sensitive configuration values unredacted")
	c.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveDefault)
	return c
}

// logFlag adds the --log flag to c.
func logFlag(c *cobra.Command, log *string) {
	c.Flags().StringVar(log, "log", "",
		"`LOG` to read from a log directory, or that unrecognized files belong to: "+strings.Join(logfile.Logs(),
			", "))
	_ = c.RegisterFlagCompletionFunc("log", cobra.FixedCompletions(logfile.Logs(), cobra.ShellCompDirectiveNoFileComp)) // the flag exists
}
