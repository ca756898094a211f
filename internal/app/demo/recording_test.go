package demo

import (
	"archive/zip"
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// The recording is embedded in the binary, so it must stay small.
func TestSize(t *testing.T) { require.Less(t, len(embedded), 1_000_000) }

// The recorded logs are complete: each starts at its first record, and no batch is missing.
func TestRecordingIsWhole(t *testing.T) {
	own, err := Open()
	require.NoError(t, err)
	for r, partitions := range map[*Recording][]int32{own: {0, 1}, open(t): {0, 1, 2, 3}} {
		next := make(map[int32]int64)
		for _, b := range r.cluster.Batches {
			require.Equal(t, next[b.Partition], int64(b.BaseOffset))
			next[b.Partition] = int64(b.NextOffset())
		}
		require.Contains(t, next, recording.Metadata)
		require.Equal(t, partitions, r.cluster.Partitions())
		require.True(t, slices.IsSortedFunc(r.cluster.Batches, func(a, b recording.Batch) int { return int(a.At - b.At) }))
	}
}

func TestDamagedRecording(t *testing.T) {
	z, err := zip.NewReader(bytes.NewReader(embedded), int64(len(embedded)))
	require.NoError(t, err)
	const log = "__cluster_metadata-0/00000000000000000000.log"
	segment, err := recording.ReadFile(z, log)
	require.NoError(t, err)
	flipped := bytes.Clone(segment)
	flipped[len(flipped)-1] ^= 1 // the checksum does not cover the start of a batch
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"no manifest":  {map[string]string{log: string(segment)}, "manifest.json: file does not exist"},
		"bad manifest": {map[string]string{ManifestFile: "["}, "unexpected end of JSON input"},
		"other folder": {map[string]string{ManifestFile: "{}", "orders-0/0.log": ""}, "orders-0/0.log: neither the metadata log nor"},
		"cut off":      {map[string]string{ManifestFile: "{}", log: string(segment[:len(segment)-1])}, "truncated record batch"},
		"flipped bit":  {map[string]string{ManifestFile: "{}", log: string(flipped)}, "corrupt record batch"},
		"no responses": {map[string]string{ManifestFile: "{}"}, "responses.jsonl: file does not exist"},
		"bad response": {map[string]string{ManifestFile: "{}", recording.ResponsesFile: "{}\n["}, "responses.jsonl: unexpected end of JSON input"},
		"bad snapshot": {map[string]string{ManifestFile: "{}", recording.ResponsesFile: "", recording.SnapshotsFile: "["}, "kubernetes.json: unexpected end of JSON input"},
		"too large":    {map[string]string{ManifestFile: "{}", log: string(make([]byte, 16<<20+1))}, "more than 16777216 bytes"},
	} {
		_, err := Read(archive(t, c.files))
		require.ErrorContains(t, err, c.want, name)
	}
	_, err = Read(embedded[:len(embedded)/2])
	require.ErrorIs(t, err, zip.ErrFormat)
}

func archive(t *testing.T, files map[string]string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, content := range files {
		w, err := z.Create(name)
		require.NoError(t, err)
		_, err = w.Write([]byte(content))
		require.NoError(t, err)
	}
	require.NoError(t, z.Close())
	return b.Bytes()
}

// falsify returns a copy of batch b in which the record that stored hash h holds a different hash.
func falsify(t *testing.T, b *recordbatch.Batch, h StoredHash) recordbatch.Batch {
	var records []recordbatch.Record
	var d recordbatch.Decoder
	require.NoError(t, d.Start(b))
	for r := (recordbatch.Record{}); d.Next(&r); {
		r.Key, r.Value = bytes.Clone(r.Key), bytes.Clone(r.Value)
		if r.Offset == h.Offset {
			r.Value = falseHash(t, &r)
		}
		records = append(records, r)
	}
	require.NoError(t, d.Err())
	raw, err := recordbatch.Append(nil, b.Header, records)
	require.NoError(t, err)
	falsified, _, err := recordbatch.Split(raw)
	require.NoError(t, err)
	return falsified
}

func falseHash(t *testing.T, r *recordbatch.Record) []byte {
	var d record.Decoder
	key, err := d.Key(r.Key)
	require.NoError(t, err)
	value, version, err := d.Value(key.Type(), r.Value)
	require.NoError(t, err)
	switch v := value.(type) {
	case *record.ConsumerGroupMetadataValue:
		v.MetadataHash++
	case *record.ShareGroupMetadataValue:
		v.MetadataHash++
	case *record.StreamsGroupMetadataValue:
		v.MetadataHash++
	}
	raw, err := record.AppendValue(nil, value, version)
	require.NoError(t, err)
	return raw
}
