package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// ends serves /v1/ends, through which peers fetch the log end offsets of the partitions that the local broker leads.
func (s *Server) ends(w http.ResponseWriter, r *http.Request) error {
	v := s.o.View()
	if s.o.Ends == nil || v.NodeID == kafka.NoNode {
		return fail(http.StatusNotFound, codeNotFound, "this instance has no local broker")
	}
	body, err := readBody(w, r, "question")
	if err != nil {
		return err
	}
	var q lag.Question
	if err := json.Unmarshal(body, &q); err != nil {
		return fail(http.StatusBadRequest, codeBadRequest,
			"the body is not a valid request for log end offsets: %s",
			humanize.JSONProblem(err, "a JSON object"))
	}
	// Only names that are in the image may reach the broker or its disk.
	var state image.Partition
	foreign := func(p lag.Partition) bool {
		topic, ok := v.Image.Topics().ByName(p.Topic)
		return !ok || p.Number < 0 || !topic.Partition(p.Number, &state) || state.Leader != v.NodeID
	}
	// The result is shared by all callers, so the read continues even if this request is canceled.
	a, err := s.o.Ends(context.WithoutCancel(r.Context()), v.NodeID, q.Without(foreign))
	if err != nil {
		return fail(http.StatusServiceUnavailable, codeIncomplete, "%v", err)
	}
	writeJSON(w, http.StatusOK, a)
	return nil
}

var errNoBroker = errors.New("the broker is not registered")

// AskPeer is a lag.Source that queries the sidecar of the given partition leader.
func (s *Server) AskPeer(ctx context.Context, leader kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, s.peers.Timeout)
	defer cancel()
	a := new(lag.Answer)
	body, err := s.postEnds(ctx, leader, q)
	if err == nil {
		err = json.Unmarshal(body, a)
	}
	if err != nil {
		return nil, fmt.Errorf("the sidecar of broker %d did not return log end offsets: %w", leader, err)
	}
	return a, nil
}

func (s *Server) peerOf(v *pipeline.View, broker kafka.NodeID) (peer, error) {
	b, ok := v.Image.Cluster().Broker(broker)
	if !ok {
		return peer{}, errNoBroker
	}
	return s.peers.sidecarOf(v, b)
}

func (s *Server) postEnds(ctx context.Context, leader kafka.NodeID, q *lag.Question) ([]byte, error) {
	v := s.o.View()
	p, err := s.peerOf(v, leader)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	got := s.peers.request(ctx, p, "/v1/ends", sentBy(v), body)
	if s.peers.timeouts.isUnresponsive(leader) {
		go s.peers.probe(p) // a healthy sidecar times out too while its broker hangs
	}
	return got.body, got.err
}
