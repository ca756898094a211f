package display

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"iter"
)

// PrintList prints an object that has the list of items under key, followed by the fields of rest, which must have at
// least one field. For JSON and YAML, it streams one item at a time, because an encoded topic list is 20 times the size
// of the metadata image.
func PrintList[T any](ctx context.Context, o *Output, key string, items iter.Seq[T], rest any, text func(*Text)) error {
	f, ok := listForms[o.Format]
	if !ok {
		return o.Print(nil, text)
	}
	w, empty := bufio.NewWriterSize(o.Out, 64<<10), true
	var b []byte
	var err error
	for item := range items {
		if b, err = o.appendEncoded(b[:0], map[string][]T{key: {item}}); err != nil {
			return err
		}
		alone := bytes.TrimSuffix(b, []byte(f.endList+f.endObject))
		if !empty {
			_, alone, _ = bytes.Cut(alone, []byte(f.beginList))
			w.WriteString(f.comma) // a bufio.Writer returns its error again on the next write
		}
		if _, err = w.Write(alone); err != nil || ctx.Err() != nil {
			return cmp.Or(err, ctx.Err())
		}
		empty = false
	}
	if b = []byte(f.endList); empty {
		b, _ = o.appendEncoded(nil, map[string][]T{key: {}}) // encoding an empty list cannot fail
	}
	w.Write(append(bytes.TrimSuffix(b, []byte(f.endObject)), f.comma...))
	if b, err = o.appendEncoded(nil, rest); err != nil {
		return err
	}
	w.Write(bytes.TrimPrefix(b, []byte(f.beginObject)))
	return w.Flush()
}

// listForms holds, for each output format, the delimiters that PrintList uses to splice separately encoded objects
// together.
var listForms = map[Format]struct{ beginObject, beginList, comma, endList, endObject string }{
	JSONFormat: {"{\n", "[\n", ",\n", "\n  ]", "\n}\n"},
	YAMLFormat: {beginList: "\n"},
}
