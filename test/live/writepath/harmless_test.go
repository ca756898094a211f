//go:build e2e && linux

package writepath

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestHarmless checks that routine events produce no finding about writes. The backfills come last, when the usual batch age is known.
func TestHarmless(t *testing.T) {
	w := startWorld(t)
	w.createTopic(t, "orders", 6, 2, map[string]*string{"min.insync.replicas": new("1")})
	steady := w.produce(t, load{topic: "orders", perSecond: 50, size: 100})
	events := []struct {
		name string
		run  func(t *testing.T, perSecond int)
	}{
		{"rolling restart", func(t *testing.T, _ int) { restartEach(t, w) }},
		{"throttled reassignment", func(t *testing.T, _ int) { reassign(t, w) }},
		{"paused sidecar", func(t *testing.T, _ int) { pauseObservers(t, w) }},
		{"surge", func(t *testing.T, perSecond int) {
			w.produce(t, load{topic: "orders", perSecond: min(100*perSecond, 100_000), size: 100})
		}},
		{"backfill", func(t *testing.T, perSecond int) {
			w.produce(t, load{topic: "orders", perSecond: perSecond, size: 100, age: time.Hour})
		}},
	}
	for _, e := range events {
		for _, perSecond := range []int{50, 50_000} {
			t.Run(fmt.Sprint(e.name, " at ", perSecond), func(t *testing.T) {
				if perSecond > 50 {
					w.produce(t, load{topic: "orders", perSecond: perSecond, size: 20})
				}
				var worst time.Duration
				check := func(level string, all []api.Finding) bool {
					worst = max(worst, steady.latency())
					i := slices.IndexFunc(all, isAboutWrites)
					return i < 0 || t.Failed() || assert.Fail(t, level, all[i].Summary+". "+all[i].Evidence)
				}
				stop := repeat(1, func(context.Context) { w.watch(t, time.Second, check) })
				began := time.Now()
				e.run(t, perSecond)
				<-time.After(max(15*time.Second, time.Minute-time.Since(began)))
				stop()
				t.Logf("the true latency was at most %v", worst)
			})
		}
	}
	t.Run("the backfill was seen", func(t *testing.T) {
		assert.Contains(t, w.show(t, withDirs, "explain", "--topic", "orders"), "High batch age")
	})
}

func restartEach(t *testing.T, w *world) {
	for _, id := range w.BrokerIDs() {
		require.NoError(t, w.StopBroker(id))
		require.NoError(t, w.StartBroker(id))
		await.Until(t, "all replicas are in sync", func() error {
			topics, err := w.Admin().ListTopics(await.Context(t), "orders")
			for _, p := range topics["orders"].Partitions {
				if len(p.ISR) < len(p.Replicas) {
					<-time.After(time.Second)
					return fmt.Errorf("partition %d has the ISR %v", p.Partition, p.ISR)
				}
			}
			return err
		})
	}
	w.electPreferred(t)
}

// reassign moves one replica of each partition under a throttle, and cancels what remains after the test.
func reassign(t *testing.T, w *world) {
	set := func(name, value string) []kadm.AlterConfig { return []kadm.AlterConfig{{Name: name, Value: &value}} }
	_, err := w.Admin().AlterBrokerConfigs(await.Context(t), set("leader.replication.throttled.rate", "100000"), w.BrokerIDs()...)
	require.NoError(t, err)
	_, err = w.Admin().AlterTopicConfigs(await.Context(t), set("leader.replication.throttled.replicas", "*"), "orders")
	require.NoError(t, err)
	topics, err := w.Admin().ListTopics(await.Context(t), "orders")
	require.NoError(t, err)
	var plan, cancellation kadm.AlterPartitionAssignmentsReq
	for _, p := range topics["orders"].Partitions {
		const sumOfIDs = 1 + 2 + 3
		plan.Assign("orders", p.Partition, []int32{p.Replicas[0], sumOfIDs - p.Replicas[0] - p.Replicas[1]})
		cancellation.CancelAssign("orders", p.Partition)
	}
	_, err = w.Admin().AlterPartitionAssignments(await.Context(t), plan)
	require.NoError(t, err)
	t.Cleanup(func() {
		_, err := w.Admin().AlterPartitionAssignments(context.Background(), cancellation)
		assert.NoError(t, err)
		_, err = w.Admin().AlterTopicConfigs(context.Background(), set("leader.replication.throttled.replicas", ""), "orders")
		assert.NoError(t, err)
	})
}

// pauseObservers lets a sidecar and a standalone instance run for only a moment at a time.
func pauseObservers(t *testing.T, w *world) {
	signal := func(s syscall.Signal) {
		for _, o := range []*testbed.Sidecar{w.sidecars[faulty], w.observers[withPolls]} {
			assert.NoError(t, o.Process.Signal(s))
		}
	}
	for began := time.Now(); time.Since(began) < 45*time.Second; {
		signal(syscall.SIGSTOP)
		<-time.After(time.Second)
		signal(syscall.SIGCONT)
		<-time.After(3 * time.Millisecond)
	}
}
