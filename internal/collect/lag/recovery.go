package lag

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// watchFor is the maximum time, in milliseconds, for which a group's lag recovery after a rebalance is tracked.
const watchFor = 24 * hour

// bump identifies a rebalance by the offset of its epoch bump.
type bump struct {
	group  string
	offset kafka.Offset
}

// recovery tracks a group's lag after a rebalance, until the group has caught up in the partitions that were paused.
type recovery struct {
	since    int64
	before   []groups.CommittedOffset // offsets when the rebalance began, sorted; nil once counted
	backlogs map[Partition]*backlog
	counted  bool
	messages int64 // estimated number of messages written during the pauses
	atLeast  int64 // lower bound on that number
}

// watchRecoveries tracks the lag recovery of each rebalance from its start, and records the outcome in the pipeline. It
// reads the logs and the groups that are awake without the lock, because it runs on the goroutine that writes them.
func (t *Tracker) watchRecoveries() {
	for id, begun := range t.Pipeline.TakeBegun() {
		for _, offset := range begun.Bumps {
			t.recoveries[bump{id, offset}] = &recovery{
				since: t.roundAt, before: begun.Offsets, backlogs: make(map[Partition]*backlog),
			}
		}
	}
	v, updates := t.Pipeline.View(), make(map[*rebalance.Rebalance]rebalance.Recovery)
	for r := range v.AllRebalances() { // find recoveries that a previous process was tracking
		if was := r.Recovery; was != nil && was.State == rebalance.CatchingUp &&
			t.recoveries[bump{r.Group, r.ID.Offset}] == nil {
			updates[r] = rebalance.Recovery{
				State: rebalance.Unwatched, Messages: was.Messages, MinMessages: was.MinMessages, At: was.At,
			}
		}
	}
	maps.DeleteFunc(t.recoveries, func(b bump, w *recovery) bool {
		r := b.in(v)
		if r == nil {
			return t.roundAt-w.since > minute // the rebalance is not durable yet, or is no longer retained
		}
		t.confirmTimeouts(w, v, r)
		state, at := t.watch(w, v, r)
		if w.messages > 0 && (r.Recovery == nil || r.Recovery.State != state) {
			updates[r] = rebalance.Recovery{State: state, Messages: w.messages, MinMessages: w.atLeast, At: at}
		}
		return state != rebalance.CatchingUp
	})
	t.Pipeline.SetRecoveries(updates)
}

// confirmTimeouts confirms the doubtful session timeouts in a rebalance if messages were waiting that a running member would have
// committed before its removal.
func (t *Tracker) confirmTimeouts(w *recovery, v *pipeline.View, r *rebalance.Rebalance) {
	for i := range r.Pauses {
		pause := &r.Pauses[i]
		hadBacklog := func(p Partition) bool {
			l, last := t.logs[p], w.committed(p)
			if l == nil || len(l.ends) == 0 {
				return false
			}
			until := min(pause.RemovedAt-departure.CommitInterval, l.ends.last().at)
			wasBehind := last != nil && l.ends.reached(until) > last.Offset+1 // a single offset may be a transaction marker
			return wasBehind || l.ends.writtenAtLeast(max(pause.From, l.ends[0].at), until) > 0
		}
		isDoubtful := pause.RemovedAt > 0 && !pause.MessagesWaited
		if isDoubtful && pause.Epoch == r.Epoch && slices.ContainsFunc(partitionsOf(v, r, pause), hadBacklog) {
			t.Pipeline.ConfirmTimeout(r, pause.Member)
		}
	}
}

func (b bump) in(v *pipeline.View) *rebalance.Rebalance {
	for _, r := range v.Rebalances(b.group) {
		if r.ID.Offset == b.offset && !r.Replaced {
			return r
		}
	}
	return nil
}

// watch updates lag recovery w with the data of the current polling round. It returns the recovery state and the time
// at which that state applies, in Unix milliseconds.
func (t *Tracker) watch(
	w *recovery, v *pipeline.View, r *rebalance.Rebalance,
) (state rebalance.RecoveryState, at int64) {
	g := t.groups[r.Group]
	if g != nil {
		t.lockAndWake(g)
	}
	// Commits that are read late cannot date the recovery.
	if g == nil || g.problem != "" && g.followsGap(t.roundAt) || t.roundAt-w.since > watchFor || !w.counted && !t.count(w, v, r) {
		return rebalance.Unwatched, t.roundAt
	}
	behind := !w.counted
	for p, a := range w.backlogs {
		i, ok := slices.BinarySearchFunc(g.readStates, p, func(r readState, p Partition) int {
			return r.log.Compare(p)
		})
		if !ok {
			return rebalance.Unwatched, t.roundAt // the group's offsets or the topic were deleted
		}
		a.follow(&g.readStates[i], g)
		behind, at = behind || a.clearedAt == 0, max(at, a.clearedAt)
	}
	if behind {
		return rebalance.CatchingUp, t.roundAt
	}
	return rebalance.CaughtUp, at
}

