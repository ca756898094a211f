package imagediff

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/metadatalog"
)

// quorum compares the voter sets and kraft.version, provided that both logs record their voters.
func quorum(a, b *metadatalog.VoterSet) (changes []Change) {
	if len(a.Voters) == 0 || len(b.Voters) == 0 {
		return nil
	}
	if a.KRaftVersion != b.KRaftVersion {
		changes = append(changes, Change{
			Part: Features, Action: Changed, Name: "kraft.version", Before: a.KRaftVersion, After: b.KRaftVersion,
			Summary: fmt.Sprintf("kraft.version %d -> %d", a.KRaftVersion, b.KRaftVersion),
		})
	}
	before, after := a.IDs(), b.IDs()
	for _, id := range after {
		if !slices.Contains(before, id) {
			changes = append(changes, Change{Part: Voters, Action: Added, Node: &id, After: id,
				Summary: fmt.Sprintf("controller %d became a voter", id)})
		}
	}
	for _, id := range before {
		if !slices.Contains(after, id) {
			changes = append(changes, Change{Part: Voters, Action: Removed, Node: &id, Before: id,
				Summary: fmt.Sprintf("controller %d is no longer a voter", id)})
		}
	}
	return changes
}
