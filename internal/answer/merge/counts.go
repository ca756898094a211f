package merge

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// TotalCounts sums the counts of the instance and its peers. It skips an instance if others own all of its partitions,
// which happens if the status was merged from instances that cannot reach each other.
func TotalCounts(s *api.Status) api.Counts {
	all := append([]api.PeerStatus{s.Peer(*cmp.Or(s.NodeID, new(kafka.NoNode)), "")}, s.Peers...)
	sidecars := make([]authority.Sidecar, len(all))
	for i, p := range all {
		sidecars[i].Broker, sidecars[i].Offset, sidecars[i].Claims = p.Broker, api.OrUnknown(p.MetadataOffset), p.Answers
	}
	total, roles := api.NoCounts(), authority.Decide(sidecars)
	for _, p := range all {
		if !roles.Superseded(p.Broker) {
			addCounts(&total, p.Counts)
		}
	}
	return total
}

func addCounts(c *api.Counts, o api.Counts) {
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
