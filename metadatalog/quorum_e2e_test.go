//go:build e2e && unix

package metadatalog_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestRealQuorum runs against real quorums of Kafka 3.x, 4.0 and the newest version. One observer must read exactly
// the bytes that the broker has on disk, across the loss of the active controller. A second observer must start from a
// snapshot. Neither may cause a controller to log an error.
func TestRealQuorum(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Newest, jvm.Oldest, jvm.Kafka39, jvm.Kafka36, jvm.Kafka33) {
		t.Run(version, func(t *testing.T) { quorumScenario(t, version) })
	}
}

// snapshotBytes is the amount of metadata after which a node writes a snapshot. No-op records take minutes to
// reach it, so even after a slow start, no snapshot exists until the test fills the log.
const snapshotBytes = 100_000

func quorumScenario(t *testing.T, version string) {
	ctx := await.Context(t)
	c := realkafka.Start(t, realkafka.Config{Version: version, Brokers: 1, Properties: map[string]string{
		"metadata.log.max.record.bytes.between.snapshots": fmt.Sprint(snapshotBytes),
	}})
	first := observe(t, c.ControllerBootstrap(), c.ID)
	_, err := c.Admin().CreateTopic(ctx, 3, 1, nil, "before")
	require.NoError(t, err)
	first.await(ctx, "the first topic", func() bool { return first.mentions("before") })

	leader, err := c.ActiveController(ctx)
	require.NoError(t, err)
	require.NoError(t, c.KillController(leader))
	_, err = c.Admin().CreateTopic(ctx, 3, 1, nil, "after")
	require.NoError(t, err)
	begin := time.Now()
	first.await(ctx, "a topic created under a different leader", func() bool { return first.mentions("after") })
	t.Logf("seen %.1f s after it was created on the new leader", time.Since(begin).Seconds())
	require.NotEqual(t, kafka.NodeID(leader), first.progress().Leader)

	// The leader can redirect to a snapshot only once it has one.
	fillLog(t, c, "after")
	first.await(ctx, "a snapshot from the new leader", func() bool { return hasSnapshot(t, c.MetadataDir(int32(first.progress().Leader))) })
	second := observe(t, c.ControllerBootstrap(), "")
	second.await(ctx, "the log after a snapshot", func() bool {
		p := second.progress()
		return p.Lag() == 0 && p.Delivered.Offset >= first.progress().Delivered.Offset
	})
	require.Equal(t, version != jvm.Kafka33, second.snapshots() > 0,
		"only Kafka 3.3 serves offset 0 from the log although it has a snapshot")
	require.NoError(t, c.StartController(leader))
	first.stop()
	second.stop()
	require.Equal(t, 0, first.snapshots(), "the first observer read the log from its start")
	first.requireSameAs(t, c.MetadataDir(1))
	requireNoErrors(t, c)

	requireProblem(t, c.ControllerBootstrap(), "another-cluster-id", metadatalog.WrongCluster)
	requireProblem(t, c.Bootstrap(), "", metadatalog.NotController)
}

// fillLog appends at least snapshotBytes to the metadata log, as changes to a topic's configuration.
func fillLog(t *testing.T, c *realkafka.Cluster, topic string) {
	for written, broker := 0, 0; written < snapshotBytes; broker++ {
		replicas := make([]string, 2000)
		for partition := range replicas {
			replicas[partition] = fmt.Sprintf("%d:%d", partition, broker)
		}
		value := strings.Join(replicas, ",")
		change := []kadm.AlterConfig{{Name: "leader.replication.throttled.replicas", Value: &value}}
		altered, err := c.Admin().AlterTopicConfigs(await.Context(t), change, topic)
		require.NoError(t, err)
		require.NoError(t, altered[0].Err)
		written += len(value)
	}
}

func hasSnapshot(t *testing.T, dir string) bool {
	files, err := filepath.Glob(filepath.Join(dir, "*.checkpoint"))
	require.NoError(t, err)
	for _, f := range files {
		if id, err := metadatalog.ParseSnapshotID(filepath.Base(f)); err == nil && !id.Bootstrap() {
			return true
		}
	}
	return false
}

// fromServer matches log lines about requests from other Kafka nodes, which use their node ID as the client ID. On a
// busy machine, some of those requests time out.
var fromServer = regexp.MustCompile(`clientId=\d+,`)

// requireNoErrors fails if a controller logged an error about an unsupported or failed request.
func requireNoErrors(t *testing.T, c *realkafka.Cluster) {
	for _, id := range c.ControllerIDs() {
		log, err := os.ReadFile(filepath.Join(filepath.Dir(c.LogDir(id)), "server.log"))
		require.NoError(t, err)
		for line := range strings.Lines(string(log)) {
			if strings.Contains(line, " ERROR ") && strings.Contains(line, "equest") && !fromServer.MatchString(line) {
				t.Errorf("controller %d: %s", id, line)
			}
		}
	}
}

