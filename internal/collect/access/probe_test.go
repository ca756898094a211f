package access

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// hosted describes a fake cluster.
type hosted struct {
	options []kfake.Opt
	// groups is set if ListGroups returns a group.
	groups bool
	// fetch is the error code of a Fetch, and hangs is set if it gets no response.
	fetch int16
	hangs bool
	// downSeeds lists bootstrap addresses at which no broker listens.
	downSeeds []string
}

func (h hosted) probe(t *testing.T) (r *Report, err error) {
	synctest.Test(t, func(t *testing.T) {
		var network kfake.VirtualNetwork
		fake, failed := kfake.NewCluster(append(h.options, kfake.Ports(9092), kfake.ListenFn(network.Listen),
			kfake.AllowAutoTopicCreation())...)
		require.NoError(t, failed)
		defer fake.Close()
		fake.Control(func(q kmsg.Request) (kmsg.Response, error, bool) {
			fake.KeepControl()
			switch r := q.ResponseKind().(type) {
			case *kmsg.ListGroupsResponse:
				r.Groups = []kmsg.ListGroupsResponseGroup{{Group: "g"}}
				return r, nil, h.groups
			case *kmsg.FetchResponse:
				if h.hangs {
					return nil, nil, true
				}
				r.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{ErrorCode: h.fetch}}}}
				return r, nil, true
			}
			return nil, nil, false
		})
		client, failed := kgo.NewClient(kgo.SeedBrokers(append(h.downSeeds, fake.ListenAddrs()...)...), kgo.Dialer(network.DialContext),
			kgo.RequestRetries(0), kgo.DisableClientMetrics())
		require.NoError(t, failed)
		defer client.Close()
		existed := fake.TopicInfo(kafka.OffsetsTopic) != nil
		r, err = Probe(t.Context(), client, Options{Quorum: &metadatalog.QuorumConfig{Dial: network.DialContext}})
		require.Equal(t, existed, fake.TopicInfo(kafka.OffsetsTopic) != nil, "no topic is created")
	})
	return r, err
}

func TestOffsetsTopic(t *testing.T) {
	listed := []kfake.Opt{kfake.SeedTopics(1, kafka.OffsetsTopic)}
	for name, c := range map[string]struct {
		hosted
		reads, provisional bool
	}{
		"readable":          {hosted: hosted{options: listed, fetch: kerr.OffsetOutOfRange.Code}, reads: true},
		"another leader":    {hosted: hosted{options: listed, fetch: kerr.NotLeaderForPartition.Code}, reads: true},
		"denied":            {hosted: hosted{options: listed, fetch: kerr.TopicAuthorizationFailed.Code}},
		"hidden":            {hosted: hosted{groups: true}},
		"no group yet":      {reads: true, provisional: true},
		"Redpanda":          {hosted: hosted{options: append(listed, kfake.ClusterID("redpanda.1"))}},
		"only old requests": {hosted: hosted{groups: true, options: []kfake.Opt{kfake.MaxVersions(kversion.V1_0_0())}}},
	} {
		r, err := c.probe(t)
		require.NoError(t, err, name)
		require.Equal(t, []bool{c.reads, c.provisional}, []bool{r.ReadsOffsets, r.Provisional}, name)
		require.Empty(t, r.Controllers, name)
	}
}

func TestOutageIsNoRefusal(t *testing.T) {
	_, err := hosted{options: []kfake.Opt{kfake.SeedTopics(1, kafka.OffsetsTopic)}, hangs: true}.probe(t)
	require.ErrorContains(t, err, "check whether __consumer_offsets can be read")
}

func TestOneBootstrapBrokerIsEnough(t *testing.T) {
	for range 10 { // the client starts at a random address
		_, err := hosted{downSeeds: []string{"127.0.0.1:1", "127.0.0.1:2"}, groups: true}.probe(t)
		require.NoError(t, err)
	}
}

func TestUnofferedRequest(t *testing.T) {
	r, err := hosted{options: []kfake.Opt{kfake.MaxVersions(kversion.V1_0_0())}}.probe(t)
	require.NoError(t, err)
	require.Contains(t, r.Checks, Check{Data: Reassignments, Problem: "the cluster does not offer the request"})
}

func TestFixMatchesTheAuthorizer(t *testing.T) {
	const msk = "b-1.prod.abc123.c2.kafka.eu-west-1.amazonaws.com:9098"
	const iam = "in the IAM policy, allow kafka-cluster:DescribeGroup on arn:aws:kafka:REGION:ACCOUNT:group/CLUSTER/UUID/*"
	for _, c := range []struct {
		bootstrap string
		sasl      config.SASL
		want      string
	}{
		{"[::1]:9092", config.SASL{Mechanism: config.Plain, Username: "$(a'b)"}, `kafka-acls.sh --bootstrap-server '[::1]:9092' ` +
			`--command-config admin.properties --add --allow-principal 'User:$(a'\''b)' OPTIONS`},
		{msk, config.SASL{Mechanism: config.ScramSHA512, Username: "u"}, "kafka-acls.sh --bootstrap-server " + msk +
			" --command-config admin.properties --add --allow-principal User:u OPTIONS"},
		{"kafka:9092", config.SASL{Mechanism: config.NoSASL}, "kafka-acls.sh --bootstrap-server kafka:9092 --add --allow-principal User:ANONYMOUS OPTIONS"},
		{"kafka.example:9098", config.SASL{Mechanism: config.AWSMSKIAM}, iam},
		{msk, config.SASL{Mechanism: config.OAuthBearer}, iam},
	} {
		check := resultOf(Groups, "OPTIONS", kerr.GroupAuthorizationFailed)
		do, addsACL := check.Do(&config.Config{Kafka: config.Kafka{Bootstrap: []string{c.bootstrap}, Security: config.Security{SASL: c.sasl}}})
		require.Equal(t, []any{c.want, c.want != iam}, []any{do, addsACL})
	}
	for data := range consequences {
		_, hasAction := iamPermissions[data]
		require.Equal(t, data != MetadataLog, hasAction, data)
	}
}
