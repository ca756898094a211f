// Package baseline learns what is normal for each group: how often it commits, how far behind it runs, and whether it
// empties and returns. It also learns when and how fast each topic is written. docs/baselines.md describes the
// limits that follow.
//
// __consumer_offsets cannot distinguish a rare burst of messages from a rare commit. After a start without a store or a
// peer, a consumer of hourly bursts therefore has the limits of an hourly committer for about six bursts. Time lag shows
// only in lag samples, so it is never learned from that log.
//
// The package reads no clock and does no I/O. Times are Unix milliseconds, and durations are milliseconds.
//
// The pipeline feeds a group's Profile its membership changes, and old commits while an offsets partition is loading. Live
// commits come from the lag tracker, which knows how long their messages waited. From these, the profile derives an
// Expectation: how long a stall may last.
package baseline

import "slices"

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
	week   = 7 * day
)

// maxTopics is the number of topics per group that have a rhythm of their own. Further topics share one.
const maxTopics = 8

// Profile is the baseline of one group. It is stored and sent to peers as CBOR. The zero value is empty. The fields
// are ordered to fit into 256 bytes.
type Profile struct {
	// Partition is the group's __consumer_offsets partition.
	Partition int32 `cbor:"1,keyasint,omitempty"`
	isSaved   bool  // the Registry has returned the profile's row since its last change
	// FirstSeen is the time of the group's earliest known activity.
	FirstSeen int64    `cbor:"2,keyasint,omitempty"`
	Activity  Activity `cbor:"3,keyasint,omitempty"`
	Topics    []Topic  `cbor:"4,keyasint,omitempty"`
	TimeLag   TimeLag  `cbor:"5,keyasint,omitempty"`
	// Pauses lists the latest pauses that Replay has found, oldest first. The list is shared and must not be modified.
	Pauses []Pause `cbor:"-"`
}

// Topic is a topic that a group consumes. The name is empty for the entry that the topics beyond maxTopics share.
type Topic struct {
	Name   string `cbor:"1,keyasint,omitempty"`
	Rhythm Rhythm `cbor:"2,keyasint,omitempty"`

	flows []flow // by partition; only Replay uses them
}

// Commit describes a commit that advanced a partition's offset.
type Commit struct {
	Topic string
	// Previous is when the offset had last changed, and At is the time of the commit.
	Previous, At int64
	// Written is when the oldest message that the commit covers was written, or 0 if that is unknown.
	Written int64
	// KeptUp is false if the commit left the group further behind than one commit interval explains.
	KeptUp bool
	// MayHaveJoined is set if the group may have had members that were not seen, because they came and went between two polls.
	MayHaveJoined bool
}

// Commit learns from a commit. completeSince is the time before which the group's records may be missing.
func (p *Profile) Commit(c Commit, completeSince int64) {
	a, followsGap := &p.Activity, c.Previous <= completeSince
	p.see(c.At)
	if c.MayHaveJoined && a.Members == 0 && c.At-a.ActiveAt >= minAbsence {
		a.setMembers(c.At, max(a.Size, 1), 0)
		a.setMembers(c.At, 0, 0)
	}
	a.commit(c.At, max(c.Previous, c.Written), followsGap, completeSince)
	// Time for which the group was not running says nothing about its commit interval.
	interval := c.At - max(c.Previous, a.RunStart)
	if c.Written > c.Previous {
		// The partition was idle at first. A message that arrives at a random time waits for half an interval.
		interval = min(interval, 2*max(c.At-c.Written, second/2))
	}
	if interval > 0 && !followsGap {
		p.rhythmFor(c.Topic, c.At).add(c.At, interval, c.KeptUp || p.isAtUsualLag())
	}
}

// isAtUsualLag reports whether a group that usually runs behind was no further behind than that at its last commit.
func (p *Profile) isAtUsualLag() bool {
	return p.TimeLag.steady() > lagTolerance && !p.Activity.IsBehind
}

// SetMembers records the group's size at a time. It reports whether the group has gained its first member or lost its last.
func (p *Profile) SetMembers(at int64, members int, completeSince int64) bool {
	p.see(at)
	return p.Activity.setMembers(at, int32(members), completeSince)
}

// SetTimeLag records the group's highest time lag at its latest commits.
func (p *Profile) SetTimeLag(at, lag int64) {
	p.TimeLag.add(at, lag)
	p.Activity.setTimeLag(at, lag, lag > p.TimeLag.steady()+lagTolerance)
}

// SetSlowed records that the group is falling behind because it consumes more slowly than it did, and not because of its traffic.
// Such a peak never becomes usual.
func (p *Profile) SetSlowed() { p.TimeLag.Peak = -1 }

// SetStall records that a message has been waiting for a commit for the given time, which may be 0.
func (p *Profile) SetStall(at, lasted int64) {
	if lasted >= stallWarning {
		p.Activity.setTroubled(at)
	}
}

func (p *Profile) see(at int64) {
	if p.FirstSeen == 0 {
		p.FirstSeen = at
	}
}

// Rhythm returns the commit rhythm of a topic. It is the zero value if nothing has been learned.
func (p *Profile) Rhythm(topic string) Rhythm {
	if t := p.find(topic); t != nil {
		return t.Rhythm
	}
	if shared := p.find(""); shared != nil {
		return shared.Rhythm
	}
	return Rhythm{}
}

func (p *Profile) find(topic string) *Topic {
	for i := range p.Topics {
		if p.Topics[i].Name == topic {
			return &p.Topics[i]
		}
	}
	return nil
}

// rhythmFor returns the rhythm that learns from a topic's commits.
func (p *Profile) rhythmFor(topic string, now int64) *Rhythm {
	if t := p.find(topic); t != nil {
		return &t.Rhythm
	}
	p.Topics = slices.DeleteFunc(p.Topics, func(t Topic) bool { return now-t.Rhythm.Last > RetiredAfter })
	if len(p.Topics) >= maxTopics {
		if shared := p.find(""); shared != nil {
			return &shared.Rhythm
		}
		topic = ""
	}
	p.Topics = append(p.Topics, Topic{Name: topic})
	return &p.Topics[len(p.Topics)-1].Rhythm
}

// copyTo makes out a deep copy of p, and reuses its memory.
func (p *Profile) copyTo(out *Profile) {
	topics, cycles, breaks := out.Topics[:0], out.Activity.Cycles[:0], out.Activity.Breaks[:0]
	*out = *p
	out.isSaved = false
	out.Topics = append(topics, p.Topics...)
	out.Activity.Cycles, out.Activity.Breaks = append(cycles, p.Activity.Cycles...), append(breaks, p.Activity.Breaks...)
}

// typical returns the third highest of the positive values, or the second highest of fewer than five. Two outliers thus
// have no effect, and a longer value takes over after three cycles. It returns 0 for fewer than three values. It sorts values.
func typical(values []int32) int64 {
	slices.Sort(values)
	first, _ := slices.BinarySearch(values, 1)
	switch n := len(values) - first; {
	case n < 3:
		return 0
	case n < 5:
		return int64(values[len(values)-2])
	}
	return int64(values[len(values)-3])
}

// pack converts a duration to the type in which lists of them are kept. It caps the duration at two weeks.
func pack(duration int64) int32 { return int32(min(max(duration, 0), 2*week)) }

// isNear reports whether a and b differ by no more than the tolerance.
func isNear(a, b, tolerance int64) bool { return max(a-b, b-a) <= tolerance }
