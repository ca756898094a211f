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
	Set(key K, value V)
	Delete(key K)
	Scan(yield func(K, V) bool)
	Ascend(from K, yield func(K, V) bool)
	Descend(from K, yield func(K, V) bool)
	// fork returns a copy-on-write clone.
	fork() sorted[K, V]
}

// sharing stores its values as any, because each further instantiation of btree.Map adds 50 kB to the sidecar's binary.
type sharing[K cmp.Ordered, V any] struct{ tree *btree.Map[K, any] }

func newSorted[K cmp.Ordered, V any]() sorted[K, V] { return sharing[K, V]{new(btree.Map[K, any])} }

func (s sharing[K, V]) Len() int { return s.tree.Len() }

func (s sharing[K, V]) Get(key K) (V, bool) {
	stored, _ := s.tree.Get(key)
	value, exists := stored.(V)
	return value, exists
}

func (s sharing[K, V]) Set(key K, value V) { s.tree.Set(key, value) }

func (s sharing[K, V]) Delete(key K) { s.tree.Delete(key) }

func (s sharing[K, V]) Scan(yield func(K, V) bool) { s.tree.Scan(typed(yield)) }

func (s sharing[K, V]) Ascend(from K, yield func(K, V) bool) { s.tree.Ascend(from, typed(yield)) }

func (s sharing[K, V]) Descend(from K, yield func(K, V) bool) { s.tree.Descend(from, typed(yield)) }

func (s sharing[K, V]) fork() sorted[K, V] { return sharing[K, V]{s.tree.Copy()} }

func typed[K, V any](yield func(K, V) bool) func(K, any) bool {
	return func(key K, value any) bool { return yield(key, value.(V)) }
}
