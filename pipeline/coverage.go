package pipeline

import (
	"fmt"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// horizonsModel is the name of the store row that holds the horizons.
const horizonsModel = "horizons"

// horizons holds the times, in Unix milliseconds, before which the history may be incomplete. See
// rebalance.Explainer.Horizon, history.Log.Horizon and history.Log.Skipped.
type horizons struct {
	Rebalances int64 `cbor:"Rebalances"`
	Changes    int64 `cbor:"Changes"`
	Skipped    int64 `cbor:"Skipped"`
	// Watched is View.WatchedSince.
	Watched int64 `cbor:"Watched,omitempty"`
}

func (s *state) horizons() horizons {
	h := horizons{Rebalances: s.explainer.Horizon, Changes: s.notifier.history.Horizon, Skipped: s.notifier.history.Skipped}
	if s.storedHorizons != nil {
		h.Watched = s.storedHorizons.Watched
	}
	if h.Watched == 0 && s.Watches && s.startedEmpty {
		h.Watched = milliseconds(s.started)
	}
	return h
}

// storeHorizons writes the horizons if they have changed. A store that has metadata always has this row, which
// distinguishes it from the store of an earlier release.
func (s *state) storeHorizons() {
	h := s.horizons()
	if s.storedHorizons != nil && *s.storedHorizons == h || s.metadata.loader.Image().Provenance().Offset < 0 {
		return
	}
	s.storedHorizons, s.viewBuilder.changed = new(h), true
	if s.Store != nil {
		s.Store.Model(horizonsModel, rowvalue.Encode(s.storedHorizons))
	}
}

// restoreHorizons loads the stored horizons. m is the stored image, and the rest of the history must have been
// restored. Earlier releases did not record what they dropped, so their history is complete from its oldest entry.
func (s *state) restoreHorizons(model map[string][]byte, m *image.MetadataImage) error {
	var h horizons
	if row, ok := model[horizonsModel]; ok {
		if err := rowvalue.Decode(row, &h); err != nil {
			return fmt.Errorf("restore the history horizons: %w: %w", errBadModel, err)
		}
		s.storedHorizons = &h
	} else if at := m.Provenance(); at.Offset >= 0 {
		h = horizons{Rebalances: at.AppendTime, Changes: at.AppendTime}
		for e := range s.notifier.history.Entries() {
			if h.Changes = min(h.Changes, e.Time); e.Snapshot {
				h.Skipped = e.Time
			}
		}
		for number := range s.followed.logs {
			for r := range s.explainer.Rebalances(number) {
				h.Rebalances = min(h.Rebalances, r.StartedAt)
			}
		}
	}
	s.explainer.Horizon = max(s.explainer.Horizon, h.Rebalances)
	s.notifier.history.Horizon, s.notifier.history.Skipped = h.Changes, h.Skipped
	return nil
}
