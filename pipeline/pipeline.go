// Package pipeline is the single writer of all state. It consumes the metadata log and __consumer_offsets in bounded
// slices, one slice at a time, and builds the View that all readers use.
//
// The state is a function of a sequence of events: metadata batches and snapshots, batches of group records, and clock
// ticks. The two logs are never ordered relative to each other. A mutex serializes the writers, and a slice is a single
// batch, so neither log blocks the other for long. Readers get an immutable View and never wait for the lock.
//
// The files are organized as follows:
//
//	metadata.go      groups.go    sinks for the two logs
//	poll.go                       the sink for polled metadata, and changes of source
//	resume.go        replay.go    where to resume a partition, and applying its records
//	group_log.go     followed.go  state of a __consumer_offsets partition, and the followed set
//	verdicts.go      question.go  when groups are assessed, and the inputs to a verdict
//	coordinators.go               leaders of those partitions, and when they were elected
//	broker_configs.go             configuration reported by brokers
//	skipped_types.go              unknown record types missing from the image
//	clocks.go                     clock skew detection
//	checks.go                     checking stored hashes against the image at their time
//	notifier.go      history.go   publishing updates once they are durable
//	baselines.go                  learning baselines, and storing them and the incidents
//	lag_archive.go                storing the groups' past lag
//	exports.go       outbox.go    rebalances due for export
//	backfill*.go     coverage.go  copying history between sidecars, and how far back it is complete
//	view_builder.go  view.go      what readers see
//	freshness*.go                 whether a view is complete and current
//	persist.go       restore.go   writing to and restoring from the store
//	panics.go                     rollback and quarantine after a panic
//	model.go                      store rows of the hash model
//	state.go                      the writer's state, which ties the parts together
//
// # Clocks
//
// If a coordinator's clock is off by a minute or more, its records are re-timestamped with the controllers' clock on arrival.
// The skew can only be measured for records that are read as they are written. A stalled high watermark also delays records,
// so a clock counts as behind only if its timestamps jump backward, or if old records keep arriving at a steady pace. A nearly
// constant delay is therefore mistaken for skew.
//
// # Backfill
//
// Every 30 s, a sidecar sends each peer that shares an offsets partition with it the offset and rebalance.Detail of the
// rebalances that it holds. The peer responds with the ended rebalances that are missing or worse, in pages of 1 MiB and in
// the store's encoding. Copies join the group's own rebalances, so the limits, the store and all readers treat them alike, but
// they bypass the callbacks that export and count rebalances. The last page also has the incidents that have changed, and the
// baselines and past lag if the peer has learned for longer.
//
// A partition's history is complete since its last compaction gap. After a full exchange with a peer that has read past that
// gap, the sidecar inherits the peer's time instead. Each request also says how far the sender has exported. Peers keep that
// time in memory and return it, so a sidecar that has lost its store does not export what it rereads.
//
// # When the store fails
//
// After the store has stopped persisting, its rows lag behind memory, or its rebalance and hash rows are ahead of its group
// rows. Partitions roll back to the stored state, and their groups are shown as they were until the partition is caught up
// again.
package pipeline

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// Scope selects the groups that a sidecar is responsible for.
type Scope string

const (
	// Local follows the __consumer_offsets partitions that the local broker replicates, and is responsible for the ones
	// it leads.
	Local Scope = "local"
	// All follows and is responsible for every partition.
	All Scope = "all"
)

// Options configure a Pipeline.
type Options struct {
	// NodeID is the local broker, or kafka.NoNode if there is none.
	NodeID kafka.NodeID
	Scope  Scope
	// ClusterID is the cluster ID, or empty if it is not known yet; see SetClusterID. If it is empty, the store's
	// cluster ID is used.
	ClusterID string
	// Unknown is the policy for metadata records that cannot be replayed. OnSkip, if not nil, is called for each
	// skipped record.
	Unknown loader.UnknownPolicy
	OnSkip  func(*loader.ReplayError)
	// BrokerLog becomes View.BrokerLog. The pipeline does not use it.
	BrokerLog *brokerlog.Log
	// Watches is set for a process that keeps diagnosing the cluster: see View.WatchedSince.
	Watches bool
	// Readings becomes View.Readings. It may be nil.
	Readings *readings.Registry
	// Traffic becomes View.Traffic, and is stored. It may be nil.
	Traffic *traffic.Registry
	// Connection becomes View.Connection. The pipeline does not use it either.
	Connection kafkacmd.Source
	// Store persists the state, and may be nil. The pipeline becomes its writer. The caller closes it after the last
	// call to the pipeline. That call should be Tick or Flush, because a loading partition is written to the store in
	// slices that span several batches.
	Store *store.Store
	// OnMetadata, if not nil, is called for each new image after the state has been updated. It runs with the writer's
	// lock held.
	OnMetadata func(*delta.Delta, loader.Manifest)
	// OnCheck, if not nil, is called for each record that stores a hash, once the metadata log has caught up with the
	// record. It is not called again for records that are re-read because the store had stopped. It runs with the
	// writer's lock held.
	OnCheck func(Check)
	// OnRebalance, if not nil, is called with each new state of a rebalance: when it starts, when its causes are
	// settled, and as its members make progress. With a store, each state is reported once it is durable. It runs with
	// the writer's lock held.
	OnRebalance func(*rebalance.Rebalance)
	// OnChange, if not nil, is called for each retained metadata change, under the same conditions as OnRebalance.
	OnChange func(*history.Entry)
	// MaxAge is how long changes and rebalances are retained. If it is 0, only their number is limited.
	MaxAge time.Duration
	// Exports selects the rebalances that Pending returns. If it is nil, nothing is exported.
	Exports *Exports
	// OnRebuilt, if not nil, is called when a store that had stopped holds the state again, with a warning about any
	// data that was set aside. The caller must restart the group sources, because the store lags behind them. It runs
	// with the writer's lock held.
	OnRebuilt func(*store.Warning)
	// OnReadable, if not nil, is called repeatedly once a store that was unreadable when the pipeline was created
	// appears to work. If it returns true, nothing is written to the store, and the caller should replace the pipeline
	// with a new one that restores the stored history. Otherwise the in-memory state overwrites the store. It runs with
	// the writer's lock held.
	OnReadable func() bool
	// Guard enables recovery from panics, and is set by the sidecar. With nil, a panic reaches the caller.
	Guard *fault.Guard
}

