package api

import (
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
	c := emptyCounts()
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

func emptyCounts() Counts {
	return Counts{Types: make(map[string]int), States: make(map[string]int), Verdicts: make(map[topichash.Verdict]int)}
}

// TotalCounts sums the counts of the sidecar and its peers.
func (s *Status) TotalCounts() Counts {
	total := emptyCounts()
	total.add(s.Groups.Counts)
	for i := range s.Peers {
		total.add(s.Peers[i].Counts)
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
