package consumerprotocol

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/recordgen/vectors"
)

// Every prefix of Kafka's test vectors, and every variant with one corrupt byte, is complete if and only if it decodes.
func TestAgreesWithDecoders(t *testing.T) {
	check := func(b []byte) {
		var s record.ConsumerProtocolSubscription
		_, err := s.Parse(b)
		require.Equal(t, err == nil, Subscription(b).Complete, "subscription %x: %v", b, err)
		if err == nil {
			require.Equal(t, s.UserData, Subscription(b).UserData)
		}
		_, err = new(record.ConsumerProtocolAssignment).Parse(b)
		require.Equal(t, err == nil, Assignment(b).Complete, "assignment %x: %v", b, err)
	}
	for _, v := range vectors.Load(t, "consumer_protocol") {
		check(v.Bytes)
		for n := range min(len(v.Bytes), 200) {
			check(v.Bytes[:n])
			corrupt := append([]byte(nil), v.Bytes...)
			corrupt[n] ^= 0x80
			check(corrupt)
		}
	}
}

func TestUnparsable(t *testing.T) {
	kafkaGo := []byte("\x00\x01\x00\x00\x00\x01\x00\x01t\xff\xff\xff\xff")
	require.Equal(t, Encoding{Version: 1, Parsable: true}, Subscription(kafkaGo))
	require.Empty(t, Unparsable(kafkaGo, nil))
	for n := range kafkaGo {
		require.Equal(t, []string{"subscription"}, Unparsable(kafkaGo[:n], nil), "the first %d bytes", n)
	}
	require.Equal(t, []string{"subscription", "assignment"}, Unparsable([]byte("{}"), []byte("{}")))
}
