package pipeline

import (
	"cmp"

	"github.com/tidwall/btree"
)

// sorted is an ordered map. It hides btree.Map behind an interface, because if importers could see the generic type,
// its code would be compiled again in every package that imports this one.
type sorted[K cmp.Ordered, V any] interface {
	Len() int
	Get(key K) (V, bool)
	Set(key K, value V) (V, bool)
	Delete(key K) (V, bool)
	Scan(yield func(K, V) bool)
	Ascend(from K, yield func(K, V) bool)
	Descend(from K, yield func(K, V) bool)
	// fork returns a copy-on-write clone.
	fork() sorted[K, V]
}

type sharing[K cmp.Ordered, V any] struct{ *btree.Map[K, V] }

func (s sharing[K, V]) fork() sorted[K, V] { return sharing[K, V]{s.Copy()} }

func newSorted[K cmp.Ordered, V any]() sorted[K, V] { return sharing[K, V]{&btree.Map[K, V]{}} }
