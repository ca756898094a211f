package main

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

//go:embed schemas/*.json
var schemas embed.FS

// table holds the record layouts from one file in the schemas directory.
type table struct {
	Records []*layout `json:"records"`
	Structs []*layout `json:"structs"` // nested structs that record fields refer to
}

// layout describes the fields of a record, a record key or a nested struct. Nested Kafka classes that share a name but
// not a layout have different names here.
type layout struct {
	Name     string   `json:"name"`
	Enum     string   `json:"enum"`     // Kafka's name for the type
	Type     *int     `json:"type"`     // API key, control type or record type
	Versions span     `json:"versions"` // records only; a struct inherits the versions of its records
	Flexible *span    `json:"flexible"` // versions that use the compact encoding; all if absent
	Doc      string   `json:"doc"`
	Key      []*field `json:"key"` // coordinator records only; never flexible
	Fields   []*field `json:"fields"`
}

// field describes one field of a layout. Fields are listed in the order of Kafka's JSON, which for untagged fields is
// also the wire order. A field without Versions exists in all versions, and one without Tag is untagged. A Secret field is
// printed as (redacted) unless secrets are requested.
type field struct {
	Name     string          `json:"name"`
	Type     string          `json:"type"` // prefixed with [] for an array
	Versions *span           `json:"versions"`
	Nullable bool            `json:"nullable"`
	Tag      *int            `json:"tag"`
	Default  json.RawMessage `json:"default"` // zero or empty if absent
	Secret   bool            `json:"secret"`
	Kafka    string          `json:"kafka"`    // "4.1+" if Kafka 4.0 does not encode the field
	TypeIn40 string          `json:"typeIn40"` // the field's type in the Kafka 4.0 encoding
}

// span is an inclusive range of versions.
type span struct{ lo, hi int }

const (
	open   = 1 << 15 // upper bound of an open-ended span
	since  = "4.1+"
	noSpan = "none"
)

var always = span{0, open}

// UnmarshalJSON parses "2", "0-2", "2+" or "none".
func (s *span) UnmarshalJSON(b []byte) error {
	var text string
	if err := json.Unmarshal(b, &text); err != nil {
		return err
	}
	if text == noSpan {
		*s = span{1, 0}
		return nil
	}
	lo, hi, isRange := strings.Cut(text, "-")
	if trimmed, isOpen := strings.CutSuffix(text, "+"); isOpen {
		lo, hi, isRange = trimmed, strconv.Itoa(open), true
	}
	if !isRange {
		hi = lo
	}
	var errLo, errHi error
	s.lo, errLo = strconv.Atoi(lo)
	s.hi, errHi = strconv.Atoi(hi)
	if errLo != nil || errHi != nil || s.hi < s.lo {
		return fmt.Errorf("versions %q: want N, N-M, N+ or none", text)
	}
	return nil
}

func (s span) String() string {
	switch {
	case s.lo == s.hi:
		return strconv.Itoa(s.lo)
	case s.hi == open:
		return strconv.Itoa(s.lo) + "+"
	}
	return fmt.Sprintf("%d-%d", s.lo, s.hi)
}

// words formats the span with the prefix "version" or "versions".
func (s span) words() string {
	if s.lo == s.hi {
		return "version " + s.String()
	}
	return "versions " + s.String()
}

// covers reports whether every version of o is in s.
func (s span) covers(o span) bool { return s.lo <= o.lo && o.hi <= s.hi }

// meets reports whether the version ranges s and o overlap.
func (s span) meets(o span) bool { return max(s.lo, o.lo) <= min(s.hi, o.hi) }

// versions returns the range of versions that include the field.
func (f *field) versions() span {
	if f.Versions == nil {
		return always
	}
	return *f.Versions
}

// flexible returns the versions that use the compact encoding and tagged fields.
func (l *layout) flexible() span {
	if l.Flexible == nil {
		return always
	}
	return *l.Flexible
}

// twoForms reports whether Kafka 4.0 and later Kafka releases encode the same version of this record differently.
func (l *layout) twoForms() bool {
	for _, f := range l.Fields {
		if f.Kafka == since || f.TypeIn40 != "" {
			return true
		}
	}
	return false
}

// elem returns the element type of an array, or the field's own type otherwise.
func (f *field) elem() string { return strings.TrimPrefix(f.Type, "[]") }

func (f *field) isArray() bool { return strings.HasPrefix(f.Type, "[]") }

// nullByDefault reports whether the field's default value is null rather than empty.
func (f *field) nullByDefault() bool { return string(f.Default) == "null" }

// readTable reads schemas/name.json.
func readTable(name string) (*table, error) {
	raw, err := schemas.ReadFile("schemas/" + name + ".json")
	if err != nil {
		return nil, err
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	// A misspelled key would otherwise be ignored and silently change the generated code.
	dec.DisallowUnknownFields()
	t := new(table)
	if err := dec.Decode(t); err != nil {
		return nil, fmt.Errorf("schemas/%s.json: %w", name, err)
	}
	return t, nil
}
