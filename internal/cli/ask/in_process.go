package ask

import (
	"bytes"
	"io"
	"net/http"
)

// InProcess returns a client that queries a handler in the same process.
func InProcess(handler http.Handler) (*Client, error) {
	return New(Config{Servers: []string{"http://files"}, Transport: inProcess{handler}})
}

// IsInProcess reports whether InProcess created the client.
func (c *Client) IsInProcess() bool {
	_, is := c.config.Transport.(inProcess)
	return is
}

// inProcess is an http.RoundTripper that passes requests directly to a handler in the same process.
type inProcess struct{ handler http.Handler }

// RoundTrip implements http.RoundTripper.
func (p inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &recorder{header: make(http.Header), status: http.StatusOK}
	p.handler.ServeHTTP(w, r)
	return &http.Response{
		StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body), ContentLength: int64(w.body.Len()),
		Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Request: r,
	}, nil
}

// recorder is an http.ResponseWriter that buffers the response.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *recorder) Header() http.Header { return w.header }

func (w *recorder) WriteHeader(status int) { w.status = status }

func (w *recorder) Write(b []byte) (int, error) { return w.body.Write(b) }
