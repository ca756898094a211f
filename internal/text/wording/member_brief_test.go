package wording

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// Comparing neighbors in sort order gives the same names as comparing every pair of members.
func TestMembersInBriefMatchesAllPairs(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	pick := func(list ...string) string { return list[rng.IntN(len(list))] }
	for range 2000 {
		members := make([]GroupMember, rng.IntN(8))
		byID := make(map[string]GroupMember) // a member may be listed twice, but no two members share an ID
		for i := range members {
			id := pick("", "app-") + pick("000000", "0000001") + pick("", "a", "ab", "b")
			if _, exists := byID[id]; !exists {
				byID[id] = GroupMember{ID: id, ClientID: pick("", "app"), InstanceID: pick("", "", "static"), Host: pick("/a", "/b")}
			}
			members[i] = byID[id]
		}
		names := MembersInBrief(members...)
		for i, m := range members {
			idLength := 0
			for _, other := range members {
				if other.ID != m.ID && other.Key() == m.Key() {
					idLength = max(idLength, shortIDLength, commonPrefixLength(m.uniqueID(), other.uniqueID())+1)
				}
			}
			require.Equal(t, m.brief(idLength), names[i], "%v", members)
		}
	}
}
