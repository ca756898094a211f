// Package lag tells how far groups are behind their topics, in messages and in time, and what will
// come of it.
//
// Lag in time is the age of the oldest message that a group has not committed. A Tracker learns the
// end offsets of partitions every few seconds, and so knows by its own clock between which two
// moments an offset was written. Where that is too coarse, or was before its time, it has the
// timestamp of the message looked up. Producers set timestamps, so these are corrected by how far
// the timestamp of a new message is off, and never overrule what was seen.
//
// Lag is no part of the pipeline's view. In each round a Tracker gets end offsets from its Source, and
// then copies each group's commits from the writer. The two are seen at different times, so a commit
// beyond the end of a log, or before its start, means something only if it stays so.
//
//	tracker.go   a round: ends, commits, lookups
//	source.go    what a leader is asked
//	log.go       a partition that groups read
//	timeline.go  its end offsets over time
//	group.go     a group and its commits
//	reading.go   one group in one partition
//	trend.go     whether it catches up
//	retention.go what it loses
//	lookup.go    which timestamps are looked up
//	recovery.go  what a rebalance did to the lag
//	rows.go      what the store keeps
//
// Times are milliseconds since 1970 and durations milliseconds, as in Kafka.
package lag

import (
	"cmp"
	"slices"
)

// State says how a group gets on with a partition. A later one is worse.
type State uint8

// The states.
const (
	Unknown       State = iota // see Problem
	KeepsUp                    // it was at the end, or nearly, when it last committed, and the next commit is not late
	CatchingUp                 // it reads faster than producers write
	Behind                     // it reads about as fast, or that is not known yet
	FallingBehind              // it reads slower
	Stalled                    // messages wait, and no commit comes
)

// States are all of them.
var States = []State{Unknown, KeepsUp, CatchingUp, Behind, FallingBehind, Stalled}

// String is the name in JSON and metrics.
func (s State) String() string {
	return [...]string{"unknown", "keepsUp", "catchingUp", "behind", "fallingBehind", "stalled"}[s]
}

// None stands for a duration that is not known, or has no end.
const None = -1

// Age is how old a message is.
type Age struct {
	Likely int64
	// The true age is between Least and Most. Most is None if nothing bounds it.
	Least, Most int64
	// ByTimestamp says that it rests on what a producer or a broker wrote into the message.
	ByTimestamp bool
}

// Lag is that of a group in one partition, or in several: then numbers of messages and rates are
// sums, and all else is of the worst partition.
type Lag struct {
	State State
	// Messages is the end offset less the committed one, and never negative. Of a share group it is
	// what its coordinator counts as not yet done with.
	Messages int64
	// Age is that of the oldest message that is not committed; zero if there is none.
	Age Age
	// ReadRate and WriteRate are messages a second, in the last minutes.
	ReadRate, WriteRate float64
	// CatchUpIn is None unless the state is CatchingUp.
	CatchUpIn int64
	// LossIn is after how long retention may delete messages that are not committed, at these
	// rates, or None.
	LossIn int64
	// Lost messages were deleted before the group committed them.
	Lost int64
	// Ahead is by how many offsets the committed one is beyond the end of the log.
	Ahead int64
	// Unknown counts the partitions of which nothing is known. Problem says why, or why what is known
	// is old.
	Unknown int
	Problem string
}

func unknown(problem string) Lag { return Lag{CatchUpIn: None, LossIn: None, Problem: problem} }

// Note is something to know about the lag of a partition.
type Note string

// The notes.
const (
	// Markers: what is left are the markers that end transactions, which no client hands out.
	Markers Note = "markers"
	// MayBeMarker: one offset is left, and the leader does not tell whether it is a marker. It is
	// taken for one while the group has members.
	MayBeMarker Note = "mayBeMarker"
	// OpenTransaction: readers with isolation.level=read_committed cannot go on.
	OpenTransaction Note = "openTransaction"
	// Compacted: some of the messages may be gone, so the lag may be less.
	Compacted Note = "compacted"
	// Unsubscribed: the group has members, and none subscribes to the topic. It is in no sum.
	Unsubscribed Note = "unsubscribed"
)

// PartitionLag is the lag of a group in one partition.
type PartitionLag struct {
	Partition
	Lag
	// Committed is, of a share group, the start offset. End is -1 if it is not known.
	Committed, End int64
	// CommittedAt is when the committed offset last changed, and AgeAtCommit what Age.Likely was
	// then. It tells more than Age of a group that commits rarely.
	CommittedAt, AgeAtCommit int64
	Note                     Note // empty for none
}

// Sum is the lag of several partitions together.
func Sum(partitions []PartitionLag) Lag {
	sum := unknown("")
	for i := range partitions {
		if p := &partitions[i]; p.Note != Unsubscribed {
			sum.Add(&p.Lag)
		}
	}
	return sum
}

// Add adds the lag of other partitions, or of another group.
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

// older is the age of the older of two messages.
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

// sooner is the shorter of two durations, which may be None.
func sooner(a, b int64) int64 {
	if a == None || b == None {
		return max(a, b)
	}
	return min(a, b)
}

// Group is the lag of a group.
type Group struct {
	ID string
	At int64 // as of when
	Lag
	// Dormant says that it has no member and has not committed for hours: nobody may use it any more.
	Dormant    bool
	Partitions []PartitionLag // by topic and number
}

// Incomplete reports whether something keeps the lag from being known, in all partitions or in some.
func (g *Group) Incomplete() bool { return g.Unknown > 0 || g.State == Unknown && g.Problem != "" }

// Topics yields the lag in each topic that counts.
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
