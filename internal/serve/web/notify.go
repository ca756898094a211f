package web

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// outrankedFor is longer than the time between two requests for readings.
const outrankedFor = 45 * time.Second

// ReportsCluster reports whether this sidecar is the one that sends notifications about the cluster. It queries the
// peers, and may block for Peers.Timeout. A peer that does not respond is ignored, so a message may be repeated but is
// not lost.
func (s *Server) ReportsCluster(ctx context.Context) bool {
	v := s.o.View()
	own, outranked := s.summarize(v), false
	// Without metadata, this sidecar cannot find its peers. One that fetches its readings has metadata, and reports instead.
	if asked := s.outrankedAt.Load(); asked != nil && !v.MetadataKnown() && s.o.Now().Sub(*asked) < outrankedFor {
		return false
	}
	// One peer that takes precedence settles the question, and the running broker with the next lower ID usually does.
	request := peerRequest{path: "/v1/brokers"}
	for b := range v.Image.Cluster().Brokers() {
		if b.ID < v.NodeID && isUp(b) {
			request.first = []kafka.NodeID{b.ID}
		}
	}
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		outranked = a.err == nil && a.metadata.ReportsBefore(own)
		return !outranked, nil
	})
	return !outranked
}

// PeerAlertClaims returns the Options.AlertClaims of the peers that respond. It may block for Peers.Timeout.
func (s *Server) PeerAlertClaims(ctx context.Context) (all [][]byte) {
	v, request := s.o.View(), snapshotRequest(claimsSection, "")
	for _, leader := range summarize(v, s.o.Now()).Leaders { // only the owners of groups have claims
		request.only = append(request.only, leader.Broker)
	}
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		if claims, err := a.section(claimsSection); err == nil && claims != nil {
			all = append(all, claims)
		}
		return true, nil
	})
	return all
}

// PeerAlertRecords returns the encoded Options.AlertRecords of the peers that respond, by broker. It queries the sidecars whose
// brokers share a __consumer_offsets partition with the local broker, and those that may report the cluster if it may too. It may
// block for Peers.Timeout.
func (s *Server) PeerAlertRecords(ctx context.Context) map[kafka.NodeID][]byte {
	v, all := s.o.View(), make(map[kafka.NodeID][]byte)
	request := snapshotRequest(recordsSection, "")
	request.only = slices.Collect(maps.Keys(sharedPartitions(v)))
	if candidates := likelyReporters(v.Image); slices.Contains(candidates, v.NodeID) {
		request.only = slices.Compact(slices.Sorted(slices.Values(slices.Concat(request.only, candidates))))
	}
	if request.only == nil || v.Scope == pipeline.All {
		return nil
	}
	s.peers.send(ctx, v, request).each(func(a answer) (more bool, _ error) {
		if records, err := a.section(recordsSection); err == nil && records != nil {
			all[a.peer.broker] = records
		}
		return true, nil
	})
	return all
}

// likelyReporters returns the lowest IDs among all brokers and among the running ones. Their sidecars report the cluster next, or
// did so before their brokers went down.
func likelyReporters(m *image.MetadataImage) []kafka.NodeID {
	const kept = 3
	var all, running []kafka.NodeID
	for b := range m.Cluster().Brokers() { // in the order of their IDs
		if len(all) < kept {
			all = append(all, b.ID)
		}
		if len(running) < kept && isUp(b) {
			running = append(running, b.ID)
		}
	}
	return slices.Concat(all, running)
}

// addNotification says whether a group's finding has been sent, if it is critical and this sidecar sends notifications.
func (s *Server) addNotification(group string, f *api.Finding) {
	if s.o.Notification != nil && f.Severity == string(diagnose.Critical) {
		f.Notification = s.o.Notification(group, f.Kind)
	}
}

// Diagnosis returns a group's diagnosis from the sidecar that owns the group. It returns nil without an error if the
// group does not exist, and an error if no current diagnosis is available. It may block for Peers.Timeout.
func (s *Server) Diagnosis(ctx context.Context, group string) (*api.Diagnosis, error) {
	r, err := http.NewRequestWithContext(context.WithValue(ctx, viewKey{}, s.o.View()), http.MethodGet, "/", nil)
	if err != nil {
		return nil, err
	}
	encoded, err := s.findGroup(r, group)
	if f, failed := errors.AsType[*failure](err); failed && f.code == codeNotFound {
		return nil, nil
	}
	var g api.Group
	if err == nil {
		err = json.Unmarshal(encoded, &g)
	}
	if err == nil && (g.Diagnosis == nil || len(g.NotCurrent) > 0) {
		return nil, errors.New("the group's instance has no current diagnosis")
	}
	return g.Diagnosis, err
}

// summarize returns the summary of v's metadata, including this sidecar's eligibility to report cluster problems.
func (s *Server) summarize(v *pipeline.View) *authority.Metadata {
	m := summarize(v, s.o.Now())
	b, registered := v.Image.Cluster().Broker(v.NodeID)
	m.Notifies, m.BrokerUp = s.o.Notifies, registered && isUp(b)
	return m
}

func isUp(b *image.Broker) bool { return !b.Fenced && !b.InControlledShutdown }
