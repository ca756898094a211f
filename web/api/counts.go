package api

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// Counts tallies the groups that a sidecar is responsible for. Zero counts are omitted from the maps.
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
	c := NoCounts()
	for g := range v.GroupsFrom("") {
		if v.Answers(g) {
			c.Groups++
			c.Types[g.Type.String()]++
			c.States[string(g.CurrentState())]++
			c.Verdicts[g.Answer.Verdict]++
		}
	}
	return c
}

// NoCounts returns the counts of a sidecar without groups.
func NoCounts() Counts {
	return Counts{Types: make(map[string]int), States: make(map[string]int), Verdicts: make(map[topichash.Verdict]int)}
}

// TotalCounts sums the counts of the sidecar and its peers. It skips a sidecar if others own all of its partitions,
// which happens if the status was merged from sidecars that cannot reach each other.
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
