package command

import (
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/logs/serverlog"
	"github.com/kraftside/kraftside/internal/logs/textlog"
	"github.com/kraftside/kraftside/web/api"
)

// brokerLogFlags holds the flags that add brokers' application logs to an explanation.
type brokerLogFlags struct {
	paths []string
	zone  string
}

func (b *brokerLogFlags) addFlags(c *cobra.Command) {
	c.Flags().StringArrayVar(&b.paths, "broker-log", nil,
		"also use the broker's application log in `FILE`, which may be gzipped, or - for standard input; can be repeated")
	c.Flags().StringVar(&b.zone, "broker-log-zone", "",
		"time `ZONE` of --broker-log, such as UTC, Europe/Berlin or +02:00 (default: derived from the recorded rebalances)")
}

// apply reads the logs, and makes the source use their lines about a group.
func (b *brokerLogFlags) apply(c *cobra.Command, a *openSource, group string) (err error) {
	var zone *time.Location
	if b.zone != "" {
		if zone, err = textlog.ParseZone(b.zone); err != nil {
			return cli.Errorf(cli.BadUsage, "explain: --broker-log-zone: %w", err)
		}
	}
	var logs []*serverlog.File
	for _, path := range b.paths {
		one, note, err := readBrokerLog(c.InOrStdin(), path, group)
		if err != nil {
			return cli.Errorf(cli.BadUsage, "explain: --broker-log: %w", err)
		}
		if logs = append(logs, one); note != "" {
			a.notes = append(a.notes, note)
		}
	}
	events, notes, err := serverlog.Merge(logs, zone, func(group string) []api.Rebalance {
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

func readBrokerLog(stdin io.Reader, path, group string) (log *serverlog.File, note string, err error) {
	name, r := "standard input", stdin
	if path != "-" {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			return nil, "", fmt.Errorf("%s is a directory: pass its server.log and kafka-authorizer.log files", path)
		}
		file, err := os.Open(path)
		if err != nil {
			return nil, "", err
		}
		defer file.Close()
		name, r = path, file
	}
	if log, err = serverlog.Read(name, r, group); err != nil {
		return log, fmt.Sprintf("only a part of %s could be read: %v", name, err), nil
	}
	return log, log.Note(), nil
}
