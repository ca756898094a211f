package groupmember

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOnlyAClosedMemberLeaves(t *testing.T) {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	brokers := kgo.SeedBrokers(cluster.ListenAddrs()...)
	client, err := kgo.NewClient(brokers, kgo.DefaultProduceTopic("orders"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	require.NoError(t, client.ProduceSync(t.Context(), kgo.StringRecord("order")).FirstErr())

	for group, remaining := range map[string]int{"closed": 0, "killed": 1} {
		handling := make(chan struct{})
		m := ForTest(t, func(ctx context.Context, _ *kgo.Client, _ *kgo.Record) {
			close(handling)
			<-ctx.Done()
		}, brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics("orders"))
		<-handling
		if group == "killed" {
			m.Kill()
		}
		m.Close()
		described, err := kadm.NewClient(client).DescribeGroups(t.Context(), group)
		require.NoError(t, err)
		require.Len(t, described[group].Members, remaining, group)
	}
}
