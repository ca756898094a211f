package main

import (
	"net"
	"net/http"
	"sync/atomic"
)

// receiver is an OTLP/HTTP endpoint that accepts exports, or rejects them with a retryable error while busy is set. It
// is safe for concurrent use.
type receiver struct {
	url     string
	server  http.Server
	busy    atomic.Bool
	refused atomic.Int64
}

func newReceiver() (*receiver, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &receiver{url: "http://" + l.Addr().String()}
	r.server.Handler = r
	go func() { _ = r.server.Serve(l) }() // returns when the server is closed
	return r, nil
}

func (r *receiver) close() { _ = r.server.Close() } // the sidecar has already exited

// ServeHTTP implements http.Handler.
func (r *receiver) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if r.busy.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		r.refused.Add(1)
		return
	}
	w.Header().Set("Content-Type", "application/x-protobuf") // an empty response means full success
}
