package admin

import (
	"encoding/binary"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

const (
	saslHandshakeKey    = 17
	apiVersionsKey      = 18
	saslAuthenticateKey = 36
)

// header is a request header (RequestHeader v1 and v2).
type header struct {
	key, version int16
	correlation  int32
	client       string
}

// String describes the request for log messages.
func (h header) String() string {
	return fmt.Sprintf("%s (key %d) version %d from client %q", kmsg.NameForKey(h.key), h.key, h.version, h.client)
}

// minHeader is the size, in bytes, of a request header with an empty client ID.
const minHeader = 10

// parseHeader parses a header up to, but not including, its tagged fields.
func parseHeader(b []byte) (h header, rest []byte, err error) {
	h.key = int16(binary.BigEndian.Uint16(b))
	h.version = int16(binary.BigEndian.Uint16(b[2:]))
	h.correlation = int32(binary.BigEndian.Uint32(b[4:]))
	n := int(int16(binary.BigEndian.Uint16(b[8:])))
	b = b[minHeader:]
	if n > len(b) {
		return h, nil, fmt.Errorf("%w: the client id length is %d bytes, but only %d remain", errMalformed, n, len(b))
	}
	if n > 0 {
		h.client, b = string(b[:n]), b[n:]
	}
	return h, b, nil
}

// skipTags skips the header's tagged fields if the request uses a flexible version, and returns the rest of b.
func (h *header) skipTags(b []byte, q kmsg.Request) ([]byte, error) {
	if !q.IsFlexible() {
		return b, nil
	}
	r := wire.NewReader(b)
	r.UnknownTags(nil)
	if err := r.Err(); err != nil {
		return nil, fmt.Errorf("%w: tagged fields in the header: %w", errMalformed, err)
	}
	return r.Rest(), nil
}

// unsupportedApiVersions builds the response to an ApiVersions request with an unknown version. The response uses
// version 0, which every client understands, and includes the version range that the client must choose from (KIP-511).
func unsupportedApiVersions(a api) kmsg.Response {
	r := kmsg.NewPtrApiVersionsResponse()
	r.ErrorCode = codeUnsupportedVersion
	r.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: a.key, MinVersion: a.min, MaxVersion: a.max}}
	return r
}
