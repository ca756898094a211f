package simquorum

import "github.com/kraftside/kraftside/kafka"

// FaultKind is a way in which a controller misbehaves.
type FaultKind int

// The fault kinds.
const (
	// Healthy responds normally.
	Healthy FaultKind = iota
	// RefuseConnections refuses every connection.
	RefuseConnections
	// DropPackets makes connection attempts hang.
	DropPackets
	// CloseOnAccept closes every connection before reading from it.
	CloseOnAccept
	// CloseOnRequest closes the connection instead of responding.
	CloseOnRequest
	// Stall never responds.
	Stall
	// EmptyAnswer sends a response with no topics.
	EmptyAnswer
	// TopLevelError responds with Fault.Code as the top-level error code.
	TopLevelError
	// PartitionError responds with Fault.Code as the partition error code, along with the actual leader.
	PartitionError
	// AnswerAsBroker responds like a broker listener, which knows neither the metadata log's topic ID nor its leader.
	AnswerAsBroker
	// NoProgress responds with no error and no records.
	NoProgress
	// CorruptRecords flips one bit in the returned records.
	CorruptRecords
	// CutRecords returns less than one complete batch.
	CutRecords
	// ForeignRecords returns records with the wrong offsets.
	ForeignRecords
	// NamesItself responds that it is not the leader but names itself as the leader, with a higher epoch each time.
	NamesItself
	// Garbage responds with bytes that cannot be decoded.
	Garbage
	// AlwaysDiverging responds to every Fetch with a diverging epoch that ends at offset 0.
	AlwaysDiverging
)

// API selects the requests that a fault applies to.
type API int

// The requests that a fault can apply to.
const (
	Both API = iota
	FetchOnly
	FetchSnapshotOnly
)

// Fault describes how a controller misbehaves.
type Fault struct {
	Kind FaultKind
	API  API
	Code int16
	// After is the number of requests that are served normally before the fault takes effect.
	After int
}

// Inject applies f to a controller until it is replaced. Fault{} clears it. A connection-level fault also closes the
// controller's existing connections.
func (q *Quorum) Inject(id kafka.NodeID, f Fault) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.controllers[id].fault = f
	if f.Kind == RefuseConnections || f.Kind == DropPackets || f.Kind == CloseOnAccept {
		q.disconnect(id)
	}
	q.wake()
}

// Disconnect closes a controller's connections once.
func (q *Quorum) Disconnect(id kafka.NodeID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.disconnect(id)
}

func (q *Quorum) disconnect(id kafka.NodeID) {
	for c, owner := range q.conns {
		if owner == id {
			c.Close()
		}
	}
}
