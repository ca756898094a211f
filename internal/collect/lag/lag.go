// Package lag measures consumer lag, in messages and in time, and forecasts when a group will catch up or lose messages
// to retention.
//
// Time lag is the age of the oldest message that a group has not committed. A Tracker samples partition end offsets
// every few seconds, so it can bound the time at which an offset was written using its own clock. If those bounds are
// too coarse, or the offset predates the Tracker, it looks up the message's timestamp. Because producers set
// timestamps, the Tracker corrects them by the skew measured on a new message, and never lets them override its own
// observations.
//
// Lag is not part of the pipeline's view. In each round, a Tracker gets end offsets from its Source and then copies
// the changed commits from the writer. The two are sampled at different times, so a commit beyond the end of a log, or
// before its start, is significant only if the condition persists.
//
//	tracker.go     a round: end offsets, commits, lookups
//	source.go      requests to partition leaders
//	log.go         a partition that groups consume
//	timeline.go    a partition's end offsets over time
//	group.go       a group
//	commits.go     a group's commits
//	read_state.go  one group's progress in one partition
//	uncommitted.go partitions without a committed offset
//	steady.go      groups that need no diagnosis
//	rest.go        groups that a round can skip
//	history.go     a group's lag over time
//	baseline.go    what the group's baseline learns from its lag
//	doubt.go       a backlog that may hold no messages
//	trend.go       whether a group is catching up
//	retention.go   messages lost to retention
//	jump.go        commits that may have skipped a backlog
//	lookup.go      choosing which timestamps to look up
//	recovery.go    the effect of a rebalance on lag
//	rows.go        persistence in the store
//
// As in Kafka, times are Unix milliseconds and durations are milliseconds.
package lag

import (
	"cmp"
	"slices"
)

// State classifies a group's progress in a partition. Higher values are worse.
type State uint8

// These are the possible values of State.
const (
	Unknown       State = iota // see Problem
	KeepsUp                    // at or near the log end at the last commit, and the next commit is not overdue
	CatchingUp                 // consuming faster than producers write
	Behind                     // consuming about as fast as producers write, or the rate is not known yet
	FallingBehind              // consuming slower than producers write
	Stalled                    // messages are waiting, and the group is not committing
)

// States lists every State.
var States = []State{Unknown, KeepsUp, CatchingUp, Behind, FallingBehind, Stalled}

// String returns the name used in JSON and metrics.
func (s State) String() string {
	return [...]string{"unknown", "keepsUp", "catchingUp", "behind", "fallingBehind", "stalled"}[s]
}

// None is the sentinel value for a duration that is unknown or unbounded.
const None = -1

// Age is the estimated age of a message, in milliseconds.
type Age struct {
	Likely int64
	// Least and Most bound the true age. Most is None if there is no upper bound.
	Least, Most int64
	// ByTimestamp reports that the estimate relies on the message timestamp, which a producer or broker set.
	ByTimestamp bool
}

// Lag is a group's consumer lag in one or more partitions. For several partitions, message counts and rates are sums,
// and the other fields describe the worst partition.
type Lag struct {
	State State
	// Messages is the end offset minus the committed offset, and is never negative. For a share group, it is the number
	// of records that the coordinator counts as unprocessed.
	Messages int64
	// Age is the age of the oldest uncommitted message, or zero if there is none.
	Age Age
	// ReadRate and WriteRate are in messages per second, averaged over the last few minutes.
	ReadRate, WriteRate float64
	// CatchUpIn is the estimated time until the group catches up. It is None unless State is CatchingUp.
	CatchUpIn int64
	// LossIn is the estimated time, at the current rates, until retention may delete uncommitted messages, or None.
	LossIn int64
	// Lost is the number of messages that were deleted before the group committed them.
	Lost int64
	// Ahead is the number of offsets by which the committed offset exceeds the end of the log.
	Ahead int64
	// Unknown is the number of partitions whose lag is unknown. Problem explains why the lag is unknown or stale.
	Unknown int
	Problem string
}

func unknown(problem string) Lag { return Lag{CatchUpIn: None, LossIn: None, Problem: problem} }

// Note identifies a special condition, such as an open transaction, that affects how a partition's lag should be
// interpreted.
type Note string

// These are the possible values of Note.
const (
	// Markers means that only transaction markers and aborted records remain. Clients never deliver markers to the
	// application, and deliver aborted records only with isolation.level=read_uncommitted.
	Markers Note = "markers"
	// MayBeMarker means that one offset remains and the leader does not report whether it is a transaction marker. The
	// State is Unknown instead of Stalled, unless the group has no active consumer.
	MayBeMarker Note = "mayBeMarker"
	// MayBeAborted is like MayBeMarker, for several offsets that may all belong to aborted transactions.
	MayBeAborted Note = "mayBeAborted"
	// OpenTransaction means that an open transaction blocks consumers with isolation.level=read_committed.
	OpenTransaction Note = "openTransaction"
	// Compacted means that compaction may have removed some of the messages, so the true lag may be lower.
	Compacted Note = "compacted"
	// Unsubscribed means that the group has members but none subscribes to the topic. Totals exclude the partition.
	Unsubscribed Note = "unsubscribed"
	// Unowned means that the partition has neither an owner nor a committed offset, so all of its messages are waiting.
	Unowned Note = "unowned"
)

