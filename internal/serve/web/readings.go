package web

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/pipeline"
)

// relayed is the value of readingsSection that requests the readings of all sidecars.
const relayed = "relayed"

// readings returns what this sidecar has read about the brokers, and optionally what its peers have.
func (s *Server) readings(r *http.Request, includesPeers bool) []readings.Report {
	if r.Header.Get(peerHeader) != "" {
		s.outrankedAt.Store(new(s.o.Now()))
	}
	reports := viewOf(r).Readings.Reports(s.o.Now().UnixMilli())
	if !includesPeers {
		reports = reports[:min(len(reports), 1)]
	}
	if len(reports) > 0 { // the peers have done the same
		reports[0].Nodes = slices.DeleteFunc(reports[0].Nodes, func(n readings.Node) bool { return n.IsEmpty() })
	}
	return reports
}

// PeerReadings returns the peers' reports. The sidecars that may report the cluster query every peer, and the others query one of
// those, so the number of requests grows linearly with the cluster. If none of those responds, as during an upgrade, any sidecar may
// have to report the cluster, and queries every peer. It may block for twice Peers.Timeout.
func (s *Server) PeerReadings(ctx context.Context) []readings.Report {
	v := s.o.View()
	if hubs := likelyReporters(v.Image); !slices.Contains(hubs, v.NodeID) && summarize(v, s.o.Now()).Current {
		request := snapshotRequest(readingsSection, relayed)
		request.only, request.first = hubs, hubs[len(hubs)-1:]
		if all, hasResponse := s.fetchReadings(ctx, v, request); hasResponse {
			return all
		}
	}
	all, _ := s.fetchReadings(ctx, v, snapshotRequest(readingsSection, ""))
	return all
}

func (s *Server) fetchReadings(ctx context.Context, v *pipeline.View, request peerRequest) (all []readings.Report, hasResponse bool) {
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		var got []readings.Report
		if encoded, err := a.section(readingsSection); err != nil || json.Unmarshal(encoded, &got) != nil {
			return true, nil
		}
		all, hasResponse = append(all, got...), true
		return request.query.Get(readingsSection) != relayed, nil // one relay has every report
	})
	return all, hasResponse
}
