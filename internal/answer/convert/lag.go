package convert

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// LagHistory converts the result of lag.Tracker.History.
func LagHistory(samples []lag.Sample) (history []api.LagSample) {
	for _, s := range samples {
		one := api.LagSample{At: api.Time(s.At)}
		if s.Known {
			one.Messages, one.AgeMs = &s.Messages, &s.Age
		}
		history = append(history, one)
	}
	return history
}

// known returns a pointer to n, or nil for lag.None.
func known(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}

func newLag(l *lag.Lag) api.Lag {
	out := api.Lag{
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

// GroupLag converts g without its partitions. It returns nil if g is nil.
func GroupLag(g *lag.Group) *api.GroupLag {
	if g == nil {
		return nil
	}
	return &api.GroupLag{Lag: newLag(&g.Lag), AsOf: api.Time(g.At), UnknownPartitions: g.Unknown, Dormant: g.Dormant}
}

// SetLag sets the group's lag, including each partition and its owners. l may be nil.
func SetLag(g *api.Group, l *lag.Group) {
	g.Lag = GroupLag(l)
	if l == nil {
		return
	}
	owners := ownersOf(g)
	for i := range l.Partitions {
		p := &l.Partitions[i]
		one := api.PartitionLag{
			Topic: p.Topic, Partition: p.Number, Members: api.OrEmpty(owners[p.Partition]), CommittedOffset: p.Committed,
			EndOffset: known(p.End),
			Lag:       newLag(&p.Lag), CommittedAt: api.TimeOf(p.CommittedAt), Note: string(p.Note),
		}
		if p.State != lag.Unknown {
			one.AgeAtCommitMs = known(p.AgeAtCommit)
		}
		g.Lag.Partitions = append(g.Lag.Partitions, one)
	}
}

// SetLeaders adds the leaders to the lag of the partitions.
func SetLeaders(l *api.GroupLag, v *pipeline.View) {
	var found image.Partition
	for i := range l.Partitions {
		p := &l.Partitions[i]
		if topic, exists := v.Image.Topics().ByName(p.Topic); exists && topic.Partition(p.Partition, &found) {
			p.Leader = api.Node(found.Leader)
		}
	}
}

// ownersOf maps each partition to the members that consume it.
func ownersOf(g *api.Group) map[lag.Partition][]string {
	owners := make(map[lag.Partition][]string)
	for i := range g.Members {
		m := &g.Members[i]
		has := []api.Assignment{m.Assigned, m.PendingRevocation}
		if m.Streams != nil && g.Streams != nil {
			has = []api.Assignment{
				sourcesOf(g.Streams, m.Streams.Assigned.Active), sourcesOf(g.Streams, m.Streams.PendingRevocation.Active),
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

// sourcesOf returns the partitions that tasks consume. Task n consumes partition n of each of its source topics.
func sourcesOf(s *api.Streams, tasks api.Assignment) api.Assignment {
	a := make(api.Assignment)
	for _, sub := range s.Subtopologies {
		for _, topic := range slices.Concat(sub.SourceTopics, sub.RepartitionSourceTopics) {
			a[topic] = tasks[sub.ID]
		}
	}
	return a
}

// SummarizeLag summarizes the lag of the given groups.
func SummarizeLag(all iter.Seq[*lag.Group]) *api.LagStatus {
	s := &api.LagStatus{States: make(map[string]int)}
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
			s.Worst = append(s.Worst, api.LaggingGroup{Group: g.ID, GroupLag: *GroupLag(g)})
		}
	}
	s.Worst = merge.WorstLag(s.Worst)
	return s
}