// PartitionLag is the lag of a group in one partition.
type PartitionLag struct {
	Partition
	Lag
	// Committed is the committed offset, or the start offset for a share group. End is the end offset. Either is -1 if
	// it is unknown or there is none.
	Committed, End int64
	// Start is the log start offset. It is valid only if End is known.
	Start int64
	// CommittedAt is when the committed offset last changed, and AgeAtCommit is the value of Age.Likely at that time.
	// For a group that commits rarely, AgeAtCommit is more informative than Age.
	CommittedAt, AgeAtCommit int64
	Note                     Note // empty if there is none
	// Transaction identifies the open transaction. It is nil unless Note is OpenTransaction and a coordinator reported it.
	Transaction *Transaction
	// LastLoss describes the latest period in which messages were lost. It is meaningful only if Lost is positive.
	LastLoss Loss
	// Backdated is how old the timestamp of a recent message already was when the message was written. It is 0 if that is unknown.
	Backdated int64
	// OutOfRangeSince is when the committed offset was first seen below the log start offset, or 0 if it is not below it.
	OutOfRangeSince int64
	// Jump is the last commit that advanced implausibly fast, or nil.
	Jump *Jump
	// Batches describes the record batches at the committed offset of a stalled partition. It is nil if they were not read.
	Batches *Batches
	// Dropped describes the records that a share group gave up on. It is nil if that is unknown.
	Dropped *Dropped
}

// LossQuietPeriod is how long a group must stay within the log, in milliseconds, for a loss to be over. It is twice the default
// log.retention.check.interval.ms, so a group that retention overtakes with every check has one continuous loss.
const LossQuietPeriod = 10 * minute

// Loss is a period in which a partition's messages were deleted before a group committed them.
type Loss struct {
	// Earlier is the part of Lag.Lost that belongs to earlier periods.
	Earlier int64
	// Since and DeletedAt are when the first and the last deletion were noticed. Until is when the group was last seen behind the
	// log start offset.
	Since, DeletedAt, Until int64
	// Age is an upper bound on the age of the newest lost message at DeletedAt, or 0 if that is unknown. Retention deletes a segment
	// only once its newest message has expired.
	Age int64
	// Backdated is PartitionLag.Backdated at the time of the loss. It is 0 unless KnowsTimestamps is set.
	Backdated       int64
	KnowsTimestamps bool
}

// Sum returns the combined lag of the partitions, excluding those marked Unsubscribed.
func Sum(partitions []PartitionLag) Lag {
	sum := unknown("")
	for i := range partitions {
		if p := &partitions[i]; p.Note != Unsubscribed {
			sum.Add(&p.Lag)
		}
	}
	return sum
}

// Add merges the lag of other partitions, or of another group, into l.
func (l *Lag) Add(o *Lag) {
	l.State = max(l.State, o.State)
	l.Messages += o.Messages
	l.ReadRate += o.ReadRate
	l.WriteRate += o.WriteRate
	l.Lost += o.Lost
	l.Ahead += o.Ahead
	l.Unknown += o.Unknown
	l.Problem = cmp.Or(l.Problem, o.Problem)
	l.Age = older(l.Age, o.Age)
	if l.CatchUpIn = max(l.CatchUpIn, o.CatchUpIn); l.State != CatchingUp {
		l.CatchUpIn = None
	}
	l.LossIn = sooner(l.LossIn, o.LossIn)
}

// older returns the age of the older of two messages.
func older(a, b Age) Age {
	if b.Likely > a.Likely {
		a, b = b, a
	}
	a.Least = max(a.Least, b.Least)
	if a.Most != None && (b.Most == None || b.Most > a.Most) {
		a.Most = b.Most
	}
	return a
}

// sooner returns the shorter of two durations, either of which may be None.
func sooner(a, b int64) int64 {
	if a == None || b == None {
		return max(a, b)
	}
	return min(a, b)
}

// Group is the lag of a group.
type Group struct {
	ID string
	At int64 // time of the measurement
	Lag
	// Dormant reports that the group appears to be abandoned. A Tracker sets it if the group has had no members and has not
	// committed for hours. diagnose.Checker.Lag corrects that from the group's baseline.
	Dormant    bool
	Partitions []PartitionLag // sorted by topic and partition
}

// Incomplete reports whether a problem makes the lag unknown in some or all partitions.
func (g *Group) Incomplete() bool { return g.Unknown > 0 || g.State == Unknown && g.Problem != "" }

// Topics yields the lag of each topic, skipping topics marked Unsubscribed.
func (g *Group) Topics(yield func(string, Lag) bool) {
	for rest := g.Partitions; len(rest) > 0; {
		first := &rest[0]
		n := slices.IndexFunc(rest, func(p PartitionLag) bool { return p.Topic != first.Topic })
		if n < 0 {
			n = len(rest)
		}
		if first.Note != Unsubscribed && !yield(first.Topic, Sum(rest[:n])) {
			return
		}
		rest = rest[n:]
	}
}
