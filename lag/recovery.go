package lag

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// watchFor is how long a rebalance is watched at most.
const watchFor = 24 * hour

// bump names a rebalance.
type bump struct {
	group  string
	offset kafka.Offset
}

// recovery is a rebalance that is watched until the partitions that nobody read have caught up.
type recovery struct {
	since    int64
	before   []groups.CommittedOffset // at its beginning, by topic and partition; nil once it is counted
	arrears  map[Partition]*arrears
	counted  bool
	messages int64
}

// watchRecoveries follows each rebalance from its beginning, and has the pipeline keep what comes of
// it. It only reads logs and groups, in the goroutine that writes them, and so takes no lock.
func (t *Tracker) watchRecoveries() {
	for id, begun := range t.Pipeline.TakeBegun() {
		for _, offset := range begun.Bumps {
			t.recoveries[bump{id, offset}] = &recovery{since: t.roundAt, before: begun.Offsets, arrears: make(map[Partition]*arrears)}
		}
	}
	v, news := t.Pipeline.View(), make(map[*rebalance.Rebalance]rebalance.Recovery)
	for r := range v.AllRebalances() { // those of a process before this one
		if was := r.Recovery; was != nil && was.State == rebalance.CatchingUp && t.recoveries[bump{r.Group, r.ID.Offset}] == nil {
			news[r] = rebalance.Recovery{State: rebalance.Unwatched, Messages: was.Messages, At: was.At}
		}
	}
	maps.DeleteFunc(t.recoveries, func(b bump, w *recovery) bool {
		r := b.in(v)
		if r == nil {
			return t.roundAt-w.since > minute // it is not durable yet, or not kept any more
		}
		state, at := t.watch(w, v, r)
		if w.messages > 0 && (r.Recovery == nil || r.Recovery.State != state) {
			news[r] = rebalance.Recovery{State: state, Messages: w.messages, At: at}
		}
		return state != rebalance.CatchingUp
	})
	t.Pipeline.SetRecoveries(news)
}

func (b bump) in(v *pipeline.View) *rebalance.Rebalance {
	for _, r := range v.Rebalances(b.group) {
		if r.ID.Offset == b.offset && !r.Replaced {
			return r
		}
	}
	return nil
}

// watch takes one round, and returns how the rebalance stands, and as of when.
func (t *Tracker) watch(w *recovery, v *pipeline.View, r *rebalance.Rebalance) (state rebalance.RecoveryState, at int64) {
	g := t.groups[r.Group]
	if g == nil || t.roundAt-w.since > watchFor || !w.counted && !t.count(w, v, r) {
		return rebalance.Unwatched, t.roundAt
	}
	behind := !w.counted
	for p, a := range w.arrears {
		i, there := slices.BinarySearchFunc(g.readings, p, func(r reading, p Partition) int { return r.log.Compare(p) })
		if !there {
			return rebalance.Unwatched, t.roundAt // its offsets were deleted, or its topic
		}
		a.follow(&g.readings[i], g)
		behind, at = behind || a.paidAt == 0, max(at, a.paidAt)
	}
	if behind {
		return rebalance.CatchingUp, t.roundAt
	}
	return rebalance.CaughtUp, at
}

// count begins to follow the partitions whose pauses have ended. Once no pause can change and end
// offsets are known beyond them, it counts what was written meanwhile. It is false if that cannot be
// known.
func (t *Tracker) count(w *recovery, v *pipeline.View, r *rebalance.Rebalance) bool {
	final, written := r.Settled && !r.Open(), make(map[Partition]int64)
	home, _ := v.Partition(r.ID.Partition)
	for _, pause := range rebalance.PausesOf(r) {
		for _, p := range partitionsOf(v, r, &pause) {
			was, l := w.committed(p), t.logs[p]
			if was == nil {
				continue // it has no lag without an offset
			}
			if l == nil || len(l.ends) == 0 || l.ends[0].at > pause.From {
				return false
			}
			if a := w.arrears[p]; a == nil || a.resumed < pause.Until {
				lag := l.ends.endAt(was.CommitTimestamp+home.ClockBehind.Milliseconds()) - was.Offset
				w.arrears[p] = &arrears{resumed: pause.Until, usual: max(0, lag)}
			}
			n, known := t.Written(p, pause.From, pause.Until)
			written[p], final = written[p]+n, final && known
		}
	}
	if final {
		w.conclude(written)
	}
	return true
}

// conclude takes what was written in the pauses. Where that is nothing, there is nothing to catch up.
func (w *recovery) conclude(written map[Partition]int64) {
	w.counted, w.before = true, nil
	for p, n := range written {
		if w.messages += n; n == 0 {
			delete(w.arrears, p)
		}
	}
}

// committed is the offset that was in effect at the beginning, nil if there was none.
func (w *recovery) committed(p Partition) *groups.CommittedOffset {
	i, there := slices.BinarySearchFunc(w.before, p, func(o groups.CommittedOffset, p Partition) int {
		return Partition{o.Topic, o.Partition}.Compare(p)
	})
	if !there || w.before[i].ProducerID >= 0 || w.before[i].Offset < 0 {
		return nil
	}
	return &w.before[i]
}

// partitionsOf are those that a pause is about, or that its tasks read.
func partitionsOf(v *pipeline.View, r *rebalance.Rebalance, pause *rebalance.Pause) (list []Partition) {
	for _, of := range pause.Partitions {
		topics := []string{of.Topic}
		if g, there := v.Group(r.Group); there && r.Type == groups.Streams {
			topics = g.Streams.Inputs(of.Topic)
		} else if topic, there := v.Image.Topics().ByID(of.TopicID); there {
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

// arrears are what a group has to catch up in one partition. Lag is compared at commits, since between
// them it grows whatever the group does.
type arrears struct {
	resumed int64  // when its pause ended
	usual   int64  // the lag at the last commit before
	commits []mark // that are newer than the last end offset
	paidAt  int64  // 0 until then
}

const (
	// nearly is for how long producers may have written on while a group counts as back where it was.
	nearly = second
	// maxCommits bounds those that wait while a leader does not answer.
	maxCommits = 16
)

// follow looks for the first commit at which the lag is the usual one again.
func (a *arrears) follow(r *reading, g *group) {
	ends := r.log.ends
	if a.paidAt > 0 || len(ends) == 0 {
		return
	}
	if c := (mark{r.movedAt, r.committed}); c.at > a.resumed && len(a.commits) < maxCommits && !slices.Contains(a.commits, c) {
		a.commits = append(a.commits, c)
	}
	for ; len(a.commits) > 0 && a.commits[0].at-nearly <= ends.last().at; a.commits = a.commits[1:] {
		if c := a.commits[0]; ends.endAt(c.at-nearly)-c.offset <= a.usual {
			a.paidAt = c.at
			return
		}
	}
	if at := max(r.movedAt, a.resumed); ends.last().at >= at && !r.waits(g) {
		a.paidAt = at // nothing is left to read, so no further commit need come
	}
}
