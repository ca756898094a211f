package whatif

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/assignor"
	"github.com/kraftside/kraftside/internal/kafka"
)

// Moves is what the rebalances of a plan do to the partitions of a group, or to the active tasks of
// an application of Kafka Streams.
type Moves struct {
	// Partitions are those that members have after the plan.
	Partitions int
	// Moved is how many of them go from one member to another. New ones have no owner to go from.
	Moved int
	// Gone is how many lose their owner, because their topic is deleted.
	Gone int
	// Stopped is how many members stop for that. In a classic group without a cooperative protocol
	// these are all, even if nothing moves.
	Stopped int
	// Exact is false if Kafka may move others, but as many.
	Exact bool
	// List has the first of those that move, by topic and number, if they are Exact.
	List []Move
}

// Move is a partition that goes from a member to another.
type Move struct {
	Topic     string // the subtopology of a task
	Partition int32
	From, To  *groups.Member
}

// maxMoves bounds the list of one group.
const maxMoves = 100

// moves runs the group's assignor on the topics at the end of the plan; nil if it is none of
// Kafka's, or not a group of consumers, or members may be removed meanwhile.
func (w *walk) moves() *Moves {
	if w.losesTopic() != "" || w.overlooked() != "" || w.racksOpen() || w.topicsOpen() || w.assignsAsIn41() {
		return nil
	}
	g := w.atEnd()
	next, err := w.p.assignor().Assign(g)
	// In a share group not even the number is sure if the assignment is not exact.
	if err != nil || len(g.Members) == 0 || g.Type == groups.Share && !next.Exact {
		return nil
	}
	out := &Moves{Partitions: assigned(next), Exact: next.Exact && w.resizings() <= 1 && !w.tasksAsBefore44()}
	stopped := make(map[*groups.Member]struct{})
	for _, m := range next.Moves(g) {
		if m.Standby || m.From == nil {
			continue
		}
		if m.To == nil {
			out.Gone++
			continue
		}
		out.Moved++
		stopped[m.From] = struct{}{}
		if out.Exact && len(out.List) < maxMoves {
			out.List = append(out.List, Move{w.p.nameOf(&m), m.Partition, m.From, m.To})
		}
	}
	if out.Stopped = len(stopped); g.Type == groups.Classic && !isCooperative(g) {
		out.Stopped = len(g.Members)
	}
	return out
}

// racksOpen reports whether the assignment depends on racks in a way that is not known: librdkafka has
// rules of its own for them, the leader may assign while a broker is down and not again when it is
// back, or the controller has yet to choose them.
func (w *walk) racksOpen() bool {
	if w.g.Type != groups.Classic || !slices.ContainsFunc(w.g.Members, func(m *groups.Member) bool { return m.RackID != "" }) {
		return false
	}
	return w.g.EachWatches() || slices.ContainsFunc(w.p.steps, func(s step) bool { return s.unfences || s.rolls }) ||
		slices.ContainsFunc(w.topics(), func(name string) bool { _, open := w.p.open[name]; return open })
}

// topicsOpen reports whether the group may read a new topic, or may not.
func (w *walk) topicsOpen() bool {
	return slices.ContainsFunc(w.p.created(), func(name string) bool { return w.mayWant(name) != "" })
}

// assignsAsIn41 reports whether a share or streams group may have a coordinator of Kafka 4.1, whose
// previews of their assignors were written anew for 4.2.
func (w *walk) assignsAsIn41() bool {
	return (w.g.Type == groups.Share || w.g.Type == groups.Streams) &&
		w.endsUpTo(newest41) && w.p.End().Features().MetadataVersion() < supports42
}

// tasksAsBefore44 reports whether the assignor of a streams group is older than the one that is followed.
func (w *walk) tasksAsBefore44() bool { return w.g.Type == groups.Streams && w.endsUpTo(newest43) }

// endsUpTo reports whether the coordinator after the plan says that it supports no later metadata.version.
func (w *walk) endsUpTo(newest int16) bool {
	level := w.p.coordinatorLevels(w.g.Partition)[len(w.p.steps)]
	return level > 0 && level <= newest
}

// isCooperative reports whether members of a classic group keep what they have while they join
// (KIP-429). What they then give up, others get in another rebalance.
func isCooperative(g *groups.Group) bool { return strings.HasPrefix(g.Assignor, "cooperative") }

// atEnd is the group with what its expressions match after the plan.
func (w *walk) atEnd() *groups.Group {
	created := w.p.created()
	if len(created) == 0 || len(w.g.Regexes) == 0 {
		return w.g.Group
	}
	g := *w.g.Group
	g.Regexes = make([]*groups.Regex, len(w.g.Regexes))
	for i, old := range w.g.Regexes {
		r := *old
		r.Topics = slices.Clone(old.Topics)
		for _, name := range created {
			if w.p.matches(r.Expression, name) {
				r.Topics = append(r.Topics, name)
			}
		}
		slices.Sort(r.Topics)
		r.Topics = slices.Compact(r.Topics)
		g.Regexes[i] = &r
	}
	return &g
}

// resizings is how many steps change the number of partitions of the group's topics. Between two
// of them it may assign or not.
func (w *walk) resizings() (n int) {
	names := w.topics()
	for number := range w.p.steps {
		if w.resizesAny(names, number) {
			n++
		}
	}
	return n
}

func (p *Plan) assignor() *assignor.Assignor {
	if p.assigns == nil {
		topics := p.End().Topics()
		p.assigns = assignor.New(func(name string) (kafka.TopicID, int32) {
			t, ok := topics.ByName(name)
			if !ok {
				return kafka.TopicID{}, 0
			}
			return t.ID(), int32(t.NumPartitions())
		})
		p.assigns.Racks = p.racksAtEnd
	}
	return p.assigns
}

// racksAtEnd are the racks of a partition's replicas, as clients see them.
func (p *Plan) racksAtEnd(topic string, partition int32) (racks []string) {
	t, ok := p.End().Topics().ByName(topic)
	if !ok {
		return nil
	}
	for _, r := range replicasOf(p.End(), t, partition) {
		if r.told() != "" {
			racks = append(racks, r.rack)
		}
	}
	return racks
}

// nameOf is the name of the topic that moves; of a task, that of its subtopology.
func (p *Plan) nameOf(m *assignor.Move) string {
	if m.Topic+m.Subtopology != "" {
		return m.Topic + m.Subtopology
	}
	t, _ := p.End().Topics().ByID(m.TopicID)
	return t.Name()
}

// assigned counts the partitions that members get, each once, or active tasks.
func assigned(a assignor.Assignment) (n int) {
	seen := make(map[kafka.TopicID]map[int32]struct{}) // a partition of a share group may have several
	for _, list := range a.Members {
		for _, t := range list {
			if t.Topic != "" {
				n += len(t.Partitions)
				continue
			}
			if seen[t.TopicID] == nil {
				seen[t.TopicID] = make(map[int32]struct{})
			}
			for _, p := range t.Partitions {
				seen[t.TopicID][p] = struct{}{}
			}
		}
	}
	for _, partitions := range seen {
		n += len(partitions)
	}
	for i := range a.Tasks {
		for _, t := range a.Tasks[i].Active {
			n += len(t.Partitions)
		}
	}
	return n
}
