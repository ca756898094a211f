package logends

import (
	"bytes"
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

func TestBatchHeadersOnDisk(t *testing.T) {
	d := newPartitionDir(t, 0)
	d.write(7, recordbatch.Transactional, 1)
	d.commit(7)
	d.write(8, 0, 1)
	inspect := func(offset int64) *lag.Batches {
		found, _ := d.reader.look(t.Context(), []lag.Lookup{{Partition: orders, Offset: offset, End: 3, Batches: true}})
		return found[0].Batches
	}
	first := inspect(0)
	require.Nil(t, first.Previous)
	require.Equal(t, lag.Batch{Records: 1, Bytes: first.Next.Bytes, Codec: "none", ProducerID: 7, Transactional: true}, first.Next)
	for _, offset := range []int64{1, 2} { // at the commit marker, and after it
		got := inspect(offset)
		require.Equal(t, []int64{2, 8}, []int64{got.Next.Offset, got.Next.ProducerID})
		require.Equal(t, &first.Next, got.Previous)
	}
}

func TestChecksumsOnDisk(t *testing.T) {
	for name, c := range map[string]struct {
		size            int
		change          func([]byte) []byte
		intact, corrupt bool
	}{
		"intact":      {size: 100_000, change: bytes.Clone, intact: true},
		"flipped bit": {size: 100_000, change: func(b []byte) []byte { b[len(b)-2] ^= 1; return b }, corrupt: true},
		"truncated":   {size: 100_000, change: func(b []byte) []byte { return b[:len(b)-1] }},
		"too large":   {size: maxVerified, change: bytes.Clone},
	} {
		t.Run(name, func(t *testing.T) {
			d := newPartitionDir(t, 0)
			d.write(-1, 0, 1)
			d.AppendBatch(recordbatch.Header{}, []recordbatch.Record{{Value: make([]byte, c.size)}})
			path := d.Path(d.Segments() - 1)
			segment, err := os.ReadFile(path)
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(path, c.change(segment), 0o600))
			found, _ := d.reader.look(t.Context(), []lag.Lookup{{Partition: orders, Offset: 1, End: 2, Batches: true}})
			require.Equal(t, []bool{c.intact, c.corrupt}, []bool{found[0].Batches.Intact, found[0].Batches.Corrupt})
		})
	}
}

func TestVerificationIsBounded(t *testing.T) {
	d := newPartitionDir(t, 0)
	d.AppendBatch(recordbatch.Header{}, []recordbatch.Record{{Value: make([]byte, 1<<20)}})
	found, cost := d.reader.look(t.Context(), slices.Repeat([]lag.Lookup{{Partition: orders, End: 1, Batches: true}}, lag.MaxLookups))
	require.Len(t, found, 8)
	require.Greater(t, cost, 8)
}

// fetchCounter counts the Fetch requests to a broker.
type fetchCounter struct {
	kmsg.Requestor
	fetches int
}

func (c *fetchCounter) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	if req.Key() == kmsg.Fetch.Int16() {
		c.fetches++
	}
	return c.Requestor.Request(ctx, req)
}

func TestBatchHeadersAreFetchedOnlyOnRequest(t *testing.T) {
	const partitions = maxInspected + 2
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(partitions, "orders"))
	require.NoError(t, err)
	defer cluster.Close()
	var client *kgo.Client
	for _, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.ZstdCompression()} {
		client, err = kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.ProducerBatchCompression(codec),
			kgo.RecordPartitioner(kgo.ManualPartitioner()))
		require.NoError(t, err)
		defer client.Close()
		for number := range int32(partitions) {
			record := &kgo.Record{Topic: "orders", Partition: number, Value: []byte(strings.Repeat("v", 1000))}
			require.NoError(t, client.ProduceSync(t.Context(), record).FirstErr())
		}
	}
	var lookups []lag.Lookup
	for number := range int32(partitions) {
		lookups = append(lookups, lag.Lookup{Topic: "orders", Number: number, Offset: 1, End: 2, Batches: true})
	}

	broker := &fetchCounter{Requestor: client.Broker(0)}
	found, _ := NewBroker(0, broker).look(t.Context(), lookups)
	require.Len(t, found, partitions)
	require.Nil(t, found[0].Batches)
	require.Zero(t, broker.fetches)

	found, _ = NewBroker(0, broker).WithBatchHeaders().look(t.Context(), lookups)
	require.Len(t, found, maxInspected)
	require.Equal(t, 2*maxInspected, broker.fetches)
	got := found[0].Batches
	require.Equal(t, []string{"none", "zstd"}, []string{got.Previous.Codec, got.Next.Codec})
	require.Greater(t, got.Previous.Bytes, int32(1000))
	require.True(t, got.Intact)
}
