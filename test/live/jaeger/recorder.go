//go:build unix

package jaeger

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
)

// Recorder is an OTLP/HTTP proxy between an exporter and Jaeger. It records the requests, accepts log records (which
// Jaeger does not), and can delay or drop responses to simulate an unreliable network.
type Recorder struct {
	URL string

	mu       sync.Mutex
	accepted []Request
	answer   func(ctx context.Context, r Request) bool
}

// Request is an accepted export request.
type Request struct {
	Path string // /v1/traces or /v1/logs
	Body []byte // OTLP in protobuf
}

// NewRecorder starts a Recorder that runs until the test ends. It forwards traces to the given server, if the server is
// not nil.
func NewRecorder(tb testing.TB, to *Server) *Recorder {
	r := new(Recorder)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Content-Type", "application/x-protobuf")
		w.WriteHeader(r.serve(q, to))
	}))
	tb.Cleanup(server.Close)
	r.URL = server.URL
	return r
}

// serve handles an export request and returns the HTTP status code.
func (r *Recorder) serve(q *http.Request, to *Server) int {
	body, err := io.ReadAll(q.Body)
	if err != nil {
		return http.StatusBadRequest
	}
	if to != nil && q.URL.Path == "/v1/traces" {
		answer, err := http.Post(to.HTTP+q.URL.Path, q.Header.Get("Content-Type"), bytes.NewReader(body))
		if err != nil {
			return http.StatusBadGateway
		}
		defer answer.Body.Close()
		if answer.StatusCode != http.StatusOK {
			return answer.StatusCode
		}
	}
	request := Request{q.URL.Path, body}
	r.mu.Lock()
	r.accepted = append(r.accepted, request)
	answer := r.answer
	r.mu.Unlock()
	if answer != nil && !answer(q.Context(), request) {
		return http.StatusGatewayTimeout
	}
	return http.StatusOK
}

// Answer installs a function that decides whether an accepted request is acknowledged to the exporter. If decide is
// nil, every request is acknowledged. decide may block until ctx is done, which happens when the exporter times out.
func (r *Recorder) Answer(decide func(ctx context.Context, r Request) bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer = decide
}

// Accepted returns the accepted requests, oldest first, whether or not they were acknowledged.
func (r *Recorder) Accepted() []Request {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.accepted)
}
