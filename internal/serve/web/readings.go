package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

// readingsReports is the response of /v1/readings.
type readingsReports struct {
	Reports []readings.Report `json:"reports,omitempty"`
}

// readings serves /v1/readings: what this sidecar has read about the brokers and, with relay=true, what its peers have.
func (s *Server) readings(w http.ResponseWriter, r *http.Request) error {
	if r.Header.Get(peerHeader) != "" {
		s.outrankedAt.Store(new(s.o.Now()))
	}
	reports := viewOf(r).Readings.Reports(s.o.Now().UnixMilli())
	if r.URL.Query().Get("relay") != "true" {
		reports = reports[:min(len(reports), 1)]
	}
	if len(reports) > 0 { // the peers have done the same
		reports[0].Nodes = slices.DeleteFunc(reports[0].Nodes, func(n readings.Node) bool { return n.IsEmpty() })
	}
	writeJSON(w, http.StatusOK, readingsReports{reports})
	return nil
}

// PeerReadings returns the peers' reports. The sidecars that may report the cluster query every peer, and the others query one of
// those, so the number of requests grows linearly with the cluster. It may block for Peers.Timeout.
func (s *Server) PeerReadings(ctx context.Context) (all []readings.Report) {
	v := s.o.View()
	request := peerRequest{path: "/v1/readings", omitsMetadata: true}
	hubs := likelyReporters(v.Image)
	isRelayed := !slices.Contains(hubs, v.NodeID) && summarize(v, s.o.Now()).Current
	if isRelayed {
		request.query = url.Values{"relay": {"true"}}
		request.only = hubs
		request.first = []kafka.NodeID{hubs[len(hubs)-1]}
	}
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		var got readingsReports
		if a.err != nil || json.Unmarshal(a.body, &got) != nil {
			return true, nil
		}
		all = append(all, got.Reports...)
		return !isRelayed, nil
	})
	return all
}
