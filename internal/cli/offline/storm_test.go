package offline

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// The metadata log is from Kafka 4.4.0, while an application created 100,000 producers in 4 minutes.
func TestProducerIDStorm(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/producer-id-storm")))
	diagnose := func() string {
		f := open(t, Dirs{Metadata: dir})
		text, err := json.Marshal(diagnose.NewChecker(f.view, f.Newest, f.commits, nil).CheckCluster())
		require.NoError(t, err)
		return string(text)
	}
	require.Contains(t, diagnose(), "100000 new producer IDs in 3 min 50 s")
	require.Contains(t, diagnose(), "The topic is not known")

	segment := filepath.Join(dir, "orders-0", "00000000000000000000.log")
	for offset := range kafka.Offset(300) {
		h := recordbatch.Header{BaseOffset: offset, ProducerID: 90_000 + int64(offset)}
		batch, err := recordbatch.Append(nil, h, []recordbatch.Record{{Offset: offset, Value: []byte("order")}})
		require.NoError(t, err)
		appendTo(t, segment, batch)
	}
	end := open(t, Dirs{Metadata: dir}).Newest
	require.NoError(t, os.Chtimes(segment, end, end))
	require.Contains(t, diagnose(), "topic orders: 200 of 200 recent batches in orders-0")

	require.NoError(t, os.Chtimes(segment, end, end.Add(-time.Hour)))
	require.Contains(t, diagnose(), "The topic is not known", "a segment that predates the storm is not read")
}
