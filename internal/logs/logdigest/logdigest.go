// Package logdigest reduces the entries of any log to templates with counts over time, in bounded memory, and ranks them as evidence about
// a problem. It knows no program's messages. Times are Unix milliseconds.
//
// A Table counts the entries as they are read. Its templates become the Rows of a Digest, which a sidecar can send to its peers. Rank then
// compares the digests of several processes with the onset of a problem.
package logdigest

import (
	"cmp"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
)

const (
	second = 1000
	minute = 60 * second
)

// Clock identifies the entries of one process whose times can be compared with each other.
type Clock struct {
	// Source is a number that the reader gives to the process.
	Source int
	Form   logline.Form
	// IsBound is set if the entries have no timestamps, so that their times are only lower bounds.
	IsBound bool
}

// Key identifies the entries of one process that differ only in their values.
type Key struct {
	Clock
	// Hash covers the words, the level, the class of the root exception, and the leader. It is the same in all processes.
	Hash uint64
}

// Template summarizes the entries with a key. Its reader can keep more about them in Extra.
type Template[T any] struct {
	Key
	Likeness
	Level logline.Level
	// Leader is as in logentry.Entry.
	Leader kafka.NodeID
	// IsCrash is set if an entry has ended its process.
	IsCrash bool
	// Line, Root and Logger are from the latest entry. Line is nil once the template has been evicted, and until a restored one recurs.
	Line, Root, Logger []byte
	Bursts             Bursts
	// LastUse orders all templates by their latest entry.
	LastUse int64
	Extra   T

	surge surge
	// countedUntil is the time of the last entry that a restored template has counted.
	countedUntil int64
	cost         int
}

// Likeness relates the templates that may differ only by a name, which looks like a word.
type Likeness struct {
	Family uint64
	Words  Words
	// IsVaried is set if the template has replaced several that resembled it.
	IsVaried bool
}

// Table holds the templates of any number of processes. The zero value is empty. It is not safe for concurrent use.
type Table[T any] struct {
	// Vary, if set, is called when a template replaces others.
	Vary func(*Template[T])

	templates map[Key]*Template[T]
	families  map[Key][]*Template[T]
	// forgotten is a Bloom filter of the evicted templates, which must not be called new when they return. It is nil if there are none.
	forgotten []uint64
	// size estimates the memory in use, in bytes.
	size  int
	uses  int64
	shape shape
}

const (
	// These are in bytes.
	maxSize, templateCost = 2 << 20, 800
	forgottenBits         = 1 << 22
	// maxSiblings is the number of similar templates from which their differences count as values. maxFamily limits the search for them.
	maxSiblings, maxFamily = 4, 32
)

// Add counts an entry that has ended. It returns nil if the entry has neither a word nor a number.
func (table *Table[T]) Add(e *logentry.Entry, clock Clock, at int64) *Template[T] {
	if table.size > maxSize {
		table.forgetRare()
	}
	if table.shape.scan(e.Text()); table.shape.wordCount == 0 && len(table.shape.numbers) == 0 {
		return nil
	}
	leader := e.Leader()
	kind := mix(uint64(e.Level)+1, uint64(leader))
	if logentry.IsExceptionLine(e.Root) {
		kind = mix(kind, xxh3.Hash(logentry.LeadingName(e.Root)))
	}
	key := Key{clock, mix(table.shape.hash, kind)}
	t := table.templates[key]
	if t == nil {
		t = table.templateFor(key, Likeness{Family: mix(table.shape.outline, kind), Words: table.shape.words})
	}
	table.uses++
	t.Level, t.Leader, t.IsCrash, t.LastUse = e.Level, leader, t.IsCrash || e.IsCrash, table.uses
	if isCutOff := len(e.Root) == 0 && len(t.Root) > 0; !isCutOff {
		t.Line, t.Root, t.Logger = table.Keep(t, t.Line, e.Text()), table.Keep(t, t.Root, e.Root), table.Keep(t, t.Logger, e.Logger)
	}
	if t.countedUntil == 0 || at > t.countedUntil {
		t.Bursts.addOften(at)
		t.surge.add(at)
	}
	return t
}

// Numbers returns the numbers in the entry that was added last.
func (table *Table[T]) Numbers() []Number { return table.shape.numbers }

