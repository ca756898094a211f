package traffic

import (
	"strings"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/kafka"
)

// Problem says why a topic's traffic is not known. It completes a sentence.
type Problem string

// These are the problems.
const (
	NotWatched Problem = "it takes a running kraftside that reads the high watermarks (topics.traffic)"
	NotRead    Problem = "kraftside has no current high watermarks for it"
	Denied     Problem = "the principal lacks DESCRIBE on the topic"
	Blocked    Problem = "a partition is offline or below min.insync.replicas"
)

// Status is what is known about a topic's traffic, as of ReadAt. Rates are in messages per second.
type Status struct {
	Topic string
	// ReadAt is the last reading of all partitions, which is current until validUntil.
	ReadAt, validUntil int64
	problem            Problem
	WatchedSince       int64
	// Rate is the recent write rate, or -1 before the second reading. RateBefore is the rate before the last write.
	Rate, RateBefore float64
	// WrittenAt is about the time of the last write. It is 0 if there was none since WatchedSince.
	WrittenAt int64
	// WrittenAfter is the reading before the last write, which is much earlier than WrittenAt if readings were missed.
	WrittenAfter int64
	// SilentSince is the time from which the topic has certainly received no message. WasBlocked is set if the writes stopped during
	// an outage of its partitions, and SilentSince is then the end of that outage.
	SilentSince int64
	WasBlocked  bool
	// IsUnusual is set if the baseline does not explain the silence.
	IsUnusual bool
	// LongestPause is the longest usual time between two writes, and Period the time between the runs of a scheduled producer, or 0.
	LongestPause, Period int64
	// A change between CutFrom and CutUntil has cut off writes that were still arriving. Both are 0 if no writes have stopped.
	CutFrom, CutUntil int64
	// EarlyCutFrom and EarlyCutUntil are the same, but are already set while a frozen follower may still explain the silence.
	EarlyCutFrom, EarlyCutUntil int64
	Shift                       baseline.Shift
	// Idle lists the partitions that receive no message, if the shift is baseline.Narrowed.
	Idle []int32
}

// Problem returns why the status says nothing about the given time, or "".
func (s *Status) Problem(now int64) Problem {
	switch {
	case s.problem != "":
		return s.problem
	case now > s.validUntil:
		return NotRead
	}
	return ""
}

// Silence returns the time from SilentSince to the last reading.
func (s *Status) Silence() int64 { return s.ReadAt - s.SilentSince }

// Of returns the status of a topic.
func (r *Registry) Of(name string) Status {
	if r == nil {
		return Status{Topic: name, Rate: -1, problem: NotWatched}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.topics[name]; t != nil {
		return t.status(name, r.maxAge)
	}
	return Status{Topic: name, Rate: -1, problem: NotRead}
}

// History holds a topic's past write rates.
type History struct{ Minutes, Hours, Usual []baseline.RateRange }

// HistoryOf returns the history of a topic, or nil if the topic is not watched.
func (r *Registry) HistoryOf(name string, now int64) *History {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.topics[name]
	if t == nil {
		return nil
	}
	b := &t.Baseline
	return &History{b.Rates.Minutes(), b.HourlyRanges(), b.Rates.UsualLows(now)}
}

// Notable returns the topics that a rule may report, in no order. The result must not be modified.
func (r *Registry) Notable() []Status {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.notable
}

// mayHaveProblem is false for Kafka's internal topics, whose traffic follows the clients'. Any other topic whose name starts with __ is
// checked only if it has an objective.
func (t *topic) mayHaveProblem(name string, maxSilence func(string) int64) bool {
	b := &t.Baseline
	isInternal := strings.HasPrefix(name, "__") && (kafka.IsStateTopic(name) || maxSilence(name) == 0)
	if b.WatchedSince == 0 || isInternal {
		return false
	}
	_, _, isInterrupted := b.EarlyInterruption()
	if isInterrupted || b.IsUnusual && !b.IsRetired() || b.Rates.Shift.Kind != 0 {
		return true
	}
	if b.Silence() <= 0 {
		return false
	}
	objective := maxSilence(name)
	return objective > 0 && b.Silence() >= objective
}

func (t *topic) status(name string, maxAge int64) Status {
	b := &t.Baseline
	s := Status{
		Topic: name, ReadAt: b.ReadAt, problem: t.problem, WatchedSince: b.WatchedSince,
		Rate: b.Rate(), RateBefore: float64(b.RateBefore), WrittenAt: b.StopUntil, WrittenAfter: b.StopFrom,
		SilentSince: b.SilentSince(), WasBlocked: b.WasBlocked(), IsUnusual: b.IsUnusual && !b.IsRetired(),
		LongestPause: b.LongestPause(), Period: b.Period(), Shift: b.Rates.Shift,
	}
	if b.IsRetired() || b.Rates.HasRecovered {
		s.Shift = baseline.Shift{}
	}
	if t.ends != nil { // otherwise the baseline is from the store or a peer
		s.validUntil = b.ReadAt + maxAge
	}
	s.CutFrom, s.CutUntil, _ = b.Interruption()
	s.EarlyCutFrom, s.EarlyCutUntil, _ = b.EarlyInterruption()
	if s.Shift.Kind == baseline.Narrowed {
		s.Idle = t.idleSince(b.Rates.Pending.Start)
		if len(s.Idle) == len(t.ends) { // after a restart, it takes two readings to show which partitions are written
			s.validUntil = 0
		}
	}
	return s
}
