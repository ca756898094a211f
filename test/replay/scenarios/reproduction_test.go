//go:build unix

package scenarios

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/proxy"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/recorder"
	"github.com/kraftside/kraftside/test/replay/score"
)

// testCluster is a running cluster that the scenarios of a batch share.
type testCluster struct {
	*realkafka.Cluster
	client *kgo.Client // for the requests that kadm lacks
	mu     sync.Mutex  // Cluster's methods are not safe for concurrent use
	origin time.Time   // when the first scenario started
	// watcher is nil unless the cluster is being recorded.
	watcher *recorder.Watcher
	// examine, if not nil, asks kraftside and the baseline what is wrong.
	examine func(s *reproduction, label string)
	// network is nil unless the cluster has the listeners of the fault matrix.
	network *network
	heal    func() // ends the network fault of duringCut
	// sites holds the proxied listeners of withSite, by name.
	sites map[string]*site
	// controllerLink carries the traffic from one broker to the controllers, if the cluster has withControllerLink.
	controllerLink *proxy.Proxy
	// volumes is the directory in which withVolumes mounts the brokers' disks.
	volumes string
	// undiagnosed counts the trials for which that fault must continue.
	undiagnosed sync.WaitGroup
	// edits holds the properties that brokers get in addition when they next start.
	edits map[string]string
	// once holds a func() for each action that several scenarios share, by name.
	once sync.Map
	// sidecarOutages is saved in the manifest. It is guarded by mu.
	sidecarOutages []score.SidecarOutage
	// clientLogs is the directory for the services' logs and thread dumps.
	clientLogs string
	// remoteTier is the directory of tiered storage, if the cluster has it.
	remoteTier string
	// batch is the test that ends after all scenarios, and to which the shared processes connect and tools belong.
	batch          *testing.T
	connect, tools *member
}

func (c *testCluster) locked(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return f()
}

// reproduction is the environment in which one scenario is played. The scenario's name is the group ID and the prefix of
// the topic names.
type reproduction struct {
	*testCluster
	t     *testing.T
	group string
	// position is the number of scenarios of the batch that started earlier.
	position int
	// seeds, if not nil, replaces the plaintext listeners as the bootstrap servers of the members that start next.
	seeds []string
	// pythonPath is a directory with further packages for the Python members that start next.
	pythonPath string
	// afterward, if not nil, runs once the question has been answered, and before the workload stops.
	afterward func()
	// run collects the facts about the scenario. The play function calls begin, and sets the counts that it knows.
	run score.Run
}

// setGroup replaces the group ID, for an application that generates its own.
func (s *reproduction) setGroup(id string) {
	s.run.Scenario, s.run.Group, s.group = s.group, id, id
}

// begin marks the moment at which a fault that concerns the whole group is injected, or the faulty workload starts.
func (s *reproduction) begin() { s.run.Began = time.Now() }

// beginIn is like begin for a fault that concerns only the given partitions.
func (s *reproduction) beginIn(topic string, partitions ...int32) {
	s.begin()
	s.run.Partitions = map[string][]int32{topic: partitions}
}

func (s *reproduction) bootstrap() string {
	if s.seeds != nil {
		return strings.Join(s.seeds, ",")
	}
	return strings.Join(s.Bootstrap(), ",")
}

// together runs action in the first scenario that calls it with this name. The other scenarios wait until it has finished.
func (s *reproduction) together(name string, action func()) {
	first, _ := s.once.LoadOrStore(name, sync.OnceFunc(action))
	first.(func())()
}

func (s *reproduction) must(err error) {
	s.t.Helper()
	require.NoError(s.t, err)
}

// newClient returns a franz-go client that is closed when the test ends. opts override its defaults.
func (s *reproduction) newClient(opts ...kgo.Opt) *kgo.Client {
	defaults := []kgo.Opt{
		kgo.SeedBrokers(s.Bootstrap()...),
		kgo.ProducerBatchCompression(kgo.NoCompression()), // KafkaJS and the Python libraries have no built-in Snappy codec
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1),
	}
	client, err := kgo.NewClient(append(defaults, opts...)...)
	s.must(err)
	closeClient := sync.OnceFunc(client.Close)
	context.AfterFunc(s.t.Context(), closeClient) // fails buffered records, which other cleanups may be waiting for
	s.t.Cleanup(closeClient)
	return client
}

// every calls f now and then at every interval, until the test ends.
func (s *reproduction) every(interval time.Duration, f func(context.Context)) {
	s.t.Cleanup(repeat(s.t.Context(), interval, f))
}

// repeat calls f now and then at every interval, on another goroutine, until ctx is done or stop is called.
func repeat(ctx context.Context, interval time.Duration, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ticks := time.Tick(interval); ctx.Err() == nil; {
			f(ctx)
			select {
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
	return func() { cancel(); running.Wait() }
}
