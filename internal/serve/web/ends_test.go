package web

import (
	"context"
	"errors"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

func TestEnds(t *testing.T) {
	s := newScenario(t)
	led := lag.Partition{Topic: "orders", Number: 1}
	want := &lag.Answer{Ends: []lag.End{{Partition: led, Start: 3, End: 70, Age: 1200}}, Found: []lag.Found{{Partition: led, Offset: 5, Earliest: 8, Latest: 9}}}
	var asked *lag.Question
	var failed error
	one := s.add(1, pipeline.Options{Scope: pipeline.Local}, nil)
	two := s.add(2, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
		o.Ends = func(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			asked = q
			return want, failed
		}
	})
	s.metadata(
		`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"endPoints":[{"name":"INTERNAL","host":"b2.example","port":9092}]}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`,
		`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1,2],"isr":[1,2],"leader":2}`,
	)
	q := &lag.Question{
		Ends:    []lag.Partition{{Topic: "orders"}, led, {Topic: "orders", Number: -1}, {Topic: "orders", Number: 2}, {Topic: "../orders", Number: 1}},
		Lookups: []lag.Lookup{{Partition: led, Offset: 5, End: 70}, {Topic: "../orders"}},
	}
	a, err := one.server.AskPeer(t.Context(), 2, q)
	require.NoError(t, err)
	require.Equal(t, want, a)
	require.Equal(t, &lag.Question{Ends: q.Ends[1:2], Lookups: q.Lookups[:1]}, asked, "only the partitions that the local broker leads")

	failed = errors.New("the broker is down")
	_, err = one.server.AskPeer(t.Context(), 2, q)
	require.EqualError(t, err, "the sidecar of broker 2 did not return log end offsets: responded with status 503: the broker is down")
	_, err = one.server.AskPeer(t.Context(), 3, q)
	require.ErrorIs(t, err, errNoBroker)
	require.Equal(t, http.StatusBadRequest, two.post("/v1/ends", "[]").StatusCode)
}
