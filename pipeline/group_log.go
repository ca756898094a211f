package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// groupLog is the state of one __consumer_offsets partition: the read position, and the groups built from its records.
type groupLog struct {
	*groups.Shard
	bumps *rebalance.Partition // consumes the same records to explain rebalances

	phase    phase
	at       offsetslog.Position
	progress offsetslog.Progress // as last reported by the source; use phase to check for loading
	backlog  backlog
	seen     time.Time // when at was last known to be the log end, or when loading began
	known    time.Time // the value of asOf when progress was last set
	// unstored is set if the store is working but has nothing for the partition. The partition is then re-read from the
	// start only to fill the store, and its current state remains valid.
	unstored bool

	// A log may be read twice. Records before checked have already been passed to OnCheck, and records before explained
	// have already been passed to bumps.
	checked, explained kafka.Offset

	standIns map[string]*standIn // by group ID

	shownEvents map[string][]groups.OffsetEvent // the last result of offsetEvents

	clock   clock         // the coordinator's
	behind  time.Duration // see Partition.ClockBehind
	release int16         // the coordinator's release when last checked; see verdicts.supports
}

// phase is the loading state of a partition, which determines what readers see of its groups.
//
//	phase           readers see              entered when
//	loadingResumed  the groups as last read  the groups were restored, or a source resumes at its position
//	loadingFresh    nothing                  nothing was known, or the known state was discarded
//	reloading       the groups as they were  the store had stopped and has an older position, or none
//	loaded          the groups as last read  the end of the log is reached
//
// Every phase leads to loaded, and loaded leads to loadingResumed; see follow. A groupLog that replaces another
// preserves what readers saw; see replaced.
type phase uint8

const (
	loadingResumed phase = iota
	loadingFresh
	reloading
	loaded
)

// follow returns the partition's next phase, given whether the log source reports that the partition is still loading.
func (p phase) follow(loading bool) phase {
	switch {
	case !loading:
		return loaded
	case p == loaded:
		return loadingResumed
	}
	return p
}

// replaced returns the initial phase of a new groupLog that replaces a groupLog in phase p.
func (p phase) replaced() phase {
	if p == loadingFresh {
		return loadingFresh
	}
	return reloading
}

// unknownPosition is the read position of a __consumer_offsets partition about which nothing is known.
var unknownPosition = offsetslog.Position{Offset: kafka.UnknownOffset, Epoch: kafka.UnknownEpoch}

func newGroupLog(g *groups.Shard) *groupLog {
	return &groupLog{
		Shard: g, at: unknownPosition, progress: offsetslog.Progress{End: kafka.UnknownOffset}, standIns: make(map[string]*standIn),
	}
}

// replace initializes l as the successor of old, the previous groupLog for the same partition. l inherits the offsets
// up to which hashes have been checked and epoch bumps explained, and the time at which the groups were last known to
// be current.
func (l *groupLog) replace(old *groupLog, now time.Time) {
	l.phase = old.phase.replaced()
	l.checked = max(old.checked, old.at.Offset)
	l.explained = max(old.explained, l.checked)
	l.known, l.shownEvents = old.asOf(now), old.shownEvents
}

// offsetEvents returns the offset events that readers see, which follow the same phases as the groups.
func (l *groupLog) offsetEvents() map[string][]groups.OffsetEvent {
	switch l.phase {
	case loadingFresh:
		l.shownEvents = nil
	case loadingResumed, loaded:
		l.shownEvents = l.FreezeOffsetEvents()
	case reloading:
	}
	return l.shownEvents
}

// start records that a log source has started to read the partition at the given offset.
func (l *groupLog) start(topic kafka.TopicID, offset kafka.Offset, now time.Time) {
	l.at.TopicID, l.at.Offset = topic, offset
	l.known = l.asOf(now)
	l.phase = l.phase.follow(true)
}

// follow records the progress reported by the source.
func (l *groupLog) follow(progress offsetslog.Progress, now time.Time) {
	l.known = l.asOf(now)
	l.backlog = l.backlog.follow(&l.progress, &progress, now)
	l.phase, l.progress = l.phase.follow(progress.Loading), progress
}

// isCaughtUp reports whether the partition has been read up to its high watermark. Offline log files have no high
// watermark, and count as caught up once they have been read to the end.
func (l *groupLog) isCaughtUp() bool {
	return l.phase == loaded && l.progress.Lag() <= 0 && l.progress.Problem == nil
}

// wasRead reports whether all records written to the partition up to the given past time have been read.
func (l *groupLog) wasRead(until time.Time) bool {
	return l.phase == loaded && (l.seen.After(until) || l.isCaughtUp())
}

// asOf returns the latest time at which the state of the partition's groups is known to have been current.
func (l *groupLog) asOf(now time.Time) time.Time {
	if l.isCaughtUp() {
		return now
	}
	return l.known
}

// position returns the position from which a source must resume.
func (l *groupLog) position(now time.Time) offsetslog.Position {
	at := l.at
	if !l.seen.IsZero() {
		at.Age = now.Sub(l.seen)
	}
	return at
}

// row returns the partition's read position in the form that the store keeps.
func (l *groupLog) row() store.PartitionOffset {
	return store.PartitionOffset{
		TopicID: l.at.TopicID, Next: l.at.Offset, LeaderEpoch: l.at.Epoch, SeenAt: milliseconds(l.seen),
	}
}

// status returns the partition's status for a view.
func (l *groupLog) status() Partition {
	p := Partition{
		Progress: l.progress, Hidden: l.phase == loadingFresh, ClockBehind: l.behind, Anomalies: l.Anomalies(),
		topicID: l.at.TopicID, unreadSince: l.backlog.since,
	}
	p.Partition, p.Next, p.Epoch = l.Partition(), l.at.Offset, l.at.Epoch
	if !p.DelayedSince.IsZero() && !p.unreadSince.IsZero() && p.unreadSince.Before(p.DelayedSince) {
		p.DelayedSince = p.unreadSince // the partition was already behind when the delayed fetch was sent
	}
	if p.Loading = l.phase != loaded; !p.Loading { // until then, a later record may supersede an unreadable one
		p.UnreadableGroups = l.UnreadableGroups()
	}
	return p
}
