package pipeline

import (
	"errors"
	"math"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/store"
)

// reader is a test fixture with a notifier and a store. It records what the notifier publishes.
type reader struct {
	*notifier
	image     *image.MetadataImage
	published []kafka.Offset // offsets of the published changes
	states    []*rebalance.Rebalance
}

func newReader(t *testing.T) *reader {
	st, _ := openStore(t, vfs.NewMem())
	t.Cleanup(func() { require.NoError(t, st.Close()) })
	r := &reader{image: image.Empty()}
	r.notifier = newNotifier(&Options{
		Store:       st,
		OnChange:    func(e *history.Entry) { r.published = append(r.published, e.Offset) },
		OnRebalance: func(state *rebalance.Rebalance) { r.states = append(r.states, state) },
	}, rebalance.New(r.image, rebalance.Options{}), newViewBuilder())
	return r
}

// change applies one metadata record as its own unit of work, and returns the record's offset.
func (r *reader) change(t *testing.T, line string) kafka.Offset {
	next, d := imageOf(t, r.image, 1, line)
	r.image = next
	r.followHistory(d)
	r.endSlice()
	r.publishDurable()
	return next.Provenance().Offset
}

// Updates are published in order, once they are durable.
func TestNotifierWaitsForTheStore(t *testing.T) {
	r := newReader(t)
	state := &rebalance.Rebalance{Group: "g"}
	r.slice.states = append(r.slice.states, state)
	first := r.change(t, topic(1, "orders"))
	second := r.change(t, topic(2, "payments"))
	require.Empty(t, r.published)
	require.Empty(t, r.states)
	require.Zero(t, r.viewBuilder.changes.Len())

	require.NoError(t, r.Store.Flush())
	require.Empty(t, r.published, "the notifier has not checked the store yet")
	r.publishDurable()
	require.Equal(t, []kafka.Offset{first, second}, r.published)
	require.Equal(t, []*rebalance.Rebalance{state}, r.states)
	require.Equal(t, 2, r.viewBuilder.changes.Len())
	require.Empty(t, r.unpublished)
}

// While the store is not persisting, updates are published immediately.
func TestNotifierWithStoppedStore(t *testing.T) {
	r := newReader(t)
	first := r.change(t, topic(1, "orders"))
	require.Empty(t, r.published)
	require.ErrorIs(t, r.Store.Condemn(errors.New("no row")), store.ErrDamaged)
	second := r.change(t, topic(2, "payments"))
	require.Equal(t, []kafka.Offset{first, second}, r.published)
}

// An entry that is dropped before it becomes durable is never published. A published entry that is dropped disappears
// from the very next view.
func TestNotifierSkipsDroppedEntries(t *testing.T) {
	r := newReader(t)
	r.change(t, topic(1, "orders"))
	require.NoError(t, r.Store.Flush())
	r.publishDurable()
	require.Len(t, r.published, 1)
	r.change(t, topic(2, "payments"))
	r.history.Expire(math.MaxInt64)
	r.viewBuilder.changed = false
	r.endSlice()
	require.True(t, r.viewBuilder.changed)
	require.Zero(t, r.viewBuilder.changes.Len())
	require.NoError(t, r.Store.Flush())
	r.publishDurable()
	require.Len(t, r.published, 1)
}
