package lag_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// handoff simulates a partition that is consumed by one member after another. Simulated time advances by one second
// with each record batch.
type handoff struct {
	*webtest.Cluster
	t          *testing.T
	tracker    *lag.Tracker
	began      time.Time
	rate       int64         // messages written per second
	stale      time.Duration // age of the end offsets when they are reported
	committed  int64
	generation int
}

func newHandoff(t *testing.T, rate int64) *handoff {
	r := &handoff{t: t, rate: rate, Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})}
	r.began = r.Now()
	r.Metadata(`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, `PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`, `PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	r.start()
	r.handOver()
	return r
}

func (r *handoff) start() {
	r.tracker = lag.New(lag.Options{Pipeline: r.Pipeline, Now: r.Now, Source: func(context.Context, kafka.NodeID, *lag.Question) (*lag.Answer, error) {
		return &lag.Answer{Ends: []lag.End{{Topic: "orders", End: r.end(r.Now().Add(-r.stale)), Age: r.stale.Milliseconds()}}}, nil
	}})
}

func (r *handoff) end(at time.Time) int64 { return max(0, int64(at.Sub(r.began).Seconds())*r.rate) }

// read consumes at the given rate and commits every second.
func (r *handoff) read(seconds int, rate int64) {
	for range seconds {
		at := r.Now().Add(time.Second)
		r.committed = min(r.committed+rate, r.end(at))
		r.Groups(0, fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d,"commitTimestamp":%d}`, r.committed, at.UnixMilli()))
		r.tracker.Round(r.t.Context())
	}
}

// crash leaves the partition unconsumed for a 30 s session timeout, and then reassigns it.
func (r *handoff) crash() {
	for range 29 {
		r.Metadata(`NoOpRecord {}`) // a timeout is explained only once the metadata log covers the session
		r.tracker.Round(r.t.Context())
	}
	r.handOver()
}

func (r *handoff) handOver() {
	r.generation++
	r.Groups(0, fmt.Sprintf(`2 {"group":"g"} {"protocolType":"consumer","generation":%d,"protocol":"range","members":[{"memberId":"m%[1]d",`+
		`"sessionTimeout":30000,"subscription":"$sub orders","assignment":"$assign orders 0"}]}`, r.generation))
}

// reported describes the recovery from the latest rebalance.
func (r *handoff) reported() string {
	got := convert.Rebalance(r.View(), r.View().Rebalances("g")[0]).Cost.Recovery
	switch {
	case got == nil:
		return "nothing"
	case got.State != string(rebalance.CaughtUp):
		return fmt.Sprint(got.Messages, " ", got.State)
	}
	return fmt.Sprint(got.Messages, " caught up after ", time.Duration(*got.AfterMs)*time.Millisecond)
}

// TestRecovery checks the recovery from a backlog of 300 messages that shrinks by 10 messages per second. The last 10
// messages take one second to write, which is within catchUpSlack.
func TestRecovery(t *testing.T) {
	for name, before := range map[string]func(*handoff){
		"at the end":                  func(r *handoff) { r.read(20, 100) },
		"behind before":               func(r *handoff) { r.read(100, 1) },
		"end offsets of a checkpoint": func(r *handoff) { r.stale = 5 * time.Second; r.read(20, 100) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newHandoff(t, 10)
			before(r)
			r.crash()
			r.read(20, 20)
			require.Equal(t, "300 catchingUp", r.reported())
			r.read(20, 20)
			require.Equal(t, "300 caught up after 29s", r.reported())
			require.InDelta(t, 285, r.View().Rebalances("g")[0].Recovery.MinMessages, 15, "270 to 300 are proven")
		})
	}
}

// The only member's last commit is one session timeout old when it is removed. That shows a timeout only if messages were waiting.
func TestTimeoutNeedsWaitingMessages(t *testing.T) {
	for rate, want := range map[int64]rebalance.PauseReason{0: rebalance.PauseLeft, 10: rebalance.PauseSilent} {
		r := newHandoff(t, rate)
		r.read(20, 100)
		for range 29 {
			r.Metadata(`NoOpRecord {}`)
			r.tracker.Round(t.Context())
		}
		r.generation++
		r.Groups(0, `2 {"group":"g"} {"protocolType":"consumer","generation":2}`)
		r.handOver()
		r.read(2, 100)
		require.Equal(t, want, rebalance.PausesOf(r.View().Rebalances("g")[0])[0].Reason)
	}
}

func TestRecoveryThatIsNotSeen(t *testing.T) {
	quiet := newHandoff(t, 0)
	quiet.read(20, 100)
	quiet.crash()
	quiet.read(20, 100)
	require.Equal(t, "nothing", quiet.reported(), "no messages arrived")

	r := newHandoff(t, 10)
	r.read(20, 100)
	r.start()
	r.crash()
	r.read(20, 100)
	require.Equal(t, "nothing", r.reported(), "the pause began before the sidecar started")

	r.crash()
	r.read(5, 20)
	r.start()
	r.read(40, 20)
	require.Equal(t, "300 unwatched", r.reported(), "the group may have caught up while the sidecar was down")
}
