//go:build unix

// Package recorder records a real Kafka cluster. A Watcher records the brokers' whole state for test/harness/simcluster. A
// Recorder records only what the demo needs, for internal/app/demo/recording: it runs a sidecar in the calling process, notes
// every response that the sidecar gets from the brokers, and archives the responses with both logs.
package recorder

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// viewInterval is how often the sidecar's view is checked for new broker configs and rebalancing groups.
const viewInterval = 100 * time.Millisecond

// Recorder records one cluster.
type Recorder struct {
	cluster *realkafka.Cluster
	sidecar *sidecar.Sidecar
	// Stop stops the sidecar and waits for it. It may be called more than once.
	Stop func() error

	measuredAt map[signalSource]int64 // of the last reading that was recorded

	mu        sync.Mutex
	responses bytes.Buffer
	last      map[string]string // the content of the last response about each subject
	err       error
}

// Start starts recording. The cluster must keep each log in a single segment, and must not delete its metadata log.
func Start(cluster *realkafka.Cluster) (*Recorder, error) {
	c := config.Default()
	c.Kafka.Bootstrap, c.Groups.Scope = cluster.Bootstrap(), config.ScopeAll
	c.Metadata.Source, c.Metadata.Controllers = config.SourceQuorum, cluster.ControllerBootstrap()
	c.HTTP.Listen, c.Admin.Listen, c.Store.Dir = "127.0.0.1:0", "", ""
	s, err := sidecar.Start(c, cluster.ID, "recorder", slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, fmt.Errorf("start the recording sidecar: %w", err)
	}
	r := &Recorder{cluster: cluster, sidecar: s, last: make(map[string]string), measuredAt: make(map[signalSource]int64)}
	r.tap(&s.Lag().Options)

	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	var failure error
	running.Go(func() { failure = s.Wait(ctx) })
	running.Go(func() {
		for pause.For(ctx, viewInterval) == nil {
			r.noteView(s.View())
			r.noteReadings(s.View())
		}
	})
	running.Go(func() { r.watchHosts(ctx) })
	running.Go(func() {
		for pause.For(ctx, recording.TrafficInterval) == nil {
			r.noteTraffic(ctx)
		}
	})
	r.Stop = func() error {
		cancel()
		running.Wait()
		return errors.Join(failure, r.err)
	}
	return r, nil
}

// Address returns the sidecar's HTTP address.
func (r *Recorder) Address() string { return r.sidecar.Address() }

// tap wraps the lag tracker's sources so that their responses are recorded.
func (r *Recorder) tap(o *lag.Options) {
	source, shareOffsets := o.Source, o.ShareOffsets
	o.Source = func(ctx context.Context, leader kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
		a, err := source(ctx, leader, q)
		if ctx.Err() == nil {
			r.note(recording.Response{Kind: recording.Lag}, q.Lookups, normalize(q, a, err))
		}
		return a, err
	}
	o.ShareOffsets = func(group string) ([]lag.ShareOffset, error) {
		offsets, err := shareOffsets(group)
		response := recording.Response{Kind: recording.ShareOffsets, Group: group}
		if err != nil {
			response.Error = err.Error()
		}
		r.note(response, nil, offsets)
		return offsets, err
	}
}

// normalize returns a copy of a lag.Source's result in a fixed order, which compresses better. An error becomes the
// problem of every requested partition, which is how the lag tracker treats it.
func normalize(q *lag.Question, a *lag.Answer, err error) (out lag.Answer) {
	if err == nil {
		out = lag.Answer{Ends: slices.Clone(a.Ends), Found: a.Found}
	} else {
		for _, p := range q.Ends {
			out.Ends = append(out.Ends, lag.End{Partition: p, Problem: err.Error()})
		}
	}
	slices.SortFunc(out.Ends, func(a, b lag.End) int { return a.Compare(b.Partition) })
	return out
}

// noteView records the responses that the sidecar has passed to its pipeline.
func (r *Recorder) noteView(v *pipeline.View) {
	for _, b := range v.BrokerConfigs.All() {
		r.note(recording.Response{Kind: recording.Configs, Broker: b.ID}, nil, b.Configs)
	}
	for b := range v.Image.Cluster().Brokers() {
		rebalancing := make(map[string]*pipeline.Rebalancing)
		for g := range v.GroupsFrom("") {
			if g.Coordinator == b.ID && g.Rebalancing != nil {
				rebalancing[g.ID] = g.Rebalancing
			}
		}
		r.note(recording.Response{Kind: recording.Rebalancing, Broker: b.ID}, nil, rebalancing)
	}
}

// note records a response at the current time, with the given lookups and body. It skips a response that repeats the last
// one about the same subject, except for offsets, whose age matters.
func (r *Recorder) note(response recording.Response, lookups []lag.Lookup, body any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	encode := func(v any) []byte {
		text, err := json.Marshal(v)
		r.err = errors.Join(r.err, err)
		return text
	}
	if response.Body = encode(body); len(lookups) > 0 {
		response.Request = encode(lookups)
	}
	subject, content := fmt.Sprint(response.Kind, response.Broker, response.Group), response.Error+string(response.Body)
	if response.Kind == recording.Lag || response.Kind == recording.Traffic || r.last[subject] != content {
		r.last[subject], response.At = content, time.Now().UnixMilli()
		r.responses.Write(append(encode(response), '\n'))
	}
}
