package lag

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
)

// This file records a group's traffic, and which of its partitions lag, for the web UI's charts.

// flow counts the messages of some rounds that follow a measured round, and the duration of those rounds.
type flow struct{ produced, consumed, millis int64 }

// rates holds a slot's messages per second in 16 bits each, to within 0.4%. The zero value is unknown.
type rates struct{ produced, consumed uint16 }

// rateShift drops the sign, which is always 0, and all but 8 bits of a float32's mantissa.
const rateShift = 15

func packRates(produced, consumed float64) rates {
	pack := func(rate float64) uint16 {
		return uint16((math.Float32bits(float32(rate))+1<<(rateShift-1))>>rateShift) + 1
	}
	return rates{pack(produced), pack(consumed)}
}

func (r rates) unpack() (produced, consumed float64) {
	unpack := func(code uint16) float64 { return float64(math.Float32frombits(uint32(code-1) << rateShift)) }
	return unpack(r.produced), unpack(r.consumed)
}

// average returns the rates of two slots of equal length.
func (r rates) average(o rates) rates {
	if r == (rates{}) || o == (rates{}) {
		return cmp.Or(r, o)
	}
	produced, consumed := r.unpack()
	otherProduced, otherConsumed := o.unpack()
	return packRates((produced+otherProduced)/2, (consumed+otherConsumed)/2)
}

// addFlow adds a round's traffic to the newest slot.
func (h *history) addFlow(f flow) {
	newest := &h.slots[len(h.slots)-1]
	if newest.rates == (rates{}) {
		h.flow = flow{}
	}
	if h.flow = (flow{h.flow.produced + f.produced, h.flow.consumed + f.consumed, h.flow.millis + f.millis}); h.flow.millis > 0 {
		newest.rates = packRates(perSecond(h.flow.produced, h.flow.millis), perSecond(h.flow.consumed, h.flow.millis))
	}
}

// position is the sum of a group's offsets in one round. The zero value is unknown.
type position struct {
	at, ends, committed int64
	partitions          int
}

// advance returns the traffic since the previous round. It is unknown if the partitions differ, or if an offset has moved back or
// jumped ahead.
func (g *group) advance(isKnown bool) (f flow) {
	now, before := position{at: g.at}, g.position
	hasJumped := false
	for i := 0; isKnown && i < len(g.readStates); i++ {
		if r := &g.readStates[i]; g.subscribes(r.log.Topic) && r.end >= 0 && r.committed >= 0 {
			now.ends, now.committed, now.partitions = now.ends+r.end, now.committed+r.committed, now.partitions+1
			hasJumped = hasJumped || r.jump != nil && r.jump.To == r.committed && r.movedAt > before.at
		}
	}
	g.position = now
	produced, consumed, millis := now.ends-before.ends, now.committed-before.committed, now.at-before.at
	isComparable := now.partitions > 0 && now.partitions == before.partitions && 0 < millis && millis <= lastStep
	if !isComparable || min(produced, consumed) < 0 || hasJumped {
		return f
	}
	return flow{produced, consumed, millis}
}

// heatSteps covers an hour.
const heatSteps = 120

// heat holds a partition's levels, indexed by their step modulo heatSteps. A partition that has kept up for an hour has none.
type heat struct {
	Partition
	last   int64 // the latest step that has a level
	levels [heatSteps]uint8
}

// unmeasured is the level of a partition whose lag is not known. A known level in the same step replaces it.
const unmeasured = math.MaxUint8

func (h *heat) at(step int64) uint8 {
	if step > h.last || step <= h.last-heatSteps {
		return 0
	}
	return h.levels[step%heatSteps]
}

func (h *heat) raise(step int64, level uint8) {
	for ; h.last < step; h.last++ {
		h.levels[(h.last+1)%heatSteps] = 0
	}
	if old := &h.levels[step%heatSteps]; *old == 0 || *old == unmeasured || level != unmeasured && level > *old {
		*old = level
	}
}

// recordHeat adds the round's time lag of each partition.
func (g *group) recordHeat(total slot) {
	if !slices.ContainsFunc(g.readStates, func(r readState) bool { return r.state != Unknown }) { // as in a group's first round
		return
	}
	step := g.at / lagarchive.HeatStep
	for missed := max(g.heatStep+1, step-heatSteps); missed < step; missed++ {
		g.heatSteps[missed/64%2] &^= 1 << (missed % 64)
	}
	g.heatStep = step
	g.heatSteps[step/64%2] |= 1 << (step % 64)
	if hasNoLevel := total.messages >= noMessages && g.age < lagarchive.HeatLimits[0] && g.heats == nil; hasNoLevel && g.memo != nil {
		return
	}
	g.heats = slices.DeleteFunc(g.heats, func(h heat) bool { return h.last <= step-heatSteps || h.last > step })
	if len(g.heats) == 0 {
		g.heats = nil
	}
	next := 0 // in g.heats, which has the same order as g.readStates
	for i := range g.readStates {
		r, level := &g.readStates[i], uint8(0)
		if r.state == Unknown {
			level = unmeasured
		} else if r.hasBacklog() {
			written, _ := r.written()
			reached, _ := slices.BinarySearch(lagarchive.HeatLimits, g.at-written.likely+1)
			level = uint8(reached)
		}
		if level == 0 || r.unused() || !g.subscribes(r.log.Topic) {
			continue
		}
		for next < len(g.heats) && g.heats[next].Compare(r.log.Partition) < 0 {
			next++
		}
		if next == len(g.heats) || g.heats[next].Partition != r.log.Partition {
			g.heats = slices.Insert(g.heats, next, heat{Partition: r.log.Partition, last: step})
		}
		g.heats[next].raise(step, level)
	}
}

// Flows yields the traffic in Detail without allocating it. The loop must not call the Tracker. Its values have an internal type,
// and are only for kraftside's own packages.
func (t *Tracker) Flows(id string) iter.Seq[lagarchive.Flow] {
	return func(yield func(lagarchive.Flow) bool) {
		wantsMore := true
		t.eachSlot(id, func(from, until int64, s slot) {
			if produced, consumed := s.unpack(); wantsMore && s.rates != (rates{}) {
				wantsMore = yield(lagarchive.Flow{From: from, Until: until, Produced: produced, Consumed: consumed})
			}
		})
	}
}

// Detail returns a group's traffic and the time lag of its partitions during about the last hour. t may be nil.
func (t *Tracker) Detail(id string) (d lagarchive.Detail) {
	d.Flows = slices.Collect(t.Flows(id))
	if t == nil {
		return d
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	g := t.current(id)
	if g == nil || g.history.step == 0 {
		return d
	}
	last := g.at / lagarchive.HeatStep
	first := max(last-heatSteps+1, g.history.start/lagarchive.HeatStep)
	d.HeatFrom = first * lagarchive.HeatStep
	for step := first; step <= last; step++ {
		d.Measured = append(d.Measured, step <= g.heatStep && g.heatSteps[step/64%2]&(1<<(step%64)) != 0)
	}
	for i := range g.heats {
		h := &g.heats[i]
		var levels strings.Builder
		for step := first; step <= last; step++ {
			if level := h.at(step); level == unmeasured {
				levels.WriteByte(lagarchive.Unmeasured)
			} else {
				levels.WriteByte('0' + level)
			}
		}
		d.Heat = append(d.Heat, lagarchive.Heat{Topic: h.Topic, Partition: h.Number, Levels: levels.String()})
	}
	return d
}
