package connectstatus

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// fixture is a broker with the topic "status", and a Reader for it.
type fixture struct {
	*testing.T
	client   *kgo.Client
	view     *pipeline.View
	reader   *Reader
	requests int
	denies   bool
}

func newFixture(t *testing.T) *fixture {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "status"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	f := &fixture{T: t}
	f.client, err = kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.ProducerBatchCompression(kgo.NoCompression()))
	require.NoError(t, err)
	t.Cleanup(f.client.Close)
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(`TopicRecord {"name":"status","topicId":"$1"}`, `PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[0],"isr":[0],"leader":0}`)
	f.view, f.reader = c.View(), &Reader{Topic: "status", Broker: func(kafka.NodeID) kmsg.Requestor { return f }}
	return f
}

func (f *fixture) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	f.requests++
	resp, err := f.client.Broker(0).Request(ctx, req)
	if fetched, isFetch := resp.(*kmsg.FetchResponse); isFetch && f.denies {
		fetched.Topics[0].Partitions[0].ErrorCode = kerr.TopicAuthorizationFailed.Code
	}
	return resp, err
}

func (f *fixture) write(key, state, trace string) {
	record := &kgo.Record{Topic: "status", Key: []byte(key), Value: []byte(`{"state":"` + state + `","trace":"` + trace + `"}`)}
	require.NoError(f, f.client.ProduceSync(f.Context(), record).FirstErr())
}

// round returns the state of connector a after one round, or why it is unknown.
func (f *fixture) round() string {
	_, _ = f.reader.Round(f.Context(), f.view.Image.Topics(), f.view.Connectors) // Lookup reports the error
	c, problem := f.view.Connectors.Lookup("a", time.Now().UnixMilli())
	if c == nil {
		return problem
	}
	return c.State
}

func TestStateIsUnknownUntilTheEnd(t *testing.T) {
	f := newFixture(t)
	for _, state := range []string{connect.Failed, connect.Running} {
		f.write("status-connector-a", state, strings.Repeat("x", maxBytes*2/3))
	}
	require.Contains(t, f.round(), "not been read to its end")
	require.Equal(t, connect.Running, f.round())
	require.Equal(t, 2, f.requests)
}

func TestDeletedRecordsAreSkipped(t *testing.T) {
	f := newFixture(t)
	f.write("status-connector-a", connect.Running, "")
	f.write("status-connector-a", connect.Paused, "")
	_, err := kadm.NewClient(f.client).DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "status", At: 1}}.Offsets())
	require.NoError(t, err)
	f.round()
	require.Equal(t, connect.Paused, f.round())
}

func TestMissingACLIsNamed(t *testing.T) {
	f := newFixture(t)
	f.denies = true
	for range 2 {
		require.Equal(t, "cannot use status: kraftside needs READ on it", f.round())
	}
	require.Equal(t, 1, f.requests, "the broker logs each denial")
}

func TestAnotherTopicIsReadOnlyOnce(t *testing.T) {
	f := newFixture(t)
	f.write("connector-a", "secret", "")
	for range 3 {
		require.Contains(t, f.round(), "not a Kafka Connect status topic")
	}
	require.Equal(t, 1, f.requests)
}
