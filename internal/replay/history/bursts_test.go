package history

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

var (
	createACL = &record.AccessControlEntryRecord{ID: kafka.NewUUID(2, 1), ResourceName: "orders", Principal: "User:checkout"}
	deleteACL = &record.RemoveAccessControlEntryRecord{ID: createACL.ID}
)

// configuredTopics returns the records that create the topics from first on, each with a config.
func configuredTopics(first, n int) (records []record.Message) {
	for i := first; i < first+n; i++ {
		records = append(records, topic(i),
			&record.ConfigRecord{ResourceType: image.TopicConfig, ResourceName: fmt.Sprint("topic-", i), Name: "retention.ms", Value: new("1")})
	}
	return records
}

func deletesACL(e *Entry) bool {
	return slices.ContainsFunc(e.Changes, func(c delta.Change) bool { return c.Kind == delta.AclDeleted })
}

func TestBurstDoesNotEvictDeletedACL(t *testing.T) {
	for _, perBatch := range []int{1, 5, 20} {
		c, l := newCluster(t), New(Limits{Entries: 20, Changes: 10, All: 60})
		l.Follow(c.next(1, createACL))
		deletion := l.Follow(c.next(2, deleteACL))
		for n := range 100 {
			l.Follow(c.next(int64(3+n), configuredTopics(n*perBatch, perBatch)...))
		}
		require.True(t, l.Holds(deletion))
		require.LessOrEqual(t, len(l.entries), 20)
		require.LessOrEqual(t, l.size, 60)
		require.Zero(t, l.Horizon)
		require.Equal(t, l.entries[2].Time-999, l.Skipped, "the history must not claim to be complete")
	}
}

func TestOtherChangesStillExpireOldestFirst(t *testing.T) {
	c, l := newCluster(t), New(Limits{Entries: 6, Changes: 10, All: 60})
	for n := range 20 {
		l.Follow(c.next(int64(n), []record.Message{createACL, deleteACL, topic(n)}[n%3]))
	}
	require.Equal(t, []kafka.Offset{14, 15, 16, 17, 18, 19}, offsets(l))
	require.Zero(t, l.Skipped)
}

func TestLargeBatchListsDeletedACL(t *testing.T) {
	c, l := newCluster(t), New(Limits{Entries: 20, Changes: 10, All: 60})
	l.Follow(c.next(1, createACL))
	e := l.Follow(c.next(2, append(configuredTopics(0, 30), deleteACL)...))
	require.True(t, deletesACL(e))
	require.Len(t, e.Changes, 10)
	require.Equal(t, 51, e.More)
}

func TestBursts(t *testing.T) {
	c, l := newCluster(t), New(DefaultLimits)
	l.Follow(c.next(0, topic(1000)))
	l.Follow(c.next(1, createACL))
	for n := range 20 {
		records := configuredTopics(n, 1)
		if n == 10 {
			records = append(records, deleteACL)
		}
		l.Follow(c.next(int64(1000+n), records...))
	}
	newestFirst := slices.Collect(l.Entries())
	slices.Reverse(newestFirst)
	all := Bursts(slices.Values(newestFirst), 5)
	require.Len(t, all, 4)
	require.Len(t, all[0], 19)
	require.Equal(t, 38, all[0].NumChanges())
	require.EqualValues(t, 1_000_000, all[0].Since())
	require.Equal(t, "topic-<number>", all[0].TopicPattern())
	require.True(t, deletesACL(all[1][0]))
	require.Len(t, Bursts(slices.Values(newestFirst), 20), 22)
}
