package logends

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// listing is a Reader that notes the topics of each request for high watermarks.
type listing struct {
	Reader
	requests []string
}

func (l *listing) Starts(context.Context, []lag.Partition) (map[lag.Partition]Offset, error) {
	return nil, nil
}

func (l *listing) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	ends, topics := make(map[lag.Partition]Offset), ""
	for _, p := range partitions {
		ends[p], topics = Offset{Offset: int64(len(l.requests)), At: time.Now()}, topics+p.Topic
	}
	l.requests = append(l.requests, topics)
	return ends, nil
}

func TestReadersShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := new(listing)
		leader := NewLeader(reader, 2*time.Second, 1)
		consumed, watched, other := lag.Partition{Topic: "c"}, lag.Partition{Topic: "w"}, lag.Partition{Topic: "x"}
		for range 4 {
			<-time.After(2 * time.Second)
			_, err := leader.Answer(t.Context(), &lag.Question{Ends: []lag.Partition{consumed}})
			require.NoError(t, err)
			leader.Watch(t.Context(), []lag.Partition{consumed, watched})
		}
		require.Equal(t, []string{"c", "cw", "c", "cw"}, reader.requests, "watched partitions join every other request")

		ends, err := leader.Recent().Ends(t.Context(), []lag.Partition{consumed, watched, other})
		require.NoError(t, err)
		require.Equal(t, []int64{3, 3, 4}, []int64{ends[consumed].Offset, ends[watched].Offset, ends[other].Offset})
		<-time.After(time.Second)
		_, err = leader.Recent().Ends(t.Context(), []lag.Partition{consumed, other})
		require.NoError(t, err)
		require.Equal(t, []string{"x", "cx"}, reader.requests[4:], "only the offsets of the same tick are reused")
	})
}

func TestWatchLeavesTheReadsToTheQuestions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const interval = 30 * time.Second
		leader, partitions := NewLeader(new(listing), interval, 1), []lag.Partition{{Topic: "orders"}}
		leader.Watch(t.Context(), partitions)
		for round := range 4 {
			<-time.After(interval - 5*time.Second)
			a, err := leader.Answer(t.Context(), &lag.Question{Ends: partitions})
			require.NoError(t, err)
			require.True(t, round == 0 || a.Ends[0].Age == 0, "round %d: %+v", round, a.Ends)
			<-time.After(5 * time.Second)
			leader.Watch(t.Context(), partitions)
		}
	})
}

// oneLog is a Reader with the same offsets in all partitions.
type oneLog struct {
	Reader
	start, end Offset
}

func (l *oneLog) Starts(_ context.Context, p []lag.Partition) (map[lag.Partition]Offset, error) {
	return map[lag.Partition]Offset{p[0]: l.start}, nil
}

func (l *oneLog) Ends(_ context.Context, p []lag.Partition) (map[lag.Partition]Offset, error) {
	return map[lag.Partition]Offset{p[0]: l.end}, nil
}

func TestRecreatedTopicDoesNotInheritTheStartOffset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, deleted := new(oneLog), Offset{Err: kerr.UnknownTopicOrPartition}
		leader := NewLeader(log, 2*time.Second, 1)
		startOf := func(start, end Offset) int64 {
			<-time.After(2 * time.Second)
			log.start, log.end = start, end
			a, err := leader.Answer(t.Context(), &lag.Question{Ends: []lag.Partition{{Topic: "orders"}}})
			require.NoError(t, err)
			return a.Ends[0].Start
		}
		require.EqualValues(t, 1000, startOf(Offset{Offset: 1000}, Offset{Offset: 1500}))
		startOf(deleted, deleted)
		require.EqualValues(t, -1, startOf(Offset{}, Offset{Offset: 2000}))
		require.Zero(t, startOf(Offset{}, Offset{Offset: 2100}))
	})
}
