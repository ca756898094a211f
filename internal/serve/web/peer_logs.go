package web

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// A partition's leader logs failed fetches and denied topics, and any broker logs failed authentications. The coordinator's
// sidecar therefore needs its peers' events to diagnose a group.

// maxPeerLogEvents limits the events that one peer contributes to a diagnosis.
const maxPeerLogEvents = 100

// brokerLog serves /v1/broker-log, through which peers fetch the local broker's events about a group.
func (s *Server) brokerLog(w http.ResponseWriter, r *http.Request) error {
	body, err := readBody(w, r, "query")
	if err != nil {
		return err
	}
	var q api.BrokerLogQuery
	if err := json.Unmarshal(body, &q); err != nil {
		return fail(http.StatusBadRequest, codeBadRequest,
			"the body is not a valid query for broker log events: %s", humanize.JSONProblem(err, "a JSON object"))
	}
	log := convert.BrokerLogOf(convert.SelectEvents(&q, s.o.View().BrokerLog))
	// Refusals and failures have no record, so they take precedence over the lines about rebalances.
	for i := len(log.Events) - 1; i >= 0 && len(log.Events) > maxPeerLogEvents; i-- {
		if !log.Events[i].IsRefusal() {
			log.Events = slices.Delete(log.Events, i, i+1)
		}
	}
	log.Events = log.Events[:min(len(log.Events), maxPeerLogEvents)]
	writeJSON(w, http.StatusOK, log)
	return nil
}

// withPeerLogs returns a copy of v that also has the peers' events about a group, or nil if they have none or are not needed.
// report is the group's diagnosis without them.
func (s *Server) withPeerLogs(r *http.Request, v *pipeline.View, group string, report diagnose.Report) *pipeline.View {
	var topics []string
	hasProblem := false
	for i := range report.Findings {
		if f := &report.Findings[i]; f.Severity == diagnose.Warning || f.Severity == diagnose.Critical {
			hasProblem, topics = true, slices.AppendSeq(topics, maps.Keys(f.Partitions))
		}
	}
	// A forwarded request is marked as local too, but its client has asked for the whole cluster.
	wantsLocal := isLocal(r) && r.Header.Get(peerHeader) == ""
	// Peers are configured like this sidecar. v would also have a log if the request had posted one.
	if !hasProblem || wantsLocal || s.o.View().BrokerLog == nil {
		return nil
	}
	log := s.peers.brokerLogs(r.Context(), v, convert.BrokerLogQuery(v, group, topics...))
	if len(log.Events) == 0 {
		return nil
	}
	return convert.WithBrokerLog(&log, v, group)
}

// brokerLogs returns the events of the peers that respond promptly. A missing line proves nothing, so a peer that fails, or
// whose release lacks the route, is not reported.
func (c *client) brokerLogs(ctx context.Context, v *pipeline.View, q *api.BrokerLogQuery) (all api.BrokerLog) {
	body, _ := json.Marshal(q) // cannot fail: it has only strings and a number
	// Slow requests run until Peers.Timeout. That marks their peers as unresponsive, so later queries do not wait for them.
	a := c.send(context.WithoutCancel(ctx), v, peerRequest{path: "/v1/broker-log", body: body, omitsMetadata: true})
	awaited := slices.DeleteFunc(slices.Collect(maps.Keys(a.pending)), func(p peer) bool { return c.timeouts.isUnresponsive(p.broker) })
	// A sidecar that has forwarded the query turns to other peers after an eighth of the timeout.
	deadline := time.After(c.Timeout / 10)
	for len(awaited) > 0 {
		select {
		case got := <-a.answers:
			delete(a.pending, got.peer)
			awaited = slices.DeleteFunc(awaited, func(p peer) bool { return p == got.peer })
			if log := new(api.BrokerLog); got.err == nil && json.Unmarshal(got.body, log) == nil {
				all.Events = append(all.Events, log.Events[:min(len(log.Events), maxPeerLogEvents)]...)
			}
		case <-deadline:
			return all
		}
	}
	if len(a.pending) == 0 {
		a.cancel()
	}
	return all
}
