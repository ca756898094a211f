package image

import (
	"iter"
	"sync"

	"github.com/tidwall/btree"
)

// table is a sorted, copy-on-write set whose versions share unchanged nodes. The zero value is not usable; call
// newTable.
//
// A table that belongs to an image is read-only. A builder works on a copy, which duplicates no nodes until it is
// modified.
type table[T any] struct {
	tree tree[T]
}

// tree hides btree.BTreeG behind an interface. If importers could see the generic type, all of its code would be
// compiled again in every package that imports this one.
type tree[T any] interface {
	Len() int
	Get(key T) (T, bool)
	Set(item T) (T, bool)
	Delete(key T) (T, bool)
	Scan(yield func(T) bool)
	Ascend(from T, yield func(T) bool)
	fork() tree[T]
}

type cowTree[T any] struct{ *btree.BTreeG[T] }

// forkMu serializes table copies, because btree's Copy writes to the original tree to mark its nodes as shared.
// Predictions and the loader can build on the same published image concurrently. Readers do not access that state and
// need no lock.
var forkMu sync.Mutex

func (s cowTree[T]) fork() tree[T] {
	forkMu.Lock()
	defer forkMu.Unlock()
	return cowTree[T]{s.Copy()}
}

func newTable[T any](less func(a, b T) bool) table[T] {
	return table[T]{cowTree[T]{btree.NewBTreeGOptions(less, btree.Options{NoLocks: true, Degree: 16})}}
}

// newBoxedTable is like newTable, for items that are few or rarely looked up. It allocates each item and each key, so that all such
// tables share the code of one tree of pointers. A tree of its own adds about 50 kB to the sidecar's binary.
func newBoxedTable[T any](less func(a, b T) bool) table[T] {
	return table[T]{boxedTree[T]{newTable(func(a, b *T) bool { return less(*a, *b) }).tree}}
}

type boxedTree[T any] struct{ boxes tree[*T] }

func unboxed[T any](box *T, exists bool) (item T, _ bool) {
	if exists {
		item = *box
	}
	return item, exists
}

func (b boxedTree[T]) Len() int               { return b.boxes.Len() }
func (b boxedTree[T]) Get(key T) (T, bool)    { return unboxed(b.boxes.Get(&key)) }
func (b boxedTree[T]) Set(item T) (T, bool)   { return unboxed(b.boxes.Set(&item)) }
func (b boxedTree[T]) Delete(key T) (T, bool) { return unboxed(b.boxes.Delete(&key)) }
func (b boxedTree[T]) fork() tree[T]          { return boxedTree[T]{b.boxes.fork()} }

func (b boxedTree[T]) Scan(yield func(T) bool) {
	b.boxes.Scan(func(box *T) bool { return yield(*box) })
}

func (b boxedTree[T]) Ascend(from T, yield func(T) bool) {
	b.boxes.Ascend(&from, func(box *T) bool { return yield(*box) })
}

// copy returns a table that can be modified without affecting t.
func (t table[T]) copy() table[T] { return table[T]{t.tree.fork()} }

func (t table[T]) len() int { return t.tree.Len() }

func (t table[T]) get(key T) (T, bool) { return t.tree.Get(key) }

func (t table[T]) set(item T) { t.tree.Set(item) }

func (t table[T]) delete(key T) bool {
	_, existed := t.tree.Delete(key)
	return existed
}

// all yields the items in order.
func (t table[T]) all() iter.Seq[T] {
	return func(yield func(T) bool) { t.tree.Scan(yield) }
}

// from yields the table's items in order, starting at key.
func (t table[T]) from(key T) iter.Seq[T] {
	return func(yield func(T) bool) { t.tree.Ascend(key, yield) }
}

// equal compares two tables item by item.
func (t table[T]) equal(u table[T], same func(a, b T) bool) bool {
	if t.len() != u.len() {
		return false
	}
	if t.tree == u.tree {
		return true
	}
	next, stop := iter.Pull(u.all())
	defer stop()
	for a := range t.all() {
		if b, ok := next(); !ok || !same(a, b) {
			return false
		}
	}
	return true
}
