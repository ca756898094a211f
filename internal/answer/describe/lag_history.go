package describe

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// trendMinutes is the length of a trend.
const trendMinutes = 15

// PeaksPerMinute returns the peak lag in messages of up to the last 15 minutes of a history, oldest first, and -1 where it was not
// measured. The last value is the current lag, so that it falls as soon as a fix works.
func PeaksPerMinute(l *api.GroupLag, history []api.LagSample) []int64 {
	const minute = 60_000
	peaks := slices.Repeat([]int64{-1}, trendMinutes)
	for _, s := range history {
		if bar := trendMinutes - 1 - int((l.AsOf-s.At)/minute); s.Messages != nil && bar >= 0 && bar < trendMinutes {
			peaks[bar] = max(peaks[bar], *s.Messages)
		}
	}
	if l.Messages != nil {
		peaks[trendMinutes-1] = *l.Messages
	}
	return peaks[max(0, slices.IndexFunc(peaks, func(peak int64) bool { return peak >= 0 })):]
}

// minLagGap is the shortest time without a measurement that LagHistory mentions, in milliseconds.
const minLagGap = 15_000

// LagHistory returns a phrase for the highest lag in the spans that overlap a period, followed by phrases for its first gaps.
func LagHistory(spans []api.LagSpan, since, until api.Time, format func(ms int64) string) []string {
	if len(spans) == 0 {
		return []string{"not recorded"}
	}
	between := func(from, until api.Time) string {
		return "between " + format(int64(from)) + " and " + format(int64(until))
	}
	most := slices.MaxFunc(spans, func(a, b api.LagSpan) int {
		return cmp.Or(cmp.Compare(a.Messages, b.Messages), cmp.Compare(a.AgeMs, b.AgeMs))
	})
	oldest := slices.MaxFunc(spans, func(a, b api.LagSpan) int { return cmp.Compare(a.AgeMs, b.AgeMs) })
	messages, age := "up to "+humanize.Count(most.Messages, "message"), humanize.Seconds(oldest.AgeMs)+" of time lag"
	phrases := []string{messages + " and " + age + ", " + between(most.From, most.Until)}
	if most.Messages == 0 {
		phrases = []string{"none"}
	} else if oldest.AgeMs > most.AgeMs {
		phrases = []string{messages + ", " + between(most.From, most.Until), "up to " + age + ", " + between(oldest.From, oldest.Until)}
	}
	var gaps []string
	for _, s := range append(slices.Clip(spans), api.LagSpan{From: until}) {
		if since <= 0 {
			gaps = append(gaps, "not recorded before "+format(int64(s.From)))
		} else if s.From-since >= minLagGap {
			gaps = append(gaps, "not recorded "+between(since, s.From))
		}
		since = s.Until
	}
	if more := len(gaps) - humanize.MaxListed; more > 0 {
		gaps = append(gaps[:humanize.MaxListed], humanize.Count(more, "more gap"))
	}
	return append(phrases, gaps...)
}
