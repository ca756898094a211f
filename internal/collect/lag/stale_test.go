package lag_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// A group keeps up while the follower whose disk the sidecar reads is out of sync for seven minutes, and retention is one minute.
func TestStaleReplicaTeachesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Unix(1_700_000_000, 0))) // the time at which the cluster's clock starts
		c := webtest.New(t, pipeline.Options{Scope: pipeline.Local, NodeID: 1})
		c.Metadata(
			`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":2,"brokerEpoch":2,"fenced":false}`,
			`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, `TopicRecord {"name":"orders","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":2}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`,
		)
		c.Groups(0, `5 {"groupId":"g","memberId":"m"} {"subscribedTopicNames":["orders"]}`)
		var end int64
		var unread []string
		tracker := lag.New(lag.Options{Pipeline: c.Pipeline, Source: func(context.Context, kafka.NodeID, *lag.Question) (*lag.Answer, error) {
			return &lag.Answer{Ends: []lag.End{{Topic: "orders", Start: max(0, end-60), End: end}}}, nil
		}})
		run := func(d time.Duration, isInSync bool) {
			for range d / (5 * time.Second) {
				<-time.After(5 * time.Second)
				c.Wait(time.Since(c.Now()))
				end += 5
				unread = append(unread, fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d,"commitTimestamp":%d}`, end, time.Now().UnixMilli()))
				if isInSync {
					c.Groups(0, unread...)
					unread = nil
				}
				c.GroupsProgress(offsetslog.Progress{OnDisk: true, Replica: 1})
				tracker.Round(t.Context())
			}
		}
		run(10*time.Minute, true)
		c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[2]}`)
		run(7*time.Minute, false)
		c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[2,1]}`)
		run(5*time.Second, false) // the high watermark has not been checkpointed yet
		c.Metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":1}`)
		run(time.Minute, true)

		spans := tracker.AppendSpans(c.View().LagArchive.Of("g"), "g")
		require.NotEmpty(t, spans)
		for _, s := range spans {
			require.LessOrEqual(t, s.Age, int64(10_000))
		}
		p := tracker.Group("g").Partitions[0]
		require.Equal(t, []any{lag.KeepsUp, int64(0), (*lag.Jump)(nil)}, []any{p.State, p.Lost, p.Jump})
		var learned baseline.Profile
		c.View().Baselines.Read("g", &learned)
		require.Equal(t, [2]int32{5000, 0}, [2]int32{learned.Rhythm("orders").Usual, learned.Rhythm("orders").StreakLength})
	})
}

func TestSuspensionIsNoLag(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 10)
		reader := w.Reader("g", "orders", 100)
		w.Run(2 * time.Minute)

		// The process resumes, and a round reads the log end offsets before the pipeline has read the commits.
		frozenAt := time.Now()
		<-time.After(28 * time.Second)
		orders.Write(280)
		w.Tracker.View = func() *pipeline.View { return w.View().AfterSuspension(frozenAt) }
		w.Tracker.Round(t.Context())
		require.Equal(t, lag.Unknown, w.Tracker.Group("g").State)

		// The first fetch hangs.
		w.Tracker.View = w.View
		w.GroupsProgress(offsetslog.Progress{DelayedSince: frozenAt})
		<-time.After(7 * time.Second)
		w.Tracker.Round(t.Context())

		reader.GoTo(orders.End())
		w.Run(time.Minute)
		for _, span := range w.View().LagArchive.Of("g") {
			require.LessOrEqual(t, span.Age, int64(10_000))
		}
	})
}

func TestIncidentDatesTheStallOfAShareGroup(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 1)
		w.Groups(0, `10 {"groupId":"g","memberId":"m"} {"subscribedTopicNames":["orders"]}`, `11 {"groupId":"g"} {"epoch":1}`)
		w.Run(time.Minute)
		report := func(start int64) int64 {
			w.Shares = map[string][]lag.ShareOffset{"g": {{Topic: "orders", At: time.Now().UnixMilli(), Start: start, Lag: 9}}}
			w.Run(6 * time.Second)
			return w.lag().CommittedAt
		}
		onset := time.Now().Add(-50 * time.Second).UnixMilli()
		require.Greater(t, report(10), onset)
		w.View().Incidents.Adopt(&incident.Incident{
			ID: "i", Group: "g", Phases: make([]incident.Phase, 1), Stalls: []incident.Stall{{Topic: "orders", Offset: 10, Since: onset}},
		})
		require.Equal(t, onset, report(10))
		require.Greater(t, report(11), onset)
	})
}
