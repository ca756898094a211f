package manybrokers

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// Each group consumes its own topic, which has its name.
	groupCount, partitions = 50, 6
	offsetsPartitions      = 50
	apiAddress             = "127.0.0.1:9464"
	// step is how often each partition gets a message, and each group commits.
	step = 5 * time.Second
)

// cluster is a mock cluster on which every broker leads a consumed partition.
type cluster struct {
	*kfake.Cluster
	t       *testing.T
	network *network
	client  *kgo.Client
	hasLog  bool // __consumer_offsets is readable
	end     int64
	stalled string // a group that has stopped committing
}

// names holds a group ID for each partition of __consumer_offsets. Kafka gives all groups of a partition the same coordinator,
// which the mock brokers do not, so no two groups may share one.
var names = sync.OnceValue(func() (all [groupCount]string) {
	for n := 0; slices.Contains(all[:], ""); n++ {
		id := fmt.Sprint("app-", n)
		all[groups.PartitionFor(id, offsetsPartitions)] = id
	}
	return all
})

func name(i int) string { return names()[i] }

func newCluster(t *testing.T, brokers int, level string, latency time.Duration) *cluster {
	n := &network{VirtualNetwork: new(kfake.VirtualNetwork), latency: latency, traffic: make(map[string]*traffic)}
	c := &cluster{t: t, network: n, hasLog: level == "offsetsTopic"}
	ports := make([]int, brokers)
	for i := range ports {
		ports[i] = 10000 + i
	}
	options := []kfake.Opt{
		kfake.Ports(ports...), kfake.ListenFn(n.Listen), kfake.EnableSASL(), kfake.Superuser("PLAIN", "user", "secret"),
	}
	for i := range groupCount {
		options = append(options, kfake.SeedTopics(partitions, name(i)))
	}
	if c.hasLog {
		options = append(options, kfake.SeedTopics(offsetsPartitions, kafka.OffsetsTopic))
	}
	c.Cluster = kfake.MustCluster(options...)
	for i := range groupCount * partitions {
		require.NoError(t, c.MoveTopicPartition(name(i/partitions), int32(i%partitions), int32(i%brokers)))
		if c.hasLog && i < offsetsPartitions {
			require.NoError(t, c.MoveTopicPartition(kafka.OffsetsTopic, int32(i), int32(i%brokers)))
		}
	}
	var err error
	c.client, err = kgo.NewClient(kgo.SeedBrokers(c.ListenAddrs()[0]), kgo.Dialer(n.VirtualNetwork.DialContext),
		kgo.SASL(plain.Auth{User: "user", Pass: "secret"}.AsMechanism()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableClientMetrics())
	require.NoError(t, err)
	t.Cleanup(func() {
		c.client.Close()
		c.Close()
		<-time.After(time.Minute) // requests in flight end in the background
	})
	c.advance()
	return c
}

// advance writes a message to each partition, commits it, and lets one step pass.
func (c *cluster) advance() {
	ctx, records := context.Background(), []*kgo.Record(nil)
	for i := range groupCount * partitions {
		records = append(records, &kgo.Record{Topic: name(i / partitions), Partition: int32(i % partitions)})
	}
	require.NoError(c.t, c.client.ProduceSync(ctx, records...).FirstErr())
	c.end++
	for i := range groupCount {
		if name(i) != c.stalled {
			c.commit(ctx, name(i))
		}
	}
	<-time.After(step)
}

// commit commits the end offsets. The mock brokers have no __consumer_offsets of their own, so it is written like any topic.
func (c *cluster) commit(ctx context.Context, group string) {
	var offsets kadm.Offsets
	var records []*kgo.Record
	for p := range int32(partitions) {
		offsets.AddOffset(group, p, c.end, -1)
		key, value := recordtest.Parse(c.t,
			fmt.Sprintf(`1 %s %s %d {"offset":%d,"commitTimestamp":%d}`, group, group, p, c.end, time.Now().UnixMilli()))
		records = append(records, &kgo.Record{
			Topic: kafka.OffsetsTopic, Partition: groups.PartitionFor(group, offsetsPartitions), Key: key, Value: value,
		})
	}
	if c.hasLog {
		require.NoError(c.t, c.client.ProduceSync(ctx, records...).FirstErr())
	} else {
		require.NoError(c.t, kadm.NewClient(c.client).CommitAllOffsets(ctx, group, offsets))
	}
}

func (c *cluster) coordinator(group string) int32 {
	if c.hasLog {
		return c.LeaderFor(kafka.OffsetsTopic, groups.PartitionFor(group, offsetsPartitions))
	}
	return c.CoordinatorFor(group)
}

// config returns the default settings, with a bootstrap address, credentials and the given flags.
func (c *cluster) config(more ...string) *config.Config {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	loader := config.NewLoader(flags)
	require.NoError(c.t, flags.Parse(append(more, "--kafka.bootstrap="+c.ListenAddrs()[0], "--kafka.sasl.mechanism=PLAIN",
		"--kafka.sasl.username=user", "--kafka.tls.enabled=false", "--admin.listen=", "--http.listen="+apiAddress, "--http.allow-anonymous")))
	loaded, err := loader.Load([]string{"KRAFTSIDE_KAFKA_SASL_PASSWORD=secret"})
	require.NoError(c.t, err)
	loaded.Network = c.network
	return loaded
}