func requireProblem(t *testing.T, controllers []string, cluster string, want metadatalog.ProblemKind) {
	o := observe(t, controllers, cluster)
	defer o.stop()
	o.await(await.Context(t), string(want), func() bool { p := o.progress().Problem; return p != nil && p.Kind == want })
}

// observer is a running source together with the data that it has delivered.
type observer struct {
	t      *testing.T
	cancel context.CancelFunc
	ended  chan error

	mu      sync.Mutex
	batches map[kafka.Offset][]byte
	next    kafka.Offset
	loaded  int
	last    metadatalog.Progress
	text    strings.Builder // concatenation of all record values
	decoder recordbatch.Decoder
}

func observe(t *testing.T, controllers []string, cluster string) *observer {
	source, err := metadatalog.NewQuorum(metadatalog.QuorumConfig{Controllers: controllers, ClusterID: cluster, Dir: t.TempDir()})
	require.NoError(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	o := &observer{t: t, cancel: cancel, ended: make(chan error, 1), batches: map[kafka.Offset][]byte{}}
	go func() { o.ended <- source.Run(ctx, metadatalog.Position{}, o) }()
	return o
}

func (o *observer) stop() {
	o.cancel()
	require.ErrorIs(o.t, <-o.ended, context.Canceled)
}

// await polls until ok returns true.
func (o *observer) await(ctx context.Context, what string, ok func() bool) {
	o.t.Helper()
	for !ok() {
		select {
		case err := <-o.ended:
			o.ended <- err
			require.NoError(o.t, err, "the observer exited while the test was waiting for %s", what)
		case <-ctx.Done():
			p := o.progress()
			require.Fail(o.t, "timed out", "waiting for %s: %+v, problem %v", what, p, p.Problem)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

func (o *observer) progress() metadatalog.Progress {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.last
}

func (o *observer) snapshots() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.loaded
}

func (o *observer) mentions(name string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.Contains(o.text.String(), name)
}

func (o *observer) LoadSnapshot(s *metadatalog.SnapshotReader) error {
	for {
		b, err := s.Next()
		if err == io.EOF {
			break
		}
		if err == nil {
			err = o.read(&b)
		}
		if err != nil {
			return err
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.loaded++
	o.next = s.ID().EndOffset
	return nil
}

func (o *observer) Append(b *recordbatch.Batch) error {
	if b.BaseOffset != o.next {
		return fmt.Errorf("got a batch at offset %d, want offset %d", b.BaseOffset, o.next)
	}
	o.next = b.NextOffset()
	if err := o.read(b); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.batches[b.BaseOffset] = append([]byte(nil), b.Bytes()...)
	return nil
}

func (o *observer) read(b *recordbatch.Batch) error {
	if err := o.decoder.Start(b); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	var r recordbatch.Record
	for o.decoder.Next(&r) {
		o.text.Write(r.Value)
	}
	return o.decoder.Err()
}

func (o *observer) Reset(reason error) error { return errors.Join(errors.New("reset"), reason) }

func (o *observer) Progress(p metadatalog.Progress) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.last = p
	return nil
}

// requireSameAs compares the delivered batches with the segments in dir. It waits for missing batches, because the
// replica in dir may be behind the observer.
func (o *observer) requireSameAs(t *testing.T, dir string) {
	await.Until(t, "the replica has every delivered batch", func() error {
		if same := o.compareBatches(t, dir); same != len(o.batches) {
			return fmt.Errorf("%s has %d of %d batches", dir, same, len(o.batches))
		}
		return nil
	})
}

// compareBatches returns how many of the delivered batches are in dir. It fails the test if any of them differs.
func (o *observer) compareBatches(t *testing.T, dir string) int {
	segments, err := filepath.Glob(filepath.Join(dir, "*.log"))
	require.NoError(t, err)
	same := 0
	for _, path := range segments {
		f, err := os.Open(path)
		require.NoError(t, err)
		r := recordbatch.NewReader(f, 0)
		for {
			b, err := r.Next()
			if err == io.EOF || errors.Is(err, recordbatch.ErrPartial) {
				break
			}
			require.NoError(t, err)
			if delivered := o.batches[b.BaseOffset]; delivered != nil {
				require.Equal(t, b.Bytes(), delivered, "batch at offset %d", b.BaseOffset)
				same++
			}
		}
		require.NoError(t, f.Close())
	}
	return same
}
