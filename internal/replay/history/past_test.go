package history

import (
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// rows is an in-memory store for a Past.
type rows map[string][]byte

func (r rows) put(key, value []byte, all bool) {
	if value != nil {
		r[string(key)] = value
		return
	}
	maps.DeleteFunc(r, func(k string, _ []byte) bool {
		return k == string(key) || all && strings.HasPrefix(k, string(key))
	})
}

func (r rows) sorted() iter.Seq2[[]byte, []byte] {
	return func(yield func([]byte, []byte) bool) {
		for _, key := range slices.Sorted(maps.Keys(r)) {
			if !yield([]byte(key), r[key]) {
				return
			}
		}
	}
}

// A restored Past equals the original, however much history was dropped. This holds for both incremental rows and a
// full dump.
func TestPastRoundTrip(t *testing.T) {
	options := PastOptions{Images: 20, Touches: 40, Stored: true}
	for seed := range uint64(50) {
		w := &undoWorld{rng: rand.New(rand.NewPCG(seed, 3)), image: image.Empty()}
		p, taken := NewPast(w.image, options), make(rows)
		for range 100 {
			before := w.image
			d := delta.New(before)
			for i, m := range w.messages() {
				_ = d.ReplayAt(before.Provenance().Offset+kafka.Offset(i)+1, m)
			}
			w.image = d.Apply(image.Provenance{
				Offset: before.Provenance().Offset + 9, Epoch: 1, AppendTime: before.Provenance().AppendTime + 1,
			})
			p.Follow(d)
			p.Follow(d) // as called by a second user of the Past
			p.TakeRows(taken.put)
		}
		requireSamePast(t, p, taken)
		whole := make(rows)
		p.AllRows(whole.put)
		requireSamePast(t, p, whole)
	}
}

func requireSamePast(t *testing.T, p *Past, held rows) {
	again := NewPast(p.image, p.options)
	require.NoError(t, again.Restore(held.sorted()))
	require.Equal(t, since(p.Oldest(), p.changesByImage()), since(p.Oldest(), again.changesByImage()))
	require.Equal(t, p.complete, again.complete)
	require.Len(t, again.images, len(p.images))
	for i, m := range p.images {
		require.Equal(t, m.Provenance(), again.images[i].Provenance())
		require.Equal(t, essence(m), essence(again.images[i]))
	}
}

// since returns only the changes made after image m. Earlier changes are irrelevant, because their effects are never
// queried.
func since(m *image.MetadataImage, changes changesByImage) changesByImage {
	maps.DeleteFunc(changes, func(offset kafka.Offset, _ *pastChange) bool { return offset <= m.Provenance().Offset })
	return changes
}

// An older kraftside version keyed each record of a full dump by the record's own offset. Such records are attributed
// to the image that contains them.
func TestPastFromOlderVersion(t *testing.T) {
	d := delta.New(image.Empty())
	for i, m := range []record.Message{&record.TopicRecord{Name: "t", TopicID: kafka.UUID{1}}, &record.PartitionRecord{TopicID: kafka.UUID{1}, Replicas: []int32{1}, Isr: []int32{1}}} {
		require.NoError(t, d.ReplayAt(kafka.Offset(i), m))
	}
	p := NewPast(d.Base(), PastOptions{Images: 10, Touches: 10, Stored: true})
	m := d.Apply(image.Provenance{Offset: 1, Epoch: 1, AppendTime: 5})
	p.Follow(d)
	held := make(rows)
	p.TakeRows(held.put)

	var both pastChange
	require.NoError(t, rowvalue.Decode(held[string(changeKey(1))], &both))
	first := pastChange{Time: both.Time, Touches: both.Touches, Sources: both.Sources[:1]}
	both.Touches, both.Sources = nil, both.Sources[1:]
	held[string(changeKey(0))], held[string(changeKey(1))] = rowvalue.Encode(&first), rowvalue.Encode(&both)

	again := NewPast(m, p.options)
	require.NoError(t, again.Restore(held.sorted()))
	require.Equal(t, p.Sources("t"), again.Sources("t"))
}
