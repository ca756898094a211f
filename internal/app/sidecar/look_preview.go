package sidecar

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/collect/grouppoll"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// maxPreviewBrokers is the largest cluster whose brokers are all queried concurrently. Finding the right ones first
// would take two more round trips.
const maxPreviewBrokers = 16

const previewInterval = 25 * time.Millisecond

// preview holds the state and the lag that a one-shot query shows while it works. Its first requests also open the connections
// that the sources need later, which take up to six round trips each. It is safe for concurrent use.
type preview struct {
	group       string
	measuresLag bool
	step        atomic.Pointer[string]
	line        atomic.Pointer[string]
}

// run asks every broker for the group, and then for its log end offsets. A failure is not reported, because the sources run into it too.
func (v *preview) run(ctx context.Context, client *kgo.Client, brokers []kafka.NodeID) {
	if len(brokers) > maxPreviewBrokers {
		return
	}
	var requests inflight.Set[kafka.NodeID]
	for _, id := range brokers {
		requests.Start(id, func() func() {
			if found := grouppoll.PreviewOf(ctx, client.Broker(int(id)), v.group); found != nil {
				v.measure(ctx, client, brokers, found)
			}
			return func() {}
		})
	}
	requests.Finish()
}

func (v *preview) measure(ctx context.Context, client *kgo.Client, brokers []kafka.NodeID, found *grouppoll.Preview) {
	committed := found.Committed
	v.describe(found.State, found.Members, unknownLag)
	if !v.measuresLag || found.Assigned > len(committed) { // a partition without a commit may have any backlog
		return
	}

	partitions, lags := sorting.Collect(maps.Keys(committed), lag.Partition.Compare), make(map[lag.Partition]int64)
	var requests inflight.Set[kafka.NodeID]
	defer requests.Finish()
	for _, id := range brokers {
		requests.Start(id, func() func() {
			ends, _ := logends.NewBroker(id, client.Broker(int(id))).Ends(ctx, partitions) // only a partition's leader has its offset
			return func() {
				for p, end := range ends {
					if end.Err == nil && end.Offset >= committed[p] {
						lags[p] = end.Offset - committed[p]
					}
				}
			}
		})
	}
	if requests.Collect(brokerPatience); len(lags) > 0 && len(lags) == len(partitions) {
		var sum int64
		for _, messages := range lags {
			sum += messages
		}
		v.describe(found.State, found.Members, sum)
	}
}

const unknownLag = -1

func (v *preview) describe(state string, members int, messages int64) {
	line := fmt.Sprintf("%s: %s, %s", humanize.Name(v.group), state, humanize.Count(members, "member"))
	if messages != unknownLag {
		line += ", a lag of " + humanize.Count(messages, "message")
	}
	v.line.Store(&line)
}

// setStep sets the description of what the query is waiting for.
func (v *preview) setStep(step string) { v.step.Store(&step) }

// keepShowing passes the group's line and the current step to show until stop is called.
func (v *preview) keepShowing(ctx context.Context, show func(string)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var showing inflight.Set[int]
	showing.Start(0, func() func() {
		for pause.For(ctx, previewInterval) == nil {
			if line, step := v.line.Load(), v.step.Load(); line != nil && step != nil {
				show(*line + "; " + *step)
			} else if step != nil {
				show(*step)
			}
		}
		return func() {}
	})
	return func() {
		cancel()
		showing.Finish()
	}
}