// Charge accounts for the bytes that a template has gained.
func (table *Table[T]) Charge(t *Template[T], bytes int) {
	t.cost += bytes
	table.size += bytes
}

// Keep replaces one of a template's texts.
func (table *Table[T]) Keep(t *Template[T], dst, text []byte) []byte {
	kept := logentry.Keep(dst, text)
	table.Charge(t, cap(kept)-cap(dst))
	return kept
}

// Templates returns all templates, the most recently used first.
func (table *Table[T]) Templates() []*Template[T] {
	return slices.SortedFunc(maps.Values(table.templates), func(a, b *Template[T]) int { return cmp.Compare(b.LastUse, a.LastUse) })
}

// templateFor returns a varied template that the current shape fits, or else a new one.
func (table *Table[T]) templateFor(key Key, likeness Likeness) *Template[T] {
	var siblings []*Template[T]
	for _, t := range table.families[Key{key.Clock, likeness.Family}] {
		if !t.Words.Resemble(&likeness.Words) {
			continue
		}
		if t.IsVaried {
			return t
		}
		siblings = append(siblings, t)
	}
	if len(siblings) >= maxSiblings {
		return table.unite(siblings)
	}
	t := &Template[T]{Key: key, Likeness: likeness}
	table.insert(t)
	return t
}

func (table *Table[T]) insert(t *Template[T]) {
	if table.templates == nil {
		table.templates, table.families = make(map[Key]*Template[T]), make(map[Key][]*Template[T])
	}
	table.Charge(t, templateCost)
	table.templates[t.Key] = t
	family := Key{t.Clock, t.Family}
	members := table.families[family]
	if len(members) == maxFamily {
		members = slices.Delete(members, maxFamily/2, maxFamily/2+1)
	}
	table.families[family] = append(members, t)
}

// unite replaces similar templates with the first of them.
func (table *Table[T]) unite(siblings []*Template[T]) *Template[T] {
	first := siblings[0]
	first.IsVaried, first.Words = true, table.shape.words // all of them resemble these words, but perhaps not each other
	for _, t := range siblings[1:] {
		for _, b := range t.Bursts.All() {
			first.Bursts.insert(b)
		}
		table.remove(t)
	}
	if table.Vary != nil {
		table.Vary(first)
	}
	return first
}

func (table *Table[T]) remove(t *Template[T]) {
	delete(table.templates, t.Key)
	table.size -= t.cost
	*t = Template[T]{Key: t.Key, Likeness: t.Likeness} // its reader may still refer to it
	family := Key{t.Clock, t.Family}
	table.families[family] = slices.DeleteFunc(table.families[family], func(other *Template[T]) bool { return other == t })
	if len(table.families[family]) == 0 {
		delete(table.families, family)
	}
}

// forgetRare frees half of the memory. Routine templates that have not repeated go first, and then those that were not used for longest.
func (table *Table[T]) forgetRare() {
	if table.forgotten == nil {
		table.forgotten = make([]uint64, forgottenBits/64)
	}
	var rare, others []*Template[T]
	for _, t := range slices.Backward(table.Templates()) {
		if isFirst := t.LastUse == 1; t.Bursts.Total() > 1 || t.Level >= logline.Error || isFirst {
			others = append(others, t)
		} else {
			rare = append(rare, t)
		}
	}
	for _, t := range append(rare, others...) {
		if table.size <= maxSize/2 {
			return
		}
		table.remove(t)
		for _, bit := range forgottenBitsOf(t.Hash) {
			table.forgotten[bit/64] |= 1 << (bit % 64)
		}
	}
}

func forgottenBitsOf(hash uint64) [2]uint64 {
	return [2]uint64{hash % forgottenBits, (hash >> 32) % forgottenBits}
}

// HasForgotten reports whether any template has been evicted.
func (table *Table[T]) HasForgotten() bool { return table.forgotten != nil }

// MayHaveForgotten reports whether a template with a hash may have been evicted.
func (table *Table[T]) MayHaveForgotten(hash uint64) bool {
	for _, bit := range forgottenBitsOf(hash) {
		if table.forgotten == nil || table.forgotten[bit/64]&(1<<(bit%64)) == 0 {
			return false
		}
	}
	return true
}
