package lag_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
	"github.com/kraftside/kraftside/web/webtest"
)

// relay is a partition that one member after the other reads, by the clock of the logs: each batch takes
// a second.
type relay struct {
	*webtest.Cluster
	t          *testing.T
	tracker    *lag.Tracker
	began      time.Time
	rate       int64         // of writing
	stale      time.Duration // how old end offsets are when they are told
	committed  int64
	generation int
}

func newRelay(t *testing.T, rate int64) *relay {
	r := &relay{t: t, rate: rate, Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})}
	r.began = r.Now()
	r.Metadata(`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, `PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`, `PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	r.start()
	r.handOver()
	return r
}

func (r *relay) start() {
	r.tracker = lag.New(lag.Options{Pipeline: r.Pipeline, Now: r.Now, Source: func(context.Context, kafka.NodeID, *lag.Question) (*lag.Answer, error) {
		return &lag.Answer{Ends: []lag.End{{Partition: lag.Partition{Topic: "orders"}, End: r.end(r.Now().Add(-r.stale)), Age: r.stale.Milliseconds()}}}, nil
	}})
}

func (r *relay) end(at time.Time) int64 { return max(0, int64(at.Sub(r.began).Seconds())*r.rate) }

// read commits each second what was read at some rate.
func (r *relay) read(seconds int, rate int64) {
	for range seconds {
		at := r.Now().Add(time.Second)
		r.committed = min(r.committed+rate, r.end(at))
		r.Groups(0, fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d,"commitTimestamp":%d}`, r.committed, at.UnixMilli()))
		r.tracker.Round(r.t.Context())
	}
}

// crash has nobody read for a session timeout of 30 s.
func (r *relay) crash() {
	for range 29 {
		r.Wait(time.Second)
		r.tracker.Round(r.t.Context())
	}
	r.handOver()
}

func (r *relay) handOver() {
	r.generation++
	r.Groups(0, fmt.Sprintf(`2 {"group":"g"} {"protocolType":"consumer","generation":%d,"protocol":"range","members":[{"memberId":"m%[1]d",`+
		`"sessionTimeout":30000,"subscription":"$sub orders","assignment":"$assign orders 0"}]}`, r.generation))
}

// told is the recovery of the newest rebalance.
func (r *relay) told() string {
	got := api.NewRebalance(r.View(), r.View().Rebalances("g")[0]).Cost.Recovery
	switch {
	case got == nil:
		return "nothing"
	case got.State != string(rebalance.CaughtUp):
		return fmt.Sprint(got.Messages, " ", got.State)
	}
	return fmt.Sprint(got.Messages, " caught up after ", time.Duration(*got.AfterMs)*time.Millisecond)
}

// 300 messages wait, and 10 less each second. The last 10 are those of one second.
func TestRecovery(t *testing.T) {
	for name, before := range map[string]func(*relay){
		"at the end":                  func(r *relay) { r.read(20, 100) },
		"behind before":               func(r *relay) { r.read(100, 1) },
		"end offsets of a checkpoint": func(r *relay) { r.stale = 5 * time.Second; r.read(20, 100) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRelay(t, 10)
			before(r)
			r.crash()
			r.read(20, 20)
			require.Equal(t, "300 catchingUp", r.told())
			r.read(20, 20)
			require.Equal(t, "300 caught up after 29s", r.told())
		})
	}
}

func TestRecoveryThatIsNotSeen(t *testing.T) {
	quiet := newRelay(t, 0)
	quiet.read(20, 100)
	quiet.crash()
	quiet.read(20, 100)
	require.Equal(t, "nothing", quiet.told(), "no message came")

	r := newRelay(t, 10)
	r.read(20, 100)
	r.start()
	r.crash()
	r.read(20, 100)
	require.Equal(t, "nothing", r.told(), "the pause began before the sidecar did")

	r.crash()
	r.read(5, 20)
	r.start()
	r.read(40, 20)
	require.Equal(t, "300 unwatched", r.told(), "it may have caught up while the sidecar was away")
}
