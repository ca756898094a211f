// Package readings holds what kraftside processes have read about brokers and controllers beyond the metadata, such as whether
// they respond. A sidecar mostly reads its own broker, and a standalone process all of them.
//
// The sidecars that may report the cluster collect every peer's report, and the others fetch the collection from one of those. If a
// broker's listener is the root cause of a stall, the group's owner adds that to its report, because the sidecar that sends the broker's
// alerts may not follow the group.
//
// Only the history of the signals is stored. Times are Unix milliseconds.
package readings

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
)

// Node is what one process has read about one broker or controller. A nil field means that it has not read that. The values
// that the fields refer to are shared, so a writer replaces them instead of modifying them.
type Node struct {
	ID kafka.NodeID `json:"id"`
	// Observer is the broker whose sidecar has read this, or kafka.NoNode for a standalone process.
	Observer kafka.NodeID `json:"-"`
	// Log and OOMKills are read only by the broker's own sidecar. A standalone process has a Log for kafka.NoNode.
	Log      *Log      `json:"log,omitempty"`
	OOMKills *OOMKills `json:"oomKills,omitempty"`
	// Digest holds the unusual lines of that log. It is nil unless the log is followed.
	Digest *logdigest.Digest `json:"digest,omitempty"`
	// Replicas is the progress of the broker's replicas that are out of sync.
	Replicas *Replicas `json:"replicas,omitempty"`
	// NewProducers lists the partitions of the broker that short-lived producers write to, while there is a storm of producer IDs.
	NewProducers []NewProducers `json:"newProducers,omitempty"`
	// Disks is the state of the broker's log directories.
	Disks *Disks `json:"disks,omitempty"`
	// Signals holds the last readings of the broker's signals, oldest first. See Registry.Publish.
	Signals []signals.Reading `json:"signals,omitempty"`
	// SilentSince is when the first of the probes was sent that the broker has not answered since, or 0.
	SilentSince int64 `json:"silentSince,omitempty"`
	// Discarded is nil unless an election has recently discarded messages that the broker had accepted.
	Discarded *Discarded `json:"discarded,omitempty"`
	// Contact concerns the node as a broker, and Controller as a controller.
	Contact    *Contact   `json:"contact,omitempty"`
	Controller *Contact   `json:"controller,omitempty"`
	Listeners  []Listener `json:"listeners,omitempty"`
	// SeesQuorum is set on a sidecar's own broker while that sidecar's metadata log is current, and has not just stopped.
	SeesQuorum bool `json:"seesQuorum,omitempty"`
	// StalledAt is when a group of the observer was last found stalled in all of the broker's partitions, or 0 if none is. Victims is
	// set once a cause is known.
	StalledAt int64    `json:"stalledAt,omitempty"`
	Victims   *Victims `json:"victims,omitempty"`
	// StoppedGroups names the first groups of the observer that have stopped, without a cause of their own, since the broker began to go
	// down repeatedly, or to delay writes.
	StoppedGroups []string `json:"stoppedGroups,omitempty"`
}

// IsLocal reports whether the observer runs beside the node.
func (n *Node) IsLocal() bool { return n.ID == n.Observer }

// IsEmpty reports whether the observer has read nothing about another sidecar's node.
func (n *Node) IsEmpty() bool {
	readings := *n
	readings.ID, readings.Observer = 0, 0
	return !n.IsLocal() && reflect.ValueOf(readings).IsZero()
}

// Report is everything that one sidecar has read.
type Report struct {
	Observer kafka.NodeID `json:"observer"`
	// Age is how many milliseconds ago the observer made the report. An age needs no synchronized clocks.
	Age   int64  `json:"age"`
	Nodes []Node `json:"nodes"`
}

// MaxAge is how long a peer's report counts. It covers two relays and a failed request.
const MaxAge = 60_000

// overdueAfter is the same for whether a node responds. Reports are exchanged every 5 s while that matters.
const overdueAfter = 17_000

