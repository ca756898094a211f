package web

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/web/api"
)

// maxEvidenceBytes limits the evidence in a request.
const maxEvidenceBytes = 4 << 20

// groupHandler serves a route about one group. It accepts GET, and POST with an api.GroupEvidence as its body.
type groupHandler handler

// ServeHTTP implements http.Handler.
func (h groupHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	handler(h).serve(w, r, http.MethodGet, http.MethodHead, http.MethodPost)
}

type evidenceKey struct{}

// withPostedEvidence adds the evidence in the body of a POST request to that request's view. Nothing is retained.
func withPostedEvidence(h handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		if r.Method != http.MethodPost {
			return h(w, r)
		}
		body, err := io.ReadAll(io.LimitReader(r.Body, maxEvidenceBytes+1))
		if len(body) > maxEvidenceBytes {
			return fail(http.StatusRequestEntityTooLarge, codeTooLarge, "the log events exceed %d bytes", maxEvidenceBytes)
		}
		var evidence api.GroupEvidence
		if err == nil {
			err = json.Unmarshal(body, &evidence)
		}
		if err != nil {
			return fail(http.StatusBadRequest, codeBadRequest, "read the log events: %.200v", err)
		}
		ctx := context.WithValue(r.Context(), viewKey{}, convert.WithEvidence(&evidence, viewOf(r), r.PathValue("group")))
		return h(w, r.WithContext(context.WithValue(ctx, evidenceKey{}, body)))
	}
}

// postedEvidence returns the body that withPostedEvidence has read, for passing on to peers, or nil.
func postedEvidence(r *http.Request) []byte {
	body, _ := r.Context().Value(evidenceKey{}).([]byte)
	return body
}
