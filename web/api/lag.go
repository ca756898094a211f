package api

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Lag is a group's consumer lag in one partition or across several. Across partitions, message counts and rates are
// sums, and the other fields describe the worst partition.
type Lag struct {
	// State is the trend of the consumer lag:
	//   - unknown: see [Lag.Problem].
	//   - keepsUp: at or near the log end at the last commit, and the next commit is not overdue.
	//   - catchingUp: consuming faster than producers write.
	//   - behind: consuming about as fast as producers write, or the rate is not known yet.
	//   - fallingBehind: consuming slower than producers write.
	//   - stalled: messages are waiting, and the group is not committing.
	State string `json:"state"`
	// Messages is the number of messages that the group has not committed. It is null if the state is unknown.
	Messages *int64 `json:"messages"`
	// AgeMs is the estimated age of the oldest message that the group has not committed. It is null if the state is
	// unknown.
	AgeMs *int64 `json:"ageMs"`
	// MinAgeMs is the lower bound of the true age. It is null if the state is unknown.
	MinAgeMs *int64 `json:"minAgeMs"`
	// MaxAgeMs is the upper bound of the true age. It is null if there is no bound or the state is unknown.
	MaxAgeMs *int64 `json:"maxAgeMs"`
	// ByTimestamp is true if the age is based on the message's timestamp.
	ByTimestamp bool `json:"byTimestamp,omitempty"`
	// ReadRate is the consumption rate, in messages per second.
	ReadRate float64 `json:"readRate"`
	// WriteRate is the production rate, in messages per second.
	WriteRate float64 `json:"writeRate"`
	// CatchUpInMs is the estimated time until the group reaches the log end, or null if it is not catching up.
	CatchUpInMs *int64 `json:"catchUpInMs"`
	// LossInMs is the estimated time until retention may delete messages that the group has not committed, or null.
	LossInMs *int64 `json:"lossInMs"`
	// Lost is the number of messages that were deleted before the group committed them.
	Lost int64 `json:"lost,omitempty"`
	// Ahead is the number of offsets by which the group is past the log end offset.
	Ahead int64 `json:"ahead,omitempty"`
	// Problem explains why the lag is unknown or outdated.
	Problem string `json:"problem,omitempty"`
}

// GroupLag is the lag of a group.
type GroupLag struct {
	Lag
	// AsOf is when the lag was last sampled. Lag is not part of the state that readAt identifies.
	AsOf Time `json:"asOf"`
	// UnknownPartitions is the number of partitions whose lag is unknown.
	UnknownPartitions int `json:"unknownPartitions,omitempty"`
	// UncommittedPartitions is the number of further partitions of the same topics in which no offset is committed. The figures
	// do not include them. It is counted only for a group whose members have all left, and list responses omit it.
	UncommittedPartitions int `json:"uncommittedPartitions,omitempty"`
	// Dormant is true if the group appears to be abandoned. It has then had no members and no commit for 6 hours, and no
	// habit explains that, or it belonged to a single process.
	Dormant bool `json:"dormant,omitempty"`
	// Partitions holds the lag per partition, sorted by topic and partition number. List responses omit it.
	Partitions []PartitionLag `json:"partitions,omitempty"`
	// History holds the total lag during about the last hour, oldest first. List responses omit it. It is kept in
	// memory, so it begins again when the instance restarts.
	History []LagSample `json:"history,omitempty"`
}

// LagSample is a group's peak total lag during an interval of up to a minute. An interval in which lag was not polled
// has no sample.
type LagSample struct {
	// At is the end of the interval.
	At Time `json:"at"`
	// Messages is the peak number of uncommitted messages. It is null if the lag of any partition was unknown.
	Messages *int64 `json:"messages"`
	// AgeMs is the peak estimated age of the oldest uncommitted message. It is null if [LagSample.Messages] is.
	AgeMs *int64 `json:"ageMs"`
}

// NewLagHistory converts the result of lag.Tracker.History.
func NewLagHistory(samples []lag.Sample) (history []LagSample) {
	for _, s := range samples {
		one := LagSample{At: Time(s.At)}
		if s.Known {
			one.Messages, one.AgeMs = &s.Messages, &s.Age
		}
		history = append(history, one)
	}
	return history
}

