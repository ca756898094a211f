package web

import (
	"context"
	"net/http"

	"github.com/kraftside/kraftside/kafka"
)

// traffic serves /v1/traffic, through which peers fetch the local broker's high watermarks and this sidecar's topic baselines.
func (s *Server) traffic(w http.ResponseWriter, r *http.Request) error {
	if s.o.Traffic == nil || s.o.View().NodeID == kafka.NoNode {
		return fail(http.StatusNotFound, codeNotFound, "this instance has no local broker")
	}
	body, err := readBody(w, r, "request")
	if err != nil {
		return err
	}
	// The result is shared by all callers, so the read continues even if this request is canceled.
	response, err := s.o.Traffic(context.WithoutCancel(r.Context()), body)
	if err != nil {
		return fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	writeCBOR(w, response)
	return nil
}

// AskPeerForTraffic sends a request to the Options.Traffic of a broker's sidecar, and returns the response.
func (s *Server) AskPeerForTraffic(ctx context.Context, broker kafka.NodeID, request []byte) ([]byte, error) {
	v := s.o.View()
	p, err := s.peerOf(v, broker)
	if err != nil {
		return nil, err
	}
	got := s.peers.request(ctx, p, "/v1/traffic", sentBy(v), request)
	return got.body, got.err
}
