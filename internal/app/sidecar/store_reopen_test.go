package sidecar

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
)

// A store that was unreadable at startup is reopened when its directory becomes writable. It is reopened at most once.
func TestStoreThatCanBeReadLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "store")
		require.NoError(t, os.WriteFile(dir, nil, 0o600)) // a regular file blocks the directory
		c := config.Default()
		c.Store.Dir = dir
		s := &Sidecar{config: c, readable: make(chan struct{}, 1)}
		ended := make(chan error, 1)
		go func() { ended <- s.awaitStore(t.Context()) }()
		require.True(t, s.onReadable())
		time.Sleep(time.Minute) // fake time
		require.Empty(t, ended)
		require.NoError(t, os.Remove(dir))
		require.True(t, s.onReadable())
		require.ErrorIs(t, <-ended, errReadable)
		left, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, left)

		s = &Sidecar{config: c, readable: make(chan struct{}, 1), reopened: true}
		require.False(t, s.onReadable())
		require.NoError(t, s.awaitStore(t.Context()))
	})
}
