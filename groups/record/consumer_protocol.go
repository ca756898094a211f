package record

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// highestProtocolVersion is the highest version of the consumer protocol in
// Kafka 4.4.
const highestProtocolVersion = 3

// Parse decodes a classic consumer's subscription (MemberMetadata.Subscription) and returns its version. As in Kafka's
// ConsumerProtocol, a newer version is decoded as the highest known version, because later versions only append fields.
// Trailing bytes are therefore allowed.
func (m *ConsumerProtocolSubscription) Parse(b []byte) (int16, error) {
	return parseProtocol("subscription", b, m.Decode)
}

// Parse decodes a classic consumer's assignment (MemberMetadata.Assignment), handling versions like
// ConsumerProtocolSubscription.Parse. It returns an error for empty input, which is a member's assignment before the
// first rebalance.
func (m *ConsumerProtocolAssignment) Parse(b []byte) (int16, error) {
	return parseProtocol("assignment", b, m.Decode)
}

func parseProtocol(what string, b []byte, decode func(*wire.Reader, int16)) (int16, error) {
	r := wire.NewReader(b)
	version := r.Int16()
	if version < 0 {
		return version, fmt.Errorf("decode classic consumer %s: version %d: %w", what, version, ErrUnknownVersion)
	}
	decode(&r, min(version, highestProtocolVersion))
	if err := r.Err(); err != nil {
		return version, fmt.Errorf("decode classic consumer %s, version %d: %w", what, version, err)
	}
	return version, nil
}
