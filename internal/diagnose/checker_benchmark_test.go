package diagnose

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// manyGroups returns 10,000 groups that have committed offset 1 in two partitions for an hour. The logs end at the given offset.
func manyGroups(b *testing.B, end int64) (*webtest.Cluster, *lag.Tracker) {
	c := webtest.New(b, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`,
	)
	var records []string
	for i := range 10_000 {
		key := fmt.Sprintf(`{"groupId":"g%d","memberId":"m"}`, i)
		records = append(records, `5 `+key+` {"subscribedTopicNames":["orders"]}`,
			`8 `+key+` {"assignedPartitions":[{"topicId":"$1","partitions":[0,1]}]}`,
			fmt.Sprintf(`1 {"group":"g%d","topic":"orders","partition":0} {"offset":1}`, i),
			fmt.Sprintf(`1 {"group":"g%d","topic":"orders","partition":1} {"offset":1}`, i))
	}
	c.Groups(0, records...)
	tracker := lag.New(lag.Options{
		Pipeline: c.Pipeline, Now: c.Now,
		Source: func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			a := new(lag.Answer)
			for _, p := range q.Ends {
				a.Ends = append(a.Ends, lag.End{Partition: p, End: end})
			}
			return a, nil
		},
	})
	for range 120 {
		c.Wait(30 * time.Second)
		c.Metadata("NoOpRecord")
		c.Groups(0, `1 {"group":"g0","topic":"orders","partition":0} {"offset":1}`)
		tracker.Round(b.Context())
	}
	return c, tracker
}

// BenchmarkCheck measures the diagnosis for a scrape, for status and for explain, among 10,000 groups.
func BenchmarkCheck(b *testing.B) {
	for _, state := range []struct {
		name     string
		end      int64
		problems int
	}{{"healthy", 1, 0}, {"stalled", 100, 1}} {
		c, tracker := manyGroups(b, state.end)
		v := c.View()
		for _, request := range []struct {
			name   string
			groups int
		}{{"scrape", 10_000}, {"status", 10_000}, {"explain", 1}} {
			b.Run(state.name+"/"+request.name, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					checker, left := NewChecker(v, c.Now(), c.AppendOffsets, tracker), request.groups
					if request.name == "scrape" {
						checker.WithoutCauses()
					}
					for g := range v.GroupsFrom("") {
						if r := checker.Check(g); len(r.Findings) != state.problems || len(r.Unchecked) > 0 {
							b.Fatal(r)
						}
						if left--; left == 0 {
							break
						}
					}
				}
			})
		}
	}
}
