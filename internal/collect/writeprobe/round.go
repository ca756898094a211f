package writeprobe

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// A round reads up to maxActive partitions that were written within activeFor, and maxSought others in turn.
	maxActive = 100
	maxSought = 100
	activeFor = time.Minute
	// A broker logs each denied topic. A round therefore has only firstSought partitions until the principal has been allowed one.
	firstSought = 3
	deniedFor   = time.Hour

	slow = time.Duration(signals.SlowFrom * float64(time.Second))
	// The local broker is probed locally every localInterval, for localFor after a slow response. Each probe opens a connection.
	localInterval = 10 * time.Second
	localFor      = 45 * time.Second
)

// probing is what one round of a broker leaves for the next.
type probing struct {
	active    map[tenure]*active
	turn      int // the position of the next partition to seek
	isAllowed bool
	deniedAt  map[string]time.Time
	// notBefore postpones the requests about partitions after a round in which all were denied.
	notBefore time.Time

	slowAt, probedLocallyAt time.Time
	followersAt             time.Time
}

// round is one measurement of one broker.
type round struct {
	*Prober
	*leader
	view      *pipeline.View
	requestor kmsg.Requestor
	broker    *logends.Broker

	values []signals.Value
}

func (r *round) run(ctx context.Context) (signals.Reading, error) {
	var local inflight.Set[struct{}]
	r.startLocalProbe(ctx, &local)
	sample := r.choose(time.Now())
	ends, err := r.readEnds(ctx, sample)
	if err == nil {
		r.measureReplication(ctx, r.takeEnds(sample, ends, time.Now()))
	}
	local.Finish()
	return signals.Reading{Values: r.values}, err
}

// choose returns the partitions of this round, sorted.
func (r *round) choose(now time.Time) (sample []tenure) {
	if now.Before(r.notBefore) {
		return nil
	}
	maps.DeleteFunc(r.deniedAt, func(_ string, at time.Time) bool { return now.Sub(at) >= deniedFor })
	led, limit := r.partitions(), firstSought
	if r.isAllowed {
		limit = maxSought
	}
	for i := 0; i < len(led) && len(sample) < limit; i++ {
		r.turn = (r.turn + 1) % len(led)
		if t := led[r.turn]; r.active[t] == nil && r.deniedAt[t.Topic].IsZero() {
			sample = append(sample, t)
		}
	}
	for t := range r.active {
		if _, isLed := slices.BinarySearchFunc(led, t, compareTenures); isLed {
			sample = append(sample, t)
		} else {
			delete(r.active, t)
		}
	}
	sorting.Func(sample, compareTenures)
	return sample
}

func compareTenures(a, b tenure) int {
	if order := a.Compare(b.Partition); order != 0 {
		return order
	}
	if a.topicID != b.topicID {
		return slices.Compare(a.topicID[:], b.topicID[:])
	}
	return int(a.Epoch.Epoch - b.Epoch.Epoch)
}

func epochsOf(tenures []tenure) []logends.Epoch {
	epochs := make([]logends.Epoch, len(tenures))
	for i := range tenures {
		epochs[i] = tenures[i].Epoch
	}
	return epochs
}

// readEnds also measures the response time. The request waits in the same queues as a Produce request.
func (r *round) readEnds(ctx context.Context, sample []tenure) (ends map[lag.Partition]logends.Offset, err error) {
	var took time.Duration
	timed, own := backpressure.Timed(ctx, &took), watchStalls(r.noteSilence)
	if len(sample) > 0 {
		ends, err = r.broker.LogEndsIn(timed, epochsOf(sample))
	} else {
		_, err = kafkaclient.APIVersions(timed, r.requestor)
	}
	took, isReliable := own.deduct(took)
	if err != nil {
		r.noteSilence()
		return nil, err
	}
	r.Readings.Update(r.id, func(n *readings.Node) { n.SilentSince = 0 })
	if isReliable {
		r.values = append(r.values, signals.Value{Kind: signals.ResponseTime, Value: took.Seconds()})
	}
	if isReliable && took >= slow {
		r.slowAt = time.Now()
	}
	return ends, nil
}

// noteSilence notes that the broker is not responding now.
func (r *round) noteSilence() {
	r.Readings.Update(r.id, func(n *readings.Node) {
		if n.SilentSince == 0 {
			n.SilentSince = time.Now().UnixMilli()
		}
	})
}

// startLocalProbe runs beside the request to the advertised address. After a slow response, it would miss the pause that caused it.
func (r *round) startLocalProbe(ctx context.Context, in *inflight.Set[struct{}]) {
	isDue := time.Since(r.slowAt) < localFor && time.Since(r.probedLocallyAt) >= localInterval-time.Second
	if !isDue || r.ProbeLocally == nil || r.id != r.view.NodeID {
		return
	}
	r.probedLocallyAt = time.Now()
	in.Start(struct{}{}, func() func() {
		own := watchStalls(func() {})
		ctx, clock := inflight.StartClock(ctx)
		hasResponded := r.ProbeLocally(ctx)
		took, isReliable := own.deduct(clock.Elapsed())
		return func() {
			if hasResponded && isReliable {
				r.values = append(r.values, signals.Value{Kind: signals.LocalResponseTime, Value: took.Seconds()})
			}
		}
	})
}

// takeEnds notes the log end offsets, and returns the partitions whose high watermark is not known to have reached them.
func (r *round) takeEnds(sample []tenure, ends map[lag.Partition]logends.Offset, now time.Time) (behind []tenure) {
	denied := 0
	for _, t := range sample {
		end, isRead := ends[t.Partition]
		if refusal.IsDenied(end.Err) {
			r.deny(t.Topic, now)
			denied++
		}
		if !isRead || end.Err != nil || end.Offset < 0 {
			delete(r.active, t)
			continue
		}
		r.isAllowed = true
		before, wasKnown := r.advance(t, end.Offset, 0)
		r.follow(t, end.Offset, wasKnown && end.Offset > before.end, now)
		if before.watermark < end.Offset && (r.active[t] != nil || !wasKnown || end.Offset > before.end) {
			behind = append(behind, t)
		}
	}
	if denied > 0 && !r.isAllowed {
		r.notBefore = now.Add(deniedFor / 12)
	}
	return behind
}

func (r *round) deny(topic string, now time.Time) {
	if r.deniedAt == nil {
		r.deniedAt = make(map[string]time.Time)
	}
	r.deniedAt[topic] = now
}
