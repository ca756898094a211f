package command

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/cmd/internal/cli"
	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
)

// period is the time range selected by --since.
type period struct {
	since     string
	isDefault bool // the flag was not specified, and since holds the default
	at        time.Time
	ago       time.Duration // used if at is zero
}

const lastHour = "1h"

// addFlag adds --since to c. In the help text, items names what the flag selects, and defaultText describes the
// default.
func (p *period) addFlag(c *cobra.Command, items, defaultText string) {
	c.Flags().StringVar(&p.since, "since", "",
		"include "+items+" since `TIME`: 15m, 2d, 14:07, 2006-01-02 or any timestamp that kraftside prints ("+defaultText+")")
}

// orLastHour selects the last hour if --since was not specified.
func (p *period) orLastHour() {
	if p.since == "" {
		p.since, p.isDefault = lastHour, true
	}
}

// read parses the value of --since.
func (p *period) read(command string, out *display.Output) (err error) {
	if p.since == "" {
		return nil
	}
	if p.at, p.ago, err = out.Clock.Parse(p.since); err != nil {
		return cli.Errorf(cli.BadUsage, "%s: --since %s: %w", command, human.Name(p.since), err)
	}
	return nil
}

// from returns the start of the period, or the zero time if it is unbounded. A relative period is measured back from
// now.
func (p *period) from(now time.Time) time.Time {
	if p.since == "" || !p.at.IsZero() {
		return p.at
	}
	return now.Add(-p.ago)
}

// queryPeriod calls query with the start of period p. A relative period ends where the data of source a ends. The demo
// reveals that time only in its first response, in which case the query is repeated.
func queryPeriod[T any](a *openSource, out *display.Output, p *period, query func(time.Time) (T, error)) (T, error) {
	endWasKnown := !a.end().IsZero()
	result, err := query(p.from(a.now(out)))
	out.Clock.End = a.end()
	if isRelative := p.since != "" && p.at.IsZero(); isRelative && !endWasKnown && !a.end().IsZero() {
		return query(p.from(a.end()))
	}
	return result, err
}

// text describes the period as a phrase that ends a sentence.
func (p *period) text(out *display.Output) string {
	switch {
	case p.since == "":
		return "in the available history"
	case p.isDefault:
		return out.Clock.InTheLast("hour") + "; use --since to look further back"
	case p.at.IsZero():
		length := strings.TrimPrefix(strings.TrimSuffix(strings.TrimSpace(p.since), " ago"), "-")
		return out.Clock.InTheLast(human.Escape(length))
	}
	return "since " + out.Clock.Format(p.at.UnixMilli())
}

// duration is a flag value parsed by human.ParseDuration.
type duration struct{ target *time.Duration }

func addDuration(c *cobra.Command, target *time.Duration, name string, standard time.Duration, usage string) {
	*target = standard
	c.Flags().Var(duration{target}, name, usage)
}

// Set implements pflag.Value.
func (d duration) Set(text string) (err error) {
	*d.target, err = human.ParseDuration(text)
	return err
}

// String implements pflag.Value.
func (d duration) String() string {
	if d.target == nil {
		return "" // pflag calls String on the zero value
	}
	return d.target.String()
}

// Type implements pflag.Value.
func (d duration) Type() string { return "duration" }
