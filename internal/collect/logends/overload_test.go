package logends

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/pause"
)

// overloaded is a broker whose partitions end at offset 100, and whose messages are a minute old.
type overloaded struct {
	delays    map[kmsg.Key]time.Duration
	producers int // in each partition
	// crowded is a topic whose partitions have 200,000 producers instead.
	crowded string
	// unstable makes the requests for the last stable offset fail.
	unstable bool

	requests  map[kmsg.Key]int
	described int // partitions in DescribeProducers requests
}

func (b *overloaded) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if b.requests == nil {
		b.requests = make(map[kmsg.Key]int)
	}
	b.requests[kmsg.Key(req.Key())]++
	resp := req.ResponseKind()
	switch req := req.(type) {
	case *kmsg.ListOffsetsRequest:
		resp = b.listOffsets(req)
	case *kmsg.DescribeProducersRequest:
		resp = b.describeProducers(req)
	}
	if err := pause.For(ctx, b.delays[kmsg.Key(req.Key())]); err != nil {
		return nil, err
	}
	return resp, nil
}

func (b *overloaded) listOffsets(req *kmsg.ListOffsetsRequest) kmsg.Response {
	resp := new(kmsg.ListOffsetsResponse)
	for _, t := range req.Topics {
		topic := kmsg.ListOffsetsResponseTopic{Topic: t.Topic}
		for _, asked := range t.Partitions {
			p := kmsg.ListOffsetsResponseTopicPartition{Partition: asked.Partition, Offset: 100}
			switch written := time.Now().Add(-time.Minute).UnixMilli(); {
			case req.IsolationLevel == readCommitted && b.unstable:
				p.ErrorCode = kerr.NotLeaderForPartition.Code
			case asked.Timestamp > written:
				p.Offset = -1
			case asked.Timestamp != latest:
				p.Offset, p.Timestamp = 0, written
			}
			topic.Partitions = append(topic.Partitions, p)
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

func (b *overloaded) describeProducers(req *kmsg.DescribeProducersRequest) kmsg.Response {
	resp := new(kmsg.DescribeProducersResponse)
	for _, t := range req.Topics {
		producers := make([]producer, b.producers)
		if t.Topic == b.crowded {
			producers = make([]producer, 200_000)
		}
		for i := range producers {
			producers[i].CoordinatorEpoch = -1 // not transactional
		}
		topic := kmsg.DescribeProducersResponseTopic{Topic: t.Topic}
		for _, number := range t.Partitions {
			b.described++
			topic.Partitions = append(topic.Partitions,
				kmsg.DescribeProducersResponseTopicPartition{Partition: number, ActiveProducers: producers})
		}
		resp.Topics = append(resp.Topics, topic)
	}
	return resp
}

// keepAsking repeats a lookup in three partitions every 2 s for 10 minutes, and returns the last results.
func keepAsking(t *testing.T, broker *overloaded, lookup lag.Lookup) (last []lag.Found) {
	leader := NewLeader(NewBroker(1, broker).WithBatchHeaders(), 2*time.Second, 1)
	q := new(lag.Question)
	for number := range int32(3) {
		lookup.Partition, lookup.End = lag.Partition{Topic: "orders", Number: number}, 100
		q.Lookups = append(q.Lookups, lookup)
	}
	for began := time.Now(); time.Since(began) < 10*time.Minute; <-time.After(2 * time.Second) {
		a, err := leader.Answer(t.Context(), q)
		require.NoError(t, err)
		if len(a.Found) > 0 {
			last = a.Found
		}
	}
	require.NotEmpty(t, last)
	return last
}

func TestCostlyProducersAreDescribedOnce(t *testing.T) {
	for name, broker := range map[string]*overloaded{
		"large":     {producers: 200_000},
		"late":      {producers: 1, delays: map[kmsg.Key]time.Duration{kmsg.DescribeProducers: 1200 * time.Millisecond}},
		"timed out": {producers: 1, delays: map[kmsg.Key]time.Duration{kmsg.DescribeProducers: 1600 * time.Millisecond}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				for _, f := range keepAsking(t, broker, lag.Lookup{Stuck: true}) {
					require.Equal(t, lag.MayBeAborted, f.Note, "the result is hedged")
					require.False(t, f.Unfinished)
				}
				require.Equal(t, 1, broker.described)
			})
		})
	}
}

func TestCrowdedTopicDoesNotHedgeOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := NewBroker(1, &overloaded{producers: 1, crowded: "clicks"})
		lookups := []lag.Lookup{
			{Topic: "clicks", End: 100, Stuck: true},
			{Topic: "orders", End: 100, Stuck: true},
		}
		broker.look(t.Context(), lookups)
		found, _ := broker.look(t.Context(), lookups)
		require.Equal(t, lag.MayBeAborted, found[0].Note)
		require.Empty(t, found[1].Note)
	})
}

