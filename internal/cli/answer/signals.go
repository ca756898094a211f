package answer

import (
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// signalTable prints one row per signal of a broker, and nothing if it has none.
func signalTable(t *display.Text, all []api.Signal) {
	if len(all) == 0 {
		return
	}
	rows := [][]string{bold(t, []string{"SIGNAL", "NOW", "USUAL", "OTHER BROKERS", "HIGH SINCE", "SOURCE"})}
	for i := range all {
		s := &all[i]
		orUnknown := func(value *float64) string {
			if value == nil {
				return "-"
			}
			return describe.SignalValue(s, *value)
		}
		now, since := describe.SignalValue(s, s.Value), "-"
		if s.Limit > 0 {
			now += " of " + describe.SignalValue(s, s.Limit)
		}
		if s.AbnormalSince != nil {
			since = t.Format(int64(*s.AbnormalSince))
		}
		rows = append(rows, []string{humanize.Escape(s.Title), now, orUnknown(s.Usual), orUnknown(s.Others), since, orDash(describe.SignalSource(s))})
	}
	paragraph(t)
	t.Table("", rows)
}
