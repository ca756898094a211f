package whatif

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/assignor"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/kafka"
)

// Moves describes how the rebalances caused by a plan affect a group's partitions, or the active tasks of a Kafka
// Streams application.
type Moves struct {
	// Partitions is the number of partitions assigned after the plan.
	Partitions int
	// Moved is the number of partitions that move from one member to another. New partitions do not count.
	Moved int
	// Gone is the number of partitions that lose their owner because their topic is deleted.
	Gone int
	// Stopped is the number of members that pause to revoke partitions. In a classic group with an eager assignor, all
	// members pause even if nothing moves.
	Stopped int
	// Exact is false if Kafka may move a different set of partitions of the same size.
	Exact bool
	// List holds the first moves, ordered by topic and partition. It is set only if Exact is true.
	List []Move
}

// Move is a partition that moves from one member to another.
type Move struct {
	Topic     string // the subtopology, for a task
	Partition int32
	From, To  *groups.Member
}

// maxMoves bounds the length of Moves.List.
const maxMoves = 100

// moves predicts which partitions move between members, by running the group's assignor on the topics as they are at
// the end of the plan. It returns nil if the assignor is not built into Kafka, the members are not consumers, or
// members may be removed while the plan runs.
func (w *walk) moves() *Moves {
	if w.losesTopic() != "" || w.overlooked() != "" || w.racksOpen() || w.topicsOpen() || w.assignsAsIn41() {
		return nil
	}
	if w.g.Type == groups.Classic && w.g.Assignor != "range" && !w.libraries().MayBe(clients.Java|clients.Librdkafka) {
		return nil // other libraries use the same assignor names for their own algorithms
	}
	g, isKnown := w.withDefaultAssignor(w.atEnd())
	if !isKnown {
		return nil
	}
	next, err := w.p.assignor().Assign(g)
	// For a share group, an inexact assignment does not even determine the number of moves.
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

// builtInAssignors maps the entries of a broker's group.TYPE.assignors, which are names or classes, to the names of Kafka's assignors.
var builtInAssignors = map[groups.Type]map[string]string{
	groups.Consumer: {
		"uniform": "uniform", "org.apache.kafka.coordinator.group.assignor.UniformAssignor": "uniform",
		"range": "range", "org.apache.kafka.coordinator.group.assignor.RangeAssignor": "range",
	},
	groups.Share:   {"simple": "simple", "org.apache.kafka.coordinator.group.assignor.SimpleAssignor": "simple"},
	groups.Streams: {"sticky": "sticky", "org.apache.kafka.coordinator.group.streams.assignor.StickyTaskAssignor": "sticky"},
}

// withDefaultAssignor returns g with the first assignor in its coordinator's settings, unless its members prefer one. It returns
// false if that assignor is not built into Kafka. Without the settings, Kafka's default is assumed.
func (w *walk) withDefaultAssignor(g *groups.Group) (*groups.Group, bool) {
	if g.Type == groups.Classic || g.Assignor != "" {
		return g, true
	}
	list, _ := w.p.configs.Broker(groups.Coordinator(w.p.End(), w.g.Partition), "group."+g.Type.String()+".assignors")
	if list == "" {
		return g, true
	}
	first, _, _ := strings.Cut(list, ",")
	with := *g
	with.Assignor = builtInAssignors[g.Type][strings.TrimSpace(first)]
	return &with, with.Assignor != ""
}

// racksOpen reports whether the group's assignment depends on racks in an unpredictable way. That is the case if the
// clients use librdkafka, which has its own rack rules. It is also the case if the group leader may compute an
// assignment while a broker is down and not recompute it when the broker returns, or if the controller has yet to
// choose the racks.
func (w *walk) racksOpen() bool {
	if w.g.Type != groups.Classic ||
		!slices.ContainsFunc(w.g.Members, func(m *groups.Member) bool { return m.RackID != "" }) {
		return false
	}
	return w.everyMemberWatches() || slices.ContainsFunc(w.p.steps, func(s step) bool { return s.unfences || s.rolls }) ||
		slices.ContainsFunc(w.topics(), func(name string) bool { _, open := w.p.open[name]; return open })
}

// topicsOpen reports whether the plan creates a topic that the group may or may not subscribe to.
func (w *walk) topicsOpen() bool {
	return slices.ContainsFunc(w.p.created(), func(name string) bool { return w.mayWant(name) != "" })
}

// assignsAsIn41 reports whether a share or streams group may have a Kafka 4.1 coordinator. The preview assignors in
// Kafka 4.1 were rewritten for 4.2.
func (w *walk) assignsAsIn41() bool {
	return (w.g.Type == groups.Share || w.g.Type == groups.Streams) &&
		w.endsUpTo(newest41) && w.p.End().Features().MetadataVersion() < supports42
}

// tasksAsBefore44 reports whether a streams group will use an assignor from before Kafka 4.4. kraftside models only the
// 4.4 streams assignor.
func (w *walk) tasksAsBefore44() bool { return w.g.Type == groups.Streams && w.endsUpTo(newest43) }

// endsUpTo reports whether, after the plan, the group's coordinator is known to support no metadata.version level above
// maxLevel.
func (w *walk) endsUpTo(maxLevel int16) bool {
	level := w.p.coordinatorLevels(w.g.Partition)[len(w.p.steps)]
	return level > 0 && level <= maxLevel
}

// isCooperative reports whether the members of a classic group keep their partitions while rejoining (KIP-429).
// Partitions that they then revoke are assigned in a second rebalance.
func isCooperative(g *groups.Group) bool { return strings.HasPrefix(g.Assignor, "cooperative") }

// atEnd returns the group as it is at the end of the plan, with its regular expressions resolved to include the topics
// that the plan creates.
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

// resizings returns the number of plan steps that change the partition count of the group's topics. The group may or
// may not rebalance between two such steps.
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

// racksAtEnd returns a partition's replica racks after the plan, as clients see them.
func (p *Plan) racksAtEnd(topic string, partition int32) (racks []string) {
	t, ok := p.End().Topics().ByName(topic)
	if !ok {
		return nil
	}
	for _, r := range replicasOf(p.End(), t, partition) {
		if r.visibleRack() != "" {
			racks = append(racks, r.rack)
		}
	}
	return racks
}

// nameOf returns the topic name of a moved partition, or the subtopology of a moved task.
func (p *Plan) nameOf(m *assignor.Move) string {
	if m.Topic+m.Subtopology != "" {
		return m.Topic + m.Subtopology
	}
	t, _ := p.End().Topics().ByID(m.TopicID)
	return t.Name()
}

// assigned counts the distinct partitions or active tasks in an assignment.
func assigned(a assignor.Assignment) (n int) {
	seen := make(map[kafka.TopicID]map[int32]struct{}) // a share group may assign a partition to several members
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
