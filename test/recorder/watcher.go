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
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/process/pause"
	"github.com/kraftside/kraftside/internal/recordbatch"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/test/simcluster"
)

// watchInterval is the time resolution of everything in a recording except the logs.
const watchInterval = time.Second

// Watcher records a cluster for test/simcluster. It polls the brokers itself, so a recording does not depend on
// kraftside.
type Watcher struct {
	cluster *realkafka.Cluster
	stop    func()

	mu      sync.Mutex
	facts   []simcluster.Fact
	current map[simcluster.Subject][]byte
	logs    map[string]*partitionLog // by simcluster.PartitionName
	err     error
}

// Watch starts recording. The cluster must keep its whole metadata log, and must not add brokers.
func Watch(c *realkafka.Cluster) (*Watcher, error) {
	w := &Watcher{cluster: c, current: make(map[simcluster.Subject][]byte), logs: make(map[string]*partitionLog)}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.stop = func() { cancel(); running.Wait() }
	for _, id := range c.BrokerIDs() {
		client, err := kgo.NewClient(kgo.SeedBrokers(c.Address(id)), kgo.RequestRetries(0), kgo.DisableClientMetrics())
		if err != nil {
			w.stop()
			return nil, err
		}
		// The seed keeps working while the broker is fenced, and therefore not listed.
		b := &brokerWatcher{Watcher: w, id: id, broker: client.SeedBrokers()[0]}
		running.Go(func() {
			defer client.Close()
			for ctx.Err() == nil {
				began := time.Now()
				b.poll(ctx)
				_ = pause.For(ctx, watchInterval-time.Since(began)) // the loop checks ctx
			}
		})
	}
	return w, nil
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
		s := simcluster.Subject{API: api, Broker: broker, Name: name}
		text, err := json.Marshal(value)
		w.err = cmp.Or(w.err, err)
		if text = bytes.ReplaceAll(text, []byte(`,"UnknownTags":{}`), nil); !bytes.Equal(text, w.current[s]) {
			w.current[s] = text
			w.facts = append(w.facts, simcluster.Fact{Subject: s, At: now, Value: text})
		}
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
	metadata, err := readLog(w.cluster.MetadataDir(w.cluster.ControllerIDs()[0]))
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
		lines, failure := groupLines(w.cluster.ServerLog(id))
		files[fmt.Sprint(simcluster.ServerLogPrefix, id, ".txt")], err = lines, errors.Join(err, failure)
	}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	return errors.Join(err, Pack(archive, dir, simcluster.ManifestFile, manifest))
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

var (
	concernsGroups = regexp.MustCompile(`\[GroupCoordinator |kafka\.authorizer\.logger`)
	// retriedFailure matches the entries that a client can cause hundreds of times per second. It captures the time, truncated
	// to 10 s, and the partition or the host.
	retriedFailure = regexp.MustCompile(`^(\[.{18}).*(Error processing fetch .* on partition \S+|Failed authentication with \S+)`)
)

// groupLines returns the entries of a broker's application log that concern consumers, without stack frames. It keeps one
// retriedFailure per subject and 10 s.
func groupLines(path string) (kept []byte, err error) {
	content, err := os.ReadFile(path)
	keeps, seen := false, make(map[string]bool)
	for line := range bytes.Lines(content) {
		if line[0] == '[' { // other lines continue an entry
			keeps = concernsGroups.Match(line)
			if match := retriedFailure.FindSubmatch(line); match != nil {
				key := string(bytes.Join(match[1:], nil))
				keeps, seen[key] = !seen[key], true
			}
		}
		if keeps && line[0] != '\t' {
			kept = append(kept, line...)
		}
	}
	return kept, err
}
