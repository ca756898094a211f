package web

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
	"github.com/kraftside/kraftside/kafka"
)

const snapshotPath = "/v1/snapshot"

// These are the sections of a snapshot. A request has one query parameter for each section that it wants, because the sidecars would
// otherwise exchange data that grows with the square of the cluster.
const (
	// readingsSection has what a sidecar has read about the brokers. With the value relayed, it includes what its peers have read.
	readingsSection = "readings"
	// claimsSection lets sidecars agree on who reports a problem of several groups.
	claimsSection = "claims"
	// recordsSection tells the next sender of an alert what has been sent.
	recordsSection = "records"
	// trafficSection has the local broker's high watermarks, or the topics' baselines. Its value is the request for Options.Traffic.
	trafficSection = "traffic"
)

// snapshot is the state that a sidecar shows to its peers, by section. Package protocolversion versions it.
type snapshot map[string][]byte

// snapshotRoute returns the handler of snapshotPath. A request for the traffic has its own limiter, because all peers send it, and it
// blocks while the broker hangs.
func (s *Server) snapshotRoute(limits limiter) handler {
	prompt, blocking := s.inV1(limits, s.snapshot), s.inV1(newLimiter(), s.snapshot)
	return func(w http.ResponseWriter, r *http.Request) error {
		if r.URL.Query().Has(trafficSection) {
			return blocking(w, r)
		}
		return prompt(w, r)
	}
}

func (s *Server) snapshot(w http.ResponseWriter, r *http.Request) (err error) {
	q, err := query(r)
	if err != nil {
		return err
	}
	out := make(snapshot)
	if q.Has(readingsSection) {
		if out[readingsSection], err = json.Marshal(s.readings(r, q.Get(readingsSection) == relayed)); err != nil {
			return err
		}
	}
	if q.Has(claimsSection) && s.o.AlertClaims != nil {
		out[claimsSection] = s.o.AlertClaims()
	}
	if q.Has(recordsSection) && s.o.AlertRecords != nil {
		out[recordsSection] = s.o.AlertRecords()
	}
	if q.Has(trafficSection) {
		if out[trafficSection], err = s.traffic(r, q.Get(trafficSection)); err != nil {
			return err
		}
	}
	writeCBOR(w, rowvalue.Encode(out))
	return nil
}

func (s *Server) traffic(r *http.Request, encoded string) ([]byte, error) {
	if s.o.Traffic == nil || viewOf(r).NodeID == kafka.NoNode {
		return nil, fail(http.StatusNotFound, codeNotFound, "this instance has no local broker")
	}
	request, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "the traffic parameter is not valid base64url")
	}
	// The result is shared by all callers, so the read continues even if this request is canceled.
	response, err := s.o.Traffic(context.WithoutCancel(r.Context()), request)
	if err != nil {
		return nil, fail(http.StatusBadRequest, codeBadRequest, "%v", err)
	}
	return response, nil
}

// snapshotRequest returns the request for one section, from every peer.
func snapshotRequest(section, value string) peerRequest {
	return peerRequest{path: snapshotPath, query: url.Values{section: {value}}, omitsMetadata: true}
}

// section returns a section of the snapshot in a peer's response, or nil if the peer has none.
func (a *answer) section(name string) ([]byte, error) {
	var got snapshot
	if a.err != nil {
		return nil, a.err
	}
	err := rowvalue.Decode(a.body, &got)
	return got[name], err
}

// AskPeerForTraffic sends a request to the Options.Traffic of a broker's sidecar, and returns the response.
func (s *Server) AskPeerForTraffic(ctx context.Context, broker kafka.NodeID, request []byte) ([]byte, error) {
	v := s.o.View()
	p, err := s.peerOf(v, broker)
	if err != nil {
		return nil, err
	}
	got := s.peers.request(ctx, p, snapshotPath+"?"+trafficSection+"="+base64.RawURLEncoding.EncodeToString(request), sentBy(v), nil)
	return got.section(trafficSection)
}
