package web

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/serve/protocolversion"
	"github.com/kraftside/kraftside/web/api"
)

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protocolversion.Set(w.Header())
	bug := fault.Catch(func() { s.routes.ServeHTTP(w, r) })
	if bug == nil {
		return
	}
	if s.o.Guard == nil {
		panic(bug)
	}
	s.o.Guard.Record(bug.Attribute(fault.Subject{Component: fault.Request, Name: "an HTTP request"}, r.Pattern))
	if w.Header().Get("Content-Type") != "" {
		// The response may have begun. Closing the connection keeps the client from taking it for complete.
		panic(http.ErrAbortHandler)
	}
	message := fmt.Sprintf("%v; %s", bug.Redacted(), reportAdvice)
	writeJSON(w, http.StatusInternalServerError, api.Error{Error: api.ErrorBody{Code: codeInternal, Message: message}})
}

const reportAdvice = "this is a bug in kraftside: report it with the stack trace from the log"

// quarantineReasons returns a not-ready reason for each part of the sidecar that was quarantined after a panic. It
// omits the components whose quarantine the view's freshness already reports.
func (s *Server) quarantineReasons() (all []api.Reason) {
	for _, i := range s.o.Guard.Incidents() {
		inView := slices.Contains([]fault.Component{fault.Metadata, fault.Groups, fault.Writer}, i.Subject.Component)
		if i.Quarantined && !inView {
			all = appendNew(all, api.Reason{What: fmt.Sprintf("%v; it is quarantined", i.Redacted()), Do: fault.Advice})
		}
	}
	return all
}

// panicWarnings lists the recent panics that the sidecar has recovered from without a quarantine.
func (s *Server) panicWarnings() (all []api.Reason) {
	for _, i := range s.o.Guard.Incidents() {
		if !i.Quarantined {
			all = appendNew(all, api.Reason{
				What: fmt.Sprintf("recovered from an %v in the last hour", i.Redacted()), Do: reportAdvice,
			})
		}
	}
	return all
}

// quarantined returns the sorted names of the components that are wholly or partly quarantined after a panic.
func (s *Server) quarantined() (components []string) {
	for _, i := range s.o.Guard.Incidents() {
		if i.Quarantined {
			components = appendNew(components, string(i.Subject.Component))
		}
	}
	slices.Sort(components)
	return components
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}
