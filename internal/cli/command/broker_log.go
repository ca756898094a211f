package command

import (
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/logs/serverlog"
	"github.com/kraftside/kraftside/internal/logs/textlog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// brokerLogFlags holds the flags that add brokers' application logs to an explanation.
type brokerLogFlags struct {
	paths    []string
	zoneName string
	zone     *time.Location
}

func (b *brokerLogFlags) addFlags(c *cobra.Command) {
	c.Flags().StringArrayVar(&b.paths, "broker-log", nil,
		"also use the log of a broker or a controller in `FILE`, which may be an archive or a directory, or - for standard input; can be repeated")
	c.Flags().StringVar(&b.zoneName, "broker-log-zone", "",
		"time `ZONE` of --broker-log, such as UTC, Europe/Berlin or +02:00 (default: derived from the recorded rebalances)")
}

func (b *brokerLogFlags) check() (err error) {
	if b.zoneName != "" {
		if b.zone, err = textlog.ParseZone(b.zoneName); err != nil {
			return cli.Errorf(cli.BadUsage, "explain: --broker-log-zone: %w", err)
		}
	}
	return nil
}

// apply reads the logs, and makes the source use their lines about a group.
func (b *brokerLogFlags) apply(c *cobra.Command, out *display.Output, a *openSource, group string) error {
	var logs []*serverlog.File
	err := a.readLogFiles(out, c.InOrStdin(), b.paths, func(name string, text io.Reader, _ time.Time) error {
		one, err := serverlog.Read(name, text, group)
		logs = append(logs, one)
		return err
	})
	if err != nil {
		return cli.Errorf(cli.BadUsage, "explain: --broker-log: %w", err)
	}
	if len(logs) == 0 {
		return nil
	}
	a.notes, a.unreadLogs = append(a.notes, serverlog.Notes(logs)...), append(a.unreadLogs, serverlog.Unread(logs)...)
	events, notes, err := serverlog.Merge(logs, b.zone, func(group string) []api.Rebalance {
		got, err := a.querier.Rebalances(c.Context(), group, ask.Rebalances{Epoch: -1, Last: alignedRebalances})
		if err != nil {
			return nil // the group may have been deleted, and explain itself reports other errors
		}
		return got.Rebalances
	})
	if err != nil {
		return cli.Errorf(cli.BadUsage, "explain: %w", err)
	}
	a.notes = append(a.notes, notes...)
	return a.UseBrokerLog(convert.BrokerLogOf(events))
}

// alignedRebalances is how many of a group's rebalances are compared with a log to find its time zone.
const alignedRebalances = 200
