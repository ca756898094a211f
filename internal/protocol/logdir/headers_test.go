package logdir_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// indexed writes a segment of two-record batches that starts at offset 100, and its index.
func indexed(tb testing.TB, batches int) (segment, index string) {
	log := logdirtest.New(tb, filepath.Join(tb.TempDir(), "orders-0"), 100)
	var entries []byte
	for n, position := 0, 0; n < batches; n++ {
		b := log.Append(1, "a", "b")
		if n%7 == 6 {
			entries = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(entries, uint32(b.LastOffset()-100)), uint32(position))
		}
		position += b.Size
	}
	index = strings.TrimSuffix(log.Path(0), ".log") + ".index"
	require.NoError(tb, os.WriteFile(index, append(entries, make([]byte, 80)...), 0o600))
	return log.Path(0), index
}

func TestHeaders(t *testing.T) {
	segment, index := indexed(t, 700)
	files, err := logdir.List(filepath.Dir(segment))
	require.NoError(t, err)
	var base kafka.Offset
	first := func(h *recordbatch.Header) bool { base = h.BaseOffset; return false }
	for offset := kafka.Offset(100); offset < 1500; offset++ {
		require.NoError(t, files.Headers(offset, first))
		require.Equal(t, offset&^1, base)
	}
	require.Error(t, files.Headers(99, first))
	require.NoError(t, os.Remove(index))
	require.ErrorIs(t, files.Headers(1499, first), logdir.ErrFar, "a segment is never scanned in full")
}

func FuzzHeaders(f *testing.F) {
	segment, index := indexed(f, 8)
	read := func(path string) []byte {
		content, err := os.ReadFile(path)
		require.NoError(f, err)
		return content
	}
	f.Add(read(segment), read(index), int64(114))
	files := logdir.Listing{Segments: []logdir.Segment{{Base: 100, Path: segment}}}
	f.Fuzz(func(t *testing.T, batches, entries []byte, from int64) {
		require.NoError(t, os.WriteFile(segment, batches, 0o600))
		require.NoError(t, os.WriteFile(index, entries, 0o600))
		_ = files.Headers(kafka.Offset(from), func(h *recordbatch.Header) bool { // errors are expected
			require.GreaterOrEqual(t, h.LastOffset(), kafka.Offset(from))
			return true
		})
	})
}
