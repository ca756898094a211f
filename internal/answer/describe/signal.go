package describe

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// SignalValue formats one of a signal's values.
func SignalValue(s *api.Signal, value float64) string {
	switch signals.Unit(s.Unit) {
	case signals.Seconds:
		if value < 0.001 {
			return "under 1 ms"
		}
		return humanize.Duration(time.Duration(value * float64(time.Second)))
	case signals.Ratio:
		return fmt.Sprintf("%.0f%%", 100*value)
	case signals.PerSecond:
		return fmt.Sprintf("%.0f/s", value)
	}
	return fmt.Sprintf("%.0f", value)
}

// SignalSource returns a phrase about what contributes the most to a signal, or "".
func SignalSource(s *api.Signal) string {
	switch {
	case s.Source == "":
		return ""
	case s.SourceValue == 0:
		return humanize.Name(s.Source)
	}
	return SignalValue(s, s.SourceValue) + " from " + humanize.Name(s.Source)
}

// abnormalSignals returns a sentence for each of the first few signals that are far above their usual value, or the other brokers'.
func abnormalSignals(all []api.Signal, clock humanize.Clock) (sentences []string) {
	for i := 0; i < len(all) && len(sentences) < maxAlso; i++ {
		s := &all[i]
		if s.AbnormalSince == nil && !s.AboveOthers {
			continue
		}
		text := "High " + humanize.Escape(s.Title)
		if s.AbnormalSince != nil {
			text += " for " + humanize.Seconds(max(0, clock.Now.UnixMilli()-int64(*s.AbnormalSince)))
		}
		text += ": " + SignalValue(s, s.Value)
		if isMajority := s.SourceValue > s.Value/2; isMajority {
			text += " (" + SignalSource(s) + ")"
		}
		if s.AbnormalSince != nil && s.Usual != nil {
			text += ", usually " + SignalValue(s, *s.Usual)
		}
		if s.Others != nil {
			text += ", compared with " + SignalValue(s, *s.Others) + " on the other brokers"
		}
		sentences = append(sentences, text+".")
	}
	return sentences
}
