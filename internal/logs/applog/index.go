package applog

import (
	"bytes"
	"encoding/binary"
	"iter"
)

// index finds any of many phrases in a text, and reads only every eighth position to do so. Wherever a phrase occurs, one of those
// positions is among its first eight bytes, so a table of the four bytes at each of them cannot miss it.
type index[T any] struct {
	buckets [1 << indexBits][]indexed[T]
}

type indexed[T any] struct {
	phrase []byte
	gram   uint32
	shift  int
	value  T
}

const (
	stride, gramLength, indexBits = 8, 4, 13
	minPhrase                     = stride + gramLength - 1
)

func bucketOf(gram uint32) uint32 { return gram * 2654435761 >> (32 - indexBits) }

// add panics for a phrase that is shorter than minPhrase.
func (x *index[T]) add(phrase []byte, value T) {
	for shift := range stride {
		gram := binary.LittleEndian.Uint32(phrase[shift:])
		x.buckets[bucketOf(gram)] = append(x.buckets[bucketOf(gram)], indexed[T]{phrase, gram, shift, value})
	}
}

// find yields the end and the value of each phrase in a text.
func (x *index[T]) find(text []byte) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for at := 0; at+gramLength <= len(text); at += stride {
			gram := binary.LittleEndian.Uint32(text[at:])
			bucket := x.buckets[bucketOf(gram)]
			for i := range bucket {
				c := &bucket[i]
				if start := at - c.shift; c.gram == gram && start >= 0 && bytes.HasPrefix(text[start:], c.phrase) && !yield(start+len(c.phrase), c.value) {
					return
				}
			}
		}
	}
}