// Pipeline is the single writer that applies the metadata log and __consumer_offsets to the sidecar's state. It is safe
// for concurrent use.
type Pipeline struct {
	guard       *fault.Guard
	view        atomic.Pointer[View]
	viewBuilder atomic.Pointer[viewBuilder] // state.viewBuilder, for readers that do not hold mu
	wake        chan struct{}
	peerExports *peerExports

	mu         sync.Mutex // held by the writer; protects the fields below
	options    *Options   // for the next state
	state      *state     // replaced by a rollback
	quarantine *quarantine
}

// New returns a pipeline that resumes from the stored state. If the store cannot be read, the pipeline starts empty,
// and the lost result gives the reason. If the store was corrupt, it has been moved aside and lost is a *store.Warning.
func New(o Options) (p *Pipeline, lost error) {
	p = &Pipeline{guard: o.Guard, options: &o, quarantine: new(quarantine), wake: make(chan struct{}, 1)}
	p.peerExports = &peerExports{before: make(map[kafka.NodeID]int64)}
	return p, p.load(nil)
}

// View returns the latest state without blocking. While the writer is busy, the view may lack the __consumer_offsets
// batches applied since the last Progress call. It may also lack read position changes since the last Tick that were
// caused only by offset commits.
func (p *Pipeline) View() *View {
	if p.viewBuilder.Load().moved.Load() && p.mu.TryLock() {
		defer p.mu.Unlock()
		_ = p.guarded(noInput, func(s *state) error { // a rollback publishes a view too
			s.viewBuilder.showMoved()
			p.publish()
			return nil
		})
	}
	return p.view.Load()
}

// update runs f on the state as the pipeline's single writer, and publishes the resulting view.
func (p *Pipeline) update(f func(s *state) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.slice(noInput, f)
}

// slice runs f on the state as one unit of work, and publishes the result. Unlike update, it requires the caller to
// hold p.mu.
func (p *Pipeline) slice(in input, f func(s *state) error) error {
	return p.guarded(in, func(s *state) error {
		waited := len(s.notifier.unpublished) > 0
		err := f(s)
		s.endOfSlice()
		if !s.viewBuilder.deferPublish {
			p.publish()
		}
		s.viewBuilder.deferPublish = false
		if !waited && len(s.notifier.unpublished) > 0 {
			select {
			case p.wake <- struct{}{}:
			default:
			}
		}
		return err
	})
}

// Wake returns a channel that signals when Tick should be called early, before the delay that Tick last returned has
// elapsed. That happens when an update is waiting to become durable.
func (p *Pipeline) Wake() <-chan struct{} { return p.wake }

// commitPoll is the delay that Tick returns while updates are waiting for a store commit.
const commitPoll = 5 * time.Millisecond

func (p *Pipeline) publish() {
	if v := p.state.newView(); v != nil {
		p.view.Store(v)
	}
}

// Tick sets the current time, re-evaluates the hash verdicts that depend on a timeout, and lets the store commit. It
// returns the maximum delay before the next call to Tick.
func (p *Pipeline) Tick(now time.Time) (again time.Duration) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.tick(now)
		return nil
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	switch s := p.state; {
	case s.storeWait > 0:
		return min(time.Second, s.storeWait)
	case len(s.notifier.unpublished) > 0:
		return commitPoll
	}
	return time.Second
}

// SetClusterID sets the cluster ID, which is part of every rebalance ID and is persisted. It returns a
// *store.MismatchError if the store belongs to a different cluster.
func (p *Pipeline) SetClusterID(id string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.options.ClusterID = id
	_ = p.guarded(noInput, func(s *state) error { // after a rollback, the new state has the id from the options
		s.explainer.SetClusterID(id)
		s.notifier.endSlice()
		s.notifier.publishDurable()
		p.publish()
		return nil
	})
	if p.state.Store == nil {
		return nil
	}
	return p.state.Store.SetClusterID(id)
}

// Finish signals the end of input, for example after offline log files have been read. Rebalances that are waiting for
// the metadata log are explained with whatever is known.
func (p *Pipeline) Finish() {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.explainer.Finish()
		return nil
	})
}

// Flush makes all state durable, and then publishes the updates that were waiting to become durable.
func (p *Pipeline) Flush() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state.Store == nil {
		return nil
	}
	return p.guarded(noInput, func(s *state) error {
		s.notifier.endSlice()
		err := s.Store.Flush()
		s.notifier.publishDurable()
		p.publish()
		return err
	})
}
