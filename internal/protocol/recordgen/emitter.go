package main

import (
	"fmt"
	"strings"
)

// emitter accumulates the source of one file.
type emitter struct {
	strings.Builder
	structs map[string]*layout
}

// p emits a formatted line.
func (e *emitter) p(format string, args ...any) {
	fmt.Fprintf(e, format, args...)
	e.WriteByte('\n')
}

// scalar describes a primitive type.
type scalar struct {
	goType string
	method string // method name on wire.Reader and wire.Writer
	json   string // the call that prints it, with %s for the value
	size   int    // minimum size in bytes in the compact encoding
}

var scalars = map[string]scalar{
	"bool":    {"bool", "Bool", "j.Bool(%s)", 1},
	"int8":    {"int8", "Int8", "j.Int(int64(%s))", 1},
	"int16":   {"int16", "Int16", "j.Int(int64(%s))", 2},
	"uint16":  {"uint16", "Uint16", "j.Int(int64(%s))", 2},
	"int32":   {"int32", "Int32", "j.Int(int64(%s))", 4},
	"int64":   {"int64", "Int64", "j.Int(%s)", 8},
	"float64": {"float64", "Float64", "j.Float64(%s)", 8},
	"uuid":    {"kafka.UUID", "UUID", "j.UUID(%s)", 16},
	"string":  {"string", "String", "j.String(%s)", 1},
	"bytes":   {"[]byte", "Bytes", "j.BytesValue(%s)", 1},
}

// goType returns the Go type of a field.
func (e *emitter) goType(f *field) string {
	if s, ok := scalars[f.elem()]; ok {
		switch {
		case f.isArray():
			return "[]" + s.goType
		case f.Nullable && f.Type == "string":
			return "*string"
		}
		return s.goType
	}
	switch {
	case f.isArray():
		return "[]" + f.elem()
	case f.Nullable:
		return "*" + f.Type
	}
	return f.Type
}

// isStruct reports whether the field is a struct or an array of structs.
func (e *emitter) isStruct(f *field) bool { return e.structs[f.elem()] != nil }

// parked reports whether the generated code saves a nullable field's memory for reuse while the field is null. It does
// so for fields whose default is null, and for structs, because every consumer group member has a null struct. Other
// fields are rarely null.
func (e *emitter) parked(f *field) bool {
	if !f.Nullable || f.Type == "string" {
		return false
	}
	return f.nullByDefault() || !f.isArray() && e.isStruct(f)
}

// dependsOnVersion reports whether a struct's encoding depends on the version.
func (e *emitter) dependsOnVersion(l *layout) bool {
	if fx := l.flexible(); fx != always && fx.meets(always) {
		return true
	}
	for _, f := range l.Fields {
		if f.versions() != always {
			return true
		}
		if s := e.structs[f.elem()]; s != nil && e.dependsOnVersion(s) {
			return true
		}
	}
	return false
}

// version returns text, a trailing version parameter or argument for a struct's methods. It returns "" if the struct's
// encoding is the same in all versions.
func (e *emitter) version(l *layout, text string) string {
	if e.dependsOnVersion(l) {
		return ", " + text
	}
	return ""
}

// minSize returns the minimum encoded size of a struct in bytes, over all versions.
func (e *emitter) minSize(l *layout) int {
	// The reader uses this to reject an array that cannot fit in the rest of the record.
	n := 0
	if l.flexible() == always {
		n = 1
	}
	for _, f := range l.Fields {
		if f.Tag == nil && f.versions() == always {
			n += e.minFieldSize(l, f)
		}
	}
	return n
}

func (e *emitter) minFieldSize(l *layout, f *field) int {
	classic := !l.flexible().meets(always)
	s := e.structs[f.Type]
	switch {
	case s != nil && !f.Nullable:
		return e.minSize(s)
	case s != nil:
		return 1
	case f.isArray() && classic, f.Type == "bytes" && classic:
		return 4
	case f.isArray():
		return 1
	case f.Type == "string" && classic:
		return 2
	}
	return scalars[f.Type].size
}

// minElemSize returns the minimum size of an array element, which is passed when reading the array's length.
func (e *emitter) minElemSize(l *layout, f *field) int {
	if s := e.structs[f.elem()]; s != nil {
		return e.minSize(s)
	}
	if f.elem() == "string" && !l.flexible().meets(always) {
		return 2
	}
	return scalars[f.elem()].size
}

// byVersion emits code that branches on the version, which lies in the range all. It calls the then function to emit
// the code for the versions in part, and the els function, which may be nil, for the remaining versions.
func (e *emitter) byVersion(all, part span, then, els func(span)) {
	switch {
	case part.covers(all):
		then(all)
		return
	case !part.meets(all):
		if els != nil {
			els(all)
		}
		return
	}
	inside := span{max(all.lo, part.lo), min(all.hi, part.hi)}
	outside := all
	switch {
	case part.hi >= all.hi:
		outside.hi = part.lo - 1
	case part.lo <= all.lo:
		outside.lo = part.hi + 1
	}
	e.p("if %s {", condition(all, inside))
	then(inside)
	if els != nil {
		e.p("} else {")
		els(outside)
	}
	e.p("}")
}

// condition returns a Go expression that is true if the version is in the range part, assuming that it is in the range
// all.
func condition(all, part span) string {
	switch {
	case part.hi >= all.hi:
		return fmt.Sprintf("version >= %d", part.lo)
	case part.lo == part.hi:
		return fmt.Sprintf("version == %d", part.lo)
	case part.lo <= all.lo:
		return fmt.Sprintf("version <= %d", part.hi)
	}
	return fmt.Sprintf("version >= %d && version <= %d", part.lo, part.hi)
}

// within is like condition, but returns "" if the range part covers the whole range all.
func within(all, part span) string {
	if part.covers(all) {
		return ""
	}
	return condition(all, span{max(all.lo, part.lo), min(all.hi, part.hi)})
}
