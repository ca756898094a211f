//go:build e2e && unix

package browser

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/test/harness/lagtest"
)

// TestLag shows a simulated group that pauses, is rewound, and whose lag is unknown twice: once because the broker is
// unreachable, and once because the sidecar does not poll. In the end, one of its two members is stuck.
func TestLag(t *testing.T) {
	var w *lagtest.World
	synctest.Test(t, func(t *testing.T) {
		w = lagtest.New(t, nil)
		orders := w.Topic("orders", 100)
		w.Topic("returns", 10)
		reader := w.Reader("billing", "orders", 400)
		stuck := w.Reader("billing", "returns", 20)
		<-time.After(time.Until(w.Now())) // the cluster has a clock of its own, which run keeps in step
		w.Start()
		run := func(d time.Duration) {
			for range d / time.Second {
				w.Run(time.Second)
				w.Wait(max(0, time.Since(w.Now())))
			}
		}

		w.Groups(0, rebalanced(2)...)
		run(time.Minute)
		reader.Rate = 0
		run(time.Minute)
		reader.Rate = 400
		run(time.Minute)
		w.Away = true
		run(2 * time.Minute)
		w.Away = false
		run(time.Minute)
		run(5 * time.Second)
		w.Groups(0, rebalanced(3)...) // a rebalance explains only the rewind of an offset that was committed before it
		reader.GoTo(reader.Committed - 20_000)
		run(2 * time.Minute)
		tracker := w.Tracker
		w.Tracker = nil
		run(time.Minute)
		w.Tracker, orders.Rate, stuck.Rate = tracker, 0, 0
		run(3 * time.Minute)
	})
	play(t, "lag", behindProxy(t, w.Cluster, web.Options{
		Access: web.Access{AllowAnonymous: true}, Lag: func() *lag.Tracker { return w.Tracker },
	}), nil)
}

// rebalanced returns the records of a rebalance of group billing, in which both members keep their partition.
func rebalanced(epoch int) []string {
	lines := []string{fmt.Sprintf(`3 {"groupId":"billing"} {"epoch":%d,"metadataHash":"$hash orders returns"}`, epoch)}
	var acknowledged []string
	for i, topic := range []string{"orders", "returns"} {
		key := fmt.Sprintf(`{"groupId":"billing","memberId":"of-%s"}`, topic)
		owned := fmt.Sprintf(`[{"topicId":"$%d","partitions":[0]}]`, 10+i)
		lines = append(lines, fmt.Sprintf(`7 %s {"topicPartitions":%s}`, key, owned))
		acknowledged = append(acknowledged, fmt.Sprintf(`8 %s {"memberEpoch":%d,"assignedPartitions":%s}`, key, epoch, owned))
	}
	lines = append(lines, fmt.Sprintf(`6 {"groupId":"billing"} {"assignmentEpoch":%d}`, epoch))
	return append(lines, acknowledged...)
}
