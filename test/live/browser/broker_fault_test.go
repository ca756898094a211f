//go:build e2e && unix

package browser

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/bench/process"
	"github.com/kraftside/kraftside/test/harness/alertmanager"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// BenchmarkBrokerFault kills a real broker while applications run, checks the web UI, and saves its pages in bin/gallery. It also
// takes the screenshot of the alert in Alertmanager. With HOLD set to a duration, it instead prints the web UI's URL, and keeps the
// fault for that long.
func BenchmarkBrokerFault(b *testing.B) {
	ctx, program := b.Context(), kraftsidebin.SidecarPath(b)
	cluster := realkafka.Start(b, realkafka.Config{Controllers: 1, Brokers: 3})
	ids := cluster.BrokerIDs()
	createTopic(b, cluster, "orders", "2", ids, []int32{ids[1], ids[2], ids[0]}, []int32{ids[2], ids[0], ids[1]})
	createTopic(b, cluster, "clicks", "1", ids[:1], ids[1:2], ids[2:])
	for _, topic := range []string{"orders", "clicks"} {
		produce(b, cluster, topic)
	}
	for group, topic := range map[string]string{"billing": "orders", "analytics": "clicks", "recommender": "clicks"} {
		consume(b, cluster, group, topic)
	}
	alertmanagerURL := startAlertmanager(b)
	b.Setenv("KRAFTSIDE_NOTIFY_ALERTMANAGER_URL", alertmanagerURL)
	flags := append(process.Kafka(cluster.Bootstrap(), cluster.ControllerBootstrap()),
		"--cluster-name", "prod", "--groups.scope", "all", "--store.dir", b.TempDir())
	sidecar, err := process.Start(ctx, program, flags...)
	require.NoError(b, err)
	defer func() { require.NoError(b, sidecar.Stop()) }()
	require.NoError(b, sidecar.Await(ctx, 5*time.Minute, time.Second, "/readyz", "/v1/groups/billing"))
	require.NoError(b, pause.For(ctx, 3*time.Minute)) // the charts need some history
	require.NoError(b, cluster.KillBroker(ids[2]))
	require.NoError(b, pause.For(ctx, 90*time.Second))

	url := "http://" + sidecar.HTTP + "/"
	if hold, err := time.ParseDuration(os.Getenv("HOLD")); err == nil {
		fmt.Println("The web UI is at", url)
		require.NoError(b, pause.For(ctx, hold))
		return
	}
	play(b, "notification-picture", alertmanagerURL+"/", nil)
	play(b, "broker-fault", url, nil)
}

// startAlertmanager starts an Alertmanager whose notifications are discarded, and returns its URL.
func startAlertmanager(t testing.TB) string {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	return alertmanager.Start(t, alertmanager.Config{
		Address:  fmt.Sprintf("127.0.0.1:%d", ports[0]),
		Log:      filepath.Join(t.TempDir(), "alertmanager.log"),
		Receiver: testbed.NewInbox(t, func(string, []byte) []any { return nil }).URL,
	})
}

// createTopic creates a topic with the given replicas for each partition.
func createTopic(t testing.TB, cluster *realkafka.Cluster, name, minISR string, partitions ...[]int32) {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1
	topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: &minISR}}
	for n, replicas := range partitions {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(n), Replicas: replicas})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...))
	require.NoError(t, err)
	defer client.Close()
	response, err := request.RequestWith(t.Context(), client)
	require.NoError(t, err)
	require.Zero(t, response.Topics[0].ErrorCode)
}

// repeat calls step with a new client until the test ends.
func repeat(t testing.TB, cluster *realkafka.Cluster, step func(context.Context, *kgo.Client), options ...kgo.Opt) {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Bootstrap()...))...)
	require.NoError(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer client.Close()
		for pause.For(t.Context(), 100*time.Millisecond) == nil {
			step(t.Context(), client)
		}
	}()
	t.Cleanup(func() { <-done })
}

// produce writes about 10 messages per second to each of a topic's three partitions, and drops those that cannot be delivered.
func produce(t testing.TB, cluster *realkafka.Cluster, topic string) {
	repeat(t, cluster, func(ctx context.Context, client *kgo.Client) {
		for partition := range int32(3) {
			client.TryProduce(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: make([]byte, 100)}, nil)
		}
	}, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(), kgo.RecordDeliveryTimeout(10*time.Second))
}

func consume(t testing.TB, cluster *realkafka.Cluster, group, topic string) {
	repeat(t, cluster, func(ctx context.Context, client *kgo.Client) { client.PollFetches(ctx) },
		kgo.ClientID(group+"-1"), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic))
}