// Registry holds this process's own readings and the reports of its peers. It is safe for concurrent use. A nil Registry has no
// readings.
type Registry struct {
	observer kafka.NodeID

	mu    sync.Mutex
	own   map[kafka.NodeID]Node
	peers map[kafka.NodeID]peerReport
	// diskHistory holds each broker's samples, oldest first. It is not exchanged with peers.
	diskHistory map[kafka.NodeID][]DiskSample
	// signals is not exchanged either, so a broker's history outlasts its sidecar.
	signals signals.Board
}

// peerReport is a Report with the local time at which it was made.
type peerReport struct {
	at    int64
	nodes []Node
}

// NewRegistry returns an empty Registry for the sidecar of a broker, or for a standalone process if observer is kafka.NoNode.
func NewRegistry(observer kafka.NodeID) *Registry {
	return &Registry{
		observer: observer, own: make(map[kafka.NodeID]Node), peers: make(map[kafka.NodeID]peerReport),
		diskHistory: make(map[kafka.NodeID][]DiskSample),
	}
}

// Update changes this process's readings of a node. change must not block.
func (r *Registry) Update(id kafka.NodeID, change func(*Node)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := r.own[id]
	n.ID = id
	n.Observer = r.observer
	change(&n)
	r.own[id] = n
	r.noteDisks(&n)
}

// Retain drops the readings of the nodes that no longer exist, and the reports of their sidecars.
func (r *Registry) Retain(exists func(kafka.NodeID) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.own, func(id kafka.NodeID, _ Node) bool { return id != r.observer && !exists(id) })
	maps.DeleteFunc(r.peers, func(id kafka.NodeID, _ peerReport) bool { return !exists(id) })
	maps.DeleteFunc(r.diskHistory, func(id kafka.NodeID, _ []DiskSample) bool { return !exists(id) })
	r.signals.Retain(exists)
}

// Learn keeps the peers' reports that are newer than those that it has. It takes ownership of them.
func (r *Registry) Learn(reports []Report, now int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, report := range reports {
		at := now - max(report.Age, 0)
		isOwn := report.Observer == r.observer
		if isOwn || at <= r.peers[report.Observer].at {
			continue
		}
		for i := range report.Nodes {
			report.Nodes[i].Observer = report.Observer
			r.noteDisks(&report.Nodes[i])
			r.signals.Add(report.Nodes[i].ID, report.Nodes[i].Signals, at)
		}
		r.peers[report.Observer] = peerReport{at, report.Nodes}
	}
}

// Reports returns this process's report, followed by its peers' current reports in the order of their brokers.
func (r *Registry) Reports(now int64) []Report {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	own := sorting.Collect(maps.Values(r.own), func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	all := []Report{{Observer: r.observer, Nodes: own}}
	for _, id := range slices.Sorted(maps.Keys(r.peers)) {
		if p := r.peers[id]; now-p.at <= MaxAge {
			all = append(all, Report{Observer: id, Age: now - p.at, Nodes: p.nodes})
		}
	}
	return all
}

// HasStallSince reports whether any observer has found a group stalled on one broker since the given time.
func (r *Registry) HasStallSince(since, now int64) bool {
	isRecent := func(n Node) bool { return n.StalledAt > 0 && n.StalledAt >= since }
	return slices.ContainsFunc(r.Reports(now), func(report Report) bool { return slices.ContainsFunc(report.Nodes, isRecent) })
}

// Snapshot holds the current readings of each node. The node's own sidecar comes first, and then this process.
type Snapshot map[kafka.NodeID][]Node

// Snapshot returns the current readings of all observers.
func (r *Registry) Snapshot(now int64) Snapshot {
	all := make(Snapshot)
	for _, report := range r.Reports(now) {
		for _, n := range report.Nodes {
			if report.Age > overdueAfter {
				n.Contact, n.Controller, n.SeesQuorum = nil, nil, false
			}
			if n.IsLocal() {
				all[n.ID] = slices.Insert(all[n.ID], 0, n)
			} else {
				all[n.ID] = append(all[n.ID], n)
			}
		}
	}
	return all
}

// Best returns one kind of reading from the first observer that has it, or nil.
func Best[T any](observers []Node, reading func(*Node) *T) *T {
	for i := range observers {
		if found := reading(&observers[i]); found != nil {
			return found
		}
	}
	return nil
}
