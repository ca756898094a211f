package applog

import (
	"bytes"
	"math/bits"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file compares the templates with the baseline, and with the members' attempts.

const (
	// minRepeats is the number of lines from which they repeat, and minRegular the number that shows what is usual.
	minRepeats, minRegular = 3, 5
)

func (c *comparison) candidates() []candidate {
	all := c.restarts()
	var starts int64
	if len(all) > 0 {
		starts = all[0].occurrences.Count
	}
	all = append(all, c.lastLines()...)
	all = append(all, c.newLines(starts)...)
	for _, h := range c.histories {
		if c.split != 0 && c.hasStopped(h) {
			all = append(all, h.candidate(Stopped, h.all, stoppedScore-penaltyOf(h)))
		}
		if c.split != 0 && !c.templates.MayHaveForgotten(h.Hash) {
			all = append(all, c.changedValues(h)...)
		}
	}
	return slices.DeleteFunc(all, func(one candidate) bool {
		isAfterPastProblem := one.occurrences.First > c.until+logdigest.Lead && c.until < c.now
		isRoutine := one.isChatter && one.Level < logline.Warn && one.occurrences.Count < minRepeats && one.kind != Start
		return isAfterPastProblem || isRoutine
	})
}

func penaltyOf(h *history) int {
	if h.isChatter {
		return clientPenalty
	}
	return 0
}

// continues reports whether some occurrences last until the end of the log.
func (c *comparison) continues(b logdigest.Burst) bool {
	return b.LastsUntil(min(c.covered.Last, c.until))
}

func (c *comparison) soundsBad(h *history) bool {
	c.folded = logentry.AppendFolded(c.folded[:0], h.Line)
	hasFailedStatus := slices.ContainsFunc(h.series, func(s series) bool {
		return len(s.statuses) == 1 && s.statuses[0].id >= lowestFailure && s.statuses[0].Count >= minRepeats
	})
	hasBadWord := logentry.Affirms(c.folded, logentry.BadWords) || logentry.Affirms(c.folded, logentry.LossWords)
	return h.Level >= logline.Warn || hasBadWord || hasFailedStatus && namesStatus(c.folded)
}

var statusWords = bytes.Fields([]byte("http status code respon returned"))

func namesStatus(folded []byte) bool { return logentry.HasAny(folded, statusWords) }

// namesWaitingMessage reports whether a line names the offset at which a partition has stopped.
func (c *comparison) namesWaitingMessage(h *history, line []byte) bool {
	c.folded = logentry.AppendFolded(c.folded[:0], line)
	p := h.stream.findPosition(line)
	return p.offset >= 0 && slices.Contains(c.stoppedAt[p.offset], partition{p.topic, p.partition})
}

// newLines returns the templates that are new or have surged. starts is the number of apparent restarts.
func (c *comparison) newLines(starts int64) (all []candidate) {
	digests := c.digests(func(t *template) int {
		h := c.byHash[t.Hash]
		bias := 0
		if c.namesWaitingMessage(h, h.Line) {
			bias += waitingBonus
		}
		if starts > 0 && h.all.Count <= starts+1 && !c.soundsBad(h) { // it is probably a part of the startup
			bias -= startupPenalty
		}
		return bias
	})
	q := c.question()
	q.Until = min(q.Until, c.covered.Last)
	for _, e := range logdigest.Rank(digests, q) {
		if e.Novelty == logdigest.Unknown {
			continue
		}
		h, score := c.byHash[e.Hash], singleScore
		// Any large application has some rare line at any time.
		isAtOnset := e.BeganWithProblem && e.Occurrences.Last >= c.onset
		if e.Recurs || isAtOnset && (e.SoundsBad || e.Bias > 0) {
			score = max(leadScore, (leadScore+e.Score)/2)
		}
		all = append(all, h.candidate(PatternKind(e.Novelty), e.Occurrences, score-penaltyOf(h)))
	}
	return all
}

func (c *comparison) hasStopped(h *history) bool {
	const missedTurns = 3
	usualPause := max(h.longestPause, 10*second)
	wasRegular := h.all.Count >= minRegular && h.all.First < c.split && h.all.Last-h.all.First >= missedTurns*h.longestPause
	lastedUntilSplit := h.all.Last+usualPause >= c.split && h.all.Last-h.all.First >= logdigest.ShortestBaseline/2
	// Another process that continues says nothing about this one, whose log may just be older.
	var end int64
	for _, t := range h.parts {
		end = max(end, t.stream.covered().Last)
	}
	isOverdue := min(end, c.until)-h.all.Last > missedTurns*usualPause
	return wasRegular && lastedUntilSplit && isOverdue && !h.isUndated
}

// placedSeries is a series of one stream.
type placedSeries struct {
	*series
	in *template
}

// changedValues returns the new statuses and the jumps among a template's numbers.
func (c *comparison) changedValues(h *history) (all []candidate) {
	var places [][]placedSeries
	for _, t := range h.parts {
		for i := range t.series {
			s := placedSeries{&t.series[i], t}
			at := slices.IndexFunc(places, func(p []placedSeries) bool { return p[0].place == s.place && p[0].isDuration == s.isDuration })
			if at < 0 {
				at, places = len(places), append(places, nil)
			}
			places[at] = append(places[at], s)
		}
	}
	for _, place := range places {
		for _, found := range []candidate{c.newStatus(h, place), c.jump(h, place)} {
			if found.occurrences.Count == 0 {
				continue
			}
			if c.hasProblem && found.occurrences.Last < c.onset { // the group has worked since
				found.score = singleScore
			}
			all = append(all, found)
		}
	}
	return all
}

// newStatus returns the most frequent status of a failure that the baseline lacks. It has no occurrences if there is none.
func (c *comparison) newStatus(h *history, place []placedSeries) candidate {
	best := h.candidate(NewStatus, logdigest.Burst{}, statusScore)
	byStatus, examples := make(map[int64]logdigest.Burst), make(map[int64]example)
	for _, s := range place {
		if s.isNoStatus {
			return best
		}
		for _, class := range s.statuses {
			sum := byStatus[class.id]
			sum.Merge(s.in.actual(class.Burst))
			byStatus[class.id], examples[class.id] = sum, class.example
		}
	}
	var earlierLines, earlierStatuses int64
	var hadSuccess bool
	for status := int64(lowestStatus); status <= highestStatus; status++ {
		switch sum := byStatus[status]; {
		case sum.Count == 0:
		case sum.First < c.split:
			earlierLines, earlierStatuses = earlierLines+sum.Count, earlierStatuses+1
			hadSuccess = hadSuccess || status/10 == 20
		case status >= lowestFailure && sum.Count > best.occurrences.Count:
			best.occurrences, best.example = sum, examples[status]
		}
	}
	// A measurement would not repeat its values.
	if !hadSuccess || earlierLines < minRepeats*earlierStatuses {
		best.occurrences = logdigest.Burst{}
	}
	if best.occurrences.Count < minRepeats { // any server has an occasional failure
		best.score = singleScore
	}
	return best
}

// jump returns the lines whose number is far above the baseline's. It has no occurrences if there are none.
func (c *comparison) jump(h *history, place []placedSeries) candidate {
	found := h.candidate(Jumped, logdigest.Burst{}, jumpScore)
	var usual, usualLines int64
	for _, s := range place {
		for _, class := range s.sizes {
			if s.in.actual(class.Burst).First < c.split {
				usual, usualLines = max(usual, class.highest), usualLines+class.Count
			}
		}
	}
	// Smaller values are not worth a look, however small the usual ones are.
	least := int64(1000 * wholeUnit)
	if mayBeSeconds := place[0].hasFractions && !place[0].isDuration; mayBeSeconds {
		least = wholeUnit
	}
	leastBits := int64(max(bits.Len64(uint64(usual))+jumpBits, bits.Len64(uint64(least))))
	var highestBits, lowestBits int64 = 0, 64
	for _, s := range place {
		for _, class := range s.sizes {
			if class.id < leastBits || s.mayBeCounter && s.sizes[0].id < leastBits || usualLines < minRegular {
				continue
			}
			found.occurrences.Merge(s.in.actual(class.Burst))
			lowestBits = min(lowestBits, class.id)
			if class.id > highestBits {
				highestBits, found.example = class.id, s.largest
			}
		}
	}
	if found.occurrences.Count > 0 {
		found.factor = powerOfTenBelow(1 << (lowestBits - 1) / (usual + 1))
	}
	return found
}

// powerOfTenBelow returns the largest power of ten that is at most n, and at least 10.
func powerOfTenBelow(n int64) int64 {
	power := int64(10)
	for power <= n/10 {
		power *= 10
	}
	return power
}
