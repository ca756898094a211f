//go:build unix

package jaeger

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/stretchr/testify/require"
)

// Trace is a trace as returned by the query API.
type Trace struct {
	TraceID string `json:"traceID"`
	Spans   []Span `json:"spans"`
}

// Span is a span of a Trace. StartTime is in Unix microseconds and Duration is in microseconds.
type Span struct {
	TraceID       string      `json:"traceID"`
	SpanID        string      `json:"spanID"`
	OperationName string      `json:"operationName"`
	References    []Reference `json:"references"`
	StartTime     int64       `json:"startTime"`
	Duration      int64       `json:"duration"`
	Tags          []Tag       `json:"tags"`
}

// Reference points to a span's parent (CHILD_OF) or to a linked span (FOLLOWS_FROM).
type Reference struct {
	RefType string `json:"refType"`
	TraceID string `json:"traceID"`
	SpanID  string `json:"spanID"`
}

// Tag is a span attribute as returned by Jaeger.
type Tag struct {
	Key   string `json:"key"`
	Value any    `json:"value"`
}

// Tag returns the value of an attribute, or nil if the span does not have it.
func (s *Span) Tag(key string) any {
	for _, t := range s.Tags {
		if t.Key == key {
			return t.Value
		}
	}
	return nil
}

// Traces searches by operation name, tags and trace start time, like the search form in Jaeger's UI.
//
// Jaeger stores each span in its own transaction, so a search can return part of a trace that is being exported. Before
// checking a trace's spans, wait until Jaeger has acknowledged the export, which it does after storing the last span.
func (s *Server) Traces(operation string, tags map[string]string, from, to time.Time) []Trace {
	text, err := json.Marshal(tags)
	require.NoError(s.tb, err)
	q := url.Values{
		"service": {"kraftside"}, "operation": {operation}, "tags": {string(text)}, "limit": {"10000"},
		"start": {strconv.FormatInt(from.UnixMicro(), 10)}, "end": {strconv.FormatInt(to.UnixMicro(), 10)},
	}
	answer, err := http.Get(s.Query + "/api/traces?" + q.Encode())
	require.NoError(s.tb, err)
	defer answer.Body.Close()
	var body struct {
		Data   []Trace `json:"data"`
		Errors any     `json:"errors"`
	}
	require.NoError(s.tb, json.NewDecoder(answer.Body).Decode(&body))
	require.Equal(s.tb, http.StatusOK, answer.StatusCode, "%v", body.Errors)
	return body.Data
}
