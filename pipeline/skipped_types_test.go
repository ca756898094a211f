package pipeline

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

func unknownRecord(id byte) []byte { return []byte{1, id, 0} }

// applyRaw appends one batch of encoded metadata records.
func (c *cluster) applyRaw(values ...[]byte) error {
	h := recordbatch.Header{
		BaseOffset: c.metadata, LeaderEpoch: 1, BaseTimestamp: c.now, MaxTimestamp: c.now,
		LastOffsetDelta: int32(len(values) - 1), ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
	var records []recordbatch.Record
	for i, value := range values {
		records = append(records, recordbatch.Record{
			Offset: c.metadata + kafka.Offset(i), Timestamp: c.now, Value: value,
		})
	}
	raw, err := recordbatch.Append(nil, h, records)
	require.NoError(c.t, err)
	b, _, err := recordbatch.Split(raw)
	require.NoError(c.t, err)
	c.metadata = b.NextOffset()
	return c.p.MetadataSink().Append(&b)
}

func TestSkippedTypesFollowTheImage(t *testing.T) {
	fs := vfs.NewMem()
	open := func(policy loader.UnknownPolicy) *cluster {
		st, _ := openStore(t, fs)
		return newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Store: st, Unknown: policy})
	}
	c := open(loader.SkipUnknownTypes)
	c.start()
	require.Error(t, c.applyRaw(unknownRecord(99), []byte{1, byte(record.TypeTopicRecord), 0}))
	c.apply(`NoOpRecord {}`)
	require.Empty(t, c.p.View().SkippedTypes, "the whole batch was rejected")

	require.NoError(t, c.applyRaw(unknownRecord(120), unknownRecord(100), unknownRecord(120)))
	require.Equal(t, []record.Type{100, 120}, c.p.View().SkippedTypes)
	require.NoError(t, c.p.state.Store.Close())

	c = open(loader.Stop)
	require.Equal(t, []record.Type{100, 120}, c.p.View().SkippedTypes, "the stored image lacks them under any policy")
	require.NoError(t, c.p.state.Store.Close())

	c = open(loader.SkipUnknownTypes)
	require.NoError(t, loadSnapshot(t, c.p, &event{snapshot: simquorum.Snapshot(1, unknownRecord(101)), end: 1000}))
	require.Equal(t, []record.Type{101}, c.p.View().SkippedTypes)
	require.NoError(t, loadSnapshot(t, c.p, &event{snapshot: simquorum.Snapshot(1), end: 2000}))
	require.NoError(t, c.p.state.Store.Close())

	c = open(loader.SkipUnknownTypes)
	require.Empty(t, c.p.View().SkippedTypes)
	require.NoError(t, c.p.state.Store.Close())
}

// The "skip" policy for unknown records behaves as in earlier kraftside versions, and does not disable the Admin API
// endpoint.
func TestSkipRecordsNoTypes(t *testing.T) {
	c := newCluster(t, Options{Scope: All, NodeID: kafka.NoNode, Unknown: loader.Skip})
	require.NoError(t, c.applyRaw(unknownRecord(100)))
	require.Empty(t, c.p.View().SkippedTypes)
	require.EqualValues(t, 1, c.p.Stats().SkippedRecords)
}
