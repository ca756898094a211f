// Package simquorum simulates a quorum of KRaft controllers that only ever responds to requests. Tests run it in a
// testing/synctest bubble, on the bubble's clock. Package test/replay/released runs it in real time. Connections are in memory,
// so another process must connect through a proxy listener, whose address the controller advertises (see Advertise).
//
// It handles ApiVersions, Fetch and FetchSnapshot like Kafka 3.3 to 4.4 (KafkaRaftClient.handleFetchRequest and
// handleFetchSnapshotRequest), including records beyond the high watermark and responses truncated at the size limit.
// The caller triggers elections, commits and log cleanup explicitly. Faults can be injected per controller, and each
// controller records the traffic that it receives.
package simquorum

import (
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

// Config configures a Quorum.
type Config struct {
	// Controllers is the number of controllers. Their IDs run from 1 to Controllers.
	Controllers int
	// ClusterID is the cluster ID that requests are validated against.
	ClusterID string
	// FetchVersion is the highest supported Fetch version: 13 for Kafka 3.3, 17 for 3.9 and 4.0, and 18 for 4.1 and
	// later. Below 17, responses do not include the leader's address.
	FetchVersion int16
	// SnapshotPiece limits the snapshot bytes in one response. If it is zero, only the request's limit applies.
	SnapshotPiece int
}

// Quorum is a simulated quorum. It keeps a single log, the leader's. It is safe for concurrent use (from within the
// bubble, if there is one).
type Quorum struct {
	config Config

	mu          sync.Mutex
	changed     chan struct{} // closed and replaced to wake long polls
	closed      chan struct{}
	controllers map[kafka.NodeID]*controller
	addresses   map[string]kafka.NodeID   // the controller behind each address
	conns       map[net.Conn]kafka.NodeID // the server side of each connection

	leader        kafka.NodeID
	epoch         kafka.Epoch
	highWatermark kafka.Offset // kafka.UnknownOffset until the leader knows it
	log           []recordbatch.Batch
	logStart      kafka.Offset
	snapshot      *snapshot
}

// controller is the network-visible state of one node.
type controller struct {
	id         kafka.NodeID
	advertised string
	fault      Fault
	seen       Counts
}

// New returns a quorum with no leader and an empty log.
func New(c Config) *Quorum {
	q := &Quorum{
		config:        c,
		changed:       make(chan struct{}),
		closed:        make(chan struct{}),
		controllers:   map[kafka.NodeID]*controller{},
		addresses:     map[string]kafka.NodeID{},
		conns:         map[net.Conn]kafka.NodeID{},
		leader:        kafka.NoNode,
		highWatermark: kafka.UnknownOffset,
	}
	for id := kafka.NodeID(1); int(id) <= c.Controllers; id++ {
		q.controllers[id] = &controller{id: id, advertised: Address(id)}
		q.addresses[Address(id)] = id
	}
	return q
}

// Address returns the address that a controller listens on.
func Address(id kafka.NodeID) string { return fmt.Sprintf("controller-%d:9093", id) }

// Close closes all connections.
func (q *Quorum) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	close(q.closed)
	for c := range q.conns {
		c.Close()
	}
}

// Advertise sets a controller's advertised address, whether or not anything listens there.
func (q *Quorum) Advertise(id kafka.NodeID, address string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.controllers[id].advertised = address
}

// Forward routes an additional address to a controller, as a tunnel would.
func (q *Quorum) Forward(address string, id kafka.NodeID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.addresses[address] = id
}

// wake wakes all long polls. q.mu must be held.
func (q *Quorum) wake() {
	close(q.changed)
	q.changed = make(chan struct{})
}

// Append adds one uncommitted batch with the given record values to the leader's log, and returns its base offset.
func (q *Quorum) Append(values ...[]byte) kafka.Offset {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wake()
	return q.append(0, keyless(values))
}

func keyless(values [][]byte) []recordbatch.Record {
	records := make([]recordbatch.Record, len(values))
	for i, v := range values {
		records[i].Value = v
	}
	return records
}

// append adds a batch, assigning offsets and timestamps. q.mu must be held.
func (q *Quorum) append(flags recordbatch.Attributes, records []recordbatch.Record) kafka.Offset {
	base := q.end().Offset
	b := makeBatch(base, q.epoch, flags, records)
	q.log = append(q.log, b)
	return base
}

// makeBatch builds a batch as the raft layer writes it.
func makeBatch(base kafka.Offset, epoch kafka.Epoch, flags recordbatch.Attributes, records []recordbatch.Record) recordbatch.Batch {
	now := time.Now().UnixMilli()
	for i := range records {
		records[i].Offset, records[i].Timestamp = base+kafka.Offset(i), now
	}
	raw, err := recordbatch.Append(nil, recordbatch.Header{
		BaseOffset: base, LeaderEpoch: epoch, Attributes: flags, LastOffsetDelta: int32(len(records) - 1),
		BaseTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}, records)
	if err != nil {
		panic(err) // the test built an invalid batch
	}
	b, _, err := recordbatch.Split(raw)
	if err != nil {
		panic(err)
	}
	return b
}

// Commit raises the high watermark to the end of the log.
func (q *Quorum) Commit() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.highWatermark = q.end().Offset
	q.wake()
}

// Elect starts the next epoch and drops the given number of batches, which must be uncommitted, from the end of the
// log. The new leader's high watermark is unknown until Commit. Passing kafka.NoNode leaves the quorum leaderless.
func (q *Quorum) Elect(leader kafka.NodeID, lose int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wake()
	q.log = q.log[:len(q.log)-lose]
	q.leader, q.highWatermark = leader, kafka.UnknownOffset
	q.epoch++
	if leader != kafka.NoNode {
		q.append(recordbatch.Control, []recordbatch.Record{leaderChange(leader)})
	}
}

// Rewrite replaces the whole log with n records in the given epoch, which violates Raft's guarantees.
func (q *Quorum) Rewrite(n int, epoch kafka.Epoch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wake()
	q.log, q.logStart, q.snapshot = nil, 0, nil
	q.epoch = epoch
	q.append(recordbatch.Control, []recordbatch.Record{leaderChange(q.leader)})
	for range n {
		q.append(0, keyless([][]byte{[]byte("rewritten")}))
	}
	q.highWatermark = q.end().Offset
}

// position is a log offset together with the epoch of the preceding record.
type position struct {
	Offset kafka.Offset
	Epoch  kafka.Epoch
}

// end returns the log end position. q.mu must be held.
func (q *Quorum) end() position {
	if n := len(q.log); n > 0 {
		return position{q.log[n-1].NextOffset(), q.log[n-1].LeaderEpoch}
	}
	if q.snapshot != nil {
		return position{q.snapshot.end, q.snapshot.epoch}
	}
	return position{}
}

// endOfEpoch returns the largest epoch <= epoch in the log and its end offset, like ReplicatedLog.endOffsetForEpoch.
// q.mu must be held.
func (q *Quorum) endOfEpoch(epoch kafka.Epoch) position {
	end := position{Offset: q.logStart}
	if s := q.snapshot; s != nil && s.end == q.logStart {
		end.Epoch = s.epoch
	}
	for i := range q.log {
		if q.log[i].LeaderEpoch > epoch {
			break
		}
		end = position{q.log[i].NextOffset(), q.log[i].LeaderEpoch}
	}
	return end
}
