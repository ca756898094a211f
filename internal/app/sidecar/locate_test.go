package sidecar

import (
	"bytes"
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
)

// lines is a log buffer that is safe to read while it is being written.
type lines struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *lines) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.b.String(), text)
}

// The sidecar learns the node ID from a log directory that appears after startup. This happens when a new broker
// formats its disk after the sidecar has started.
func TestLogDirectoryThatComesLater(t *testing.T) {
	dir := t.TempDir()
	c := reachable(t, freeAddress(t))
	c.Metadata.Source, c.Metadata.Dir = config.SourceDir, dir
	ctx, cancel := context.WithCancel(t.Context())
	var log lines
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, c, "test", slog.New(slog.NewTextHandler(&log, nil))) }()
	await.True(t, "it answers", func() bool { return readiness(c.HTTP.Listen) != nil })
	logdirtest.Replace(t, filepath.Join(dir, "meta.properties"), "version=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\nnode.id=7\ndirectory.id=PPPPPPPPPPPPPPPPPPPPPQ\n")
	logdirtest.New(t, filepath.Join(dir, "__cluster_metadata-0"), 0).Append(1, "x")
	await.True(t, "it starts over", func() bool { return log.has("the log directory is now available, restarting") })
	cancel()
	require.NoError(t, <-ended)

	s, err := Start(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.Equal(t, kafka.NodeID(7), s.node)
	require.NoError(t, s.locateErr)
	require.NoError(t, s.close())
}

// The sidecar finds the metadata log on any of a broker's disks. The pod spec lists the disks, but not which one holds
// the log.
func TestLogDirectoryOnAnotherDisk(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	c := reachable(t, freeAddress(t))
	c.Metadata.Source, c.Metadata.Dir = config.SourceDir, first
	c.Offsets.Source, c.Offsets.Dirs = config.OffsetsDir, []string{first, second}
	for _, dir := range c.Offsets.Dirs {
		logdirtest.Replace(t, filepath.Join(dir, "meta.properties"), "version=1\ncluster.id=4L6g3nShT-eMCtK--X86sw\nnode.id=7\ndirectory.id=PPPPPPPPPPPPPPPPPPPPPQ\n")
	}
	logdirtest.New(t, filepath.Join(second, "__cluster_metadata-0"), 0).Append(1, "x")
	s, err := Start(c, "", "test", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.NoError(t, s.locateErr)
	require.Equal(t, filepath.Join(second, "__cluster_metadata-0"), s.location.Dir)
	require.Equal(t, c.Offsets.Dirs, s.offsetsDirs())
	require.NoError(t, s.close())
}
