package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// A sparkline has one bar per minute.
const minSparkBars = 3

// sparkline returns the lag's recent history as a suffix of the impact, or "" if there is none to show.
func (e *Explanation) sparkline(t *display.Text, a *api.Answer) string {
	if !t.Unicode || a.Impact == "" || e.Now == nil || e.Now.Lag == nil {
		return ""
	}
	if e.omitsLagOf(a.Kind) {
		return ""
	}
	peaks := describe.PeaksPerMinute(e.Now.Lag, e.Now.Lag.History)
	highest := slices.Max(peaks)
	if len(peaks) < minSparkBars || highest <= 0 {
		return ""
	}
	var line strings.Builder
	for _, peak := range peaks {
		if levels := []rune("▁▂▃▄▅▆▇█"); peak < 0 {
			line.WriteRune('·') // not measured
		} else {
			line.WriteRune(levels[int(float64(peak)/float64(highest)*float64(len(levels)-1)+0.5)])
		}
	}
	return fmt.Sprintf("   %s last %d min", &line, len(peaks))
}

// omitsLagOf reports whether the lag's history omits the messages that the first finding of a kind is about.
func (e *Explanation) omitsLagOf(kind string) bool {
	if e.Now.Diagnosis == nil {
		return false
	}
	all := e.Now.Diagnosis.Findings
	lead := slices.IndexFunc(all, func(f api.Finding) bool { return f.Kind == kind })
	return lead >= 0 && slices.ContainsFunc(e.Now.Lag.Partitions, func(p api.PartitionLag) bool {
		isOmitted := p.Note == string(lag.Unsubscribed) || p.Note == string(lag.Unowned)
		return isOmitted && slices.Contains(all[lead].Partitions[p.Topic], p.Partition)
	})
}
