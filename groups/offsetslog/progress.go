package offsetslog

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
)

// Progress reports how far a partition has been read and what, if anything, is blocking it.
type Progress struct {
	Partition int32
	// Leader is the broker being fetched from, or kafka.NoNode. LeaderEpoch is its leader epoch, if known.
	Leader      kafka.NodeID
	LeaderEpoch kafka.Epoch
	// Next and Epoch are the sink's position: the next offset to read, and the leader epoch of the preceding record.
	Next  kafka.Offset
	Epoch kafka.Epoch
	// End is the last known high watermark, or kafka.UnknownOffset if there is none yet.
	End kafka.Offset
	// Loading is true until Next reaches LoadEnd, which is the high watermark at the time of Start. LoadStart is the
	// offset at which reading began.
	Loading            bool
	LoadStart, LoadEnd kafka.Offset
	// Bytes is the number of bytes read since Start. Since is the time of that call.
	Bytes int64
	Since time.Time
	// BytesLeft estimates the bytes up to LoadEnd, from the bytes per offset in the latest read. It is too low while the
	// compacted part of a log is being read, and 0 if there is no estimate or the partition has loaded.
	BytesLeft int64
	// Unreadable is the number of batches since Start in which unreadable records were skipped.
	Unreadable int
	// Problem describes why the source cannot read the partition, or is nil.
	Problem *Problem
	// OnDisk is true if the partition is read from the log directory of a running broker, and Replica is that broker.
	OnDisk  bool
	Replica kafka.NodeID
	// Polled is set if the partition's groups are polled. Its type is internal, and only for kraftside's own packages.
	Polled *pollreport.Partition
	// DelayedSince is the time up to which the partition has been read, once a fetch has taken several seconds. Otherwise it is zero.
	DelayedSince time.Time
}

// ReadAt returns the time up to which the partition is known, if it is polled or delayed. It returns the zero time while records
// arrive as they are written.
func (p *Progress) ReadAt() time.Time {
	if p.Polled != nil && p.Polled.From > 0 {
		return time.UnixMilli(p.Polled.From)
	}
	return p.DelayedSince
}

// Lag returns the number of offsets below the high watermark that have not been delivered to the sink, or -1 if
// unknown.
func (p *Progress) Lag() int64 {
	if p.End < 0 || p.Next < 0 {
		return -1
	}
	return max(0, int64(p.End-p.Next))
}

// Percent returns the load progress, from 0 to 100. It is based on offsets, so uneven compaction can skew it.
func (p *Progress) Percent() float64 {
	switch {
	case !p.Loading:
		return 100
	case p.LoadEnd <= p.LoadStart:
		return 0
	}
	return 100 * float64(p.Next-p.LoadStart) / float64(p.LoadEnd-p.LoadStart)
}

// Remaining estimates the remaining load time from the average rate so far. It returns -1 if there is no estimate yet.
func (p *Progress) Remaining(now time.Time) time.Duration {
	done := p.Percent() / 100
	switch {
	case !p.Loading:
		return 0
	case done <= 0:
		return -1
	}
	return time.Duration(float64(now.Sub(p.Since)) * (1 - done) / done)
}

// ProblemKind classifies a Problem. Its string values must not change.
type ProblemKind string

// These are the reasons why a source may be unable to read a partition.
const (
	// Unreachable means that the connection failed or was lost, or that the request timed out.
	Unreachable ProblemKind = "unreachable"
	// NoLeader means that the partition has no leader, or that the reported leader denies being the leader.
	NoLeader ProblemKind = "no-leader"
	// WrongCluster means that the configured brokers or directories belong to another cluster.
	WrongCluster ProblemKind = "wrong-cluster"
	// NotAuthorized means that authentication failed, or that an ACL or file permission is missing.
	NotAuthorized ProblemKind = "not-authorized"
	// BadAnswer means that a response violates the protocol or has an unexpected error code.
	BadAnswer ProblemKind = "bad-answer"
	// Corrupt means that a batch has an invalid CRC or a file is corrupt.
	Corrupt ProblemKind = "corrupt"
	// Unreadable means that the directory is missing or its disk is failing.
	Unreadable ProblemKind = "unreadable"
)

// Problem describes why a source cannot make progress. The source keeps retrying regardless.
type Problem struct {
	Kind ProblemKind
	// Node is the affected broker, or kafka.NoNode if the problem is not specific to one.
	Node kafka.NodeID
	Err  error
	// Advice is a one-line suggestion for the operator. It is empty if the operator only needs to wait.
	Advice string
	// Since is when the problem began. Repeated failures of the same kind at the same broker count as one problem.
	Since time.Time
	// Attempts is the number of failures since the problem began.
	Attempts int

	began time.Time // start of the outage if it precedes Since, or zero
}

// Began returns the time at which reading stopped, which for a fetch that timed out is when it was sent. Unlike Since,
// it is not reset when one problem replaces another, as happens when a source tries other brokers during an outage.
func (p *Problem) Began() time.Time {
	if p.began.IsZero() {
		return p.Since
	}
	return p.began
}

// Error returns a message that includes the broker, the cause and the advice.
func (p *Problem) Error() string {
	s := fmt.Sprint(p.Err)
	if p.Node != kafka.NoNode {
		s = fmt.Sprintf("broker %d: %s", p.Node, s)
	}
	if p.Advice != "" {
		s += "; " + p.Advice
	}
	return s
}

// Unwrap returns the underlying error.
func (p *Problem) Unwrap() error { return p.Err }

// after sets p.Since and p.Attempts, and returns p. If the previous problem, old, is the same problem, both values
// continue from old.
func (p *Problem) after(old *Problem) *Problem {
	p.Since, p.Attempts = time.Now(), 1
	if old != nil {
		p.began = old.Began()
	}
	if old != nil && old.Kind == p.Kind && old.Node == p.Node {
		p.Since, p.Attempts = old.Since, old.Attempts+1
	}
	return p
}
