package command

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// This file loads recorded logs for the simulation, and transforms them as Kafka or a copy would.

// simLogs holds the logs of one cluster. Transformations return new slices and never modify a batch in place.
type simLogs struct {
	metadata []simBatch
	offsets  map[int32][]simBatch // by partition of __consumer_offsets
}

// simBatch is a decoded record batch or, if snapshot is set, a metadata snapshot that replaces everything
// up to LastOffset.
type simBatch struct {
	recordbatch.Header
	records  []recordbatch.Record
	snapshot *image.MetadataImage
	// at is the true time at which the batch was written, in Unix milliseconds. It never decreases within a
	// log, and simulated clock skew does not change it.
	at int64
}

func (l *simLogs) partitions() []int32 { return slices.Sorted(maps.Keys(l.offsets)) }

// readSimLogs reads a zip archive of partition directories.
func readSimLogs(t *testing.T, file string) *simLogs {
	archive, err := zip.OpenReader(file)
	require.NoError(t, err)
	defer archive.Close()
	snapshots, err := fs.Glob(archive, "*/*.checkpoint")
	require.NoError(t, err)
	segments, err := fs.Glob(archive, "*/*.log")
	require.NoError(t, err)
	l := &simLogs{offsets: make(map[int32][]simBatch)}
	for _, name := range append(snapshots, segments...) {
		content, err := fs.ReadFile(archive, name)
		require.NoError(t, err)
		digits, isOffsets := strings.CutPrefix(path.Dir(name), kafka.OffsetsTopic+"-")
		switch {
		case isOffsets:
			number, err := strconv.ParseInt(digits, 10, 32)
			require.NoError(t, err)
			l.offsets[int32(number)] = appendSegment(t, l.offsets[int32(number)], content)
		case path.Ext(name) == ".log":
			l.metadata = appendSegment(t, l.metadata, content)
		default:
			l.metadata = append(l.metadata, readSnapshot(t, path.Base(name), content))
		}
	}
	return l
}

func appendSegment(t *testing.T, log []simBatch, content []byte) []simBatch {
	var decoder recordbatch.Decoder
	for len(content) > 0 {
		raw, rest, err := recordbatch.Split(content)
		require.NoError(t, err)
		content = rest
		b := simBatch{Header: raw.Header, at: raw.MaxTimestamp}
		if len(log) > 0 {
			b.at = max(b.at, log[len(log)-1].at)
		}
		require.NoError(t, decoder.Start(&raw))
		for r := (recordbatch.Record{}); decoder.Next(&r); {
			r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
			b.records = append(b.records, r)
		}
		require.NoError(t, decoder.Err())
		log = append(log, b)
	}
	return log
}

func readSnapshot(t *testing.T, name string, content []byte) simBatch {
	id, err := metadatalog.ParseSnapshotID(name)
	require.NoError(t, err)
	r, err := metadatalog.NewSnapshotReader(id, bytes.NewReader(content))
	require.NoError(t, err)
	defer r.Close()
	l := loader.New(image.Empty(), loader.Options{})
	require.NoError(t, l.LoadSnapshot(id.EndOffset, id.Epoch, r.LastContainedLogTimestamp(), r.Next))
	return snapshotOf(l.Image(), r.LastContainedLogTimestamp())
}

func snapshotOf(m *image.MetadataImage, at int64) simBatch {
	p := m.Provenance()
	return simBatch{BaseOffset: p.Offset, LeaderEpoch: p.Epoch, MaxTimestamp: p.AppendTime,
		snapshot: m, at: at}
}

// snapshotsOf returns the snapshot that Kafka could take after each batch of a metadata log. Inside a
// metadata transaction the snapshot field is nil.
func snapshotsOf(t *testing.T, log []simBatch) []simBatch {
	list := make([]simBatch, len(log))
	l := loader.New(image.Empty(), loader.Options{})
	for i := range log {
		if log[i].snapshot != nil {
			l = loader.New(log[i].snapshot, loader.Options{})
		} else {
			require.NoError(t, l.Append(log[i].batch(t)))
		}
		if !l.InTransaction() {
			list[i] = snapshotOf(l.Image(), log[i].at)
		}
	}
	return list
}

func (b *simBatch) snapshotID() metadatalog.SnapshotID {
	return metadatalog.SnapshotID{EndOffset: b.NextOffset(), Epoch: b.LeaderEpoch}
}

// encode returns the batch as stored in a log segment or, for a snapshot, the contents of the snapshot file.
func (b *simBatch) encode(t *testing.T) []byte {
	if b.snapshot != nil {
		return b.encodeSnapshot(t)
	}
	h := b.Header
	h.Attributes &^= recordbatch.Attributes(h.Compression())
	content, err := recordbatch.Append(nil, h, b.records)
	require.NoError(t, err)
	return content
}

func (b *simBatch) batch(t *testing.T) *recordbatch.Batch {
	raw, _, err := recordbatch.Split(b.encode(t))
	require.NoError(t, err)
	return &raw
}

