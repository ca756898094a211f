package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// Counts tallies the groups that an instance is responsible for. Zero counts are omitted from the maps.
type Counts struct {
	// Groups is the total number of groups.
	Groups int `json:"groups"`
	// Types is the number of groups by type.
	Types map[string]int `json:"types"`
	// States is the number of groups by state.
	States map[string]int `json:"states"`
	// Verdicts is the number of groups by verdict.
	Verdicts map[topichash.Verdict]int `json:"verdicts"`
}

// NewCounts counts the groups that v is responsible for.
func NewCounts(v *pipeline.View) Counts {
	// Groups have few combinations of these values, so a search is faster than three map updates per group.
	type combination struct {
		groupType groups.Type
		state     groups.State
		verdict   topichash.Verdict
	}
	var seen []combination
	var numGroups []int // for each of seen
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		its := combination{g.Type, g.CurrentState(), g.Answer.Verdict}
		if i := slices.Index(seen, its); i >= 0 {
			numGroups[i]++
		} else {
			seen, numGroups = append(seen, its), append(numGroups, 1)
		}
	}
	c := NoCounts()
	for i, n := range numGroups {
		c.Groups += n
		c.Types[seen[i].groupType.String()] += n
		c.States[string(seen[i].state)] += n
		c.Verdicts[seen[i].verdict] += n
	}
	return c
}

// NoCounts returns the counts of an instance without groups.
func NoCounts() Counts {
	return Counts{Types: make(map[string]int), States: make(map[string]int), Verdicts: make(map[topichash.Verdict]int)}
}

// TotalCounts sums the counts of the instance and its peers. It skips an instance if others own all of its partitions,
// which happens if the status was merged from instances that cannot reach each other.
func (s *Status) TotalCounts() Counts {
	all := append([]PeerStatus{s.Peer(*cmp.Or(s.NodeID, new(kafka.NoNode)), "")}, s.Peers...)
	sidecars := make([]authority.Sidecar, len(all))
	for i, p := range all {
		sidecars[i].Broker, sidecars[i].Offset, sidecars[i].Claims = p.Broker, orUnknown(p.MetadataOffset), p.Answers
	}
	total, roles := NoCounts(), authority.Decide(sidecars)
	for _, p := range all {
		if !roles.Superseded(p.Broker) {
			total.add(p.Counts)
		}
	}
	return total
}

func (c *Counts) add(o Counts) {
	c.Groups += o.Groups
	addTo(c.Types, o.Types)
	addTo(c.States, o.States)
	addTo(c.Verdicts, o.Verdicts)
}

func addTo[K comparable](to, counts map[K]int) {
	for what, n := range counts {
		to[what] += n
	}
}
