package clients

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"
)

func progressVectors(t testing.TB) map[string]Progress {
	text, err := os.ReadFile("testdata/parallel_consumer.txt")
	require.NoError(t, err)
	all := make(map[string]Progress)
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		var encoding, metadata string
		var p Progress
		_, err := fmt.Sscan(line, &encoding, &p.Finished, &p.Unfinished, &metadata)
		require.NoError(t, err)
		all[metadata] = p
	}
	return all
}

func TestParseProgress(t *testing.T) {
	for metadata, want := range progressVectors(t) {
		got, ok := ParseProgress(metadata)
		require.True(t, ok, metadata)
		require.Equal(t, want, got, metadata)
	}
	encoder, err := zstd.NewWriter(nil)
	require.NoError(t, err)
	bomb := base64.StdEncoding.EncodeToString(encoder.EncodeAll([]byte(strings.Repeat("\x01", 4*maxProgressBytes)), []byte("p")))
	const streams, hostName = "AgAAAYxVxYx4", "consumer-1.example"
	for _, other := range []string{"", streams, hostName, "bg==", "bAACAwA=", "bgABAAEAAQ==", bomb} {
		_, ok := ParseProgress(other)
		require.False(t, ok, other)
	}
}

func FuzzParseProgress(f *testing.F) {
	for metadata := range progressVectors(f) {
		data, _ := base64.StdEncoding.DecodeString(metadata) // TestParseProgress checks the vectors
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if p, ok := ParseProgress(base64.StdEncoding.EncodeToString(data)); ok {
			require.Positive(t, min(p.Finished, p.Unfinished))
		}
	})
}
