package pipeline

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// These are the names of the store rows that hold baselines and incidents. The first two are prefixes.
const (
	baselineModel = "baseline/"
	learnedModel  = "learned-since"
)

// Gradual changes of baselines and incidents are stored in every cycle of rememberSteps steps. Each step stores the baselines of
// some partitions, which keeps the batches small.
const (
	rememberStep  = 30 * time.Second
	rememberSteps = 10
)

// learner feeds __consumer_offsets to the groups' baselines. It passes on membership at all times, but commits only while a
// partition is loading. Afterward, package lag passes them on, because it also knows how long their messages had waited.
type learner struct {
	*baseline.Registry
	// since holds, by partition, when this sidecar or a peer that it copied from began to learn, in Unix milliseconds.
	since   map[int32]int64
	savedAt time.Time
	step    int32 // the number of steps so far, modulo rememberSteps

	// These describe the record that is being replayed.
	partition     int32
	completeSince int64
	onAdvance     func(groups.Advance) // learner.advance, which is allocated once
}

func newLearner() *learner {
	b := &learner{Registry: new(baseline.Registry), since: make(map[int32]int64)}
	b.onAdvance = b.advance
	return b
}

// maxPollGap is the longest time between two polls that does not count as a gap, in milliseconds.
const maxPollGap = 60_000

// before prepares for replaying a record of partition l.
func (b *learner) before(l *groupLog, r *groups.Record) {
	b.partition, b.completeSince = l.Partition(), l.bumps.Coverage().Since
	if l.isPolled() && r.Timestamp-r.PolledFrom > maxPollGap {
		b.completeSince = r.Timestamp
	}
}

func (b *learner) advance(a groups.Advance) {
	b.Update(a.Group, b.partition, func(p *baseline.Profile) {
		p.Replay(baseline.Commit{Topic: a.Topic, Previous: a.Previous, At: a.At}, a.Partition, a.Distance, b.completeSince)
	})
}

// learnMembers passes a change of a group to its baseline.
func (s *state) learnMembers(l *groupLog, group string, at int64) {
	members, exists := l.shardOf(group).NumMembers(group)
	isUrgent := false
	switch {
	case l.lacksMembers(group):
	case exists:
		s.learner.Update(group, l.Partition(), func(p *baseline.Profile) {
			if l.phase == loaded { // the record is new, whatever the clock of a new coordinator says
				at = max(at, p.Activity.MembersSince)
			}
			isUrgent = p.SetMembers(at, members, s.learner.completeSince)
		})
	case l.LastCommit(group) == 0: // a group that changes its type is removed too, but keeps its offsets
		s.learner.Delete(group)
		isUrgent = true
	}
	if isUrgent { // the record will not be read again after a crash
		s.saveBaseline(group)
	}
}

// endReplay completes the baselines of a partition that has been loaded. A store of an earlier release has groups without one.
func (s *state) endReplay(l *groupLog) {
	for _, id := range l.GroupIDs() {
		s.learner.Update(id, l.Partition(), func(p *baseline.Profile) {
			p.EndReplay()
			if members, _ := l.NumMembers(id); !l.IsUnreadable(id) && (p.FirstSeen == 0 || int(p.Activity.Members) != members) {
				at := max(lastChange(l, id), p.Activity.MembersSince, 1)
				p.SetMembers(at, members, at)
			}
		})
	}
	if s.learner.since[l.Partition()] == 0 {
		s.setLearnedSince(l.Partition(), milliseconds(s.now))
	}
}

// lastChange returns the time of the last record that changed a group's members or, if there is none, its offsets.
func lastChange(l *groupLog, id string) int64 {
	switch g := l.Freeze(id); {
	case g.Hash != nil:
		return g.Hash.Timestamp
	case g.Classic != nil && g.Classic.StateTimestamp > 0:
		return g.Classic.StateTimestamp + l.behind.Milliseconds()
	}
	return l.LastCommit(id)
}

func (s *state) setLearnedSince(partition int32, at int64) {
	if s.learner.since[partition] = at; s.Store != nil {
		s.Store.Model(learnedModel, rowvalue.Encode(s.learner.since))
	}
}

func (s *state) saveBaseline(group string) {
	if s.Store != nil {
		s.Store.Model(baselineModel+group, s.learner.Row(group))
	}
}

// Remember stores all changes of baselines and incidents, for example before shutdown. Otherwise, gradual changes are
// stored only every few minutes.
func (p *Pipeline) Remember() {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.remember(true)
		return nil
	})
}

