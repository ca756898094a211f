//go:build node

package node

import (
	"bufio"
	"context"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
)

// bootstrapAddress is the cluster IP of the bootstrap Service in testdata/kafka.yaml.
const bootstrapAddress = "10.96.0.92:9092"

// These are the arguments of kubectl get for watchOutages. Each prints a line of POD=true or POD=false pairs for every
// change.
var (
	podReadiness = []string{"pods", "-l", "strimzi.io/cluster=prod", "-o",
		`jsonpath={.metadata.name}={.status.conditions[?(@.type=="Ready")].status}{"\n"}`}
	bootstrapEndpoints = []string{"endpointslices", "-l", "kubernetes.io/service-name=bootstrap", "-o",
		`jsonpath=kafka-0= kafka-1= kafka-2= {range .endpoints[*]}{.targetRef.name}={.conditions.ready} {end}{"\n"}`}
)

// watchOutages watches the API server. The returned function ends the watch, and returns the total time for which each
// broker was unready. A broker that was always ready has no entry.
func watchOutages(t *testing.T, get []string) (stop func() map[string]time.Duration) {
	ctx, cancel := context.WithCancel(t.Context())
	cmd := exec.CommandContext(ctx, "kubectl", append([]string{"get", "--watch"}, get...)...)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	total, downSince := map[string]time.Duration{}, map[string]time.Time{}
	set := func(pod string, ready bool) {
		if since, down := downSince[pod]; down && ready {
			total[pod] += time.Since(since).Round(10 * time.Millisecond)
			delete(downSince, pod)
		} else if !down && !ready {
			downSince[pod] = time.Now()
		}
	}
	var started, ended atomic.Bool
	go func() {
		defer ended.Store(true)
		for lines := bufio.NewScanner(out); lines.Scan(); started.Store(true) {
			ready := map[string]bool{}
			for pair := range strings.FieldsSeq(lines.Text()) {
				pod, value, _ := strings.Cut(pair, "=")
				ready[pod] = strings.EqualFold(value, "true")
			}
			for pod := range ready {
				set(pod, ready[pod])
			}
		}
	}()
	await.True(t, "the watch to start", started.Load)
	return func() map[string]time.Duration {
		require.False(t, ended.Load(), "the watch ended early")
		cancel()
		await.True(t, "the watch to end", ended.Load)
		_ = cmd.Wait() // it was killed
		for pod := range downSince {
			set(pod, true)
		}
		return total
	}
}

// repeat calls f at the given interval until the returned function is called or the test ends.
func repeat(t *testing.T, interval time.Duration, f func()) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for ticks := time.Tick(interval); ctx.Err() == nil; <-ticks {
			f()
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// connectNewClient fetches the cluster's metadata through the bootstrap Service, with one attempt.
func connectNewClient() error {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrapAddress), kgo.RequestRetries(0))
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_, err = kadm.NewClient(client).BrokerMetadata(ctx)
	return err
}

// startTraffic produces 20 records per second to the topic orders, which the group payments consumes, until the test
// ends. It returns the number of records consumed.
func startTraffic(t *testing.T) *atomic.Int64 {
	client, err := kgo.NewClient(kgo.SeedBrokers(bootstrapAddress), kgo.DefaultProduceTopic("orders"),
		kgo.ConsumerGroup("payments"), kgo.ConsumeTopics("orders"))
	require.NoError(t, err)
	t.Cleanup(client.Close)
	await.Until(t, "the topic", func() error {
		_, err := kadm.NewClient(client).CreateTopic(t.Context(), 3, 3, nil, "orders")
		return err
	})
	consumed := new(atomic.Int64)
	repeat(t, 50*time.Millisecond, func() { client.TryProduce(t.Context(), kgo.StringRecord("order"), nil) })
	repeat(t, 50*time.Millisecond, func() { consumed.Add(int64(client.PollFetches(t.Context()).NumRecords())) })
	await.True(t, "traffic", func() bool { return consumed.Load() > 0 })
	return consumed
}
