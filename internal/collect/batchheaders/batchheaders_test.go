package batchheaders

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// Any response ends the scan, which stops as soon as no more batches are wanted.
func FuzzEachHeader(f *testing.F) {
	const wanted = 200
	batch, err := recordbatch.Append(nil, recordbatch.Header{ProducerID: 7}, []recordbatch.Record{{Value: []byte("click")}})
	require.NoError(f, err)
	f.Add(batch[:len(batch)-1])
	f.Add(bytes.Repeat(batch, wanted+1))
	f.Fuzz(func(t *testing.T, response []byte) {
		taken := 0
		eachHeader(response, func(*recordbatch.Header) bool {
			taken++
			return taken < wanted
		})
		require.LessOrEqual(t, taken, min(wanted, len(response)/recordbatch.HeaderSize))
	})
}
