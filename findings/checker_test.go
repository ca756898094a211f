package findings

import (
	"context"
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/webtest"
)

// BenchmarkCheck measures the check of 10,000 healthy groups, which a scrape or a status request triggers.
func BenchmarkCheck(b *testing.B) {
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
				a.Ends = append(a.Ends, lag.End{Partition: p, End: 1})
			}
			return a, nil
		},
	})
	tracker.Round(b.Context())
	tracker.Round(b.Context())
	v := c.View()
	b.ReportAllocs()
	for b.Loop() {
		checker := NewChecker(v, c.Now(), c.AppendOffsets, tracker)
		for g := range v.GroupsFrom("") {
			if r := checker.Check(g); len(r.Findings)+len(r.Unchecked) > 0 {
				b.Fatal(r)
			}
		}
	}
}
