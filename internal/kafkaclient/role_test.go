package kafkaclient

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
)

// A controller closes the connection on the first request, and so does a broker that requires authentication. The
// advice must distinguish the two.
func TestControllerForBroker(t *testing.T) {
	for name, c := range map[string]struct {
		knows []kmsg.Key
		want  string
	}{
		"controller": {[]kmsg.Key{kmsg.Fetch, kmsg.ApiVersions, kmsg.DescribeQuorum}, "set kafka.bootstrap to a broker listener; this address belongs in metadata.controllers"},
		"broker": {[]kmsg.Key{kmsg.Fetch, kmsg.Metadata, kmsg.ApiVersions, kmsg.DescribeQuorum},
			"the server closed the connection on the first request: if the listener requires authentication, set kafka.sasl.mechanism"},
	} {
		t.Run(name, func(t *testing.T) {
			server := start(t)
			server.ControlKey(kmsg.ApiVersions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
				server.KeepControl()
				answer := r.ResponseKind().(*kmsg.ApiVersionsResponse)
				for _, key := range c.knows {
					answer.ApiKeys = append(answer.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: 4})
				}
				return answer, nil, true
			})
			server.ControlKey(kmsg.Metadata.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
				server.KeepControl()
				return nil, errors.New("not enabled on this listener"), true
			})
			a := New("kafka", config.Security{TLS: config.TLS{Enabled: config.Off}, SASL: config.SASL{Mechanism: config.NoSASL}}, "v1")
			_, err := ask(t, a, server.ListenAddrs())
			require.Equal(t, c.want, a.Advice(err), "%v", err)
		})
	}
}

// FuzzRequests checks that any server response is either parsed or ignored.
func FuzzRequests(f *testing.F) {
	f.Add([]byte{0, 35, 0, 0, 0, 1, 0, 18, 0, 0, 0, 4})
	f.Add([]byte{0, 0, 2, 0, 3, 0, 0, 0, 13, 0, 0, 0, 0, 0, 0})
	f.Fuzz(func(t *testing.T, answer []byte) {
		require.LessOrEqual(t, len(apiKeys(answer)), len(answer))
	})
}
