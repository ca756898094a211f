package loader

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// largeSnapshot returns the batches of a snapshot that contains only TopicRecords, and the number of topics. The record
// at index badIndex is undecodable.
func largeSnapshot(t *testing.T, badIndex int) (batches []recordbatch.Batch, topics int) {
	const perBatch = 100
	var records []logged
	for i := range 5*slabSteps + 17 {
		r := frame(t, kafka.Offset(i), &record.TopicRecord{Name: fmt.Sprintf("topic-%d", i), TopicID: kafka.UUID{byte(i), byte(i >> 8), 1}})
		if i == badIndex {
			r.value = []byte{1, 126, 3}
		} else {
			topics++
		}
		records = append(records, r)
		if len(records) == perBatch {
			batches = append(batches, *rebatch(t, records))
			records = nil
		}
	}
	return append(batches, *rebatch(t, records)), topics
}

// reader is a fake snapshot reader that returns its batches and then err. Reading after closed is set fails the test.
type reader struct {
	t       *testing.T
	batches []recordbatch.Batch
	err     error
	closed  bool
}

func (r *reader) next() (recordbatch.Batch, error) {
	if r.closed {
		r.t.Error("read after LoadSnapshot returned")
	}
	if len(r.batches) == 0 {
		return recordbatch.Batch{}, r.err
	}
	b := r.batches[0]
	r.batches = r.batches[1:]
	return b, nil
}

// Loading a snapshot is atomic. On failure, the error identifies the record and the image is unchanged.
func TestSnapshotWithBadRecord(t *testing.T) {
	for _, bad := range []int{-1, 0, slabSteps - 1, slabSteps, 3*slabSteps + 5, 5*slabSteps + 16} {
		for _, policy := range []UnknownPolicy{Stop, Skip} {
			batches, topics := largeSnapshot(t, bad)
			var skipped []*ReplayError
			l := New(image.Empty(), Options{Unknown: policy, OnSkip: func(e *ReplayError) { skipped = append(skipped, e) }})
			r := &reader{t: t, batches: batches, err: io.EOF}
			err := l.LoadSnapshot(10_000, 1, 0, r.next)
			r.closed = true
			if bad >= 0 && policy == Stop {
				var refused *ReplayError
				require.ErrorAs(t, err, &refused)
				requireAt(t, bad, refused)
				require.True(t, image.Empty().Equal(l.Image()))
				continue
			}
			require.NoError(t, err)
			require.Equal(t, topics, l.Image().Topics().NumTopics())
			if bad >= 0 {
				require.Len(t, skipped, 1)
				requireAt(t, bad, skipped[0])
			}
		}
	}
}

func requireAt(t *testing.T, bad int, e *ReplayError) {
	require.True(t, e.Snapshot)
	require.ErrorIs(t, e, record.ErrUnknownType)
	require.Equal(t, kafka.Offset(bad), e.Offset)
	require.Equal(t, bad%100, e.Index)
}

func TestSnapshotThatCannotBeRead(t *testing.T) {
	damaged := errors.New("damaged")
	for _, n := range []int{0, 1, slabSteps / 100, 3 * slabSteps / 100} {
		batches, _ := largeSnapshot(t, -1)
		l := New(image.Empty(), Options{})
		r := &reader{t: t, batches: batches[:n], err: damaged}
		require.ErrorIs(t, l.LoadSnapshot(10_000, 1, 0, r.next), damaged)
		r.closed = true
		require.True(t, image.Empty().Equal(l.Image()))
	}
}

// topicsOfTen returns one batch of topics with ten partitions each. Every PartitionRecord carries the given tags.
func topicsOfTen(t *testing.T, topics int, tags ...wire.RawTag) []recordbatch.Batch {
	var records []logged
	add := func(m record.Message) { records = append(records, frame(t, kafka.Offset(len(records)), m)) }
	for i := range topics {
		id, replicas := kafka.NewUUID(1, uint64(i)), []int32{1, 2, 3}
		add(&record.TopicRecord{Name: fmt.Sprint("topic-", i), TopicID: id})
		for p := range int32(10) {
			add(&record.PartitionRecord{TopicID: id, PartitionID: p, Replicas: replicas, Isr: replicas, Leader: 1, Directories: []kafka.UUID{{1}, {2}, {3}}, UnknownTags: tags})
		}
	}
	return []recordbatch.Batch{*rebatch(t, records)}
}

