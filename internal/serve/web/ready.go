package web

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// healthz serves /healthz, which succeeds as long as the process is responsive. An unreachable Kafka cluster is no
// reason to restart the sidecar.
func (s *Server) healthz(w http.ResponseWriter, _ *http.Request) error {
	writeHealthy(w)
	return nil
}

func writeHealthy(w http.ResponseWriter) {
	writeJSON(w, http.StatusOK, struct {
		Healthy bool `json:"healthy"`
	}{true})
}

// readyz serves /readyz. While query results would be incomplete or outdated, it responds with status 503 and the
// reasons.
func (s *Server) readyz(w http.ResponseWriter, _ *http.Request) error {
	v := s.o.View()
	writeReady(w, s.reasons(v), s.warnings(v))
	return nil
}

func writeReady(w http.ResponseWriter, reasons, warnings []api.Reason) {
	status := http.StatusOK
	if len(reasons) > 0 {
		status = http.StatusServiceUnavailable
	}
	writeJSON(w, status, struct {
		Ready    bool         `json:"ready"`
		Reasons  []api.Reason `json:"reasons"`
		Warnings []api.Reason `json:"warnings,omitempty"`
	}{len(reasons) == 0, reasons, warnings})
}

func (s *Server) metrics(w http.ResponseWriter, r *http.Request) error {
	s.o.Metrics.ServeHTTP(w, r)
	return nil
}

// Ready reports whether /readyz would respond with 200.
func (s *Server) Ready() bool { return len(s.reasons(s.o.View())) == 0 }

func (s *Server) reasons(v *pipeline.View) []api.Reason {
	all := []api.Reason{}
	for _, o := range v.Freshness(s.o.Now()) {
		all = append(all, api.Reason{What: o.What, Do: o.Do})
	}
	// A quarantined store has its own reason, and does not recover by itself.
	if s.o.Store != nil && s.o.Guard.Quarantined(fault.Subject{Component: fault.Store}) == nil {
		if st := s.o.Store(); !st.Persisting {
			all = append(all, api.Reason{
				What: "the store is not persisting data: " + st.Reason,
				Do:   "queries are served from memory; the store resumes automatically once the cause is fixed",
			})
		}
	}
	if s.o.Reasons != nil {
		all = append(all, s.o.Reasons()...)
	}
	return append(all, s.quarantineReasons()...)
}

// warnings lists the problems that an operator should know about but that do not affect readiness.
func (s *Server) warnings(v *pipeline.View) []api.Reason {
	all := append(s.panicWarnings(), s.guard.warnings()...)
	if s.o.Warnings != nil {
		all = append(all, s.o.Warnings()...)
	}
	all = append(all, unreadableGroupWarnings(v)...)
	if len(v.SkippedTypes) > 0 {
		all = append(all, api.Reason{
			What: fmt.Sprintf("metadata records with the unknown type ids %d were skipped, so results may be incomplete; "+
				"an Admin API endpoint with authentication refuses all clients", v.SkippedTypes),
			Do: "upgrade kraftside, and start it with an empty store",
		})
	}
	return all
}

// notCurrentError returns the 503 error for a request whose result would be a guess because the sidecar's data is not
// current. The message starts with the first reason.
func notCurrentError(reasons []api.NotCurrent, format string, args ...any) *failure {
	return fail(http.StatusServiceUnavailable, codeLoading,
		"%s; %s; %s", reasons[0].What, fmt.Sprintf(format, args...), reasons[0].Do)
}

// requireMetadata returns an error until the cluster metadata is known. It guards the responses that consist only of
// metadata.
func (s *Server) requireMetadata(v *pipeline.View) error {
	if reasons := convert.MetadataNotCurrent(v, s.o.Now()); len(reasons) > 0 && !v.MetadataKnown() {
		return notCurrentError(reasons, "this request requires the cluster metadata")
	}
	return nil
}

// unreadableGroupWarnings reports the groups with records from a newer Kafka version: first the polled ones, and then the rest.
// It names no group, because /readyz needs no authentication.
func unreadableGroupWarnings(v *pipeline.View) (all []api.Reason) {
	var polled, unpolled []*pipeline.Group
	for i := range v.Partitions {
		for _, id := range v.Partitions[i].UnreadableGroups {
			if g, ok := v.Group(id); ok && g.StandIn.MembersAt > 0 {
				polled = append(polled, g)
			} else if ok {
				unpolled = append(unpolled, g)
			}
		}
	}
	add := func(list []*pipeline.Group, format string) {
		if len(list) > 0 {
			first := &list[0].StandIn
			why := strings.TrimSuffix(first.Reason+"; "+first.Problem, "; ")
			all = append(all, api.Reason{
				What: fmt.Sprintf(format+" (%s)", humanize.Count(len(list), "group"), why), Do: "upgrade kraftside",
			})
		}
	}
	add(polled, "kraftside polls %s with records from a newer Kafka version, and records no rebalances for them")
	add(unpolled, "the state of %s may be outdated, because of records from a newer Kafka version")
	return all
}
