package access

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/metadatalog"
)

// refusedMetadataLog checks a fake cluster on which no principal has CLUSTER_ACTION. describeQuorum is the error code of
// that request.
func refusedMetadataLog(t *testing.T, c *config.Config, describeQuorum int16) (check Check) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		fake, err := kfake.NewCluster(kfake.Ports(9092), kfake.ListenFn(network.Listen))
		require.NoError(t, err)
		defer fake.Close()
		fake.Control(func(q kmsg.Request) (kmsg.Response, error, bool) {
			fake.KeepControl()
			response := q.ResponseKind()
			switch r := response.(type) {
			case *kmsg.ApiVersionsResponse:
				for _, key := range []kmsg.Key{kmsg.ApiVersions, kmsg.Fetch, kmsg.DescribeCluster, kmsg.DescribeQuorum} {
					r.ApiKeys = append(r.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: key.Request().MaxVersion()})
				}
			case *kmsg.DescribeClusterResponse:
				r.ClusterAuthorizedOperations = 1 << kmsg.ACLOperationDescribe
			case *kmsg.DescribeQuorumResponse:
				r.ErrorCode = describeQuorum
				r.Nodes = []kmsg.DescribeQuorumResponseNode{{Listeners: []kmsg.DescribeQuorumResponseNodeListener{{Host: "127.0.0.1", Port: 9092}}}}
			case *kmsg.FetchResponse:
				r.ErrorCode = kerr.ClusterAuthorizationFailed.Code
			}
			return response, nil, true
		})
		client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.Dialer(network.DialContext), kgo.DisableClientMetrics())
		require.NoError(t, err)
		defer client.Close()
		p := &probe{broker: client.SeedBrokers()[0], forwarder: client.SeedBrokers()[0], separatePrincipal: HasSeparatePrincipal(c)}
		check = p.checkMetadataLog(t.Context(), metadatalog.QuorumConfig{Dial: network.DialContext, Dir: t.TempDir()})
	})
	return check
}

func TestMetadataLogFixNamesThePrincipal(t *testing.T) {
	user := func(name string) config.Security {
		return config.Security{SASL: config.SASL{Mechanism: config.Plain, Username: name}}
	}
	otherCA := user("app")
	otherCA.TLS.CAFile = "controllers.pem"
	certificate := config.Security{SASL: config.SASL{Mechanism: config.NoSASL}, TLS: config.TLS{CertFile: "metadata.pem"}}
	for _, c := range []struct {
		controllers    config.Security
		describeQuorum int16
		want           string
	}{
		{user("app"), 0, "User:app --operation ClusterAction --operation Describe --cluster"},
		{otherCA, 0, "User:app --operation ClusterAction --operation Describe --cluster"},
		{user("metadata"), 0, "User:metadata --operation ClusterAction --cluster"},
		{certificate, 0, "User:CONTROLLERS_PRINCIPAL --operation ClusterAction --cluster"},
		{user("metadata"), kerr.ClusterAuthorizationFailed.Code, "User:app --operation Describe --cluster"},
	} {
		settings := &config.Config{Kafka: config.Kafka{Bootstrap: []string{"b:9092"}, Security: user("app")}, Controllers: c.controllers}
		check := refusedMetadataLog(t, settings, c.describeQuorum)
		do, _ := check.Do(settings)
		require.Contains(t, do, c.want, check.Problem)
		require.Equal(t, strings.Contains(do, "ClusterAction"), strings.Contains(check.What(), "full control"), do)
	}
}
