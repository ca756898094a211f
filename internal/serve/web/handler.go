package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// handler serves a GET request. A handler that returns an error must not have written anything. The error is sent as
// JSON, with its own status if it is a *failure.
type handler func(w http.ResponseWriter, r *http.Request) error

// poster is a handler that serves a POST request.
type poster handler

// failure is an error with an HTTP status and an API error code.
type failure struct {
	status  int
	code    string
	message string
	details []string
	missing []api.Missing
}

func (f *failure) Error() string { return f.message }

func fail(status int, code, format string, args ...any) *failure {
	return &failure{status: status, code: code, message: fmt.Sprintf(format, args...)}
}

// These are the error codes in HTTP API responses. They are part of the API contract.
const (
	codeBadRequest   = "badRequest"
	codeUnauthorized = "unauthorized"
	codeForbidden    = "forbidden"
	codeNotFound     = "notFound"
	codeMethod       = "methodNotAllowed"
	codeOtherVersion = "otherVersion"
	codeTooLarge     = "tooLarge"
	codeBusy         = "busy"
	codeLoading      = "loading"
	codeIncomplete   = "incomplete"
	codeInternal     = "internal"
)

// ServeHTTP implements http.Handler.
func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.serve(w, r, http.MethodGet, http.MethodHead)
}

// ServeHTTP implements http.Handler.
func (h poster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	handler(h).serve(w, r, http.MethodPost)
}

func (h handler) serve(w http.ResponseWriter, r *http.Request, methods ...string) {
	err := error(fail(http.StatusMethodNotAllowed, codeMethod,
		"method %s is not allowed; use %s", r.Method, methods[0]))
	if slices.Contains(methods, r.Method) {
		err = h(w, r)
	} else {
		w.Header().Set("Allow", strings.Join(methods, ", "))
	}
	if err == nil {
		return
	}
	f := fail(http.StatusInternalServerError, codeInternal, "%v", err)
	errors.As(err, &f)
	writeJSON(w, f.status, api.Error{Error: api.ErrorBody{Code: f.code, Message: f.message, Details: f.details, Missing: f.missing}})
}

// writeJSON writes v as a JSON response with the given status. v should be a type from package api, for which encoding
// never fails.
func writeJSON(w http.ResponseWriter, status int, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		status, body = http.StatusInternalServerError, []byte(`{"error":{"code":"internal","message":"the response cannot be encoded"}}`)
	}
	writeJSONHeader(w, status, len(body)+1)
	// A write error means that the client is gone, so there is nowhere to report it.
	_, _ = w.Write(append(body, '\n'))
}

func writeJSONHeader(w http.ResponseWriter, status, length int) {
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(length))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
}

func notFound(_ http.ResponseWriter, r *http.Request) error {
	return fail(http.StatusNotFound, codeNotFound, "no such route: %.200q", r.URL.Path)
}

// peerHeader is the HTTP header that marks a request that one sidecar sends to another while serving a client's
// request. Its value is the ID of the sender's local broker.
const peerHeader = "Kraftside-Peer"

// clusterHeader is the HTTP header that holds the responding sidecar's cluster ID, if known. It is needed because a
// sidecar from another cluster may be running at a peer's address.
const clusterHeader = "Kraftside-Cluster"

// brokerHeader is the HTTP header that holds the node ID of the responding sidecar's local broker, if it has one.
// Several brokers may share an address, in which case one sidecar receives the requests for all of them, possibly
// including requests that it sent itself.
const brokerHeader = "Kraftside-Broker"

// recordingTimeHeader holds the playback position if the server replays a recording, so that clients can measure ages
// and relative periods on the same clock as the server.
const recordingTimeHeader = "Kraftside-Recording-Time"

func (s *Server) withIdentity(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if id := s.o.View().NodeID; id != kafka.NoNode {
			w.Header().Set(brokerHeader, nodeText(id))
		}
		if id := call(s.o.ClusterID); id != "" {
			w.Header().Set(clusterHeader, id)
		}
		if s.o.GroupsSource == "recording" {
			w.Header().Set(recordingTimeHeader, s.o.Now().UTC().Format(time.RFC3339Nano))
		}
		return h(w, r)
	}
}

// isLocal reports whether r must be served without querying peers.
func isLocal(r *http.Request) bool {
	return r.Header.Get(peerHeader) != "" || r.URL.Query().Get("local") == "true"
}

// query parses r's query parameters.
func query(r *http.Request) (url.Values, error) {
	q, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "parse the query: %v", err)
	}
	return q, nil
}

func nodeText(id kafka.NodeID) string { return strconv.Itoa(int(id)) }
