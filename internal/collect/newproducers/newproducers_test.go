package newproducers

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// Any response ends the scan, within the limit on batches.
func FuzzAddFetched(f *testing.F) {
	batch, err := recordbatch.Append(nil, recordbatch.Header{ProducerID: 7}, []recordbatch.Record{{Value: []byte("click")}})
	require.NoError(f, err)
	f.Add(batch[:len(batch)-1])
	f.Add(bytes.Repeat(batch, TailOffsets+1))
	f.Fuzz(func(t *testing.T, response []byte) {
		var tail Tail
		tail.AddFetched(response)
		found, _ := tail.Result("clicks", 0)
		require.LessOrEqual(t, found.Batches, min(TailOffsets, len(response)/recordbatch.HeaderSize))
		require.LessOrEqual(t, found.Count, found.Batches)
	})
}
