//go:build unix

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/web/api"
)

// owners maps each of a group's partitions or tasks to the members that own it.
type owners map[string][]string

func ownersOf(g *groups.Group, m *image.MetadataImage) owners {
	all := owners{}
	add := func(topic string, partitions []int32, member string) {
		for _, p := range partitions {
			key := fmt.Sprintf("%s-%d", topic, p)
			all[key] = append(all[key], member)
		}
	}
	for _, member := range g.Members {
		list := member.Target
		if g.Type == groups.Classic {
			list = member.Assigned
		}
		for _, t := range list {
			name := t.Topic
			if topic, ok := m.Topics().ByID(t.TopicID); ok {
				name = topic.Name()
			}
			add(name, t.Partitions, stableID(g.Type == groups.Classic, member.ID))
		}
		if member.Streams != nil {
			for _, t := range member.Streams.Target.Active {
				add(t.Subtopology, t.Partitions, member.ID)
			}
		}
	}
	return all
}

// stableID returns the part of a member ID that survives a rejoin. In a classic group, that is the client ID prefix.
func stableID(classic bool, member string) string {
	const random = len("-c492acd3-2121-41d4-aad9-30d9289b84da")
	if classic && len(member) > random {
		return member[:len(member)-random]
	}
	return member
}

// moved lists the partitions that moved from one member to another.
func (before owners) moved(after owners) (list []string) {
	for _, key := range slices.Sorted(maps.Keys(before)) {
		from, to := without(before[key], after[key]), without(after[key], before[key])
		for i := range min(len(from), len(to)) {
			list = append(list, fmt.Sprintf("%s from %s to %s", key, from[i], to[i]))
		}
	}
	return list
}

// wrongMoves describes how the actual moves differ from the predicted ones. It returns "" if they agree.
func wrongMoves(classic bool, p *api.Moves, came []string) string {
	var said []string
	for _, m := range p.List {
		said = append(said, fmt.Sprintf("%s-%d from %s to %s", m.Topic, m.Partition, stableID(classic, m.From), stableID(classic, m.To)))
	}
	slices.Sort(said)
	slices.Sort(came)
	switch {
	case p.Moved != len(came):
		return fmt.Sprintf("%d partitions moved, not %d:\n%s\npredicted:\n%s", len(came), p.Moved, strings.Join(came, "\n"), strings.Join(said, "\n"))
	case p.Exact && !slices.Equal(said, came):
		return fmt.Sprintf("other partitions moved:\n%s\npredicted:\n%s", strings.Join(came, "\n"), strings.Join(said, "\n"))
	}
	return ""
}

func without[T comparable](list, others []T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(one T) bool { return slices.Contains(others, one) })
}