func (b *simBatch) encodeSnapshot(t *testing.T) (file []byte) {
	next := kafka.Offset(0)
	add := func(flags recordbatch.Attributes, key, value []byte) (err error) {
		h := recordbatch.Header{BaseOffset: next, LeaderEpoch: b.LeaderEpoch, Attributes: flags, ProducerID: -1}
		file, err = recordbatch.Append(file, h, []recordbatch.Record{{Offset: next, Key: key, Value: value}})
		next++
		return err
	}
	control := func(kind recordbatch.ControlType, m record.Control) {
		value, err := m.Append(nil, 0)
		require.NoError(t, err)
		require.NoError(t, add(recordbatch.Control, wire.AppendInt16(wire.AppendInt16(nil, 0), int16(kind)), value))
	}
	control(recordbatch.SnapshotHeader, &record.SnapshotHeaderRecord{LastContainedLogTimestamp: b.MaxTimestamp})
	require.NoError(t, b.snapshot.Write(func(m record.Message, version int16) error {
		value, err := record.AppendFrame(nil, m, version)
		if err != nil {
			return err
		}
		return add(0, nil, value)
	}))
	control(recordbatch.SnapshotFooter, &record.SnapshotFooterRecord{})
	return file
}

// write writes the logs to the log directory dir. As on a broker's disk, only the latest snapshot and the batches after
// it are kept.
func (l *simLogs) write(t *testing.T, dir string) {
	write := func(partition string, log []simBatch) {
		require.NoError(t, os.Mkdir(filepath.Join(dir, partition), 0o755))
		var segment []byte
		base := kafka.Offset(0)
		for i := range log {
			switch b := &log[i]; {
			case b.snapshot != nil:
				require.NoError(t, os.WriteFile(filepath.Join(dir, partition, b.snapshotID().String()+".checkpoint"),
					b.encode(t), 0o600))
				segment, base = nil, b.NextOffset()
			case i == 0:
				base = b.BaseOffset
				fallthrough
			default:
				segment = append(segment, b.encode(t)...)
			}
		}
		require.NoError(t, os.WriteFile(filepath.Join(dir, partition, fmt.Sprintf("%020d.log", base)), segment, 0o600))
	}
	write(logdir.PartitionName(kafka.MetadataTopic, 0), l.metadata)
	for number, log := range l.offsets {
		write(logdir.PartitionName(kafka.OffsetsTopic, number), log)
	}
}

// isPlain reports whether the batch holds only ordinary records, outside any producer transaction.
func (b *simBatch) isPlain() bool { return b.snapshot == nil && !b.IsControl() && !b.IsTransactional() }

// compactLog cleans the first n batches as Kafka's log cleaner does: only the last record of each key in
// them remains. With expired set, tombstones have passed delete.retention.ms and are removed too.
func compactLog(log []simBatch, n int, expired bool) (out []simBatch) {
	last := make(map[string]kafka.Offset)
	for _, b := range log[:n] {
		for _, r := range b.records {
			if b.isPlain() {
				last[string(r.Key)] = r.Offset
			}
		}
	}
	for _, b := range log[:n] {
		if b.isPlain() {
			b.records = slices.DeleteFunc(slices.Clone(b.records), func(r recordbatch.Record) bool {
				return last[string(r.Key)] != r.Offset || expired && r.Value == nil
			})
		}
		if len(b.records) > 0 {
			out = append(out, b)
		}
	}
	return append(out, log[n:]...)
}

// splitBatches splits batches at random, between any two records that canSplit allows.
func splitBatches(r *rand.Rand, log []simBatch, canSplit func(a, b *recordbatch.Record) bool) (out []simBatch) {
	for _, b := range log {
		for i := 1; b.isPlain() && i < len(b.records); i++ {
			if !canSplit(&b.records[i-1], &b.records[i]) || r.IntN(3) > 0 {
				continue
			}
			head, last := b, b.LastOffset()
			head.records, head.LastOffsetDelta = b.records[:i], int32(b.records[i-1].Offset-b.BaseOffset)
			out = append(out, head)
			b.records, b.BaseOffset, i = b.records[i:], head.NextOffset(), 0
			b.LastOffsetDelta = int32(last - b.BaseOffset)
		}
		out = append(out, b)
	}
	return out
}

// joinBatches merges batches that were written within 100 ms, as a coordinator with a longer linger time would.
func joinBatches(r *rand.Rand, log []simBatch) (out []simBatch) {
	for _, b := range log {
		if n := len(out); n > 0 && r.IntN(2) == 0 {
			if a := &out[n-1]; a.isPlain() && b.isPlain() && a.LeaderEpoch == b.LeaderEpoch && b.at-a.at < 100 {
				a.records = slices.Concat(a.records, b.records)
				a.LastOffsetDelta, a.MaxTimestamp, a.at = int32(b.LastOffset()-a.BaseOffset), max(a.MaxTimestamp,
					b.MaxTimestamp), b.at
				continue
			}
		}
		out = append(out, b)
	}
	return out
}

// shiftClock shifts the timestamps of the batches in log[from:] by the given number of milliseconds.
func shiftClock(log []simBatch, from int, by int64) []simBatch {
	log = slices.Clone(log)
	for i := from; i < len(log); i++ {
		b := &log[i]
		b.BaseTimestamp, b.MaxTimestamp, b.records = b.BaseTimestamp+by, b.MaxTimestamp+by, slices.Clone(b.records)
		for j := range b.records {
			b.records[j].Timestamp += by
		}
	}
	return log
}
