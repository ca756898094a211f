package writeprobe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/kafka"
)

// This file measures the time from a leader's log end offset to its high watermark, which a producer with acks=all waits for. Only a high
// watermark that is still too low counts as evidence, so neither a slow network nor a stalled process can make up a delay.

// checks holds the times after which the high watermarks are read, until they have caught up. The next round continues from there.
var checks = []time.Duration{
	10 * time.Millisecond, 50 * time.Millisecond, 200 * time.Millisecond, slow, time.Second, 2 * time.Second, 3500 * time.Millisecond,
}

const (
	// maxWaiting limits the log end offsets that a partition remembers. It covers the default delivery.timeout.ms.
	maxWaiting = 24
	// The followers are checked at most every followersInterval, and in a large cluster so rarely that a slow one gets about one request
	// per followerSpacing from all sidecars together.
	followersInterval = 15 * time.Second
	followerSpacing   = 500 * time.Millisecond
	maxFollowers      = 4
)

// active is a partition that has recently been written.
type active struct {
	writtenAt time.Time
	// waiting holds the log end offsets that the high watermark has not reached, oldest first.
	waiting []logends.Offset
}

// follow starts or ends the measurement of a partition, given its log end offset.
func (r *round) follow(t tenure, end int64, hasGrown bool, now time.Time) {
	a := r.active[t]
	if a == nil && hasGrown && len(r.active) < maxActive {
		a = r.activate(t)
	}
	switch {
	case a == nil:
	case hasGrown:
		a.writtenAt = now
		if len(a.waiting) < maxWaiting {
			a.waiting = append(a.waiting, logends.Offset{Offset: end, At: now})
		}
	case len(a.waiting) == 0 && now.Sub(a.writtenAt) > activeFor:
		delete(r.active, t)
	}
}

func (r *round) activate(t tenure) *active {
	if r.active == nil {
		r.active = make(map[tenure]*active)
	}
	r.active[t] = new(active)
	return r.active[t]
}

// admit starts to measure a partition whose high watermark is late, if necessary in the place of one that has caught up. Otherwise, a large
// broker would find it only on its second visit, or never.
func (r *round) admit(t tenure, end int64) {
	for other, a := range r.active {
		if len(r.active) == maxActive && len(a.waiting) == 0 {
			delete(r.active, other)
		}
	}
	if len(r.active) < maxActive {
		r.follow(t, end, true, time.Now())
	}
}

func (r *round) measureReplication(ctx context.Context, behind []tenure) {
	began, delays := time.Now(), make(map[string]time.Duration)
	var followers *signals.Followers
	var previous time.Duration
	for _, after := range checks {
		if len(behind) == 0 {
			break
		}
		if isOverdue := time.Since(began) > after; isOverdue && previous > 0 {
			continue
		}
		if pause.For(ctx, time.Until(began.Add(after))) != nil {
			return
		}
		sent := time.Now()
		watermarks, err := r.broker.WatermarksIn(ctx, epochsOf(behind))
		if err != nil {
			return
		}
		// A partition that has caught up did so between the last two checks.
		behind = r.takeWatermarks(behind, watermarks, func(t tenure, waitingSince time.Time, hasCaughtUp bool) {
			delay := sent.Sub(waitingSince)
			if hasCaughtUp {
				delay = (previous + after) / 2
			}
			delays[t.Topic] = max(delays[t.Topic], delay)
		})
		previous = after
		if after >= slow && len(behind) > 0 && followers == nil {
			followers = r.checkFollowers(ctx, behind)
		}
	}
	r.addDelays(delays, followers)
}

// takeWatermarks calls measure for each partition that was waiting, and returns those that still are.
func (r *round) takeWatermarks(
	behind []tenure, watermarks map[lag.Partition]logends.Offset, measure func(t tenure, waitingSince time.Time, hasCaughtUp bool),
) (left []tenure) {
	for _, t := range behind {
		watermark, isRead := watermarks[t.Partition]
		isRead = isRead && watermark.Err == nil
		if isRead {
			if before, _ := r.advance(t, 0, watermark.Offset); r.active[t] == nil && watermark.Offset < before.end {
				r.admit(t, before.end)
			}
		}
		a := r.active[t]
		if a == nil || len(a.waiting) == 0 {
			continue
		}
		a.waiting = slices.DeleteFunc(a.waiting, func(end logends.Offset) bool { return end.Offset <= watermark.Offset })
		switch {
		case !isRead, len(a.waiting) > 0 && r.lacksReplicas(t):
			a.waiting = nil
		case len(a.waiting) == 0:
			measure(t, time.Time{}, true)
		default:
			measure(t, a.waiting[0].At, false)
			left = append(left, t)
		}
	}
	return left
}

