package web

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/pipeline"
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
// those, so the number of requests grows linearly with the cluster. If none of those responds, as during an upgrade, any sidecar may
// have to report the cluster, and queries every peer. It may block for twice Peers.Timeout.
func (s *Server) PeerReadings(ctx context.Context) []readings.Report {
	v := s.o.View()
	direct := peerRequest{path: "/v1/readings", omitsMetadata: true}
	if hubs := likelyReporters(v.Image); !slices.Contains(hubs, v.NodeID) && summarize(v, s.o.Now()).Current {
		relayed := direct
		relayed.query, relayed.only, relayed.first = url.Values{"relay": {"true"}}, hubs, hubs[len(hubs)-1:]
		if all, hasResponse := s.fetchReadings(ctx, v, relayed); hasResponse {
			return all
		}
	}
	all, _ := s.fetchReadings(ctx, v, direct)
	return all
}

func (s *Server) fetchReadings(ctx context.Context, v *pipeline.View, request peerRequest) (all []readings.Report, hasResponse bool) {
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		var got readingsReports
		if a.err != nil || json.Unmarshal(a.body, &got) != nil {
			return true, nil
		}
		all, hasResponse = append(all, got.Reports...), true
		return !request.query.Has("relay"), nil // one relay has every report
	})
	return all, hasResponse
}
