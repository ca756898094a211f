package command

import (
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/logs/textlog"
)

// clientLogFlags holds the flags that add the application's logs and thread dumps to an explanation.
type clientLogFlags struct {
	paths    []string
	zoneName string
	quotes   bool

	zone  *time.Location
	stdin io.Reader
}

func (l *clientLogFlags) addFlags(c *cobra.Command, quotesByDefault bool) {
	c.Flags().StringArrayVar(&l.paths, "client-log", nil,
		"also use the application's log or thread dump in `FILE`, which may be an export, an archive or a directory, or - for standard input; can be repeated")
	c.Flags().StringVar(&l.zoneName, "client-log-zone", "",
		"time `ZONE` of --client-log, such as UTC, Europe/Berlin or +02:00 (default: derived from the members' joins)")
	l.addQuotesFlag(c, quotesByDefault)
}

// addQuotesFlag adds the flag that every command takes if it can quote an application's log.
func (l *clientLogFlags) addQuotesFlag(c *cobra.Command, byDefault bool) {
	c.Flags().BoolVar(&l.quotes, "client-log-quotes", byDefault, "show lines and stack frames from the application's logs, with credentials masked")
}

// check reports a mistake before anything is queried.
func (l *clientLogFlags) check(c *cobra.Command) (err error) {
	fail := func(format string, args ...any) error { return cli.Errorf(cli.BadUsage, c.Name()+": "+format, args...) }
	if l.stdin = c.InOrStdin(); len(l.paths) == 0 && c.Flags().Changed("client-log-zone") {
		return fail("--client-log-zone requires --client-log")
	}
	if l.zoneName != "" {
		if l.zone, err = textlog.ParseZone(l.zoneName); err != nil {
			return fail("--client-log-zone: %w", err)
		}
	}
	for _, path := range l.paths {
		if _, err := os.Stat(path); path != "-" && err != nil {
			return fail("--client-log: %w", err)
		}
	}
	return nil
}
