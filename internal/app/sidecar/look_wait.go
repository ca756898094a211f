package sidecar

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	lookInterval = 25 * time.Millisecond
	// maxStall is how long Look waits without progress before it settles for an incomplete result.
	maxStall = 20 * time.Second
)

// awaitCondition waits until done returns true, ctx is done or the limit has passed.
func awaitCondition(ctx context.Context, limit time.Duration, done func() bool) {
	for began := time.Now(); !done() && time.Since(began) < limit; {
		if pause.Briefly(ctx, began, lookInterval) != nil {
			return
		}
	}
}

// isLoading reports whether a readable partition of __consumer_offsets is wanted, but not loaded yet.
func (s *Sidecar) isLoading(v *pipeline.View) bool {
	only, isRestricted := s.loadOrder.Only(int32(len(v.Assignment.Partitions)))
	return slices.ContainsFunc(v.FollowedPartitions(), func(p pipeline.Partition) bool {
		isWanted := !isRestricted || p.Partition == only
		return isWanted && p.Loading && p.Problem == nil
	})
}

// awaitLoaded waits until the sidecar has read everything that it can.
func (s *Sidecar) awaitLoaded(ctx context.Context, progress func(string)) error {
	var position kafka.Offset
	for began, advanced := time.Now(), time.Now(); ; {
		v := s.View()
		if p := v.Metadata.Problem; p != nil && !v.MetadataKnown() {
			// The access check tries every bootstrap address, whereas a source tries one per attempt.
			if s.sources.Load() == nil || p.Attempts > max(1, len(s.config.Kafka.Bootstrap)) {
				return p
			}
		}
		if v.MetadataKnown() && v.Assignment.Known && !s.isLoading(v) {
			return nil
		}
		if now := readPosition(v); now != position {
			position, advanced = now, time.Now()
		}
		if obstacles := v.Freshness(time.Now()); s.sources.Load() == nil {
			progress("connecting")
		} else if s.config.Focus != "" && v.MetadataKnown() {
			progress("reading the group")
		} else if s.config.Focus != "" && v.Metadata.Problem == nil && v.Metadata.Snapshot == nil {
			progress("reading the metadata")
		} else if len(obstacles) > 0 {
			progress(obstacles[len(obstacles)-1].What)
		}
		if time.Since(advanced) > maxStall {
			return nil // responses say what is missing
		}
		if err := pause.Briefly(ctx, began, lookInterval); err != nil {
			return err
		}
	}
}

// readPosition returns a number that changes whenever loading makes progress.
func readPosition(v *pipeline.View) (sum kafka.Offset) {
	if !v.MetadataKnown() {
		sum = v.Metadata.Delivered.Offset
	}
	if v.Metadata.Snapshot != nil {
		sum += kafka.Offset(v.Metadata.Snapshot.Position)
	}
	for i := range v.Partitions {
		if v.Partitions[i].Loading {
			sum += v.Partitions[i].Next
		}
	}
	return sum
}

// awaitLookups waits for the poll that finds out whether the groups' unlisted topics exist, if there are any.
func (s *Sidecar) awaitLookups(ctx context.Context) {
	v := s.View()
	if !v.Image.Provenance().Polled() {
		return
	}
	unlisted := s.pipeline.UnlistedTopics(func(name string) bool { return !v.TopicMayBeHidden(name) })
	unlisted = slices.DeleteFunc(unlisted, func(name string) bool { return !s.concernsFocus(v, name) })
	isSettled := func(name string) bool {
		v := s.View()
		_, isAwaited := slices.BinarySearch(unlisted, name)
		return !isAwaited || !v.TopicMayBeHidden(name) || v.Metadata.Unlisted.Lookup(name) != pollreport.Pending
	}
	// The topics are listed again, because one that no group uses any more is never looked up.
	awaitCondition(ctx, maxStall, func() bool { return len(s.pipeline.UnlistedTopics(isSettled)) == 0 })
}

// concernsFocus reports whether a topic matters to the one-shot query.
func (s *Sidecar) concernsFocus(v *pipeline.View, topic string) bool {
	g, exists := v.Group(s.config.Focus)
	if s.config.Focus == "" || !exists {
		return s.config.Focus == ""
	}
	return slices.Contains(g.SubscribedTopics, topic) ||
		slices.ContainsFunc(s.commits(nil, g.Partition, g.ID), func(o groups.CommittedOffset) bool { return o.Topic == topic })
}
