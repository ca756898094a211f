package metadatalog

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
)

// Progress reports how far a source has read and what, if anything, is blocking it.
type Progress struct {
	// Leader is the active controller, or kafka.NoNode if unknown. LeaderEpoch is its epoch.
	Leader      kafka.NodeID
	LeaderEpoch kafka.Epoch
	// Address is the HOST:PORT of the controller that responded last.
	Address string
	// HighWatermark is the highest known exclusive end of the committed log. It never decreases, and is
	// kafka.UnknownOffset until first reported.
	HighWatermark kafka.Offset
	// Delivered is the position up to which the log has been delivered to the sink.
	Delivered Position
	// EndOffset is the end offset of the records read so far, including uncommitted records.
	EndOffset kafka.Offset
	// Snapshot is the snapshot that is being downloaded, or nil.
	Snapshot *SnapshotProgress
	// Problem describes why the source cannot read the log. It is nil while the leader is responding.
	Problem *Problem
	// SilentSince is set when the source cannot determine whether the log is advancing. The delivered data may be stale
	// from that time onward. Otherwise it is zero.
	SilentSince time.Time
	// Replaying is true while a source that started with nothing has not reached the high watermark for the first time.
	Replaying bool
	// Offline is true for files that are no longer written to, which cannot fall behind.
	Offline bool
	// TopicsHidden is true if the metadata is polled by a principal that may not describe every topic. False does not
	// prove that every topic is listed.
	TopicsHidden bool
	// Unlisted holds what the brokers say about the topics that groups use, but polled metadata lacks. It may be nil.
	Unlisted *pollreport.Topics
}

// stillReplaying reports whether an initial replay has yet to reach the high watermark.
func (p *Progress) stillReplaying() bool {
	return p.Replaying && (p.HighWatermark == kafka.UnknownOffset || p.Delivered.Offset < p.HighWatermark)
}

// Lag returns the number of committed offsets that have not been delivered to the sink, or -1 if unknown.
func (p *Progress) Lag() int64 {
	if p.HighWatermark == kafka.UnknownOffset || !p.SilentSince.IsZero() {
		return -1
	}
	return max(0, int64(p.HighWatermark-p.Delivered.Offset))
}

// SnapshotProgress is the progress of a snapshot download, in bytes. Size is 0 until the leader's first response.
type SnapshotProgress struct {
	ID       SnapshotID
	Position int64
	Size     int64
}

// ProblemKind classifies a Problem. Its string values must not change.
type ProblemKind string

// These are the reasons why a source may be unable to read the metadata log.
const (
	// Unreachable means that the connection failed or was lost, or that the request timed out.
	Unreachable ProblemKind = "unreachable"
	// NoLeader means that controllers respond, but none of them knows a leader.
	NoLeader ProblemKind = "no-leader"
	// WrongCluster means that the controllers do not belong to the configured cluster.
	WrongCluster ProblemKind = "wrong-cluster"
	// NotAuthorized means that the principal lacks a required permission, such as CLUSTER_ACTION.
	NotAuthorized ProblemKind = "not-authorized"
	// NotController means that the address is a broker listener, or that the server is older than Kafka 3.3.
	NotController ProblemKind = "not-a-controller"
	// BadAnswer means that a response violates the protocol or has an unexpected error code.
	BadAnswer ProblemKind = "bad-answer"
	// Corrupt means that records have an invalid CRC, offset or epoch.
	Corrupt ProblemKind = "corrupt"
	// SnapshotFailed means that the snapshot disappeared or is incomplete.
	SnapshotFailed ProblemKind = "snapshot"
	// Diverged means that the quorum's log differs from the log that was read earlier.
	Diverged ProblemKind = "diverged"
)

// Problem describes why a source cannot make progress. The source keeps retrying regardless.
type Problem struct {
	Kind ProblemKind
	// Node is the ID of the affected controller, or kafka.NoNode if unknown. Address is the HOST:PORT that the request
	// was sent to.
	Node    kafka.NodeID
	Address string
	Err     error
	// Advice is a one-line suggestion for the operator.
	Advice string
	// Since is when the problem began. Repeated failures of the same kind at the same address count as one problem.
	Since time.Time
	// Attempts is the number of failures since the problem began.
	Attempts int
}

// Error returns a message that includes the controller, the cause and the advice.
func (p *Problem) Error() string {
	if p.Address == "" { // the problem does not involve a controller
		return fmt.Sprintf("%v; %s", p.Err, p.Advice)
	}
	who := p.Address
	if p.Node != kafka.NoNode {
		who = fmt.Sprintf("%d at %s", p.Node, p.Address)
	}
	return fmt.Sprintf("controller %s: %v; %s", who, p.Err, p.Advice)
}

// Unwrap returns the underlying error.
func (p *Problem) Unwrap() error { return p.Err }

// after sets p.Since and p.Attempts, and returns p. If the previous problem, old, is the same problem, both values
// continue from old.
func (p *Problem) after(old *Problem) *Problem {
	p.Since, p.Attempts = time.Now(), 1
	if old != nil && old.Kind == p.Kind && old.Address == p.Address {
		p.Since, p.Attempts = old.Since, old.Attempts+1
	}
	return p
}
