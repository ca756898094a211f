package groups

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// Takeovers counts how often a new consumer has replaced a static member of a classic group. A restart is one takeover.
// Two consumers with the same group.instance.id replace each other repeatedly, without starting a new generation. In a
// consumer group, the coordinator rejects the second consumer instead, which leaves no record.
//
// The log does not identify the new process, because the record keeps the client ID and host of the first one.
type Takeovers struct {
	InstanceID string // the group.instance.id
	Count      int64
	// First and Last are the record timestamps of the first and last takeover, in Unix milliseconds. Consecutive
	// takeovers between them are at most TakeoverPause apart.
	First, Last int64
}

// TakeoverPause is the time, in milliseconds, after which an instance ID's takeover count is reset if no further
// takeover occurs.
const TakeoverPause = 5 * 60_000

// ManyTakeovers is the threshold at which the takeovers of one instance ID can no longer be explained by a restart,
// even if the process fails to start at first.
const ManyTakeovers = 3

// maxTakeovers limits the number of instance IDs whose takeovers are tracked per group, because a rolling restart
// causes one takeover of every instance ID.
const maxTakeovers = 8

// countTakeovers detects takeovers by comparing a classic group's static members with those in the group's previous
// state.
func (s *Shard) countTakeovers(g *group, before *classicGroup) {
	if before == nil || s.restoring {
		return
	}
	had := make(map[string]string)
	for _, m := range before.members {
		if m.InstanceID != "" {
			had[m.InstanceID] = m.ID
		}
	}
	list := g.takeovers
	for _, m := range g.classic.members {
		if old := had[m.InstanceID]; old != "" && old != m.ID {
			list = addTakeover(list, m.InstanceID, s.cur.Timestamp)
		}
	}
	if len(list) == len(g.takeovers) && slices.Equal(list, g.takeovers) {
		return
	}
	g.takeovers = list
	s.putGroup(g)
}

// addTakeover returns a copy of list that includes a takeover of the instance ID at the given time, in Unix
// milliseconds. It copies the list because frozen groups still reference the original.
func addTakeover(list []Takeovers, instance string, at int64) []Takeovers {
	next := Takeovers{InstanceID: instance, First: at}
	var out []Takeovers
	for _, t := range list {
		switch {
		case at-t.Last > TakeoverPause:
		case t.InstanceID == instance:
			next = t
		default:
			out = append(out, t)
		}
	}
	next.Count, next.Last = next.Count+1, at
	out = append(out, next)
	sorting.StableFunc(out, func(a, b Takeovers) int { return cmp.Compare(b.Count, a.Count) })
	return out[:min(len(out), maxTakeovers)]
}

func appendTakeovers(b []byte, list []Takeovers) []byte {
	b = wire.AppendUvarint(b, uint32(len(list)))
	for _, t := range list {
		b = appendText(b, t.InstanceID)
		b = wire.AppendVarlong(wire.AppendVarlong(wire.AppendVarlong(b, t.Count), t.First), t.Last)
	}
	return b
}

func readTakeovers(r *wire.Reader) (list []Takeovers) {
	for n := r.Uvarint(); n > 0 && r.OK(); n-- {
		list = append(list, Takeovers{readText(r), r.Varlong(), r.Varlong(), r.Varlong()})
	}
	return list
}
