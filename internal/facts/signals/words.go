package signals

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// ToAPI converts the signals to their API form.
func (all Statuses) ToAPI() (out []api.Signal) {
	for i := range all {
		s := &all[i]
		one := api.Signal{
			Kind: string(s.Kind), Title: s.Title, Unit: string(s.Unit), Value: s.Level.Value, Limit: s.Level.Limit, Floor: s.Floor,
			Usual: s.Usual, Others: s.Others, AbnormalSince: api.TimeOf(s.AbnormalSince), AboveOthers: s.IsAboveOthers,
			Source: s.Level.Source, SourceValue: s.Level.SourceValue, History: make([]api.SignalMinute, len(s.History)),
		}
		for n, m := range s.History {
			one.History[n] = api.SignalMinute{Start: api.Time(m.Start), Mean: m.Mean}
		}
		out = append(out, one)
	}
	return out
}

// Format formats a value in the unit.
func (u Unit) Format(value float64) string {
	switch u {
	case Seconds:
		if value < 0.001 {
			return "under 1 ms"
		}
		return humanize.Duration(time.Duration(value * float64(time.Second)))
	case Ratio:
		return fmt.Sprintf("%.0f%%", 100*value)
	case PerSecond:
		return fmt.Sprintf("%.0f/s", value)
	case Bytes:
		return humanize.Size(int64(value))
	case BytesPerSecond:
		return humanize.Size(int64(value)) + "/s"
	}
	return fmt.Sprintf("%.0f", value)
}

// DescribeSource returns a phrase about what contributes the most to a signal, or "".
func DescribeSource(s *api.Signal) string {
	switch {
	case s.Source == "":
		return ""
	case s.SourceValue == 0:
		return humanize.Name(s.Source)
	}
	return Unit(s.Unit).Format(s.SourceValue) + " from " + humanize.Name(s.Source)
}

// DescribeHigh returns a sentence for each signal that is far above its usual value, or the other brokers' value.
func DescribeHigh(all []api.Signal, now int64) (sentences []string) {
	for i := range all {
		s, format := &all[i], Unit(all[i].Unit).Format
		if s.AbnormalSince == nil && !s.AboveOthers {
			continue
		}
		text := "High " + humanize.Escape(s.Title)
		if s.AbnormalSince != nil {
			text += " for " + humanize.Seconds(max(0, now-int64(*s.AbnormalSince)))
		}
		text += ": " + format(s.Value)
		if isMajority := s.SourceValue > s.Value/2; isMajority {
			text += " (" + DescribeSource(s) + ")"
		}
		if s.AbnormalSince != nil && s.Usual != nil {
			text += ", usually " + format(*s.Usual)
		}
		if s.Others != nil {
			text += ", compared with " + format(*s.Others) + " on the other brokers"
		}
		sentences = append(sentences, text+".")
	}
	return sentences
}
