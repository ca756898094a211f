package baseline

import "slices"

const (
	maxPauses = 8
	// maxFlows is the number of partitions per topic in which pauses are detected.
	maxFlows = 256
)

// Pause is a past period in which a group probably left messages waiting. __consumer_offsets does not show when messages
// were written, so a pause counts only if commits had flowed for at least as long before it, and the group afterward
// consumed at least half of the backlog that the earlier rate predicts, in addition to that rate.
type Pause struct {
	Topic      string
	Partitions []int32
	// From and Until are the times of the commits before and after the pause.
	From, Until int64
	Usual       int64 // the usual commit interval at the time
	WasEmpty    bool  // the group got its first member during the pause
}

// flow counts a partition's messages since its last pause.
type flow struct {
	since, messages int64
	// pausedAt is when the pause that ended at since began, or 0 if it needs no further confirmation. rate is the number of
	// messages per millisecond before it.
	pausedAt int64
	rate     float64
}

// Replay learns from a commit that is read from the log long after it was written, when the times of its messages are
// unknown. distance is the number of offsets by which it advanced the partition.
func (p *Profile) Replay(c Commit, partition int32, distance, completeSince int64) {
	if t := p.find(c.Topic); t != nil && uint32(partition) < maxFlows {
		p.followFlow(t, c, partition, distance, completeSince)
	}
	// A commit that covers a single message, perhaps with a transaction marker, shows only how rarely producers write.
	if isSparse := distance <= 2 && c.At-c.Previous > stallCritical/3; isSparse {
		p.see(c.At)
		p.Activity.commit(c.At, c.At, c.Previous <= completeSince, completeSince)
		return
	}
	c.KeptUp = true
	p.Commit(c, completeSince)
}

func (p *Profile) followFlow(t *Topic, c Commit, partition int32, distance, completeSince int64) {
	if missing := int(partition) + 1 - len(t.flows); missing > 0 {
		t.flows = append(t.flows, make([]flow, missing)...)
	}
	f, gap, usual := &t.flows[partition], c.At-c.Previous, int64(t.Rhythm.Usual)
	switch flowed := c.Previous - f.since; {
	case f.since == 0 || c.Previous <= completeSince:
		*f = flow{since: c.At}
		return
	case gap <= overdueAfter(usual):
		f.messages += distance
	case usual > 0 && gap >= criticalAfter(usual) && flowed >= max(gap, EstablishedAfter):
		*f = flow{since: c.At, messages: distance, pausedAt: c.Previous, rate: float64(f.messages) / float64(flowed)}
	default:
		*f = flow{since: c.At}
	}
	switch length, elapsed := f.since-f.pausedAt, c.At-f.since; {
	case f.pausedAt == 0:
	case float64(f.messages) >= f.rate*float64(elapsed+length/2):
		p.addPause(Pause{t.Name, []int32{partition}, f.pausedAt, f.since, usual, p.Activity.RunStart > f.pausedAt})
		*f = flow{since: c.At}
	case elapsed > 2*length:
		f.pausedAt = 0
	}
}

// addPause records a pause, or extends the last one if they overlap. It never modifies a list that a copy may share.
func (p *Profile) addPause(next Pause) {
	kept := p.Pauses[max(0, len(p.Pauses)-maxPauses+1):]
	if n := len(kept) - 1; n >= 0 && kept[n].Topic == next.Topic && next.From <= kept[n].Until && kept[n].From <= next.Until {
		next.From, next.Until = min(next.From, kept[n].From), max(next.Until, kept[n].Until)
		next.Partitions = slices.Compact(slices.Sorted(slices.Values(slices.Concat(kept[n].Partitions, next.Partitions))))
		kept = kept[:n]
	}
	p.Pauses = append(slices.Clip(kept), next)
}

// EndReplay releases the memory that Replay needs.
func (p *Profile) EndReplay() {
	for i := range p.Topics {
		p.Topics[i].flows = nil
	}
}

// LongestPause returns the longest time for which the group has left messages waiting in the last five weeks: between two runs, in a
// pause that Replay has found, or as its usual time lag.
func (p *Profile) LongestPause(now int64) int64 {
	const remembered = 5 * week
	longest := p.TimeLag.Highest()
	for _, c := range slices.Concat(p.Activity.Cycles, p.Activity.Breaks) {
		if now-c.Start-int64(c.Period) <= remembered {
			longest = max(longest, int64(c.Absence))
		}
	}
	for _, pause := range p.Pauses {
		if now-pause.Until <= remembered {
			longest = max(longest, pause.Until-pause.From)
		}
	}
	return longest
}
