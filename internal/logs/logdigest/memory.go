package logdigest

import (
	"math"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// memory is the stored form of a table with one source. It has no text from the log.
type memory struct {
	// Since is the time from which Templates is complete.
	Since     int64            `cbor:"1,keyasint"`
	Templates []storedTemplate `cbor:"2,keyasint"`
}

type storedTemplate struct {
	_        struct{} `cbor:",toarray"`
	Hash     uint64
	Family   uint64
	Words    Words
	IsVaried bool
	// Runs holds the first time, the last time and the count of the occurrences before the latest run, if there are any, and of that run.
	Runs [][3]int64
}

// Save encodes the templates of a table with one source, whose log has been followed since a time.
func (table *Table[T]) Save(since, now int64) []byte {
	m := memory{Since: since}
	if table.HasForgotten() {
		m.Since = now
	}
	for _, t := range table.Templates() {
		run, _ := t.Bursts.Run()
		var before Burst
		for _, b := range t.Bursts.All() {
			if b.First < run.First {
				before.Merge(b)
			}
		}
		stored := storedTemplate{Hash: t.Hash, Family: t.Family, Words: t.Words, IsVaried: t.IsVaried}
		for _, b := range []Burst{before, run} {
			if b.Count > 0 {
				stored.Runs = append(stored.Runs, [3]int64{b.First, b.Last, b.Count})
			}
		}
		m.Templates = append(m.Templates, stored)
	}
	return rowvalue.Encode(m)
}

// Restore adds saved templates, and returns since when they are complete. It returns 0 if the row is invalid. An entry that is read
// again, before or afterward, counts only once.
func (table *Table[T]) Restore(row []byte, clock Clock) (since int64) {
	var m memory
	if rowvalue.Decode(row, &m) != nil {
		return 0
	}
	for i, stored := range m.Templates {
		t, reread := table.templates[Key{clock, stored.Hash}], int64(math.MaxInt64)
		if t == nil {
			t = &Template[T]{Key: Key{clock, stored.Hash}, Likeness: Likeness{stored.Family, stored.Words, stored.IsVaried}, LastUse: -int64(i)}
		} else {
			reread = t.Bursts.All()[0].First
		}
		for _, run := range stored.Runs {
			b := Burst{Span{run[0], run[1]}, run[2]}
			if isValid := 0 < b.First && b.First <= b.Last && b.Count > 0; isValid && b.First < reread {
				t.Bursts.insert(b.before(reread))
				t.countedUntil = min(b.Last, reread)
			}
		}
		if t.countedUntil > 0 && table.templates[t.Key] == nil {
			table.insert(t)
		}
	}
	return m.Since
}

// before estimates the part of a burst that precedes a time after its start.
func (b Burst) before(at int64) Burst {
	if b.Last < at {
		return b
	}
	share := float64(at-b.First) / float64(b.Last-b.First+1)
	return Burst{Span{b.First, at - 1}, max(1, int64(share*float64(b.Count)))}
}
