package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// brokers serves /v1/brokers.
func (s *Server) brokers(w http.ResponseWriter, r *http.Request) error {
	v := viewOf(r)
	if err := s.requireMetadata(v); err != nil {
		return err
	}
	out := convert.BrokerList(v.Image)
	if r.URL.Query().Get("detail") == "true" {
		now := s.o.Now().UnixMilli()
		convert.AddBrokerDetail(out, v.Image, v.Readings.Snapshot(now), now)
	}
	if wantsMeasures(r) && s.o.BrokerSizes != nil {
		sizes := s.brokerSizes(r, v)
		for i := range out.Brokers {
			out.Brokers[i].Size = sizes[out.Brokers[i].Broker]
		}
	}
	out.NotCurrent = convert.MetadataNotCurrent(v, s.o.Now())
	writeJSON(w, http.StatusOK, out)
	return nil
}

// brokerSizes collects what each sidecar measures of its own broker. A broker whose sidecar does not respond has no size.
func (s *Server) brokerSizes(r *http.Request, v *pipeline.View) map[kafka.NodeID]*api.TopicSize {
	asked, patience := s.peers.get(r, v, "/v1/brokers", url.Values{"measure": {"true"}}, maxPageBytes), sizesPatience
	if isLocal(r) {
		patience = peerSizesPatience
	}
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	sizes := s.o.BrokerSizes(ctx, v)
	asked.each(func(a answer) (more bool, _ error) {
		var theirs api.BrokerList
		if a.err == nil && json.Unmarshal(a.body, &theirs) == nil {
			for _, b := range theirs.Brokers {
				if b.Size != nil {
					sizes[b.Broker] = b.Size
				}
			}
		}
		return true, nil
	})
	return sizes
}
