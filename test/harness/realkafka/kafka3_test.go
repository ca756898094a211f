//go:build e2e && unix

package realkafka_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// Kafka 3.x starts in both modes, authenticates over SASL_SSL, enforces ACLs and restarts a broker in another rack.
func TestKafka3(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Kafka39, jvm.Kafka36, jvm.Kafka33) {
		t.Run(version, func(t *testing.T) { testKafka3(t, realkafka.Config{Version: version}) })
	}
	for _, version := range jvm.Selected(jvm.Kafka39) {
		t.Run(version+"-zookeeper", func(t *testing.T) { testKafka3(t, realkafka.Config{Version: version, ZooKeeper: true}) })
	}
}

func testKafka3(t *testing.T, config realkafka.Config) {
	ctx := await.Context(t)
	config.Controllers, config.Brokers = 1, 1
	config.Security = &realkafka.Security{Protocol: "SASL_SSL", Users: map[string]string{"alice": "wonder land"}}
	c := realkafka.Start(t, config)
	_, err := c.Admin().CreateTopic(ctx, 2, 1, nil, "orders")
	require.NoError(t, err)

	tls, err := c.TLS("alice")
	require.NoError(t, err)
	alice, err := kgo.NewClient(kgo.SeedBrokers(c.SecuredBootstrap()...), kgo.DialTLSConfig(tls),
		kgo.SASL(plain.Auth{User: "alice", Pass: "wonder land"}.AsMechanism()))
	require.NoError(t, err)
	defer alice.Close()
	describe := func() error {
		configs, err := kadm.NewClient(alice).DescribeTopicConfigs(ctx, "orders")
		if err != nil {
			return fmt.Errorf("describe orders: %w", err)
		}
		return configs[0].Err
	}
	require.ErrorIs(t, describe(), kerr.TopicAuthorizationFailed)
	acl := kadm.NewACLs().Allow("User:alice").AllowHosts().Topics("orders").Operations(kadm.OpDescribeConfigs).
		ResourcePatternType(kadm.ACLPatternLiteral)
	_, err = c.Admin().CreateACLs(ctx, acl)
	require.NoError(t, err)
	await.Until(t, "the ACL takes effect", describe)

	require.NoError(t, c.StopBroker(1))
	require.NoError(t, c.StartBroker(1, realkafka.WithRack("rack-9")))
	await.True(t, "the broker is in its new rack", func() bool {
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, alice) // kadm would use its cache
		return err == nil && *metadata.ClusterID == c.ID && *metadata.Brokers[0].Rack == "rack-9"
	})
}
