package lag

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/pipeline"
)

// Sample is a group's peak total lag during the interval that ends at At.
type Sample struct {
	At, Messages, Age int64
	// Known is false if the lag of a partition was unknown during the whole interval. Messages and Age are then 0.
	Known bool
}

// A history has up to historySlots slots, which takes 768 bytes per group. Slots start at firstStep milliseconds, and
// double in length until the history covers about an hour. Package lagarchive has longer periods.
const (
	historySlots = 64
	firstStep    = minute / 8
	lastStep     = minute
)

// history is a group's recent lag, in slots of equal length. A slot includes its end, but not its start.
type history struct {
	start, step int64
	slots       []slot
	flow        flow // of the newest slot
}

// slot holds the peak lag of an interval. The lowest values of messages are sentinels, so that the maximum of two slots
// is their combination.
type slot struct {
	messages, ageSeconds uint32
	rates
}

const (
	notMeasured = iota
	notKnown
	noMessages
)

func (s slot) merge(o slot) slot {
	return slot{max(s.messages, o.messages), max(s.ageSeconds, o.ageSeconds), s.rates.average(o.rates)}
}

// add records a measurement.
func (h *history) add(at int64, s slot) {
	if h.step == 0 || at <= h.start || at-h.start >= 2*historySlots*lastStep { // the clock may have jumped
		*h = history{start: at - 1, step: firstStep, slots: h.slots[:0]}
	}
	for (at-h.start-1)/h.step >= historySlots {
		h.makeRoom()
	}
	i := int((at - h.start - 1) / h.step)
	for len(h.slots) <= i {
		h.slots = append(h.slots, slot{})
	}
	h.slots[i] = h.slots[i].merge(s)
}

// makeRoom doubles the length of the slots or, once they are long enough, drops the oldest slot.
func (h *history) makeRoom() {
	if h.step == lastStep {
		h.start, h.slots = h.start+h.step, slices.Delete(h.slots, 0, min(1, len(h.slots)))
		return
	}
	for i, s := range h.slots {
		if i%2 == 1 {
			s = s.merge(h.slots[i/2])
		}
		h.slots[i/2] = s
	}
	h.step, h.slots = 2*h.step, h.slots[:(len(h.slots)+1)/2]
}

// measure returns the group's total lag as of the last polling round.
func (g *group) measure() slot {
	var messages, age int64
	for i := range g.readStates {
		switch r := &g.readStates[i]; {
		case !g.subscribes(r.log.Topic) || r.unused():
		case r.state == Unknown && !r.inDoubt():
			return slot{messages: notKnown}
		default:
			if messages += r.messages(); r.state != Unknown && r.hasBacklog() {
				at, _ := r.written()
				age = max(age, g.at-at.likely)
			}
		}
	}
	g.messages, g.age = messages, age
	return slot{messages: uint32(min(noMessages+messages, math.MaxUint32)), ageSeconds: uint32((age + second/2) / second)}
}

// isCurrent reports whether the round's measurement of a group can be kept. A sidecar that no longer sees the commits, for
// example because its broker is down or catching up, would measure a growing lag.
func (t *Tracker) isCurrent(of *pipeline.Group) bool {
	return !t.isOutdated && !t.offsetsPartitionOf(of).isStale
}

// record adds the measurement of the round that followed the one at since to the group's history and to the archive.
func (t *Tracker) record(g *group, v *pipeline.View, of *pipeline.Group, since int64, measured slot) {
	if !t.isCurrent(of) {
		measured = slot{messages: notKnown}
	}
	if g.record(measured, g.problem == "" && t.isCurrent(of)); measured.messages < noMessages {
		return
	}
	if wasSuspended := t.intervals[0] > outdatedAfter+2*t.intervals[1]; wasSuspended {
		since = g.at
	}
	v.LagArchive.Add(of.ID, measured.span(since, g.at))
}

// record adds a round's measurement to the group's history. hasPartitions is set if the state of each partition is current, which
// it can be while their total is unknown.
func (g *group) record(measured slot, hasPartitions bool) {
	g.history.add(g.at, measured)
	if hasPartitions {
		g.recordHeat(measured)
	}
	g.history.addFlow(g.advance(measured.messages >= noMessages))
}

func (s slot) span(from, until int64) lagarchive.Span {
	return lagarchive.Span{From: from, Until: until, Messages: int64(s.messages - noMessages), Age: int64(s.ageSeconds) * second}
}

// AppendSpans appends the known samples of History with their periods. They are finer than the archive's spans.
func (t *Tracker) AppendSpans(spans []lagarchive.Span, id string) []lagarchive.Span {
	t.eachSlot(id, func(from, until int64, s slot) {
		if s.messages >= noMessages {
			spans = append(spans, s.span(from, until))
		}
	})
	return spans
}

// History returns a group's total lag during about the last hour, oldest first. It begins no earlier than the Tracker
// did. Ages are rounded to seconds.
func (t *Tracker) History(id string) (samples []Sample) {
	t.eachSlot(id, func(from, until int64, s slot) {
		if peak := s.span(from, until); s.messages >= noMessages {
			samples = append(samples, Sample{until, peak.Messages, peak.Age, true})
		} else if s.messages == notKnown {
			samples = append(samples, Sample{At: until})
		}
	})
	return samples
}

func (t *Tracker) eachSlot(id string, visit func(from, until int64, s slot)) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if g := t.current(id); g != nil {
		for i, s := range g.history.slots {
			from := g.history.start + int64(i)*g.history.step
			visit(from, min(g.at, from+g.history.step), s)
		}
	}
}
