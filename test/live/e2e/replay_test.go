//go:build unix

package e2e

import (
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// TestReplay repeats the checks of the recorded scenarios without Kafka. It feeds the recorded logs to a pipeline in
// timestamp order, and runs each check at the offsets and the time at which it passed live.
func TestReplay(t *testing.T) {
	names := []string{"upgraded-4.0.2", "roll-4.0.2", "roll-4.1.2", "predictions-" + jvm.Newest, "runbooks-" + jvm.Newest}
	for _, version := range jvm.Versions() {
		names = append(names, "hashes-"+version)
		if version != jvm.Oldest {
			names = append(names, "causes-"+version)
		}
	}
	newest := []string{"hashes-" + jvm.Newest, "causes-" + jvm.Newest, "predictions-" + jvm.Newest, "runbooks-" + jvm.Newest}
	for _, name := range sampling.Pick(names, newest) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := readRecording(t, filepath.Join(recordingsDir, name))
			p := newReplay(t, r)
			for i, c := range r.checkpoints {
				p.advanceTo(&c)
				assert.NoError(t, c.verify(t, p.subject), "%s.jsonl:%d (%s)", name, i+1, c.Step)
			}
			require.Empty(t, p.watch.drifted(), "drift verdicts")
			_, version, _ := strings.Cut(name, "-")
			r.requireTranscripts(t, version)
		})
	}
}

// replay is a pipeline with its HTTP server and metrics, driven by the clock of a recording.
type replay struct {
	*subject
	t         *testing.T
	recording *recording
	pipeline  *pipeline.Pipeline
	clock     atomic.Int64    // Unix milliseconds
	logs      []int32         // the keys of recording.logs, in order
	delivered map[int32]int   // the number of batches, by log
	configs   []brokerConfigs // not applied yet
	decoder   recordbatch.Decoder
}

func newReplay(t *testing.T, r *recording) *replay {
	p := &replay{t: t, recording: r, configs: r.configs, logs: slices.Sorted(maps.Keys(r.logs)), delivered: map[int32]int{}}
	var err error
	p.pipeline, err = pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	require.NoError(t, err)
	sink, partitions := p.pipeline.GroupsSink(), p.logs[1:]
	require.NoError(t, sink.Assigned(offsetslog.Assignment{Known: true, Partitions: partitions}))
	for _, number := range partitions {
		require.NoError(t, sink.Start(offsetslog.Start{Partition: number, Reason: offsetslog.Fresh}))
		require.NoError(t, sink.Progress(offsetslog.Progress{Partition: number, Leader: kafka.NoNode}))
	}

	clusterID := func() string { return "recorded" }
	meter, err := telemetry.NewMeter(telemetry.Options{
		ClusterID: clusterID, View: p.pipeline.View, Stats: p.pipeline.Stats, Ready: func() bool { return true }, Now: p.now,
	})
	require.NoError(t, err)
	handler, err := web.New(web.Options{
		View: p.pipeline.View, ClusterID: clusterID, MetadataSource: func() string { return "quorum" }, GroupsSource: "kafka",
		Metrics: meter.Handler(), Access: web.Access{AllowAnonymous: true}, Now: p.now, Commits: p.pipeline.AppendOffsets,
	})
	require.NoError(t, err)
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	p.subject = &subject{
		view: p.pipeline.View, address: server.Listener.Addr().String(), replayed: true, watch: newWatch(), copyLogs: p.writeLogs,
	}
	return p
}

func (p *replay) now() time.Time { return time.UnixMilli(p.clock.Load()) }

// advanceTo delivers everything that the live sidecar had read at a checkpoint.
func (p *replay) advanceTo(c *checkpoint) {
	for log, b := p.oldestUnread(c); b != nil; log, b = p.oldestUnread(c) {
		p.deliver(log, b)
		p.tick(b.MaxTimestamp)
	}
	// This comes after the logs, because the pipeline discards the configuration of unregistered brokers.
	for ; len(p.configs) > 0 && p.configs[0].At <= c.At; p.configs = p.configs[1:] {
		for _, b := range p.configs[0].Brokers {
			p.pipeline.BrokerTold(b.ID, b.Configs)
		}
	}
	p.tick(c.At)
}

// oldestUnread returns the oldest undelivered batch before checkpoint c and the log that it belongs to. The batch is
// nil if none is left.
func (p *replay) oldestUnread(c *checkpoint) (from int32, oldest *recordbatch.Batch) {
	for _, log := range p.logs {
		rest := p.recording.logs[log][p.delivered[log]:]
		if len(rest) > 0 && rest[0].BaseOffset < c.Next[log] && (oldest == nil || rest[0].MaxTimestamp < oldest.MaxTimestamp) {
			from, oldest = log, &rest[0]
		}
	}
	return from, oldest
}

// tick moves the clock forward and samples the verdicts.
func (p *replay) tick(at int64) {
	p.clock.Store(max(p.clock.Load(), at))
	p.pipeline.Tick(p.now())
	p.watch.look(p.pipeline.View(), p.now())
}

// deliver appends a batch, and reports that its log is caught up.
func (p *replay) deliver(log int32, b *recordbatch.Batch) {
	p.delivered[log]++
	next, epoch := b.NextOffset(), b.LeaderEpoch
	if log == metadataLog {
		sink := p.pipeline.MetadataSink()
		require.NoError(p.t, sink.Append(b))
		require.NoError(p.t, sink.Progress(metadatalog.Progress{
			Leader: kafka.NoNode, LeaderEpoch: epoch, HighWatermark: next, EndOffset: next,
			Delivered: metadatalog.Position{Offset: next, Epoch: epoch},
		}))
		return
	}
	sink, batch := p.pipeline.GroupsSink(), offsetslog.NewBatch(log, b, &p.decoder)
	require.NoError(p.t, sink.Append(batch))
	require.NoError(p.t, batch.Err())
	require.NoError(p.t, sink.Progress(offsetslog.Progress{Partition: log, Leader: kafka.NoNode, Next: next, Epoch: epoch, End: next}))
}

// writeLogs writes the delivered batches to partition directories.
func (p *replay) writeLogs(t testing.TB) (dirs logDirs) {
	root := t.TempDir()
	for _, log := range p.logs {
		dir := filepath.Join(root, logDirName(log))
		require.NoError(t, os.Mkdir(dir, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, firstSegment), joinBatches(p.recording.logs[log][:p.delivered[log]]), 0o600))
		if log == metadataLog {
			dirs.metadata = dir
		} else {
			dirs.offsets = append(dirs.offsets, dir)
		}
	}
	return dirs
}
