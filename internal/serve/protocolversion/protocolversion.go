// Package protocolversion keeps kraftside processes that would misread each other apart. One number versions everything
// that sidecars exchange, and every response that the command line decodes. A process uses a response only if it has
// the same version, so no code has to handle the formats of another release. Other HTTP clients ignore the version.
package protocolversion

import (
	"fmt"
	"net/http"
	"strconv"
)

const (
	// Current is this release's version. Increase it if the previous release would misread a request or a response, or
	// if this release depends on a route, a parameter or a field that the previous one lacks.
	Current = 1

	// Header holds the sender's version, in every response and in every request from a sidecar. Releases up to 0.6.0 do
	// not send it, and count as version 0.
	Header = "Kraftside-Protocol"
)

// Set adds this release's version to the header of a request or a response.
func Set(h http.Header) { h.Set(Header, strconv.Itoa(Current)) }

// IsCurrent reports whether the sender of a request or a response has this release's version.
func IsCurrent(h http.Header) bool { return h.Get(Header) == strconv.Itoa(Current) }

// MismatchError reports a response with another version. Its text has no subject, which the caller supplies.
type MismatchError struct {
	// Version is the responder's version.
	Version int
	// IsUnidentified is set if the response has no header that shows that it came from kraftside.
	IsUnidentified bool
}

// Error implements error.
func (e *MismatchError) Error() string {
	switch {
	case e.IsUnidentified:
		return fmt.Sprintf("sent no %s header, so it runs kraftside 0.6.0 or earlier, is not kraftside, "+
			"or is behind a proxy that removes the header", Header)
	case e.Version > Current:
		return "runs a newer, incompatible release of kraftside"
	}
	return "runs an older, incompatible release of kraftside"
}

// Check returns a *MismatchError unless a response has this release's version. It also accepts a failure without any
// version, such as a proxy's status 502, because that carries no data and its status is the better explanation.
func Check(response *http.Response) error {
	h := response.Header
	if IsCurrent(h) {
		return nil
	}
	version, err := strconv.Atoi(h.Get(Header))
	isKraftside := err == nil || h.Get("Kraftside-Cluster") != "" || h.Get("Kraftside-Broker") != ""
	// Callers take the API's status 404 as proof that something does not exist.
	isDenial := response.StatusCode == http.StatusNotFound && h.Get("Content-Type") == "application/json"
	if isKraftside || isDenial || response.StatusCode == http.StatusOK {
		return &MismatchError{Version: version, IsUnidentified: !isKraftside}
	}
	return nil
}