// A peer's question ends after 1.5 s. If the earlier requests use up a third of that, DescribeProducers never gets to be late.
func TestAbandonedProducersAreNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{delays: map[kmsg.Key]time.Duration{
			kmsg.ListOffsets: 600 * time.Millisecond, kmsg.DescribeProducers: 1600 * time.Millisecond,
		}}
		keepAsking(t, broker, lag.Lookup{Stuck: true})
		require.Equal(t, 2, broker.described)
	})
}

func TestFewProducersProveAMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, f := range keepAsking(t, &overloaded{producers: 100}, lag.Lookup{Stuck: true}) {
			require.Empty(t, f.Note)
		}
	})
}

func TestLateDetailsAreDropped(t *testing.T) {
	for api, lookup := range map[kmsg.Key]lag.Lookup{kmsg.DescribeLogDirs: {Size: true}, kmsg.Fetch: {Batches: true}} {
		synctest.Test(t, func(t *testing.T) {
			broker := &overloaded{delays: map[kmsg.Key]time.Duration{api: time.Minute}}
			require.False(t, keepAsking(t, broker, lookup)[0].Unfinished, api.Name())
			require.Equal(t, 1, broker.requests[api], api.Name())
		})
	}
}

func TestUnfinishedLookupsBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{unstable: true}
		require.True(t, keepAsking(t, broker, lag.Lookup{Stuck: true})[0].Unfinished)
		require.Less(t, broker.requests[kmsg.ListOffsets], 150, "each of the 300 questions would take at least two")
	})
}

func TestLookupBudgetCountsBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{producers: 6000} // 222 kB per partition
		leader := NewLeader(NewBroker(1, broker), 2*time.Second, 1)
		q := &lag.Question{Lookups: []lag.Lookup{{Topic: "orders", End: 100, Stuck: true}}}
		for began := time.Now(); time.Since(began) < time.Minute; <-time.After(100 * time.Millisecond) {
			_, err := leader.Answer(t.Context(), q)
			require.NoError(t, err)
		}
		require.Greater(t, broker.described, 10)
		require.LessOrEqual(t, broker.described*222_000, (lookupBurst+60*lookupRate)*bytesPerCost)
	})
}

// A caller that cannot wait for a slow broker gets the previous offsets, and starts no second request.
func TestSlowBrokerDoesNotHoldUpCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{delays: make(map[kmsg.Key]time.Duration)}
		leader := NewLeader(NewBroker(1, broker), 2*time.Second, 1)
		q := &lag.Question{Ends: []lag.Partition{{Topic: "orders"}}}
		_, err := leader.Answer(t.Context(), q)
		require.NoError(t, err)
		<-time.After(2 * time.Second)
		broker.delays[kmsg.ListOffsets] = 4 * time.Second
		clear(broker.requests)
		for _, age := range []int64{3000, 4000, 5000} {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			a, err := leader.Answer(ctx, q)
			cancel()
			require.NoError(t, err)
			require.Equal(t, []lag.End{{Partition: q.Ends[0], End: 100, Age: age}}, a.Ends)
		}
		a, err := leader.Answer(t.Context(), q)
		require.NoError(t, err)
		require.EqualValues(t, 4000, a.Ends[0].Age, "the age of the late request, instead of 6 s")
		require.Equal(t, 1, broker.requests[kmsg.ListOffsets])
	})
}

func TestSlowLookupDoesNotHoldUpCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{delays: map[kmsg.Key]time.Duration{kmsg.ListOffsets: time.Minute}}
		leader := NewLeader(NewBroker(1, broker), 2*time.Second, 1)
		q := &lag.Question{Lookups: []lag.Lookup{{Topic: "orders", End: 100}}}
		go leader.look(t.Context(), q.Lookups)
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		require.Empty(t, leader.look(ctx, q.Lookups))
		require.Equal(t, time.Second, time.Since(began))
	})
}

func TestLateStartOffsetsDoNotFailEndOffsets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := &overloaded{delays: map[kmsg.Key]time.Duration{kmsg.ListOffsets: 3 * time.Second}}
		a, err := NewLeader(NewBroker(1, broker), 2*time.Second, 1).Answer(t.Context(), &lag.Question{Ends: []lag.Partition{orders}})
		require.NoError(t, err)
		require.EqualValues(t, 100, a.Ends[0].End)
	})
}

// Commits that were made while a response was delayed must not look as if they were ahead of the log.
func TestLateEndOffsetsAreAsOldAsTheirRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker, asked := &overloaded{delays: map[kmsg.Key]time.Duration{kmsg.ListOffsets: 3 * time.Second}}, time.Now()
		ends, err := NewBroker(1, broker).Ends(t.Context(), []lag.Partition{orders})
		require.NoError(t, err)
		require.Zero(t, ends[orders].At.Sub(asked))
	})
}
