package writeprobe

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file finds the messages that an election has discarded. It compares how far the old leader's log is known to have reached with
// where its epoch ends in the new leader's log. A sidecar also reads its failed broker's files: see tails.go.

const (
	// maxSearched limits the partitions of one request, and maxAttempts the requests about one partition.
	maxSearched = 2000
	maxAttempts = 12
	// leaderlessFor is how long an election is awaited.
	leaderlessFor = 24 * time.Hour
	maxRanges     = 10
)

// election is the end of a tenure that may have discarded messages. Its position is zero if the partition was never sampled.
type election struct {
	tenure
	position
	oldLeader kafka.NodeID
	hasFailed bool
	// mayBeUnclean is set after a failure, unless the next leader is known to have been in sync. Any message may then have been committed.
	mayBeUnclean bool
	// tail is what the old leader's files held when it failed, or nil.
	tail      []batchRun
	noticedAt time.Time
	attempts  int
	isDone    bool
}

// losses holds the elections that have not been examined, and the results by old leader.
type losses struct {
	pending []*election
	found   map[kafka.NodeID]*readings.Discarded
	// reported holds the tenures with a loss, because a presumed election is noticed again in the metadata.
	reported map[tenure]bool
}

func (l *losses) suspect(ended []election, now time.Time) {
	for i := 0; i < len(ended) && len(l.pending) < maxInAll; i++ {
		ended[i].noticedAt = now
		l.pending = append(l.pending, &ended[i])
	}
}

// searchLosses sends one request to each new leader, and publishes the results of the earlier ones.
func (p *Prober) searchLosses(ctx context.Context, v *pipeline.View, now time.Time) {
	p.searches.Collect(0)
	byLeader, isListed := make(map[kafka.NodeID][]*election), make(map[lag.Partition]bool)
	var state image.Partition
	p.losses.pending = slices.DeleteFunc(p.losses.pending, func(e *election) bool {
		hasEvidence := e.end > 0 || p.Disk != nil && e.oldLeader == v.NodeID
		isOver := e.isDone || e.attempts == maxAttempts || now.Sub(e.noticedAt) > leaderlessFor
		if isOver || !hasEvidence || p.losses.reported[e.tenure] || !e.find(v.Image, &state) {
			return true
		}
		if to := e.nextLeader(&state); to != kafka.NoNode && len(byLeader[to]) < maxSearched && !isListed[e.Partition] {
			byLeader[to], isListed[e.Partition] = append(byLeader[to], e), true
		}
		return false
	})
	for id, elections := range byLeader {
		p.searches.Start(id, func() func() { return p.search(ctx, id, elections, v.NodeID) })
	}
	p.searches.Collect(interval / 10)
	for id, d := range p.losses.found {
		if now.UnixMilli()-d.At > readings.DiscardedFor {
			delete(p.losses.found, id)
			p.Readings.Update(id, func(n *readings.Node) { n.Discarded = nil })
		}
	}
}

// nextLeader returns the broker to ask, or kafka.NoNode. If the metadata does not show the election, the other in-sync replicas take turns.
// Only a leader responds with an offset.
func (e *election) nextLeader(p *image.Partition) kafka.NodeID {
	if p.LeaderEpoch != e.Epoch.Epoch {
		return p.Leader
	}
	others := slices.DeleteFunc(slices.Clone(p.Isr), func(id kafka.NodeID) bool { return id == e.oldLeader })
	if len(others) == 0 {
		return kafka.NoNode
	}
	return others[e.attempts%len(others)]
}

// search reads only the fields of the elections that never change. The function that it returns updates the others.
func (p *Prober) search(ctx context.Context, newLeader kafka.NodeID, elections []*election, local kafka.NodeID) (apply func()) {
	ctx, cancel := inflight.WithTimeout(ctx, roundTimeout)
	defer cancel()
	sorting.Func(elections, func(a, b *election) int { return a.Compare(b.Partition) })
	epochs := make([]logends.Epoch, len(elections))
	for i, e := range elections {
		epochs[i] = e.Epoch
	}
	boundaries, _ := p.brokerOf(newLeader).EpochEnds(ctx, epochs) // the next round tries again
	ranges, isDone := make([]readings.DiscardedRange, len(elections)), make([]bool, len(elections))
	for i, e := range elections {
		boundary, isRead := boundaries[e.Partition]
		isDone[i] = isRead && (boundary.Err == nil || refusal.IsDenied(boundary.Err))
		if isRead && boundary.Err == nil && boundary.Offset >= 0 {
			ranges[i] = p.discardedFrom(ctx, e, boundary.Offset, e.oldLeader == local)
		}
	}
	return func() {
		for i, e := range elections {
			if !p.losses.reported[e.tenure] && ranges[i].Messages > 0 {
				p.report(e, ranges[i])
			}
			e.attempts, e.isDone = e.attempts+1, e.isDone || isDone[i]
		}
	}
}

// discardedFrom returns the old leader's messages from the end of its epoch on, unless their loss is routine or harmless.
func (p *Prober) discardedFrom(ctx context.Context, e *election, boundary int64, isLocal bool) readings.DiscardedRange {
	found := readings.DiscardedRange{Topic: e.Topic, Partition: e.Number, First: boundary, Committed: max(0, e.watermark-boundary)}
	found.MayBeUnclean = e.mayBeUnclean
	end, resent := e.end, int64(0)
	var tail []batchRun
	if isLocal && p.Disk != nil {
		tail = p.readTail(ctx, e.tenure, boundary)
	}
	if tail == nil { // the broker may have truncated its log in the meantime
		tail = e.tail
	}
	for _, run := range tail {
		end = max(end, run.next)
		// Idempotence requires acks=all, so that producer got no acknowledgment for what an in-sync replica lacks.
		if run.isIdempotent && !e.mayBeUnclean {
			resent += max(0, run.next-max(run.first, boundary, e.watermark))
		}
	}
	found.Last, found.Messages = end-1, end-boundary-resent
	if found.Committed == 0 && (!e.hasFailed || kafka.IsStateTopic(e.Topic)) { // Kafka's coordinators wait for the high watermark too
		found.Messages = 0
	}
	return found
}

func (p *Prober) report(e *election, r readings.DiscardedRange) {
	if p.losses.reported == nil || len(p.losses.reported) == maxInAll {
		p.losses.reported = make(map[tenure]bool)
	}
	p.losses.reported[e.tenure] = true
	oldLeader, now := e.oldLeader, time.Now().UnixMilli()
	d := *cmp.Or(p.losses.found[oldLeader], &readings.Discarded{Since: now})
	d.At, d.Messages, d.Committed, d.Partitions = now, d.Messages+r.Messages, d.Committed+r.Committed, d.Partitions+1
	d.Ranges = append(slices.Clone(d.Ranges), r)
	sorting.StableFunc(d.Ranges, func(a, b readings.DiscardedRange) int {
		return cmp.Or(cmp.Compare(b.Committed, a.Committed), cmp.Compare(b.Messages, a.Messages))
	})
	d.Ranges = d.Ranges[:min(len(d.Ranges), maxRanges)]
	if p.losses.found == nil {
		p.losses.found = make(map[kafka.NodeID]*readings.Discarded)
	}
	p.losses.found[oldLeader] = &d
	p.Readings.Update(oldLeader, func(n *readings.Node) { n.Discarded = &d })
}