// count starts tracking the partitions whose consumption has resumed after a rebalance pause. Once the pauses are final
// and end offsets have been sampled after them, it counts the messages written during the pauses. It returns false if
// that count cannot be determined.
func (t *Tracker) count(w *recovery, v *pipeline.View, r *rebalance.Rebalance) bool {
	final, written := r.Settled && !r.Open(), make(map[Partition]int64)
	home, _ := v.Partition(r.ID.Partition)
	var atLeast int64
	for _, pause := range rebalance.PausesOf(r) {
		for _, p := range partitionsOf(v, r, &pause) {
			was, l := w.committed(p), t.logs[p]
			if was == nil {
				continue // a partition without a committed offset has no lag
			}
			if l == nil || len(l.ends) == 0 || l.ends[0].at > pause.From {
				return false
			}
			if a := w.backlogs[p]; a == nil || a.resumed < pause.Until {
				lag := l.ends.endAt(was.CommitTimestamp+home.ClockBehind.Milliseconds()) - was.Offset
				w.backlogs[p] = &backlog{resumed: pause.Until, usual: max(0, lag)}
			}
			n, known := t.Written(p, pause.From, pause.Until)
			written[p], final = written[p]+n, final && known
			atLeast += l.ends.writtenAtLeast(pause.From, pause.Until)
		}
	}
	if final {
		w.conclude(written, atLeast)
	}
	return true
}

// conclude records how many messages were written to each partition while it was paused. A partition that received no
// messages has no backlog.
func (w *recovery) conclude(written map[Partition]int64, atLeast int64) {
	w.counted, w.before, w.atLeast = true, nil, atLeast
	for p, n := range written {
		if w.messages += n; n == 0 {
			delete(w.backlogs, p)
		}
	}
}

// committed returns the group's committed offset in partition p when the rebalance began, or nil if there was none.
func (w *recovery) committed(p Partition) *groups.CommittedOffset {
	i, ok := slices.BinarySearchFunc(w.before, p, func(o groups.CommittedOffset, p Partition) int {
		return Partition{o.Topic, o.Partition}.Compare(p)
	})
	if !ok || w.before[i].ProducerID >= 0 || w.before[i].Offset < 0 {
		return nil
	}
	return &w.before[i]
}

// partitionsOf returns the paused partitions or, for a Streams group, the input partitions of the paused tasks.
func partitionsOf(v *pipeline.View, r *rebalance.Rebalance, pause *rebalance.Pause) (list []Partition) {
	for _, of := range pause.Partitions {
		topics := []string{of.Topic}
		if g, ok := v.Group(r.Group); ok && r.Type == groups.Streams {
			topics = g.Streams.Inputs(of.Topic)
		} else if topic, ok := v.Image.Topics().ByID(of.TopicID); ok {
			topics[0] = topic.Name()
		}
		for _, topic := range topics {
			for _, n := range of.Partitions {
				list = append(list, Partition{topic, n})
			}
		}
	}
	return list
}

// backlog tracks a group's progress in catching up on one partition after a rebalance. Lag is compared at commit times,
// because between commits it grows regardless of what the group does.
type backlog struct {
	resumed   int64  // when the pause ended
	usual     int64  // lag at the last commit before the pause
	commits   []mark // commits newer than the last end offset sample
	clearedAt int64  // when the group caught up, or 0
}

const (
	// catchUpSlack is the extra lag, measured in producer time, with which a group still counts as back at its usual
	// lag.
	catchUpSlack = second
	// maxCommits limits the commits that are queued while a leader is unresponsive.
	maxCommits = 16
)

// follow looks for the group's first commit after the pause at which the lag is back to its usual level, and records
// the time of that commit in a.clearedAt.
func (a *backlog) follow(r *readState, g *group) {
	ends := r.log.ends
	if a.clearedAt > 0 || len(ends) == 0 {
		return
	}
	if c := (mark{r.movedAt, r.committed}); c.at > a.resumed && len(a.commits) < maxCommits &&
		!slices.Contains(a.commits, c) {
		a.commits = append(a.commits, c)
	}
	for ; len(a.commits) > 0 && a.commits[0].at-catchUpSlack <= ends.last().at; a.commits = a.commits[1:] {
		if c := a.commits[0]; ends.endAt(c.at-catchUpSlack)-c.offset <= a.usual {
			a.clearedAt = c.at
			return
		}
	}
	drained := !r.hasBacklog() || r.note(g) == MayBeMarker && !g.empty
	if at := max(r.movedAt, a.resumed); ends.last().at >= at && drained {
		a.clearedAt = at // nothing is left to read, so there may be no further commit
	}
}