// PartitionLag is the lag of a group in a partition.
type PartitionLag struct {
	// Topic is the topic name.
	Topic string `json:"topic"`
	// Partition is the partition number.
	Partition int32 `json:"partition"`
	// Members lists the IDs of the members that own the partition. Only a share group can have more than one.
	Members []string `json:"members"`
	// Leader is the partition's leader. It is present only in the response for a single group, and only if there is one.
	Leader *kafka.NodeID `json:"leader,omitempty"`
	// CommittedOffset is the group's committed offset, or -1 if there is none or a share group's start offset is unknown.
	CommittedOffset int64 `json:"committedOffset"`
	// EndOffset is the partition's high watermark, or null if it is unknown.
	EndOffset *int64 `json:"endOffset"`
	Lag
	// CommittedAt is when the committed offset last changed, or null if that is unknown. For a polled group, it is when
	// a poll first saw the offset, which may have been committed much earlier.
	CommittedAt *Time `json:"committedAt"`
	// AgeAtCommitMs is the age of the oldest uncommitted message at that time, or null if it is unknown.
	AgeAtCommitMs *int64 `json:"ageAtCommitMs"`
	// Note qualifies the lag:
	//   - markers: only transaction markers and aborted records remain.
	//   - mayBeMarker: one offset remains, which may be a transaction marker.
	//   - mayBeAborted: the remaining offsets may belong to an aborted transaction.
	//   - openTransaction: an open transaction blocks read_committed consumers.
	//   - compacted: compaction may have removed messages, so the true lag may be lower.
	//   - unsubscribed: no member subscribes to the topic, so totals exclude the partition.
	//   - unowned: the partition has neither an owner nor a committed offset, so all of its messages count.
	Note string `json:"note,omitempty"`
}

// known returns a pointer to n, or nil for lag.None.
func known(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}

func newLag(l *lag.Lag) Lag {
	out := Lag{
		State: l.State.String(), ReadRate: rate(l.ReadRate), WriteRate: rate(l.WriteRate),
		ByTimestamp: l.Age.ByTimestamp,
		CatchUpInMs: known(l.CatchUpIn), LossInMs: known(l.LossIn), Lost: l.Lost, Ahead: l.Ahead, Problem: l.Problem,
	}
	if l.State != lag.Unknown {
		out.Messages, out.AgeMs, out.MinAgeMs, out.MaxAgeMs = known(l.Messages), known(l.Age.Likely), known(l.Age.Least), known(l.Age.Most)
	}
	return out
}

func rate(r float64) float64 { return math.Round(r*100) / 100 }

// NewGroupLag converts g without its partitions. It returns nil if g is nil.
func NewGroupLag(g *lag.Group) *GroupLag {
	if g == nil {
		return nil
	}
	return &GroupLag{Lag: newLag(&g.Lag), AsOf: Time(g.At), UnknownPartitions: g.Unknown, Dormant: g.Dormant}
}

// SetLag sets the group's lag, including each partition and its owners. l may be nil.
func (g *Group) SetLag(l *lag.Group) {
	if g.Lag = NewGroupLag(l); l == nil {
		return
	}
	owners := g.owners()
	for i := range l.Partitions {
		p := &l.Partitions[i]
		one := PartitionLag{
			Topic: p.Topic, Partition: p.Number, Members: list(owners[p.Partition]), CommittedOffset: p.Committed,
			EndOffset: known(p.End),
			Lag:       newLag(&p.Lag), CommittedAt: timeOf(p.CommittedAt), Note: string(p.Note),
		}
		if p.State != lag.Unknown {
			one.AgeAtCommitMs = known(p.AgeAtCommit)
		}
		g.Lag.Partitions = append(g.Lag.Partitions, one)
	}
}

// SetLeaders adds the leaders to the lag of the partitions.
func (l *GroupLag) SetLeaders(v *pipeline.View) {
	var found image.Partition
	for i := range l.Partitions {
		p := &l.Partitions[i]
		if topic, exists := v.Image.Topics().ByName(p.Topic); exists && topic.Partition(p.Partition, &found) {
			p.Leader = Node(found.Leader)
		}
	}
}

