package lag

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
)

// This file lets a round skip the groups that keep up. Such a group rests until it commits, until its oldest message may be too old,
// or until something changes that all groups depend on. Meanwhile only the end offsets of its logs move, and each log remembers
// them for a few rounds. The next read of the group replays the skipped rounds, with the same result as if each had visited it.
// With the detectors tag, verifyRest checks that in every round. Until that read, the group's archive can be 10 s behind.

// keptRounds is the number of rounds that can be replayed.
const keptRounds = 8

// pastRound holds when a round and its predecessor began.
type pastRound struct{ since, at int64 }

// rest holds the time and the round in which a resting group must be visited. It is zero if the group does not rest.
type rest struct {
	until int64
	round int
}

// listedGroup is a group of the view, and its state once it has been visited.
type listedGroup struct {
	of *pipeline.Group
	*group
}

// listGroups updates t.listed, which spares a round the map lookups for the groups that it skips.
func (t *Tracker) listGroups(v *pipeline.View) {
	if t.listedIn == nil || !v.HasSameGroups(t.listedIn) {
		clear(t.listed)
		t.listed = t.listed[:0]
		for of := range v.GroupsFrom("") {
			if t.only == "" || t.only == of.ID {
				t.listed = append(t.listed, listedGroup{of, t.groups[of.ID]})
			}
		}
	}
	t.listedIn = v
}

// sampleLogs notes the end offsets of the round. It reports whether a log has changed in any other way.
func (t *Tracker) sampleLogs(since int64) (hasChanged bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rounds[t.round%keptRounds] = pastRound{since, t.roundAt}
	for _, l := range t.logs {
		if len(l.ends) > 0 && l.sample(t.round) {
			hasChanged = true
		}
	}
	return hasChanged
}

// sample notes the end offset of a round. It reports whether the log has done more than grow by one sample.
func (l *log) sample(round int) (hasChanged bool) {
	before, last := l.samples[(round-1)%keptRounds], l.ends.last()
	l.samples[round%keptRounds] = mark{last.at, last.end}
	isNextSample := len(l.ends) >= 2 && l.ends[len(l.ends)-2].at == before.at
	isRegular := last.end == before.offset && last.at >= before.at || last.end > before.offset && isNextSample
	hasChanged = !isRegular || l.start != l.sampledStart || l.problem != "" && !l.hadProblem
	l.sampledStart, l.hadProblem = l.start, l.problem != ""
	return hasChanged && before.at != 0
}

// markCommitted flags the groups whose offsets have changed since the previous round. It returns false if that is not known of all.
func (t *Tracker) markCommitted() (isComplete bool) {
	t.committed, isComplete = t.Pipeline.TakeChangedOffsets(t.committed[:0])
	for _, id := range t.committed {
		if g := t.groups[id]; g != nil {
			g.committedIn = t.round
		}
	}
	clear(t.committed)
	return isComplete
}

// mayBeSkipped reports whether the round need not visit a group, provided that nothing has changed that all groups depend on.
func (t *Tracker) mayBeSkipped(e listedGroup) bool {
	isResting := e.group != nil && t.roundAt < e.rest.until && t.round < e.rest.round
	return isResting && e.committedIn != t.round && e.taken.group == e.of
}

// planRest returns for how long a group that has just been visited can rest.
func (t *Tracker) planRest(g *group, of *pipeline.Group) rest {
	isStreams := of.Type == groups.Streams || of.IsClassicStreams() // see watchChangelogs
	hasOtherState := isStreams || g.hadUncommitted || len(g.vanished) > 0 || g.lacksTopic
	seesEveryCommit := g.taken.group != nil && g.polledAt == 0 && t.isCurrent(of)
	if g.memo == nil || hasOtherState || !seesEveryCommit {
		return rest{}
	}
	until := g.at + tolerance
	for i := range g.readStates {
		r := &g.readStates[i]
		oldest := r.log.ends.last().at // the next message is newer
		if r.hasBacklog() {
			oldest = r.seen.likely
		}
		isDatedByLookup := r.stamp != nil && r.stamp.offset >= r.first || r.hasBacklog() && r.seen.earliest == 0
		if isDatedByLookup || r.ahead != nil || r.writesLeft > 0 {
			return rest{}
		}
		until = min(until, oldest+tolerance)
	}
	return rest{until, t.round + keptRounds - 1}
}

// current returns a group's state as of the last complete round, or nil. The caller must hold t.mu.
func (t *Tracker) current(id string) *group {
	g := t.groups[id]
	if g != nil {
		t.catchUp(g)
	}
	return g
}

// wake ends a group's rest. The caller must hold t.mu, and be the goroutine that runs the rounds.
func (t *Tracker) wake(g *group) {
	t.catchUp(g)
	g.rest = rest{}
}

// lockAndWake is wake for a caller that then reads the group without the lock. No reader writes to a group that is awake.
func (t *Tracker) lockAndWake(g *group) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wake(g)
}

func (t *Tracker) catchUp(g *group) {
	for g.rest != (rest{}) && g.round < t.completeRound {
		past := t.rounds[(g.round+1)%keptRounds]
		measured := g.replay(past)
		g.record(measured, true)
		t.archive.Add(g.id, measured.span(past.since, past.at))
	}
}

// replay applies the next round to a resting group, and returns the lag in that round.
func (g *group) replay(past pastRound) slot {
	g.enterRound(g.round+1, past)
	g.knownAt = g.at
	if g.members > 0 {
		g.activeAt = g.at
	}
	for i := range g.readStates {
		r := &g.readStates[i]
		before, now := r.log.samples[(g.round-1)%keptRounds], r.log.samples[g.round%keptRounds]
		if r.end = now.offset; r.first < r.end && !r.seen.known() {
			r.seen = timeline{{at: before.at, end: before.offset}, {now.at, now.offset, now.at - before.at}}.when(r.first)
		}
	}
	return g.measure()
}

// catchUpAll brings the past lag of all groups up to date.
func (t *Tracker) catchUpAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, g := range t.groups {
		t.catchUp(g)
	}
}

// verifyRest panics unless a visit would leave a skipped group as the replay does. It changes nothing.
func (t *Tracker) verifyRest(v *pipeline.View, e listedGroup) {
	t.mu.Lock()
	defer t.mu.Unlock()
	replayed := *e.group
	replayed.readStates = slices.Clone(e.readStates)
	for replayed.round < t.round-1 {
		replayed.replay(t.rounds[(replayed.round+1)%keptRounds])
	}
	visited := replayed
	visited.readStates = slices.Clone(replayed.readStates)
	past, wanted := t.rounds[t.round%keptRounds], newLookupPlan()
	visited.enterRound(t.round, past)
	visited.follow(e.of.Group)
	visited.followSource(e.of, nil, t.offsetsPartitionOf(e.of).readAt)
	for i := range visited.readStates {
		visited.readStates[i].refresh(&visited)
		wanted.add(groupReadState{&visited, &visited.readStates[i]})
	}
	isSame := replayed.replay(past) == visited.measure() && slices.Equal(replayed.readStates, visited.readStates) &&
		replayed.activeAt == visited.activeAt && replayed.empty == visited.empty && visited.polledAt == 0
	wantsLookup := len(wanted.checks)+len(wanted.lookups)+len(wanted.logEnds) > 0
	hasSameInputs := v.Image.Topics() == visited.taken.topics && t.isCurrent(e.of)
	if !isSame || wantsLookup || !hasSameInputs || !visited.isSteady() {
		panic("lag: a round skipped the group " + e.of.ID + ", although a visit would have changed it")
	}
}
