//go:build e2e && linux

package soak

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"time"

	"github.com/stretchr/testify/assert"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// newReceiver starts an OTLP/HTTP receiver for a sidecar with an empty store, and returns its URL. Export is at least
// once, so the sidecar may repeat its own exports after a crash. It must not export a rebalance that had ended and been
// exported before its store was created, except as docs/traces.md describes.
func (s *soak) newReceiver(id int32) string {
	created := time.Now()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/x-protobuf") // an empty response means full success
		body, err := io.ReadAll(r.Body)
		if err != nil || r.URL.Path != "/v1/traces" {
			return
		}
		var req collector.ExportTraceServiceRequest
		assert.NoError(s.t, proto.Unmarshal(body, &req))
		var repeated []string
		for _, resource := range req.ResourceSpans {
			for _, scope := range resource.ScopeSpans {
				for _, span := range scope.Spans {
					ended := endedRebalance(span)
					if ended == "" {
						continue
					}
					switch first := s.history.export(ended); {
					case first.After(created):
					case s.couldKnow(id, first, created):
						repeated = append(repeated, fmt.Sprintf("%s, first exported at %s", ended, clock(first)))
					default:
						s.history.excused.Add(1)
					}
				}
			}
		}
		if len(repeated) > 0 {
			s.violation(time.Now(), "sidecar %d exported %d rebalances again after its wipe at %s, including %s", id,
				len(repeated), clock(created), repeated[0])
		}
	}))
	s.t.Cleanup(server.Close)
	return server.URL
}

// couldKnow reports whether a wiped sidecar could learn from the survivor that a rebalance had been exported. The two
// must have been connected for a round of backfill between the export and the wipe, and again after the restart.
func (s *soak) couldKnow(id int32, exported, wiped time.Time) bool {
	const round, startup = 35 * time.Second, 15 * time.Second
	var cuts []fault
	for _, f := range s.faults.during(exported, time.Now()) {
		if (f.target == aSidecar || f.cutsPeers) && (f.id == id || f.id == survivor) {
			cuts = append(cuts, f)
		}
	}
	connected, backfilled := exported, false
	for _, f := range cuts {
		backfilled = backfilled || f.began.Sub(connected) > round
		if f.verb == "wipe" && f.id == id && (f.ended.IsZero() || f.ended.After(wiped)) {
			return backfilled && !slices.ContainsFunc(cuts, func(o fault) bool {
				return o != f && o.began.Before(f.ended.Add(startup)) && (o.ended.IsZero() || o.ended.After(f.ended))
			})
		}
		if f.ended.IsZero() {
			return false
		}
		if f.ended.After(connected) {
			connected = f.ended
		}
	}
	return false
}

// endedRebalance returns the rebalance ID if span is the root span of a rebalance that has ended, and otherwise "".
func endedRebalance(span *trace.Span) string {
	attributes := map[string]string{}
	for _, a := range span.Attributes {
		attributes[a.Key] = a.Value.GetStringValue()
	}
	if span.Name != "rebalance" || attributes["kraftside.rebalance.state"] == "incomplete" {
		return ""
	}
	return attributes["kraftside.rebalance.id"]
}

// export records an export of a rebalance, and returns the time of its first export.
func (l *ledger) export(id string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.exports++; l.exported[id].IsZero() {
		l.exported[id] = time.Now()
	}
	return l.exported[id]
}