// owners maps each partition to the members that consume it.
func (g *Group) owners() map[lag.Partition][]string {
	owners := make(map[lag.Partition][]string)
	for i := range g.Members {
		m := &g.Members[i]
		has := []Assignment{m.Assigned, m.PendingRevocation}
		if m.Streams != nil && g.Streams != nil {
			has = []Assignment{
				g.Streams.sources(m.Streams.Assigned.Active), g.Streams.sources(m.Streams.PendingRevocation.Active),
			}
		}
		for _, a := range has {
			for topic, numbers := range a {
				for _, number := range numbers {
					p := lag.Partition{Topic: topic, Number: number}
					owners[p] = append(owners[p], m.MemberID)
				}
			}
		}
	}
	return owners
}

// sources returns the partitions that tasks consume. Task n consumes partition n of each of its source topics.
func (s *Streams) sources(tasks Assignment) Assignment {
	a := make(Assignment)
	for _, sub := range s.Subtopologies {
		for _, topic := range slices.Concat(sub.SourceTopics, sub.RepartitionSourceTopics) {
			a[topic] = tasks[sub.ID]
		}
	}
	return a
}

// OlderFirst orders lags by descending age, then by descending message count. Unknown lag sorts last.
func OlderFirst(a, b *Lag) int {
	size := func(l *Lag) (age, messages int64) {
		if l.AgeMs == nil || l.Messages == nil {
			return -1, -1
		}
		return *l.AgeMs, *l.Messages
	}
	ageA, messagesA := size(a)
	ageB, messagesB := size(b)
	return cmp.Or(cmp.Compare(ageB, ageA), cmp.Compare(messagesB, messagesA))
}

// LagStatus summarizes the lag of many groups.
type LagStatus struct {
	// States is the number of groups in each lag state. A group whose lag is incomplete never counts as keepsUp.
	States map[string]int `json:"states"`
	// Incomplete is the number of groups whose lag is unknown in some partition.
	Incomplete int `json:"incomplete"`
	// Problem explains why the lag of one of those groups is unknown.
	Problem string `json:"problem,omitempty"`
	// Worst lists up to 10 groups that are not keeping up, have lost messages, or are ahead of the log.
	Worst []LaggingGroup `json:"worst"`
}

// LaggingGroup is a group with its lag.
type LaggingGroup struct {
	// Group is the group ID.
	Group string `json:"group"`
	GroupLag
}

const maxLagging = 10

// SummarizeLag summarizes the lag of the given groups.
func SummarizeLag(all iter.Seq[*lag.Group]) *LagStatus {
	s := &LagStatus{States: make(map[string]int)}
	for g := range all {
		state := g.State
		if state == lag.KeepsUp && g.Incomplete() { // the group may be blocked in the other partitions
			state = lag.Unknown
		}
		s.States[state.String()]++
		if g.Incomplete() {
			s.Incomplete, s.Problem = s.Incomplete+1, cmp.Or(s.Problem, g.Problem)
		}
		if g.State > lag.KeepsUp || g.Lost > 0 || g.Ahead > 0 {
			s.Worst = append(s.Worst, LaggingGroup{g.ID, *NewGroupLag(g)})
		}
	}
	s.Worst = worst(s.Worst)
	return s
}

// worst returns up to maxLagging of the groups in all, starting with groups that lost messages and then by descending
// lag. Dormant groups sort last: an abandoned group lags more than any active group and would otherwise crowd out the
// active groups.
func worst(all []LaggingGroup) []LaggingGroup {
	rank := func(g *LaggingGroup) int {
		switch {
		case g.Dormant:
			return 2
		case g.Lost == 0:
			return 1
		}
		return 0
	}
	sorting.Func(all, func(a, b LaggingGroup) int {
		return cmp.Or(cmp.Compare(rank(&a), rank(&b)), OlderFirst(&a.Lag, &b.Lag), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(g LaggingGroup) string { return g.Group })
	return list(all[:min(len(all), maxLagging)])
}

// joinLag merges the lag status of two instances, either of which may be nil. counts combines two group counts.
func joinLag(a, b *LagStatus, counts func(a, b int) int) *LagStatus {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	out := &LagStatus{
		States: make(map[string]int), Incomplete: counts(a.Incomplete, b.Incomplete),
		Problem: cmp.Or(a.Problem, b.Problem),
		Worst:   worst(slices.Concat(a.Worst, b.Worst)),
	}
	addTo(out.States, a.States)
	for state, n := range b.States {
		out.States[state] = counts(out.States[state], n)
	}
	return out
}
