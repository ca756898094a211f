package admin

import (
	"bytes"
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// streamed is a response with one long list whose elements are built one at a time, in reused memory, as they are
// encoded. A large cluster has hundreds of thousands of partitions and tens of thousands of groups, and dashboards
// request all of them every few seconds.
type streamed struct {
	kmsg.Response // the response with an empty list
	// elements yields one response per element, containing only that element. In its encoding, the element starts at
	// byte beforeOne.
	elements         iter.Seq[kmsg.Response]
	count, beforeOne int
	// bytes is the approximate size of all elements, and after is the number of bytes that follow them.
	bytes, after int
	// encoded holds the already encoded elements, or is nil. If it is nil, the elements are encoded and passed to keep,
	// which may also be nil.
	encoded []byte
	keep    func(encoded []byte)
}

// stream wraps response r so that the elements of its list are encoded one at a time. empty is a response of the same
// version with no content, and after is the number of encoded bytes that follow the list.
func stream(r, empty kmsg.Response, after int) *streamed {
	return &streamed{Response: r, beforeOne: len(empty.AppendTo(nil)) - after, after: after}
}

// AppendTo implements kmsg.Response. The bytes before and after the list are taken from the encoding of the response
// with an empty list, and each element from the encoding of a single-element response.
func (s *streamed) AppendTo(b []byte) []byte {
	whole := s.Response.AppendTo(nil)
	before := len(whole) - s.after - len(s.appendCount(nil, 0))
	b = append(b, whole[:before]...)
	b = s.appendCount(b, s.count)
	if room := s.bytes + s.after; cap(b)-len(b) < room {
		b = append(make([]byte, 0, len(b)+room), b...)
	}
	from := len(b)
	if s.encoded != nil {
		b = append(b, s.encoded...)
	} else {
		b = s.appendElements(b)
	}
	if s.keep != nil {
		s.keep(bytes.Clone(b[from:]))
	}
	return append(b, whole[len(whole)-s.after:]...)
}

func (s *streamed) appendElements(b []byte) []byte {
	var scratch []byte
	for one := range s.elements {
		scratch = one.AppendTo(scratch[:0])
		b = append(b, scratch[s.beforeOne:len(scratch)-s.after]...)
	}
	return b
}

// appendCount appends the length of a non-null list.
func (s *streamed) appendCount(b []byte, n int) []byte {
	if s.IsFlexible() {
		return wire.AppendCompactLen(b, n)
	}
	return wire.AppendInt32(b, int32(n))
}