// remember expires and stores baselines and incidents when that is due, or if force is set.
func (s *state) remember(force bool) {
	b, endsCycle := s.learner, force
	if b.savedAt.IsZero() {
		b.savedAt = s.now
	}
	if force || s.now.Sub(b.savedAt).Abs() >= rememberStep {
		b.savedAt, b.step = s.now, (b.step+1)%rememberSteps
		if endsCycle = force || b.step == 0; endsCycle {
			s.forgetBaselines()
			s.incidents.Expire(s.oldestRemembered())
		}
		for _, group := range b.Select(func(_ string, p *baseline.Profile, isSaved bool) bool {
			return !isSaved && (force || p.Partition%rememberSteps == b.step)
		}) {
			s.saveBaseline(group)
		}
		s.Traffic.Save(force, s.now.UnixMilli(), s.saveRow)
		s.BrokerLog.Save(force, s.now.UnixMilli(), s.saveRow)
		s.Readings.WithSignals(func(b *signals.Board) { b.Save(force, s.now.UnixMilli(), s.saveRow) })
	}
	s.incidents.Save(endsCycle, s.saveRow)
}

func (s *state) saveRow(key string, row []byte) {
	if s.Store != nil {
		s.Store.Model(key, row)
	}
}

// oldestRemembered returns the time before which incidents and lag expire, in Unix milliseconds, or 0.
func (s *state) oldestRemembered() int64 {
	if s.MaxAge > 0 {
		return s.now.Add(-s.MaxAge).UnixMilli()
	}
	return 0
}

// forgetBaselines deletes the baselines of groups that no longer exist, or whose partition has been reassigned.
func (s *state) forgetBaselines() {
	a := &s.followed.assignment
	isReassigned := func(partition int32) bool {
		return a.Known && len(a.Partitions) > 0 && !slices.Contains(a.Partitions, partition)
	}
	for _, group := range s.learner.Select(func(group string, p *baseline.Profile, _ bool) bool {
		if l := s.followed.logs[p.Partition]; l != nil {
			_, exists := l.NumMembers(group)
			return l.phase == loaded && !exists
		}
		return isReassigned(p.Partition)
	}) {
		s.learner.Delete(group)
		s.saveBaseline(group)
	}
	for partition, since := range s.learner.since {
		if since != 0 && isReassigned(partition) {
			s.setLearnedSince(partition, 0)
		}
	}
}

// restoreMemory loads the stored baselines, incidents and lag. It deletes an unreadable row, which does not affect other state.
func (s *state) restoreMemory(model map[string][]byte) {
	for key, row := range model {
		if group, isBaseline := strings.CutPrefix(key, baselineModel); isBaseline && !s.learner.Restore(group, row) {
			s.Store.Model(key, nil)
		}
		isValid := s.Traffic.Restore(key, row) && s.BrokerLog.Restore(key, row)
		s.Readings.WithSignals(func(b *signals.Board) { isValid = b.Restore(key, row) && isValid })
		if !isValid {
			s.Store.Model(key, nil)
		}
		s.incidents.Restore(key, row)
	}
	s.lagArchive.Restore(model)
	var since map[int32]int64
	if rowvalue.Decode(model[learnedModel], &since) == nil {
		maps.Copy(s.learner.since, since)
	}
}

// memoryRows yields the rows of all baselines, incidents and lag, and reports whether yield wants more.
func (s *state) memoryRows(yield func(string, []byte) bool) bool {
	for _, group := range s.learner.Select(func(string, *baseline.Profile, bool) bool { return true }) {
		if !yield(baselineModel+group, s.learner.Row(group)) {
			return false
		}
	}
	for _, i := range s.incidents.All() {
		if !yield(i.RowKey(), rowvalue.Encode(i)) {
			return false
		}
	}
	more := len(s.learner.since) == 0 || yield(learnedModel, rowvalue.Encode(s.learner.since))
	s.lagArchive.Save(true, func(name string, row []byte) { more = more && yield(name, row) })
	yieldKept := func(name string, row []byte) { more = more && (row == nil || yield(name, row)) }
	s.Traffic.Save(true, s.now.UnixMilli(), yieldKept)
	s.BrokerLog.Save(true, s.now.UnixMilli(), yieldKept)
	rows := make(map[string][]byte) // yield may write to the disk, which must not block the readings
	s.Readings.WithSignals(func(b *signals.Board) {
		b.Save(true, s.now.UnixMilli(), func(name string, row []byte) { rows[name] = row })
	})
	for name, row := range rows {
		yieldKept(name, row)
	}
	return more
}
