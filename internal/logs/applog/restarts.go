package applog

import (
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file finds the lines that repeat once per run of the application, which need not log why it ends.

// restarts returns the line that begins each run, the line that ends most runs, and others that repeat as often. The first has the
// number of runs.
func (c *comparison) restarts() (all []candidate) {
	if !c.hasProblem || c.until < c.now {
		return nil
	}
	var opening, afterSilence *history
	var perAttempt []*history
	for _, h := range c.histories {
		if h.spansSplit || h.later.Count < 2 {
			continue
		}
		matchesArrivals := c.matchesArrivals(h)
		isStart := h.opensLog() && h.Level < logline.Warn && c.wasRare(h) && (matchesArrivals || c.recursWithOthers(h))
		if isStart && (opening == nil || h.later.Count > opening.later.Count) {
			opening = h
		}
		if matchesArrivals {
			perAttempt = append(perAttempt, h)
			if afterSilence == nil || h.meanSilence() > afterSilence.meanSilence() {
				afterSilence = h
			}
		}
	}
	switch {
	case opening != nil:
		return append([]candidate{opening.candidate(Start, opening.later, startScore)}, c.lastWords(opening)...)
	case afterSilence == nil:
		return nil
	}
	// The log does not reach back to a healthy start. An attempt probably begins with the line that follows the longest silence.
	all = append(all, afterSilence.candidate(PerAttempt, afterSilence.later, startScore-penaltyOf(afterSilence)))
	if afterSilence.meanSilence() >= restartSilence {
		all = append(all, c.lastWords(afterSilence)...)
	}
	for _, h := range perAttempt {
		all = append(all, h.candidate(PerAttempt, h.later, perAttemptScore-penaltyOf(h)))
	}
	return all
}

func (h *history) opensLog() bool {
	return slices.ContainsFunc(h.parts, func(t *template) bool { return t.stream.opening == t.Key })
}

func (h *history) meanSilence() int64 {
	var sum int64
	for _, t := range h.parts {
		sum += t.silence
	}
	return sum / h.all.Count
}

// wasRare reports whether a line was absent from most of the baseline, so that it is no regular line with which the log happens to begin.
func (c *comparison) wasRare(h *history) bool {
	if c.split == 0 || h.isUndated || !h.hasEarlier {
		return false
	}
	earlier := h.all.Count - h.later.Count
	// A start is followed by a longer run than those since the onset.
	ranLonger := h.longestPause > 2*h.later.Pace() && h.longestPause >= logdigest.ShortestBaseline
	return earlier <= minRegular*int64(len(h.parts)) && ranLonger && h.later.Last >= c.onset && h.recursInOneLog()
}

func (h *history) recursInOneLog() bool {
	return slices.ContainsFunc(h.parts, func(t *template) bool { return t.stream.opening == t.Key && len(t.Bursts.All()) > 1 })
}

// recursWithOthers reports whether another line from the first seconds of the log recurs too, as the rest of a startup does. A client
// that only reconnects repeats some of its first lines, but not all that are as old as the log.
func (c *comparison) recursWithOthers(opening *history) (recurs bool) {
	const startup = 10 * second
	for _, h := range c.histories {
		if h == opening || h.isUndated || h.all.First-opening.all.First > startup {
			continue
		}
		if h.all.First == opening.all.First && h.all.Last < c.split {
			return false
		}
		recurs = recurs || !h.spansSplit && 2*h.later.Count >= opening.later.Count
	}
	return recurs
}

// matchesArrivals reports whether a line has occurred about once for each new member.
func (c *comparison) matchesArrivals(h *history) bool {
	period := logdigest.Span{First: c.from(), Last: c.until}
	if c.covered.First != 0 {
		period = logdigest.Span{First: max(period.First, c.covered.First), Last: c.covered.Last + logdigest.Lead}
	}
	arrivals := c.arrivalsDuring(period)
	difference := max(arrivals-h.later.Count, h.later.Count-arrivals)
	return arrivals >= minRepeats && h.later.Count >= minRepeats && difference <= 1+arrivals/5
}

// lastWords returns the application's line that precedes most occurrences of a run's first line, if there is one.
func (c *comparison) lastWords(first *history) []candidate {
	leader := slices.MaxFunc(first.parts, func(a, b *template) int { return int(a.before.Count - b.before.Count) })
	h := c.byHash[leader.before.hash]
	var occurrences logdigest.Burst
	for _, t := range first.parts {
		if t.before.hash == leader.before.hash {
			occurrences.Merge(t.actual(t.before.Burst))
		}
	}
	if h == nil || occurrences.Count < 2 || 2*occurrences.Count <= first.later.Count {
		return nil
	}
	found := h.candidate(BeforeStart, occurrences, ordinaryLastWordScore)
	found.example.line = string(leader.before.line)
	if !h.hasEarlier || c.soundsBad(h) || c.namesWaitingMessage(h, leader.before.line) {
		found.score = lastWordScore
	}
	return []candidate{found}
}

// lastLines returns the application's last line in each log that has ended with the problem. A handler that hangs leaves no other trace.
func (c *comparison) lastLines() (all []candidate) {
	if !c.hasProblem || c.until < c.now {
		return nil
	}
	for _, s := range c.streams {
		t := s.lastOfApplication
		if t == nil || t.IsBound || s.isForeign() {
			continue
		}
		h, at := c.byHash[t.Hash], s.actual(s.lastOfApplicationAt, t.Form)
		isOnlyBanner := t.Key == s.opening && t.Bursts.Total() == 1
		if isForgotten := h == nil || t.Line == nil; isForgotten || isOnlyBanner {
			continue
		}
		isSilentSinceOnset := at <= c.onset+logdigest.Lead && c.now-at > max(logdigest.Lead, 3*h.longestPause) && c.split != 0
		if at < c.from() || !isSilentSinceOnset && !s.hasRestarted() {
			continue
		}
		found := h.candidate(LastLine, logdigest.Once(at), leadScore-penaltyOf(h))
		found.example.line, found.source = string(t.Line), s
		if c.namesWaitingMessage(h, t.Line) {
			found.score += waitingBonus
		}
		all = append(all, found)
	}
	return all
}

// hasRestarted reports whether the stream is a container's run, and the log of the next run follows.
func (s *stream) hasRestarted() bool {
	later := s.files[slices.Index(s.files, s.file)+1:]
	return s.file.isOfPod && slices.ContainsFunc(later, func(f *file) bool { return f.name == s.file.name })
}
