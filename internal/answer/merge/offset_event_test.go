package merge

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/web/api"
)

// One sidecar read a whole event. Another is behind, and a third started after its first record was compacted.
func TestOffsetEventsOfDifferentSidecars(t *testing.T) {
	whole := api.OffsetEvent{ID: "0/9", Group: "g", Kind: api.OffsetsOscillating, At: 10, Until: 30, Changes: 3}
	begun := api.OffsetEvent{ID: "0/9", Group: "g", Kind: api.OffsetsRewound, At: 10, Until: 10, Changes: 1}
	fragment := api.OffsetEvent{ID: "0/12", Group: "g", Kind: api.OffsetsRewound, At: 20, Until: 30, Changes: 2}
	otherGroup := api.OffsetEvent{ID: "0/10", Group: "h", Kind: api.OffsetsRewound, At: 10, Until: 10, Changes: 1}
	later := api.OffsetEvent{ID: "0/90", Group: "g", Kind: api.OffsetsRewound, At: 900_000, Until: 900_000, Changes: 1}
	joined := OffsetEvents([]api.OffsetEvent{begun}, []api.OffsetEvent{later, otherGroup, whole}, []api.OffsetEvent{later, fragment})
	require.Equal(t, []api.OffsetEvent{later, otherGroup, whole}, WithoutFragments(joined))
}
