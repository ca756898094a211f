package answer

import (
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// signalTable prints one row per signal of a broker or a topic, and nothing if it has none.
func signalTable(t *display.Text, all []api.Signal) {
	if len(all) == 0 {
		return
	}
	rows := [][]string{bold(t, []string{"SIGNAL", "VALUE", "USUAL", "OTHER BROKERS", "HIGH SINCE", "SOURCE"})}
	for i := range all {
		s, format := &all[i], signals.Unit(all[i].Unit).Format
		orUnknown := func(value *float64) string {
			if value == nil {
				return "-"
			}
			return format(*value)
		}
		now, since := format(s.Value), "-"
		if s.Limit > 0 {
			now += " of " + format(s.Limit)
		}
		if s.AbnormalSince != nil {
			since = t.Format(int64(*s.AbnormalSince))
		}
		rows = append(rows, []string{humanize.Escape(s.Title), now, orUnknown(s.Usual), orUnknown(s.Others), since, orDash(signals.DescribeSource(s))})
	}
	paragraph(t)
	t.Table("", rows)
}