// lacksReplicas reports whether a partition may be below min.insync.replicas. Its high watermark then stops, which other findings report.
func (r *round) lacksReplicas(t tenure) bool {
	var p image.Partition
	v := r.View()
	if !t.find(v.Image, &p) {
		return true
	}
	if len(p.Isr) >= len(p.Replicas)-len(p.AddingReplicas) {
		return false
	}
	needed, isKnown := v.Configs().MinISR().Needed(t.Topic, &p)
	return len(p.Isr) < needed || !isKnown
}

// checkFollowers asks the in-sync followers whether they have the oldest messages that are waiting. It may return nil.
func (r *round) checkFollowers(ctx context.Context, behind []tenure) *signals.Followers {
	spacing := time.Duration(r.view.Image.Cluster().NumBrokers()) * followerSpacing
	if time.Since(r.followersAt) < max(followersInterval-time.Second, spacing) {
		return nil
	}
	r.followersAt = time.Now()
	followed := make(map[kafka.NodeID][]tenure)
	var p image.Partition
	for _, t := range behind {
		for i := 0; t.find(r.view.Image, &p) && i < len(p.Isr); i++ {
			if id := p.Isr[i]; id != r.id && (followed[id] != nil || len(followed) < maxFollowers) {
				followed[id] = append(followed[id], t)
			}
		}
	}
	found := new(signals.Followers)
	prompt, known := r.askFollowers(ctx, followed)
	for _, id := range slices.Sorted(maps.Keys(followed)) {
		switch {
		case prompt[id]:
			found.Prompt = append(found.Prompt, id)
		case known[id]:
			found.Awaited = append(found.Awaited, id)
		}
	}
	if found.Awaited == nil && found.Prompt != nil { // the leader is waiting for one that could not be asked
		found.Awaited = slices.DeleteFunc(slices.Sorted(maps.Keys(followed)), func(id kafka.NodeID) bool { return prompt[id] })
	}
	if len(found.Awaited) == 0 { // the delay has ended in the meantime
		return nil
	}
	return found
}

// askFollowers returns the followers that have the messages, and those about which that is known. One that responds late counts as
// lacking them, because a paused broker catches up before it responds. The round does not wait for it, so that the log end offsets stay
// current in case the leader fails.
func (r *round) askFollowers(ctx context.Context, followed map[kafka.NodeID][]tenure) (prompt, known map[kafka.NodeID]bool) {
	type response struct {
		from kafka.NodeID
		ends map[lag.Partition]logends.Offset
		err  error
	}
	responses := make(chan response, len(followed))
	prompt, known = make(map[kafka.NodeID]bool), make(map[kafka.NodeID]bool)
	for id, tenures := range followed {
		known[id] = true
		go func() { // the client's own timeout ends the request, or its Close
			ends, err := r.brokerOf(id).LogEndsIn(backpressure.Optional(context.WithoutCancel(ctx)), epochsOf(tenures))
			responses <- response{id, ends, err}
		}()
	}
	deadline := time.After(slow)
	for range followed {
		select {
		case got := <-responses:
			isRead, isBehind := r.compareEnds(followed[got.from], got.ends)
			prompt[got.from], known[got.from] = isRead && !isBehind, isRead || errors.Is(got.err, backpressure.ErrResting)
		case <-deadline:
			return prompt, known
		}
	}
	return prompt, known
}

// compareEnds reports whether a follower has returned any log end offset, and whether it lacks a message that is waiting.
func (r *round) compareEnds(followed []tenure, ends map[lag.Partition]logends.Offset) (isRead, isBehind bool) {
	for _, t := range followed {
		if end, exists := ends[t.Partition]; exists && end.Err == nil {
			isRead, isBehind = true, isBehind || end.Offset < r.active[t].waiting[0].Offset
		}
	}
	return isRead, isBehind
}

// addDelays adds the highest delay, and the delays of the slowest topics.
func (r *round) addDelays(byTopic map[string]time.Duration, followers *signals.Followers) {
	topics := sorting.Collect(maps.Keys(byTopic), func(a, b string) int { return cmp.Or(cmp.Compare(byTopic[b], byTopic[a]), strings.Compare(a, b)) })
	if len(topics) == 0 {
		return
	}
	r.values = append(r.values, signals.Value{Kind: signals.ReplicationDelay, Value: byTopic[topics[0]].Seconds(), Followers: followers})
	for _, name := range topics[:min(len(topics), signals.TopicsPerReading(r.view.Image.Cluster().NumBrokers()))] {
		r.values = append(r.values, signals.Value{Kind: signals.ReplicationDelay, Topic: name, Value: byTopic[name].Seconds()})
	}
}
