package findings

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/rebalance"
)

// A crash loop is at least crashLoopDepartures departures from one partition. It ends after crashLoopEnd without a
// departure, which is longer than the longest restart delay of Kubernetes plus the default max.poll.interval.ms.
const (
	crashLoopDepartures = 3
	crashLoopEnd        = 11 * minute
)

// checkCrashLoop reports the partitions whose owners keep leaving the group without committing a new offset.
func (d *diagnosis) checkCrashLoop() {
	if len(d.rebalances) < crashLoopDepartures || d.now-d.rebalances[0].StartedAt > crashLoopEnd {
		return
	}
	left, states := d.departures(), d.lagStates()
	var lastProgress int64
	for i := range d.offsets {
		lastProgress = max(lastProgress, d.offsets[i].UnchangedSince)
	}
	f := Finding{Kind: crashLoop, Severity: Warning, Confidence: rebalance.Likely}
	var looping partitions
	var loop sentence.Loop
	for i := range d.offsets {
		o := &d.offsets[i]
		partition := lag.Partition{Topic: o.Topic, Number: o.Partition}
		since := slices.DeleteFunc(left[partition], func(x departure) bool { return x.at <= o.UnchangedSince })
		if len(since) < crashLoopDepartures || d.now-since[0].at > crashLoopEnd {
			continue
		}
		state := states[partition]
		if state != lag.Stalled && (state != lag.Unknown || !looksBlocked(o, since, lastProgress)) {
			continue
		}
		loop.HasBacklog = loop.HasBacklog || state == lag.Stalled
		looping.add(o.Topic, o.Partition)
		loop.At = append(loop.At, sentence.Position{Topic: o.Topic, Partition: o.Partition, Offset: o.Offset})
		loop.Departures, f.Since = max(loop.Departures, len(since)), max(f.Since, o.UnchangedSince)
	}
	for i := range d.uncommitted {
		u := &d.uncommitted[i]
		if since := left[u.Partition]; !u.Committed && u.Messages > 0 && len(since) > 0 &&
			d.now-since[0].at <= crashLoopEnd && sameClient(since) >= crashLoopDepartures {
			looping.add(u.Topic, u.Number)
			loop.At = append(loop.At, sentence.Position{Topic: u.Topic, Partition: u.Number, Offset: -1})
			loop.Departures, loop.HasMessages = max(loop.Departures, len(since)), true
			// Older messages are no backlog for a group that starts at the log end.
			loop.HasBacklog = loop.HasBacklog || u.DeliveredAt > 0 && u.DeliveredAt <= since[0].at
		}
	}
	if f.Partitions = looping.sorted(); looping == nil {
		return
	}
	if loop.HasBacklog {
		f.Severity = Critical
	}
	slow := d.slowRemedy(f.Since)
	loop.SlowEvidence, loop.SlowRemedy = slow.Evidence, slow.Do
	d.add(f, sentence.CrashLoop(d.ID, loop))
}

// sameClient counts the departures of the client that left last. since is ordered newest first.
func sameClient(since []departure) (count int) {
	for i := range since {
		if since[i].client == since[0].client {
			count++
		}
	}
	return count
}

// looksBlocked reports whether the log alone suggests that a partition is blocked rather than idle, for use when its log
// end offset is unknown. That is the case if the partition advanced until shortly before the first departure, one
// client has left it repeatedly, and other partitions advanced in the meantime. since is ordered newest first.
func looksBlocked(o *groups.CommittedOffset, since []departure, lastProgress int64) bool {
	first := &since[len(since)-1]
	return first.at-o.UnchangedSince <= minute+first.timeout && sameClient(since) >= crashLoopDepartures &&
		lastProgress > since[1].at
}

// departure is the removal of a member that owned a partition.
type departure struct {
	at      int64
	client  sentence.GroupMember // stays the same when the process rejoins
	timeout int64                // the member's rebalance timeout
}

// departures returns the retained departures of each partition's owners, newest first.
func (d *diagnosis) departures() map[lag.Partition][]departure {
	all := make(map[lag.Partition][]departure)
	for _, r := range d.rebalances {
		for i := range r.Members {
			m := &r.Members[i]
			if !m.Left || r.OfTasks() {
				continue
			}
			left := departure{r.StartedAt, m.Identity().Key(), max(0, int64(m.RebalanceTimeoutMs))}
			for _, t := range m.Before {
				for _, number := range t.Partitions {
					p := lag.Partition{Topic: topicName(d.topics, &t), Number: number}
					all[p] = append(all[p], left)
				}
			}
		}
	}
	return all
}

// lagStates returns the lag state of each partition. A partition that is not in the result has the state lag.Unknown.
func (d *diagnosis) lagStates() map[lag.Partition]lag.State {
	states := make(map[lag.Partition]lag.State)
	for p := range d.lagging {
		states[p.Partition] = p.State
	}
	return states
}
