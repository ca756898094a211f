//go:build e2e && unix

package e2e

import (
	"flag"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

var rerecord = flag.Bool("record", os.Getenv("KRAFTSIDE_RECORD") != "", "save the scenarios that pass to "+recordingsDir)

// recorder collects the checkpoints of a live scenario. Its methods may be called from any goroutine.
type recorder struct {
	mu sync.Mutex
	recording
	told   *brokerconfig.Told   // at the last checkpoint
	hashes map[string]hashCheck // the last one of each group
}

// recordAs makes the cluster's checks part of a recording. With -record, the recording is saved if the test passes.
func (w *world) recordAs(name string) *world {
	w.recorder = &recorder{hashes: map[string]hashCheck{}}
	file := filepath.Join(recordingsDir, name+"-"+w.Version()) // before any upgrade
	w.t.Cleanup(func() {
		if *rerecord && !w.t.Failed() {
			w.saveRecording(file)
		}
	})
	return w
}

// subject returns the cluster's sidecar with scope "all", as the target of checks.
func (w *world) subject() *subject {
	return &subject{view: w.all.View, address: w.all.Address(), watch: w.all.watch, copyLogs: w.copyLogs}
}

// require runs a check once and records it.
func (w *world) require(t testing.TB, c check) {
	t.Helper()
	require.NoError(t, w.try(t, c))
}

// awaitCheck waits until a check passes and records it.
func (w *world) awaitCheck(t testing.TB, what string, c check) {
	t.Helper()
	eventually(t, what, func() error { return w.try(t, c) })
}

// try runs a check, and records it if it passes.
func (w *world) try(t testing.TB, c check) error {
	t.Helper()
	if err := c.verify(t, w.subject()); err != nil {
		return err
	}
	w.record(t, c)
	return nil
}

// record adds a checkpoint at the sidecar's current position. The check is only encoded when the test ends, so the
// caller may add an outcome to it later.
func (w *world) record(t testing.TB, c check) {
	r := w.recorder
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Hash != nil { // tests poll hashes, and one checkpoint per change is enough
		if r.hashes[c.Hash.Group] == *c.Hash {
			return
		}
		r.hashes[c.Hash.Group] = *c.Hash
	}
	v, at := w.all.View(), time.Now().UnixMilli()
	next := map[int32]kafka.Offset{metadataLog: v.Image.Provenance().Offset + 1}
	for _, p := range v.Partitions {
		next[p.Partition] = max(0, p.Next)
	}
	if v.BrokerConfigs != r.told {
		r.told, r.configs = v.BrokerConfigs, append(r.configs, brokerConfigs{At: at, Brokers: v.BrokerConfigs.All()})
	}
	r.checkpoints = append(r.checkpoints, checkpoint{Step: path.Base(t.Name()), At: at, Next: next, check: c})
}

func (w *world) saveRecording(file string) {
	r := w.recorder
	r.logs = map[int32][]recordbatch.Batch{}
	for log, next := range r.checkpoints[len(r.checkpoints)-1].Next {
		node := w.ControllerIDs()[0]
		if p, ok := w.all.View().Partition(log); ok {
			node = int32(p.Coordinator)
		}
		segment, err := os.ReadFile(filepath.Join(w.LogDir(node), segmentName(log)))
		require.NoError(w.t, err)
		r.logs[log] = batchesBefore(w.t, segment, next)
	}
	r.write(w.t, file)
}
