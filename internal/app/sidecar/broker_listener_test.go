package sidecar

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnotherListens(t *testing.T) {
	dir := t.TempDir()
	table := func(name, lines string) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, []byte("  sl  local_address rem_address   st tx_queue rx_queue\n"+lines), 0o600))
		return path
	}
	own := []int{9464, 9192}
	none := filepath.Join(dir, "none")
	ours := table("ours", "   0: 00000000:24F8 00000000:0000 0A 0 0\n   1: 0100007F:23E8 00000000:0000 0A 0 0\n")
	require.False(t, anotherListens(own, ours, none))
	require.False(t, anotherListens(own, ours, table("connected", "   0: 0100007F:2384 0100007F:8000 01 0 0\n")), "a connection is not a listener")
	require.True(t, anotherListens(own, ours, table("broker", "   0: 00000000000000000000000000000000:2384 00000000000000000000000000000000:0000 0A 0 0\n")))
	require.True(t, anotherListens(own, none), "without a socket table there is no waiting")
}

func TestIsLoopback(t *testing.T) {
	for address, want := range map[string]bool{"localhost:9092": true, "127.0.0.1:9092": true, "[::1]:9092": true, "kafka:9092": false, "10.0.0.1:9092": false} {
		require.Equal(t, want, isLoopback(address), address)
	}
}
