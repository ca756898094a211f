package merge

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// CompareOffsetEvents is the sort order of offset event lists, which is newest first.
func CompareOffsetEvents(a, b *api.OffsetEvent) int {
	// Comparing lengths first orders the record offsets of one partition numerically.
	return cmp.Or(cmp.Compare(b.At, a.At), len(b.ID)-len(a.ID), cmp.Compare(b.ID, a.ID))
}

// NewerOffsetEvent is CompareOffsetEvents for values.
func NewerOffsetEvent(a, b api.OffsetEvent) int { return CompareOffsetEvents(&a, &b) }

// OffsetEvents merges the offset events of several instances, newest first. It keeps the most informative version of
// each event.
func OffsetEvents(lists ...[]api.OffsetEvent) []api.OffsetEvent {
	byID := make(map[string]api.OffsetEvent)
	for _, e := range slices.Concat(lists...) {
		old, ok := byID[e.ID]
		isBetter := e.Changes > old.Changes || e.Changes == old.Changes && old.RebalanceID == nil
		if !ok || isBetter {
			byID[e.ID] = e
		}
	}
	return api.OrEmpty(sorting.Collect(maps.Values(byID), NewerOffsetEvent))
}

// WithoutFragments removes the events that are only the later part of another event in the list, which must be ordered
// newest first. An instance reports such a fragment, under another ID, if the event's first records had been compacted
// before the instance read them.
func WithoutFragments(events []api.OffsetEvent) []api.OffsetEvent {
	type series struct {
		group, kind string
		epoch       int32
	}
	kept, previous := []api.OffsetEvent{}, make(map[series]api.OffsetEvent)
	for _, e := range slices.Backward(events) {
		key := series{e.Group, e.Kind, e.Epoch}
		if e.Kind == api.OffsetsOscillating {
			key.kind = api.OffsetsRewound // a fragment may have too few rewinds to oscillate
		}
		if whole, ok := previous[key]; !ok || e.At > whole.Until {
			kept, previous[key] = append(kept, e), e
		}
	}
	slices.Reverse(kept)
	return kept
}
