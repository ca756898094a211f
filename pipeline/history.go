package pipeline

import (
	"iter"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// followHistory adds the changes in delta d to the metadata change history.
func (n *notifier) followHistory(d *delta.Delta) {
	if e := n.history.Follow(d); e != nil {
		n.slice.entries = append(n.slice.entries, e)
	}
}

// note adds changes that are not reflected in a metadata image, such as quorum changes, to the metadata change history.
func (n *notifier) note(at image.Provenance, changes []delta.Change) {
	if e := n.history.Note(at, changes); e != nil {
		n.slice.entries = append(n.slice.entries, e)
	}
}

// storeHistory writes updates to the metadata change history to the store. Dropped entries are removed from the next
// view immediately.
func (n *notifier) storeHistory() {
	n.history.TakeRows(func(place kafka.Offset, row []byte) {
		if row == nil {
			n.viewBuilder.changes.Delete(place)
			n.viewBuilder.changed = true
		}
		if n.Store != nil {
			n.Store.Change(place, row)
		}
	})
}

// publishHistory publishes metadata change history entries that have become durable, skipping any that are no longer
// retained.
func (n *notifier) publishHistory(r *report) {
	for _, e := range r.entries {
		if !n.history.Holds(e) {
			continue
		}
		n.viewBuilder.changes.Set(e.Place(), e)
		n.viewBuilder.changed = true
		if n.OnChange != nil && !r.replayed {
			n.OnChange(e)
		}
	}
}

// restoreHistory loads the stored metadata change history, which ends at image m. If it returns an error, the store has
// stopped persisting.
func (n *notifier) restoreHistory(m *image.MetadataImage) error {
	err := n.Store.LoadChanges(func(rows iter.Seq2[kafka.Offset, []byte]) error { return n.history.Restore(m, rows) })
	for e := range n.history.Entries() {
		n.viewBuilder.changes.Set(e.Place(), e)
	}
	return err
}
