package pipeline

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// skippedModel is the name of the store row that lists the skipped metadata record types. The stored image also lacks
// the records of those types, so the list must survive a restart.
const skippedModel = "skipped-types"

// maxSkippedTypes bounds the list of skipped metadata record types. Kafka has about 30 types, and the consequences are
// the same however many are listed.
const maxSkippedTypes = 64

// skippedTypes tracks the unknown metadata record types that were skipped under the loader.SkipUnknownTypes policy.
// Both lists are sorted in ascending order.
type skippedTypes struct {
	published []record.Type // missing from the current image; shared with views
	pending   []record.Type // missing from the batch, transaction or snapshot being replayed
}

func withType(list []record.Type, t record.Type) []record.Type {
	if i, found := slices.BinarySearch(list, t); !found && len(list) < maxSkippedTypes {
		return slices.Insert(slices.Clone(list), i, t)
	}
	return list
}

func (s *state) noteSkippedType(e *loader.ReplayError) {
	if unknown, ok := errors.AsType[*record.DecodeError](e); ok && s.Unknown == loader.SkipUnknownTypes && !e.Foreign {
		s.metadata.skipped.pending = withType(s.metadata.skipped.pending, unknown.Type)
	}
}

// publishSkippedTypes adds the newly skipped record types to the published list when a new image is published. If
// snapshot is true, the image was replaced by a snapshot, so the list is replaced too.
func (s *state) publishSkippedTypes(snapshot bool) {
	k := &s.metadata.skipped
	before := k.published
	if snapshot {
		k.published = nil
	}
	for _, t := range k.pending {
		k.published = withType(k.published, t)
	}
	k.pending = nil
	if s.Store != nil && !slices.Equal(before, k.published) {
		s.Store.Model(skippedModel, k.row())
	}
}

type skippedRow struct {
	Types []record.Type `cbor:"Types"`
}

// row returns the store row that lists the skipped record types, or nil if nothing was skipped.
func (k *skippedTypes) row() []byte {
	if len(k.published) == 0 {
		return nil
	}
	return rowvalue.Encode(&skippedRow{k.published})
}

func (s *state) restoreSkippedTypes(model map[string][]byte) error {
	encoded, stored := model[skippedModel]
	if !stored {
		return nil
	}
	var row skippedRow
	if err := rowvalue.Decode(encoded, &row); err != nil {
		return fmt.Errorf("restore the skipped record types: %w: %w", errBadModel, err)
	}
	s.metadata.skipped.published = row.Types
	return nil
}
