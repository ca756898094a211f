package sidecar

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// configBroker is a fake broker that serves DescribeConfigs with static configuration.
type configBroker struct {
	*kfake.Cluster
	refuses atomic.Bool
	asked   atomic.Int32
}

func (f *configBroker) describe(q *kmsg.DescribeConfigsRequest) *kmsg.DescribeConfigsResponse {
	f.Cluster.KeepControl()
	f.asked.Add(1)
	r := q.ResponseKind().(*kmsg.DescribeConfigsResponse)
	one := kmsg.NewDescribeConfigsResponseResource()
	if f.refuses.Load() {
		one.ErrorCode = kerr.ClusterAuthorizationFailed.Code
	} else {
		synonym := func(name, value string, source kmsg.ConfigSource) kmsg.DescribeConfigsResponseResourceConfigConfigSynonym {
			return kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{Name: name, Value: &value, Source: source}
		}
		one.Configs = []kmsg.DescribeConfigsResponseResourceConfig{
			{Name: "min.insync.replicas", ConfigSynonyms: []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				synonym("min.insync.replicas", "3", kmsg.ConfigSourceDynamicDefaultBrokerConfig),
				synonym("min.insync.replicas", "2", kmsg.ConfigSourceStaticBrokerConfig), synonym("min.insync.replicas", "1", kmsg.ConfigSourceDefaultConfig),
			}},
			{Name: "log.retention.ms", ConfigSynonyms: []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				synonym("log.retention.hours", "168", kmsg.ConfigSourceDefaultConfig),
			}},
			{Name: "group.secret", IsSensitive: true, ConfigSynonyms: []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				synonym("group.secret", "hidden", kmsg.ConfigSourceStaticBrokerConfig),
			}},
		}
	}
	r.Resources = append(r.Resources, one)
	return r
}

// fakeBroker returns a fake broker on a virtual network, and a client connected to it.
func fakeBroker(t *testing.T) (*kfake.Cluster, *kgo.Client) {
	var network kfake.VirtualNetwork
	fake, err := kfake.NewCluster(kfake.Ports(9092), kfake.ListenFn(network.Listen))
	require.NoError(t, err)
	client, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.Dialer(network.DialContext), kgo.RequestRetries(0))
	require.NoError(t, err)
	return fake, client
}

// A broker is queried once after it registers. If it denies the request, retries back off.
func TestPollBrokerConfigs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, client := fakeBroker(t)
		defer fake.Close()
		defer client.Close()
		broker := &configBroker{Cluster: fake}
		broker.refuses.Store(true)
		fake.ControlKey(int16(kmsg.DescribeConfigs), func(q kmsg.Request) (kmsg.Response, error, bool) {
			return broker.describe(q.(*kmsg.DescribeConfigsRequest)), nil, true
		})

		c := webtest.New(t, pipeline.Options{NodeID: 0, Scope: pipeline.Local})
		s := &Sidecar{
			log: slog.New(slog.DiscardHandler), pipeline: c.Pipeline, scope: pipeline.Local, configsAsked: make(chan struct{}),
			config:  config.Default(),
			clients: &clients{queries: client, brokerAccess: kafkaclient.New("kafka", config.Security{}, "")},
		}
		done := make(chan struct{})
		ctx, stop := context.WithCancel(t.Context())
		go func() {
			defer close(done)
			s.measure(ctx, (*Sidecar).measureBrokerConfigs)
		}()
		pass := func(d time.Duration) (asked int32) {
			before := broker.asked.Load()
			time.Sleep(d)
			synctest.Wait()
			return broker.asked.Load() - before
		}

		require.Zero(t, pass(time.Minute), "no broker is registered")
		c.Metadata(`RegisterBrokerRecord {"brokerId":0,"brokerEpoch":1,"fenced":false}`, `RegisterBrokerRecord {"brokerId":7,"brokerEpoch":2,"fenced":false}`)
		s.awaitConfigs(ctx)
		require.ErrorContains(t, s.View().Untold,
			"fetch the configuration of broker 0: CLUSTER_AUTHORIZATION_FAILED; grant the principal DESCRIBE_CONFIGS on the cluster")
		require.LessOrEqual(t, pass(time.Hour), int32(10))
		require.LessOrEqual(t, pass(time.Hour), int32(3))

		broker.refuses.Store(false)
		require.Equal(t, int32(1), pass(2*time.Hour))
		require.NoError(t, s.View().Untold)
		require.Equal(t, []brokerconfig.Broker{{ID: 0, Configs: []brokerconfig.Config{
			{Name: "min.insync.replicas", Value: "2"}, {Name: "min.insync.replicas", Value: "1", Default: true},
		}}}, s.View().BrokerConfigs.All())
		c.Metadata(`RegisterBrokerRecord {"brokerId":0,"brokerEpoch":9,"fenced":false}`)
		require.Equal(t, int32(1), pass(time.Hour), "the broker's server.properties may have changed")
		stop()
		<-done
	})
}
