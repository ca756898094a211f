// Package api defines the JSON of the HTTP API as Go types, so that the server, the instances that query their peers,
// and the CLI agree on every field.
//
// The OpenAPI document, internal/serve/web/openapi.json, is generated from these types and their doc comments by go test ./web/api
// -rewrite. Every field therefore needs its own comment, which starts with the field's name and refers to other fields
// with doc links.
//
// The package imports only the standard library and package kafka, so a client that decodes responses needs nothing else.
//
// A value that is unknown or does not apply is null; -1 never stands for a missing offset or broker. Lists are never null. A 64-bit hash is a string,
// because most JSON parsers lose precision on such numbers (invariant 10). Times are RFC 3339 in UTC, with
// milliseconds.
package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/kafka"
)

// Hash is a 64-bit hash. It is encoded in JSON as a signed decimal string.
type Hash int64

// MarshalJSON implements json.Marshaler.
func (h Hash) MarshalJSON() ([]byte, error) {
	return append(strconv.AppendInt([]byte{'"'}, int64(h), 10), '"'), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (h *Hash) UnmarshalJSON(b []byte) error {
	var text string
	if err := json.Unmarshal(b, &text); err != nil {
		return fmt.Errorf("parse hash %s: expected a string of digits", b)
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return fmt.Errorf("parse hash %q: expected a decimal 64-bit number", text)
	}
	*h = Hash(n)
	return nil
}

// Time is a timestamp in Unix milliseconds.
type Time int64

const timeLayout = "2006-01-02T15:04:05.000Z07:00"

// These are the bounds of the times that RFC 3339 can represent: the years 0 to 9999.
var (
	firstTime = Time(time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli())
	lastTime  = Time(time.Date(9999, 12, 31, 23, 59, 59, 999e6, time.UTC).UnixMilli())
)

// MarshalJSON implements json.Marshaler. A log can contain timestamps that RFC 3339 cannot represent; they are clamped
// to its range.
func (t Time) MarshalJSON() ([]byte, error) {
	t = min(max(t, firstTime), lastTime)
	b := time.UnixMilli(int64(t)).UTC().AppendFormat([]byte{'"'}, timeLayout)
	return append(b, '"'), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (t *Time) UnmarshalJSON(b []byte) error {
	var parsed time.Time
	if err := json.Unmarshal(b, &parsed); err != nil {
		return err
	}
	*t = Time(parsed.UnixMilli())
	return nil
}

// TimeOf converts Unix milliseconds to a *Time. It returns nil if ms is zero or negative, which means that the time is
// unset.
func TimeOf(ms int64) *Time {
	if ms <= 0 {
		return nil
	}
	return new(Time(ms))
}

// Offset returns a pointer to o, or nil if the offset is unknown. The offset of polled data becomes -1.
func Offset(o kafka.Offset) *kafka.Offset {
	if o < 0 {
		return nil
	}
	return new(kafka.LogOffset(o))
}

// OrUnknown is the inverse of Offset.
func OrUnknown(o *kafka.Offset) kafka.Offset {
	if o == nil {
		return kafka.UnknownOffset
	}
	return *o
}

// Node returns a pointer to id, or nil for kafka.NoNode.
func Node(id kafka.NodeID) *kafka.NodeID {
	if id == kafka.NoNode {
		return nil
	}
	return &id
}

// PathElement escapes name for use as a URL path segment. A name made only of dots is escaped too, so that it is not
// resolved as a relative path.
func PathElement(name string) string {
	if strings.Trim(name, ".") == "" {
		return strings.Repeat("%2E", len(name))
	}
	return url.PathEscape(name)
}

// OrNull returns a pointer to s, or nil if s is empty.
func OrNull(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// OrEmpty returns l, or an empty slice if l is nil, so that it never encodes as null.
func OrEmpty[T any](l []T) []T {
	if l == nil {
		return []T{}
	}
	return l
}
