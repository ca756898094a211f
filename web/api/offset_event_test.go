package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// One sidecar read a whole event. Another is behind, and a third started after its first record was compacted.
func TestOffsetEventsOfDifferentSidecars(t *testing.T) {
	whole := OffsetEvent{ID: "0/9", Group: "g", Kind: eventOscillating, At: 10, Until: 30, Changes: 3}
	begun := OffsetEvent{ID: "0/9", Group: "g", Kind: eventRewound, At: 10, Until: 10, Changes: 1}
	fragment := OffsetEvent{ID: "0/12", Group: "g", Kind: eventRewound, At: 20, Until: 30, Changes: 2}
	otherGroup := OffsetEvent{ID: "0/10", Group: "h", Kind: eventRewound, At: 10, Until: 10, Changes: 1}
	later := OffsetEvent{ID: "0/90", Group: "g", Kind: eventRewound, At: 900_000, Until: 900_000, Changes: 1}
	joined := JoinOffsetEvents([]OffsetEvent{begun}, []OffsetEvent{later, otherGroup, whole}, []OffsetEvent{later, fragment})
	require.Equal(t, []OffsetEvent{later, otherGroup, whole}, WithoutFragments(joined))
}