func loaded(t *testing.T, batches []recordbatch.Batch) *Loader {
	l := New(image.Empty(), Options{})
	require.NoError(t, l.LoadSnapshot(1, 1, 0, (&reader{t: t, batches: batches, err: io.EOF}).next))
	return l
}

// Loading a snapshot costs one allocation per topic, plus the topic's share of the indexes. Partitions cost no
// allocations.
func TestAllocationsOfASnapshot(t *testing.T) {
	const topics = 4000 // enough to fill all slabs
	of := func(batches []recordbatch.Batch) float64 {
		return testing.AllocsPerRun(1, func() { loaded(t, batches) })
	}
	require.Less(t, of(topicsOfTen(t, 2*topics))-of(topicsOfTen(t, topics)), 2.0*topics)
}

func TestUnknownTagsOfASnapshotCountOnce(t *testing.T) {
	tagged := loaded(t, topicsOfTen(t, 1000, wire.RawTag{Tag: 9}))
	require.Equal(t, 10_000, tagged.UnknownTags())
	require.True(t, tagged.Image().Equal(loaded(t, topicsOfTen(t, 1000)).Image()))
}

// irregularRecords generates topics whose partitions are occasionally out of order, of a different shape or version, in
// a new directory, or part of a topic that does not exist.
func irregularRecords(t *testing.T, g *rand.Rand) (records []logged) {
	rare := func() int32 { return g.Int32N(40) / 39 }
	offset := kafka.Offset(0)
	add := func(m record.Message, version int16) {
		raw, err := record.AppendFrame(nil, m, version)
		require.NoError(t, err)
		records = append(records, logged{offset: offset, epoch: 1, value: raw})
		offset += kafka.Offset(1 + rare())
	}
	for i := range int32(200) {
		if rare() == 0 {
			add(&record.TopicRecord{Name: fmt.Sprint("topic-", i), TopicID: kafka.UUID{1, byte(i)}}, 0)
		}
		for p := range g.Int32N(1 << g.IntN(11)) {
			n := 3 - rare()
			replicas := []int32{g.Int32N(50), 60, 61}[:n]
			add(&record.PartitionRecord{
				TopicID: kafka.UUID{1, byte(i - rare())}, PartitionID: p - 3*rare(), Replicas: replicas, Isr: replicas[rare():], Leader: 60,
				LeaderEpoch: p, Directories: []kafka.UUID{{1, 15: byte(i / 50)}, {2}, {3}}[:n],
			}, int16(2-rare()))
		}
	}
	return records
}

// Replaying packed runs of partition records must produce the same image and errors as replaying the records
// individually from a log.
func TestPackedRunsMatchRecords(t *testing.T) {
	for seed := range sampling.Pick[uint64](4, 1) {
		var got, want []string
		skipping := func(into *[]string) *Loader {
			return New(image.Empty(), Options{Unknown: Skip, OnSkip: func(e *ReplayError) {
				*into = append(*into, fmt.Sprintln(e.Offset, e.Epoch, e.Index, e.Type, e.Version, e.Err))
			}})
		}
		snapshot, log, file := skipping(&got), skipping(&want), &reader{t: t, err: io.EOF}
		for records := range slices.Chunk(irregularRecords(t, rand.New(rand.NewPCG(seed, 1))), 500) {
			b := rebatch(t, records)
			file.batches = append(file.batches, *b)
			require.NoError(t, log.Append(b))
		}
		require.NoError(t, snapshot.LoadSnapshot(1, 1, 0, file.next))
		require.True(t, log.Image().Equal(snapshot.Image()), "seed %d", seed)
		require.NotEmpty(t, want)
		require.Equal(t, want, got, "seed %d", seed)
	}
}

func TestDamageRightAfterAFullSlab(t *testing.T) {
	var records []logged
	for i := range kafka.Offset(slabSteps) {
		records = append(records, frame(t, i, &record.NoOpRecord{}))
	}
	b := *rebatch(t, records)
	b.Count++
	r := &reader{t: t, batches: []recordbatch.Batch{b}, err: io.EOF}
	require.ErrorIs(t, New(image.Empty(), Options{}).LoadSnapshot(1, 1, 0, r.next), recordbatch.ErrCorrupt)
}
