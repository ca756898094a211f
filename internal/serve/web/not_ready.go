package web

import (
	"net/http"

	"github.com/kraftside/kraftside/web/api"
)

// notReady returns a handler that stands in for a Server until one can be created. It reports the process as healthy,
// and /readyz lists what must be fixed first. reasons is called for each request, from any goroutine, and must return
// at least one reason.
func notReady(reasons func() []api.Reason) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) { writeHealthy(w) })
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { writeReady(w, reasons(), nil) })
	return mux
}

// NewStandby returns a Server for a sidecar whose worker is not running. It serves o.Metrics, if any, and responds like
// notReady with o.Reasons on all other routes. It uses no other options except o.Log, and the TLS and token
// files in o.Access, with which peers connect. It fails if a TLS file cannot be used.
func NewStandby(o Options) (*Server, error) {
	g, err := newGuard(Access{TLS: o.Access.TLS, TokenFile: o.Access.TokenFile}) // every response is public
	if err != nil {
		g, err = newGuard(Access{TLS: o.Access.TLS}) // the token file may be the reason why the worker is not running
	}
	if err != nil {
		return nil, err
	}
	routes := http.NewServeMux()
	if o.Metrics != nil {
		routes.Handle("/metrics", o.Metrics)
	}
	routes.Handle("/", notReady(o.Reasons))
	return &Server{o: Options{Log: o.Log, Events: NewEvents()}, guard: g, routes: routes}, nil
}
