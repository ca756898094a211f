package writeprobe

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// A round reads up to maxActive partitions that were written within activeFor, and maxSought others in turn.
	maxActive = 100
	maxSought = 100
	activeFor = time.Minute
	// A broker logs each denied topic. A round therefore seeks only firstSought partitions until none of them is denied, and none for
	// denialPause after a denial.
	firstSought = 3
	deniedFor   = time.Hour
	denialPause = 5 * time.Minute

	slow = time.Duration(signals.SlowFrom * float64(time.Second))
)

// probing is what one round of a broker leaves for the next.
type probing struct {
	active    map[tenure]*active
	turn      int // the position of the next partition to seek
	isAllowed bool
	deniedAt  map[string]time.Time
	// notBefore postpones the search for active partitions.
	notBefore time.Time

	probedLocallyAt, followersAt, tailsAt time.Time
	// firstTimeoutAt is when the first of the latest consecutive requests timed out, or zero. lastTimeoutAt is valid if it is set.
	firstTimeoutAt, lastTimeoutAt time.Time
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
	sample := r.choose(time.Now())
	ends, err := r.readEnds(ctx, sample)
	if err == nil {
		r.measureReplication(ctx, r.takeEnds(sample, ends, time.Now()))
	} else {
		r.keepTails(ctx, err)
	}
	return signals.Reading{Values: r.values}, err
}

// choose returns the partitions of this round, sorted.
func (r *round) choose(now time.Time) (sample []tenure) {
	maps.DeleteFunc(r.deniedAt, func(_ string, at time.Time) bool { return now.Sub(at) >= deniedFor })
	led, limit := r.partitions(), firstSought
	if r.isAllowed {
		limit = maxSought
	}
	for i := 0; i < len(led) && len(sample) < limit && !now.Before(r.notBefore); i++ {
		r.turn = (r.turn + 1) % len(led)
		if t := led[r.turn]; r.active[t] == nil && !r.isDenied(t.Topic, now) {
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

func (r *round) isDenied(topic string, now time.Time) bool {
	status := r.view.Traffic.Of(topic)
	return !r.deniedAt[topic].IsZero() || status.Problem(now.UnixMilli()) == traffic.Denied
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

// readEnds also measures the response time.
func (r *round) readEnds(ctx context.Context, sample []tenure) (ends map[lag.Partition]logends.Offset, err error) {
	err = r.timeResponse(ctx, func(ctx context.Context) (err error) {
		if len(sample) > 0 {
			ends, err = r.broker.LogEndsIn(ctx, epochsOf(sample))
		} else {
			_, err = kafkaclient.APIVersions(ctx, r.requestor)
		}
		return err
	})
	return ends, err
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
		r.isAllowed = r.isAllowed || r.active[t] == nil
		before, wasKnown := r.advance(t, end.Offset, 0)
		r.follow(t, end.Offset, wasKnown && end.Offset > before.end, now)
		if before.watermark < end.Offset && (r.active[t] != nil || !wasKnown || end.Offset > before.end) {
			behind = append(behind, t)
		}
	}
	if denied > 0 {
		r.isAllowed, r.notBefore = false, now.Add(denialPause)
	}
	return behind
}

func (r *round) deny(topic string, now time.Time) {
	if r.deniedAt == nil {
		r.deniedAt = make(map[string]time.Time)
	}
	r.deniedAt[topic] = now
}
