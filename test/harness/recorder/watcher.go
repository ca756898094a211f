//go:build unix

package recorder

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// watchInterval is the time resolution of everything in a recording except the logs.
const watchInterval = time.Second

// Watcher records a cluster for test/harness/simcluster. It polls the brokers itself, so a recording does not depend on
// kraftside.
type Watcher struct {
	cluster *realkafka.Cluster
	ctx     context.Context // done when the recording stops
	cancel  context.CancelFunc
	running sync.WaitGroup
	// hasReadings is set by AddReadings.
	hasReadings bool

	mu      sync.Mutex
	facts   []simcluster.Fact
	current map[simcluster.Subject][]byte
	logs    map[string]*partitionLog // by simcluster.PartitionName
	err     error
}

// Watch starts recording. The cluster must keep its whole metadata log, and must not add brokers.
func Watch(c *realkafka.Cluster) (*Watcher, error) {
	w := &Watcher{cluster: c, current: make(map[simcluster.Subject][]byte), logs: make(map[string]*partitionLog)}
	w.ctx, w.cancel = context.WithCancel(context.Background())
	for _, id := range c.BrokerIDs() {
		err := errors.Join(
			w.pollServer(id, watchInterval, (*brokerWatcher).poll),
			// A broker forwards this request, so it blocks its connection while no controller responds.
			w.pollServer(id, watchInterval, (*brokerWatcher).pollReassignments),
		)
		if err != nil {
			w.stop()
			return nil, err
		}
	}
	return w, nil
}

func (w *Watcher) stop() {
	w.cancel()
	w.running.Wait()
}

// pollServer calls poll at every interval, with a connection of its own.
func (w *Watcher) pollServer(id int32, interval time.Duration, poll func(*brokerWatcher, context.Context)) error {
	// A controller would log an error for each metadata refresh.
	client, err := kgo.NewClient(kgo.SeedBrokers(w.cluster.Address(id)), kgo.RequestRetries(0), kgo.DisableClientMetrics(),
		kgo.MetadataMaxAge(time.Hour))
	if err != nil {
		return err
	}
	context.AfterFunc(w.ctx, client.Close)
	// The seed keeps working while the broker is fenced, and therefore not listed.
	b := &brokerWatcher{Watcher: w, id: id, broker: client.SeedBrokers()[0]}
	w.every(interval, func() { poll(b, w.ctx) })
	return nil
}

// every calls f now and at every multiple of the interval, so that all brokers are read at the same time.
func (w *Watcher) every(interval time.Duration, f func()) {
	w.running.Go(func() {
		for w.ctx.Err() == nil {
			next := time.Now().Truncate(interval).Add(interval)
			f()
			_ = pause.For(w.ctx, time.Until(next)) // the loop checks ctx
		}
	})
}

// replace records that values, by name, are all that a broker now reports for one kind of request.
func (w *Watcher) replace(api kmsg.Key, broker int32, values map[string]any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now().UnixMilli()
	for s := range w.current {
		if _, kept := values[s.Name]; s.API == api && s.Broker == broker && !kept {
			delete(w.current, s)
			w.facts = append(w.facts, simcluster.Fact{Subject: s, At: now})
		}
	}
	for name, value := range values {
		w.setLocked(simcluster.Subject{API: api, Broker: broker, Name: name}, now, value)
	}
}

// setLocked records the value of one subject, if it has changed. The caller holds mu.
func (w *Watcher) setLocked(s simcluster.Subject, at int64, value any) {
	text, err := json.Marshal(value)
	w.err = cmp.Or(w.err, err)
	text = bytes.ReplaceAll(text, []byte(`,"UnknownTags":{}`), nil)
	if !bytes.Equal(text, w.current[s]) {
		w.current[s] = text
		w.facts = append(w.facts, simcluster.Fact{Subject: s, At: at, Value: text})
	}
}

// Save stops recording, and writes the recording and the manifest to a zip archive.
func (w *Watcher) Save(archive string, manifest any) error {
	w.stop()
	dir, err := os.MkdirTemp("", "recording")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	metadata, err := w.metadataLog()
	if err = cmp.Or(err, w.err); err != nil {
		return err
	}
	files, messages := map[string][]byte{kafka.MetadataTopic + "-0.log": metadata}, make(map[string]simcluster.Messages)
	for name, l := range w.logs {
		if len(l.batches) > 0 {
			files[fmt.Sprintf("%s-%d.log", l.topic, l.partition)] = l.batches
		} else if len(l.Offsets) > 0 {
			messages[name] = l.Messages
		}
	}
	// Consecutive facts about one subject differ little, so this order compresses best.
	slices.SortStableFunc(w.facts, func(a, b simcluster.Fact) int {
		return cmp.Or(cmp.Compare(a.API, b.API), strings.Compare(a.Name, b.Name), cmp.Compare(a.Broker, b.Broker))
	})
	var facts bytes.Buffer
	for i := range w.facts {
		err = errors.Join(err, json.NewEncoder(&facts).Encode(&w.facts[i]))
	}
	encoded, failure := json.Marshal(messages)
	files[simcluster.FactsFile], files[simcluster.MessagesFile], err = facts.Bytes(), encoded, errors.Join(err, failure)
	for _, id := range w.cluster.BrokerIDs() {
		lines, failure := keptLines(w.cluster.ServerLog(id), w.hasReadings)
		files[fmt.Sprint(simcluster.ServerLogPrefix, id, ".txt")], err = lines, errors.Join(err, failure)
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	return errors.Join(err, Pack(archive, dir, simcluster.ManifestFile, manifest))
}

// metadataLog returns the longest copy of the metadata log. The voters must have agreed on it by now.
func (w *Watcher) metadataLog() (longest []byte, err error) {
	for _, id := range w.cluster.ControllerIDs() {
		log, err := readLog(w.cluster.MetadataDir(id))
		if err != nil {
			return nil, err
		}
		if len(log) > len(longest) {
			longest = log
		}
	}
	return longest, nil
}

// readLog returns the complete batches in a partition directory.
func readLog(dir string) (log []byte, err error) {
	segments, err := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, segment := range segments {
		content, failure := os.ReadFile(segment)
		log, err = append(log, content...), errors.Join(err, failure)
	}
	rest := log
	for _, after, err := recordbatch.Split(rest); err == nil; _, after, err = recordbatch.Split(rest) {
		rest = after
	}
	return log[:len(log)-len(rest)], err
}
