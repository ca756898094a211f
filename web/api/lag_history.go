package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// LagHistory is the response of /v1/lag.
type LagHistory struct {
	// Spans lists the spans that overlap the period, oldest first. The lag is not known between spans that are not adjacent.
	Spans []LagSpan `json:"spans"`
	// Detail is present on request, if an instance is tracking the group. It does not depend on the period.
	Detail *LagDetail `json:"detail,omitempty"`
}

// LagSpan is an upper bound on a group's measured total lag during a period. It is the peak, unless the period is the remainder of
// a longer span.
type LagSpan struct {
	// From is the start of the period.
	From Time `json:"from"`
	// Until is its end.
	Until Time `json:"until"`
	// Messages is the lag in messages.
	Messages int64 `json:"messages"`
	// AgeMs is the estimated age of the oldest waiting message, rounded to seconds.
	AgeMs int64 `json:"ageMs"`
}

// NewLagSpans converts spans to their API form.
func NewLagSpans(spans []lagarchive.Span) []LagSpan {
	all := make([]LagSpan, len(spans))
	for i, s := range spans {
		all[i] = LagSpan{Time(s.From), Time(s.Until), s.Messages, s.Age}
	}
	return all
}

// JoinLagSpans fills the gaps of each list from the lists that follow it.
func JoinLagSpans(lists ...[]LagSpan) []LagSpan {
	var all []lagarchive.Span
	for _, list := range lists {
		spans := make([]lagarchive.Span, len(list))
		for i, s := range list {
			spans[i] = lagarchive.Span{From: int64(s.From), Until: int64(s.Until), Messages: s.Messages, Age: s.AgeMs}
		}
		all = lagarchive.Fill(all, spans)
	}
	return NewLagSpans(all)
}

// minLagGap is the shortest time without a measurement that DescribeLag mentions, in milliseconds.
const minLagGap = 15_000

// DescribeLag returns a phrase for the highest lag in the spans that overlap a period, followed by phrases for its first gaps.
func DescribeLag(spans []LagSpan, since, until Time, format func(ms int64) string) []string {
	if len(spans) == 0 {
		return []string{"not recorded"}
	}
	between := func(from, until Time) string {
		return "between " + format(int64(from)) + " and " + format(int64(until))
	}
	most := slices.MaxFunc(spans, func(a, b LagSpan) int {
		return cmp.Or(cmp.Compare(a.Messages, b.Messages), cmp.Compare(a.AgeMs, b.AgeMs))
	})
	oldest := slices.MaxFunc(spans, func(a, b LagSpan) int { return cmp.Compare(a.AgeMs, b.AgeMs) })
	messages, age := "up to "+humanize.Count(most.Messages, "message"), humanize.Seconds(oldest.AgeMs)+" of time lag"
	phrases := []string{messages + " and " + age + ", " + between(most.From, most.Until)}
	if most.Messages == 0 {
		phrases = []string{"none"}
	} else if oldest.AgeMs > most.AgeMs {
		phrases = []string{messages + ", " + between(most.From, most.Until), "up to " + age + ", " + between(oldest.From, oldest.Until)}
	}
	var gaps []string
	for _, s := range append(slices.Clip(spans), LagSpan{From: until}) {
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
