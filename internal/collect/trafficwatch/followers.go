package trafficwatch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file stands in for a missing sidecar if the brokers cannot be queried. An in-sync follower checkpoints the high watermark too.

type partitionID struct {
	topic  kafka.TopicID
	number int64
}

// readFromFollowers reads the partitions of the leaders whose sidecars are missing. It sends one request to each follower's sidecar.
func (w *Watcher) readFromFollowers(ctx context.Context, v *pipeline.View, missing map[kafka.NodeID]bool) {
	topics := v.Image.Topics()
	unread, followers := make(map[partitionID]kafka.NodeID), make(map[kafka.NodeID]bool)
	for _, t := range topics.Sorted() {
		for number, p := range t.Partitions() {
			if !missing[p.Leader] {
				continue
			}
			unread[partitionID{t.ID(), int64(number)}] = p.Leader
			for _, id := range p.Isr {
				if !missing[id] {
					followers[id] = true
				}
			}
		}
	}
	// The registry counts the partitions of a round, so it gets only the first response for each.
	addUnread := func(read traffic.Watermarks, now int64) {
		for _, t := range read.Topics {
			for pair := t.Ends; len(pair) >= 2; pair = pair[2:] {
				id := partitionID{t.ID, pair[0]}
				if leader, isUnread := unread[id]; isUnread {
					delete(unread, id)
					one := traffic.Watermarks{Age: read.Age, Topics: []traffic.TopicWatermarks{{ID: t.ID, Ends: pair[:2]}}}
					w.Registry.Add(topics, leader, &one, now)
				}
			}
		}
	}
	for some := range slices.Chunk(slices.Sorted(maps.Keys(followers)), maxInFlight) {
		if len(unread) == 0 {
			return
		}
		var requests inflight.Set[kafka.NodeID]
		for _, id := range some {
			requests.Start(id, func() func() {
				read, now := w.readFollower(ctx, v, id), time.Now().UnixMilli()
				return func() { addUnread(read, now) }
			})
		}
		requests.Finish()
	}
}

// readFollower returns the high watermarks of the partitions that a broker follows in sync, or none if its sidecar fails.
func (w *Watcher) readFollower(ctx context.Context, v *pipeline.View, broker kafka.NodeID) (read traffic.Watermarks) {
	if broker == v.NodeID {
		return w.readFollowed(ctx, v)
	}
	if w.ask(ctx, broker, request{AsFollower: true}, &read) != nil {
		return traffic.Watermarks{}
	}
	return read
}

// readFollowed reads the partitions that the local broker follows in sync. Only the disk shows those, because a broker rejects a
// ListOffsets request for a partition that it does not lead.
func (w *Watcher) readFollowed(ctx context.Context, v *pipeline.View) traffic.Watermarks {
	if !w.ReadsDisk {
		return traffic.Watermarks{}
	}
	w.mu.Lock()
	if w.followed == nil {
		w.followed = w.newLeader(v.NodeID)
	}
	w.mu.Unlock()
	return w.followed.read(ctx, v, peerPatience, func() (followed []lag.Partition) {
		for _, t := range v.Image.Topics().Sorted() {
			for number, p := range t.Partitions() {
				if p.Leader != v.NodeID && slices.Contains(p.Isr, v.NodeID) {
					followed = append(followed, lag.Partition{Topic: t.Name(), Number: number})
				}
			}
		}
		return followed
	})
}
