//go:build e2e && unix

package reports

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/recorder"
	"github.com/kraftside/kraftside/test/reports/expect"
)

var (
	duration = flag.Duration("duration", 20*time.Minute, "how long TestFindings observes its groups after they have started")
	record   = flag.String("record", "", "zip `file` to record TestFindings in; only the groups in expect.Groups are run")
)

// detectionTime is how long a troubled group has to get its finding. The rolling restart begins no earlier.
const detectionTime = 210 * time.Second

// startInterval staggers the workloads. Starting them all together overloads a small machine, and clients then time out.
const startInterval = 600 * time.Millisecond

// workload is a group whose findings TestFindings checks. Its name is the group ID, and its key in expect.Groups.
type workload struct {
	name string
	// unknownLag sets expect.Group.UnknownLag for a group that has no entry in expect.Groups.
	unknownLag bool
	start      func(*reproduction)
}

// TestFindings runs healthy and troubled groups concurrently on one cluster, restarts each broker once, and checks every
// response of /v1/groups.
func TestFindings(t *testing.T) {
	// Use Kafka's default timeouts, because a client that times out on a busy machine is not healthy.
	properties := map[string]string{
		"broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000", "default.replication.factor": "3",
		"min.insync.replicas": "2", "transaction.max.timeout.ms": fmt.Sprint(hangingTimeout.Milliseconds()),
		"group.consumer.max.session.timeout.ms": fmt.Sprint(hangingTimeout.Milliseconds()),
		// Coordinators must move only during the restart. After a move, kafka-go may rejoin under a new member ID, and
		// its group then really waits 30 s for the old member.
		"auto.leader.rebalance.enable": "false",
		// Kafka's default, so that the outage of one coordinator affects few groups.
		"offsets.topic.num.partitions": "50",
		// An empty group's offsets are more than half expired by the end of the test.
		"offsets.retention.minutes": fmt.Sprint(max(10, int(1.5*duration.Minutes()))),
	}
	for _, kind := range []string{"consumer", "share", "streams"} {
		properties["group."+kind+".session.timeout.ms"], properties["group."+kind+".heartbeat.interval.ms"] = "45000", "5000"
	}
	cluster := newTestClusterOf(t, 3, properties)
	var o expect.Observation
	workloads, save := slices.Concat(healthyWorkloads(), troubledWorkloads()), func() {}
	if *record != "" {
		workloads = slices.DeleteFunc(workloads, func(w workload) bool { _, listed := expect.Groups[w.name]; return !listed })
		save = cluster.record(t, &o)
	}
	(&reproduction{testCluster: cluster, t: t}).produceSharedTopics()

	var started, finished sync.WaitGroup
	observed, stop := context.WithCancel(t.Context())
	defer finished.Wait()
	defer stop()
	for _, w := range workloads {
		time.Sleep(startInterval)
		started.Add(1)
		finished.Go(func() { // unlike t.Parallel, this is not limited by -parallel
			done := sync.OnceFunc(started.Done)
			defer done() // in case the subtest fails to start, or -run excludes it
			t.Run(w.name, func(t *testing.T) {
				w.start(&reproduction{testCluster: cluster, t: t, group: w.name})
				done()
				<-observed.Done()
				e := expect.Groups[w.name]
				e.UnknownLag = e.UnknownLag || w.unknownLag
				o.Check(t, w.name, e)
			})
		})
	}
	func() {
		defer cluster.watch(t, &o.Polls)()
		started.Wait()
		o.Began = time.Now()
		time.Sleep(max(detectionTime, *duration/3))
		o.RestartBegan = time.Now()
		cluster.restartBrokers(t)
		o.RestartEnded = time.Now()
		time.Sleep(max(2*expect.RecoveryTime, *duration-time.Since(o.Began)))
	}()
	o.Ended = time.Now()
	save()
	t.Logf("%d polls; observed for %s, with a rolling restart from %s to %s",
		len(o.Polls), o.Elapsed(o.Ended), o.Elapsed(o.RestartBegan), o.Elapsed(o.RestartEnded))
}

// record starts recording the cluster. save writes the recording and the times in o to the file named by -record.
func (s *testCluster) record(t *testing.T, o *expect.Observation) (save func()) {
	r, err := recorder.Start(s.Cluster)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, r.Stop()) })
	return func() {
		dir := t.TempDir()
		require.NoError(t, r.Save(dir, witness))
		require.NoError(t, recorder.Pack(*record, dir, expect.ObservationFile, o))
	}
}

// watch appends responses of /v1/groups to polls until stop is called. It also writes them to the file named by -report.
func (s *testCluster) watch(t *testing.T, polls *[]expect.Poll) (stop func()) {
	report := io.Discard
	if *reportFile != "" {
		file, err := os.Create(*reportFile)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, file.Close()) })
		report = file
	}
	return repeat(t.Context(), expect.PollInterval, func(context.Context) {
		r, err := http.Get(s.server + expect.GroupsPath)
		if !assert.NoError(t, err) {
			return
		}
		defer r.Body.Close()
		p := expect.Poll{At: time.Now()}
		if assert.NoError(t, json.NewDecoder(io.TeeReader(r.Body, report)).Decode(&p)) {
			*polls = append(*polls, p)
		}
	})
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

// restartBrokers restarts one broker at a time, and waits for all replicas to be in sync after each.
func (s *testCluster) restartBrokers(t *testing.T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range s.BrokerIDs() {
		require.NoError(t, s.StopBroker(id))
		require.NoError(t, s.StartBroker(id))
		await.Until(t, "all replicas are in sync", func() error {
			time.Sleep(time.Second)
			topics, err := s.Admin().ListTopicsWithInternal(t.Context())
			for _, topic := range topics {
				for _, p := range topic.Partitions {
					if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
						return fmt.Errorf("%s-%d has the ISR %v", p.Topic, p.Partition, p.ISR)
					}
				}
			}
			return err
		})
	}
}
