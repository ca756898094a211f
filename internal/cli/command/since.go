package command

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/timetext"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// moment is the value of a flag that takes a time.
type moment struct {
	text string // empty if the flag was not specified
	at   time.Time
	ago  time.Duration // used if at is zero
}

func (m *moment) isRelative() bool { return m.text != "" && m.at.IsZero() }

// time returns the zero time if the flag was not specified.
func (m *moment) time(now time.Time) time.Time {
	if m.isRelative() {
		return now.Add(-m.ago)
	}
	return m.at
}

// period is the time range selected by --since and --until, or the time of --at.
type period struct {
	command               string
	readsFiles            bool // the end of the data is not known until the source is open
	since, until, instant moment
	isDefault             bool // --since was not specified, and holds the default, which counts from the end of the period
}

// These are the default values of --since.
const lastHour, lastDay = "1h", "24h"

// addFlag adds --since to c. In the help text, items names what the flag selects, and defaultText describes the
// default.
func (p *period) addFlag(c *cobra.Command, items, defaultText string) {
	c.Flags().StringVar(&p.since.text, "since", "",
		"include "+items+" since `TIME`: 15m, 2d, 14:07, Sunday 11pm, 2006-01-02 or a pasted timestamp ("+defaultText+")")
}

func (p *period) addUntil(c *cobra.Command) {
	c.Flags().StringVar(&p.until.text, "until", "", "end the period at `TIME`, in the format of --since")
}

func (p *period) addAt(c *cobra.Command, usage string) {
	c.Flags().StringVar(&p.instant.text, "at", "", usage+", in the format of --since")
	c.MarkFlagsMutuallyExclusive("at", "since")
	c.MarkFlagsMutuallyExclusive("at", "until")
}

// isPast reports whether the user asks about a time that ended before now.
func (p *period) isPast() bool { return p.until.text+p.instant.text != "" }

// orLastHour selects the last hour if --since was not specified.
func (p *period) orLastHour() {
	if p.since.text == "" {
		p.since.text, p.isDefault = lastHour, true
	}
}

// orLastDay selects the last 24 hours if --since was not specified.
func (p *period) orLastDay() {
	if p.since.text == "" {
		p.since.text, p.isDefault = lastDay, true
	}
}

// read parses the values of the flags.
func (p *period) read(command string, out *display.Output) error {
	p.command = command
	return p.parse(out.Clock)
}

// anchor reads the flags again once the end of a's data is known, because "yesterday" and "23:00" count back from there.
func (p *period) anchor(a *openSource, out *display.Output) error {
	if out.Clock.End = a.end(); out.Clock.End.IsZero() && !p.readsFiles {
		return nil
	}
	p.readsFiles = false
	return p.parse(out.Clock)
}

func (p *period) parse(clock humanize.Clock) (err error) {
	command := p.command
	for i, m := range []*moment{&p.instant, &p.until, &p.since} {
		flag := []string{"at", "until", "since"}[i]
		if m.text == "" {
			continue
		}
		if m.at, m.ago, err = timetext.Parse(clock, m.text); err != nil {
			return cli.Errorf(cli.BadUsage, "%s: --%s %s: %w", command, flag, humanize.Name(m.text), err)
		}
	}
	// At 23:00, "22:00 until 06:00" means last night, although each time alone is its latest occurrence.
	if timetext.IsTimeOfDay(p.since.text) && timetext.IsTimeOfDay(p.until.text) && p.since.at.After(p.until.at) {
		if later := p.until.at.AddDate(0, 0, 1); later.Day() == p.since.at.Day() {
			p.until.at = later
		} else {
			p.since.at = p.since.at.AddDate(0, 0, -1)
		}
	}
	// Files and the demo end at another time than now, so only times of the same form can be compared.
	isComparable := p.until.text != "" && p.since.isRelative() == p.until.isRelative()
	switch {
	case p.readsFiles: // anchor checks them
	case p.instant.at.After(clock.Now):
		return cli.Errorf(cli.BadUsage, "%s: --at %s is in the future", command, humanize.Name(p.instant.text))
	case isComparable && p.from(clock.Now).After(p.until.time(clock.Now)):
		return cli.Errorf(cli.BadUsage, "%s: --since must not be later than --until", command)
	}
	return nil
}

// from returns the start of the period, or the zero time if it is unbounded. A relative period is measured back from
// now.
func (p *period) from(now time.Time) time.Time {
	if p.isDefault {
		now = cmp.Or(p.until.time(now), now)
	}
	return p.since.time(now)
}

func (p *period) past(now time.Time) ask.Past {
	which := ask.Past{At: p.instant.time(now), Since: p.from(now), Until: p.until.time(now)}
	if which.Until.After(now) {
		which.Until = now
	}
	return which
}

// queryPeriod calls query with the start of period p. A relative period ends where the data of source a ends. The demo
// reveals that time only in its first response, in which case the query is repeated.
func queryPeriod[T any](a *openSource, out *display.Output, p *period, query func(time.Time) (T, error)) (T, error) {
	var result T
	if err := p.anchor(a, out); err != nil {
		return result, err
	}
	since := p.from(a.now(out))
	result, err := query(since)
	if !out.Clock.End.IsZero() || a.end().IsZero() {
		out.Clock.End = a.end()
		return result, err
	}
	if err := p.anchor(a, out); err != nil {
		return result, err
	}
	if later := p.from(a.end()); !later.Equal(since) {
		return query(later)
	}
	return result, err
}

// text describes the period as a phrase that ends a sentence.
func (p *period) text(out *display.Output) string {
	format := func(at time.Time) string { return out.Clock.Second(at.UnixMilli()) }
	switch which := p.past(cmp.Or(out.Clock.End, out.Clock.Now)); {
	case p.until.text != "" && p.since.text == "":
		return "before " + format(which.Until)
	case p.until.text != "":
		return "between " + format(which.Since) + " and " + format(which.Until)
	case p.since.text == "":
		return "in the available history"
	case p.isDefault:
		length := map[string]string{lastHour: "hour", lastDay: "24 hours"}[p.since.text]
		return out.Clock.InTheLast(length) + "; use --since to look further back"
	case p.since.isRelative():
		return out.Clock.InTheLast(humanize.Escape(timetext.Length(p.since.text)))
	}
	return "since " + out.Clock.Format(p.since.at.UnixMilli())
}

// duration is a flag value parsed by humanize.ParseDuration.
type duration struct{ target *time.Duration }

func addDuration(c *cobra.Command, target *time.Duration, name string, standard time.Duration, usage string) {
	*target = standard
	c.Flags().Var(duration{target}, name, usage)
}

// Set implements pflag.Value.
func (d duration) Set(text string) (err error) {
	*d.target, err = humanize.ParseDuration(text)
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
