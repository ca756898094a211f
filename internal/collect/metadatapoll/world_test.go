package metadatapoll

import (
	"context"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

const interval = 2 * time.Second

// world is a broker whose responses a test controls, and a pipeline that a Source feeds. It runs in simulated time.
// Brokers 1 and 2 are in rack-1 and rack-2, and both replicate __consumer_offsets and the two partitions of orders.
type world struct {
	*webtest.Cluster
	t      *testing.T
	client *kgo.Client
	stop   func()

	mu       sync.Mutex
	racks    map[int32]string // of the running brokers
	topics   []kmsg.MetadataResponseTopic
	down     bool     // Metadata requests fail
	denied   []string // the topics that the principal may not describe
	denials  int
	optional map[kmsg.Key]kmsg.Response // all other optional requests fail
	requests map[kmsg.Key]int
}

func run(t *testing.T, test func(*world), options ...kfake.Opt) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{
			Cluster: webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All}), t: t,
			racks: map[int32]string{1: "rack-1", 2: "rack-2"}, requests: make(map[kmsg.Key]int), stop: func() {},
			topics:   []kmsg.MetadataResponseTopic{newResponseTopic(kafka.OffsetsTopic, 9, 1), newResponseTopic("orders", 1, 2)},
			optional: make(map[kmsg.Key]kmsg.Response),
		}
		time.Sleep(time.Until(w.Now()))
		var network kfake.VirtualNetwork
		fake, err := kfake.NewCluster(append(options, kfake.Ports(9092), kfake.ListenFn(network.Listen))...)
		require.NoError(t, err)
		defer fake.Close()
		fake.Control(func(q kmsg.Request) (kmsg.Response, error, bool) {
			fake.KeepControl()
			r := w.respond(q)
			return r, nil, r != nil
		})
		w.client, err = kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.Dialer(network.DialContext),
			kgo.RequestRetries(0), kgo.DisableClientMetrics())
		require.NoError(t, err)
		defer w.client.Close()
		defer func() { w.stop() }()
		test(w)
	})
}

func newResponseTopic(name string, id byte, partitions int32) kmsg.MetadataResponseTopic {
	t := kmsg.MetadataResponseTopic{Topic: &name, TopicID: webtest.TopicID(id)}
	for p := range partitions {
		t.Partitions = append(t.Partitions, kmsg.MetadataResponseTopicPartition{
			Partition: p, Leader: 1, LeaderEpoch: 3, Replicas: []int32{1, 2}, ISR: []int32{1, 2},
		})
	}
	return t
}

// respond returns the response to q, or nil to leave it to the fake broker.
func (w *world) respond(q kmsg.Request) kmsg.Response {
	w.mu.Lock()
	defer w.mu.Unlock()
	key := kmsg.Key(q.Key())
	w.requests[key]++
	if r := w.optional[key]; r != nil {
		r.SetVersion(q.GetVersion())
		return r
	}
	denied := kerr.ClusterAuthorizationFailed.Code
	switch r := q.ResponseKind().(type) {
	case *kmsg.ApiVersionsResponse:
		return nil
	case *kmsg.MetadataResponse:
		w.fillMetadata(q.(*kmsg.MetadataRequest), r)
		return r
	case *kmsg.DescribeClusterResponse:
		r.ErrorCode = denied
		return r
	case *kmsg.ListPartitionReassignmentsResponse:
		r.ErrorCode = denied
		return r
	case *kmsg.ListConfigResourcesResponse:
		r.ErrorCode = denied
		return r
	case *kmsg.DescribeConfigsResponse:
		for _, asked := range q.(*kmsg.DescribeConfigsRequest).Resources {
			r.Resources = append(r.Resources, kmsg.DescribeConfigsResponseResource{
				ResourceName: asked.ResourceName, ErrorCode: kerr.TopicAuthorizationFailed.Code,
			})
		}
		return r
	case *kmsg.DescribeTopicPartitionsResponse:
		return r
	}
	assert.Fail(w.t, "unexpected request", key.Name())
	return nil
}

func (w *world) fillMetadata(q *kmsg.MetadataRequest, r *kmsg.MetadataResponse) {
	for _, t := range q.Topics {
		mayCreate := q.AllowAutoTopicCreation || q.Version < 4
		assert.False(w.t, mayCreate && *t.Topic != kafkaclient.ProbeName, "the request may create %s", *t.Topic)
		code := kerr.UnknownTopicOrPartition.Code
		if slices.Contains(w.denied, *t.Topic) {
			code, w.denials = kerr.TopicAuthorizationFailed.Code, w.denials+1
		}
		r.Topics = append(r.Topics, kmsg.MetadataResponseTopic{Topic: t.Topic, ErrorCode: code})
	}
	for id, rack := range w.racks {
		if !w.down {
			r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: id, Host: "127.0.0.1", Port: 9092, Rack: &rack})
		}
	}
	if q.Topics == nil {
		for _, t := range w.topics {
			t.Partitions = slices.Clone(t.Partitions)
			r.Topics = append(r.Topics, t)
		}
	}
}

// start starts polling, and returns between the first two polls.
func (w *world) start() {
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	source := New(Config{
		Client: w.client, Optional: w.client, Interval: interval, Unlisted: w.UnlistedTopics, Advice: func(error) string { return "" },
	})
	running.Go(func() { assert.ErrorIs(w.t, source.Run(ctx, w.PollSink()), context.Canceled) })
	w.stop = func() {
		cancel()
		running.Wait()
	}
	w.pass(interval / 2)
}

// edit changes the cluster.
func (w *world) edit(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// change changes the cluster, and waits for the next poll.
func (w *world) change(f func()) {
	w.edit(f)
	w.pass(interval)
}

// pass advances the time of the broker and of the pipeline.
func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
	w.Wait(time.Since(w.Now()))
}

// changes returns the change history, oldest first.
func (w *world) changes() (all []api.Change) {
	for e := range w.View().Changes(math.MaxInt64) {
		all = slices.Insert(all, 0, convert.Change(e))
	}
	return all
}

func (w *world) summaries() (all []string) {
	for _, c := range w.changes() {
		for _, one := range c.Changes {
			all = append(all, one.Summary)
		}
	}
	return all
}

// bump writes a new epoch of the group g, whose member subscribes to orders. hash is a number or "$hash orders".
func (w *world) bump(epoch, hash string) {
	w.Wait(-time.Second) // appending a batch advances the clock
	records := []string{`3 {"groupId":"g"} {"epoch":` + epoch + `,"metadataHash":` + hash + `}`}
	if epoch == "1" {
		records = slices.Insert(records, 0, `5 {"groupId":"g","memberId":"a"} {"subscribedTopicNames":["orders"]}`)
	}
	w.Groups(0, records...)
}
