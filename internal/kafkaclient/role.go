package kafkaclient

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A controller closes the connection when it receives a broker-only request. A broker that requires authentication does
// the same, and kgo assumes that this is the cause. The first response on the connection, which lists the server's
// supported APIs (ApiVersions), distinguishes the two.

// controllerError reports that an address configured as a broker belongs to a controller.
type controllerError struct{ address string }

func (e *controllerError) Error() string {
	return e.address + " is a controller listener, which does not serve broker requests"
}

// brokerConn is a connection to an address that was configured as a broker.
type brokerConn struct {
	net.Conn
	access  *Access
	address string
	first   []byte // bytes received so far; nil once the first response is inspected
}

// maxAPIVersionsSize is an upper bound on the size of an ApiVersions response, in bytes.
const maxAPIVersionsSize = 16 << 10

func (c *brokerConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.first != nil {
		c.first = append(c.first, b[:n]...)
		c.detectRole()
	}
	if _, is := c.access.controllers.Load(c.address); is && errors.Is(err, io.EOF) {
		err = &controllerError{c.address}
	}
	return n, err
}

// detectRole records whether the server is a controller, once its first response is complete.
func (c *brokerConn) detectRole() {
	const size, correlation = 4, 4
	if len(c.first) < size {
		return
	}
	end := size + int64(binary.BigEndian.Uint32(c.first))
	if end <= maxAPIVersionsSize && int64(len(c.first)) < end {
		return
	}
	if end > maxAPIVersionsSize || end < size+correlation {
		c.first = nil
		return
	}
	switch known := apiKeys(c.first[size+correlation : end]); {
	case slices.Contains(known, metadataKey):
		c.access.controllers.Delete(c.address)
	case slices.Contains(known, describeQuorumKey):
		c.access.controllers.Store(c.address, nil)
	case len(known) > 0: // unsupported ApiVersions version; the client will retry
		c.first = c.first[end:]
		return
	}
	c.first = nil
}

var (
	metadataKey       = kmsg.NewPtrMetadataRequest().Key() // served only by brokers
	describeQuorumKey = kmsg.NewPtrDescribeQuorumRequest().Key()
)

// apiKeys returns the API keys in an ApiVersions response, or nil for any other response.
func apiKeys(answer []byte) (keys []int16) {
	for _, version := range []int16{4, 0} { // a server that does not support the version responds with v0
		r := kmsg.NewPtrApiVersionsResponse()
		r.SetVersion(version)
		if err := r.ReadFrom(answer); err != nil || len(r.ApiKeys) == 0 {
			continue
		}
		for _, k := range r.ApiKeys {
			keys = append(keys, k.ApiKey)
		}
		return keys
	}
	return nil
}

// adviseController returns advice for a controller address that was configured as a broker.
func (a *Access) adviseController(err error) string {
	if _, ok := errors.AsType[*controllerError](err); !ok {
		return ""
	}
	if a.security.IsFromChart {
		return "set the chart value kafka.bootstrap to a broker listener; this address belongs in kafka.controllers"
	}
	return "set kafka.bootstrap to a broker listener; this address belongs in metadata.controllers"
}
