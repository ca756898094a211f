package assignor

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// chaos generates inconsistent groups, with partitions that do not exist, are owned by several members, or are listed
// twice.
type chaos struct{ *rand.Rand }

func (c chaos) names() (names []string) {
	for i := range 4 {
		if c.IntN(3) > 0 {
			names = append(names, fmt.Sprintf("t%d", i))
		}
	}
	return names
}

func (c chaos) partitions(topic string) (out []groups.TopicPartitions) {
	for range c.IntN(4) {
		p := groups.TopicPartitions{TopicID: kafka.TopicID{byte(c.IntN(5))}, Topic: topic}
		for range c.IntN(6) {
			p.Partitions = append(p.Partitions, int32(c.IntN(12)-2))
		}
		out = append(out, p)
	}
	return out
}

func (c chaos) tasks() (out []groups.TaskIDs) {
	for _, p := range c.partitions("") {
		out = append(out, groups.TaskIDs{Subtopology: fmt.Sprint(p.TopicID[0]), Partitions: p.Partitions})
	}
	return out
}

func (c chaos) group(kind groups.Type, assignor string) *groups.Group {
	g := &groups.Group{Type: kind, Assignor: assignor, Regexes: []*groups.Regex{{Expression: "x", Topics: c.names()}}}
	for i := range 1 + c.IntN(5) {
		m := &groups.Member{ID: fmt.Sprint(i), RackID: []string{"", "a", "b"}[c.IntN(3)], SubscribedTopics: c.names()}
		m.SubscribedRegex = []string{"", "x", "y"}[c.IntN(3)]
		m.Target, m.Assigned = c.partitions(""), c.partitions("t1")
		if c.IntN(4) > 0 {
			m.Streams = &groups.StreamsMember{ProcessID: fmt.Sprint(c.IntN(3)), Assigned: groups.Tasks{Active: c.tasks(), Standby: c.tasks()}}
		}
		g.Members = append(g.Members, m)
	}
	if c.IntN(8) > 0 {
		g.Streams = &groups.StreamsGroup{AssignmentConfigs: []groups.KeyValue{{Key: "num.standby.replicas", Value: fmt.Sprint(c.IntN(4) - 1)}}, Topology: &groups.Topology{}}
	}
	for i := 0; g.Streams != nil && i < 4; i++ {
		internal := []groups.InternalTopic{{Name: fmt.Sprintf("t%d", c.IntN(6)), Partitions: []int32{0, 0, 3, 1 << 30, -1}[c.IntN(5)]}}
		g.Streams.Topology.Subtopologies = append(g.Streams.Topology.Subtopologies, groups.Subtopology{
			ID: fmt.Sprint(c.IntN(5)), Sources: c.names(), RepartitionSinks: c.names()[:0], RepartitionSources: internal[:c.IntN(2)], Changelogs: internal[:c.IntN(2)],
		})
	}
	return g
}

// Regardless of the input, no partition may be assigned to two members, except in a share group.
func TestChaos(t *testing.T) {
	c := chaos{rand.New(rand.NewPCG(1, 2))}
	a := New(func(name string) (kafka.TopicID, int32) { return kafka.TopicID{name[1] - '0'}, int32(name[1]-'0') * 3 })
	a.Racks = func(_ string, p int32) []string { return []string{"a", "b", "c"}[p%3:] }
	for range 300 {
		for _, kind := range []groups.Type{groups.Consumer, groups.Share, groups.Streams, groups.Classic} {
			for _, assignor := range []string{"uniform", "range", "roundrobin", "sticky", "cooperative-sticky"} {
				g := c.group(kind, assignor)
				next, err := a.Assign(g)
				if err != nil {
					continue
				}
				next.Moves(g)
				seen := map[string]bool{}
				for i := range next.Members {
					for _, p := range next.Members[i] {
						for _, n := range p.Partitions {
							id := fmt.Sprint(p.TopicID, p.Topic, n)
							require.False(t, kind != groups.Share && seen[id], "%s is assigned twice", id)
							seen[id] = true
						}
					}
				}
			}
		}
	}
}
