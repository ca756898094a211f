package applog

import (
	"bytes"
	"math/bits"
	"slices"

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
		starts = all[0].occurrences.count
	}
	all = append(all, c.lastLines()...)
	for _, h := range c.histories {
		switch {
		case c.split == 0:
		case c.isNew(h):
			all = append(all, h.candidate(NewLine, h.all, c.rateNew(h, starts)))
		case c.hasStopped(h):
			all = append(all, h.candidate(Stopped, h.all, stoppedScore-penaltyOf(h)))
		}
		if c.split != 0 && !c.mayHaveForgotten(h.hash) {
			all = append(all, c.changedValues(h)...)
		}
	}
	return slices.DeleteFunc(all, func(one candidate) bool {
		isAfterPastProblem := one.occurrences.first > c.until+lead && c.until < c.now
		isRoutine := one.isChatter && one.level < logline.Warn && one.occurrences.count < minRepeats && one.kind != Start
		return isAfterPastProblem || isRoutine
	})
}

func penaltyOf(h *history) int {
	if h.isChatter {
		return clientPenalty
	}
	return 0
}

// pace returns the mean pause between some occurrences.
func (b burst) pace() int64 { return (b.last - b.first) / max(1, b.count-1) }

// continues reports whether some occurrences last until the end of the log.
func (c *comparison) continues(b burst) bool {
	return min(c.covered.last, c.until)-b.last <= max(runPause, 3*b.pace())
}

func (c *comparison) isNew(h *history) bool {
	// A periodic line may just not have been due.
	wasDue := h.all.first-c.covered.first > h.all.pace()
	return !h.hasEarlier && wasDue && !c.resemblesEarlier(h)
}

func (c *comparison) soundsBad(h *history) bool {
	c.folded = appendFolded(c.folded[:0], h.line)
	hasFailedStatus := slices.ContainsFunc(h.series, func(s series) bool {
		return len(s.statuses) == 1 && s.statuses[0].id >= lowestFailure && s.statuses[0].count >= minRepeats
	})
	hasBadWord := affirms(c.folded, badWords) || affirms(c.folded, lossWords)
	return h.level >= logline.Warn || hasBadWord || hasFailedStatus && namesStatus(c.folded)
}

var statusWords = bytes.Fields([]byte("http status code respon returned"))

func namesStatus(folded []byte) bool { return hasAny(folded, statusWords) }

// namesWaitingMessage reports whether a line names the offset at which a partition has stopped.
func (c *comparison) namesWaitingMessage(h *history, line []byte) bool {
	c.folded = appendFolded(c.folded[:0], line)
	p := h.stream.findPosition(line)
	return p.offset >= 0 && slices.Contains(c.stoppedAt[p.offset], partition{p.topic, p.partition})
}

// rateNew scores a new template. starts is the number of apparent restarts.
func (c *comparison) rateNew(h *history, starts int64) int {
	score, soundsBad := singleScore, c.soundsBad(h)
	endedBeforeOnset := c.hasProblem && h.all.last < c.onset
	beganWithProblem := h.all.first <= c.onset+lead
	switch {
	case h.all.count >= minRepeats && c.continues(h.all):
		score = repeatedScore
	case endedBeforeOnset || !beganWithProblem: // any large application has some rare line at any time
		return singleScore - penaltyOf(h)
	}
	if beganWithProblem {
		score += onsetBonus
	}
	if soundsBad {
		score += failureBonus
	} else if starts > 0 && h.all.count <= starts+1 { // it is probably a part of the startup
		score -= startupPenalty
	}
	if c.namesWaitingMessage(h, h.line) {
		score += waitingBonus
	}
	return score - penaltyOf(h)
}

func (c *comparison) hasStopped(h *history) bool {
	const missedTurns = 3
	usualPause := max(h.longestPause, 10*second)
	wasRegular := h.all.count >= minRegular && h.all.first < c.split && h.all.last-h.all.first >= missedTurns*h.longestPause
	lastedUntilSplit := h.all.last+usualPause >= c.split && h.all.last-h.all.first >= shortestBaseline/2
	// Another process that continues says nothing about this one, whose log may just be older.
	var end int64
	for _, t := range h.parts {
		end = max(end, t.stream.covered().last)
	}
	isOverdue := min(end, c.until)-h.all.last > missedTurns*usualPause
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
			if found.occurrences.count == 0 {
				continue
			}
			if c.hasProblem && found.occurrences.last < c.onset { // the group has worked since
				found.score = singleScore
			}
			all = append(all, found)
		}
	}
	return all
}

// newStatus returns the most frequent status of a failure that the baseline lacks. It has no occurrences if there is none.
func (c *comparison) newStatus(h *history, place []placedSeries) candidate {
	best := h.candidate(NewStatus, burst{}, statusScore)
	byStatus, examples := make(map[int64]burst), make(map[int64]example)
	for _, s := range place {
		if s.isNoStatus {
			return best
		}
		for _, class := range s.statuses {
			sum := byStatus[class.id]
			sum.merge(s.in.actual(class.burst))
			byStatus[class.id], examples[class.id] = sum, class.example
		}
	}
	var earlierLines, earlierStatuses int64
	var hadSuccess bool
	for status := int64(lowestStatus); status <= highestStatus; status++ {
		switch sum := byStatus[status]; {
		case sum.count == 0:
		case sum.first < c.split:
			earlierLines, earlierStatuses = earlierLines+sum.count, earlierStatuses+1
			hadSuccess = hadSuccess || status/10 == 20
		case status >= lowestFailure && sum.count > best.occurrences.count:
			best.occurrences, best.example = sum, examples[status]
		}
	}
	// A measurement would not repeat its values.
	if !hadSuccess || earlierLines < minRepeats*earlierStatuses {
		best.occurrences = burst{}
	}
	if best.occurrences.count < minRepeats { // any server has an occasional failure
		best.score = singleScore
	}
	return best
}

// jump returns the lines whose number is far above the baseline's. It has no occurrences if there are none.
func (c *comparison) jump(h *history, place []placedSeries) candidate {
	found := h.candidate(Jumped, burst{}, jumpScore)
	var usual, usualLines int64
	for _, s := range place {
		for _, class := range s.sizes {
			if s.in.actual(class.burst).first < c.split {
				usual, usualLines = max(usual, class.highest), usualLines+class.count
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
			found.occurrences.merge(s.in.actual(class.burst))
			lowestBits = min(lowestBits, class.id)
			if class.id > highestBits {
				highestBits, found.example = class.id, s.largest
			}
		}
	}
	if found.occurrences.count > 0 {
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
