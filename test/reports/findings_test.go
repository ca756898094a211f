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
	"github.com/kraftside/kraftside/web/api"
)

var duration = flag.Duration("duration", 20*time.Minute, "how long TestFindings observes its groups after they have started")

const (
	pollInterval = 3 * time.Second
	// detectionTime is how long a troubled group has to get its finding. The rolling restart begins no earlier.
	detectionTime = 210 * time.Second
	// recoveryTime is how long a finding may outlast the rolling restart.
	recoveryTime = 30 * time.Second
)

// workload is a group whose findings TestFindings checks. Its name is the group ID.
type workload struct {
	name string
	// want is the most severe finding that the group must have before the rolling restart and at the end, as "severity
	// kind". It is empty for a healthy group.
	want string
	// also lists other kinds that are true of the group. Any further warning or critical finding fails the test.
	also []string
	// duringRestart is a kind that must be reported during the rolling restart.
	duringRestart string
	// unknownLag is set for a healthy group whose lag cannot always be determined (see docs/lag.md, Transactions).
	unknownLag bool
	start      func(*reproduction)
}

// poll is one response of /v1/groups.
type poll struct {
	at     time.Time
	Groups []api.Group `json:"groups"`
}

// observation is the result of watching a cluster through a rolling restart.
type observation struct {
	began, restartBegan, restartEnded time.Time
	polls                             []poll
}

// TestFindings runs healthy and troubled groups concurrently on one cluster, restarts each broker once, and checks every
// response of /v1/groups.
func TestFindings(t *testing.T) {
	// Use Kafka's default timeouts, because a client that times out on a busy machine is not healthy.
	properties := map[string]string{
		"broker.session.timeout.ms": "9000", "replica.lag.time.max.ms": "30000", "default.replication.factor": "3",
		"min.insync.replicas": "2", "transaction.max.timeout.ms": fmt.Sprint(hangingTimeout.Milliseconds()),
	}
	for _, kind := range []string{"consumer", "streams"} {
		properties["group."+kind+".session.timeout.ms"], properties["group."+kind+".heartbeat.interval.ms"] = "45000", "5000"
	}
	cluster := newTestClusterOf(t, 3, properties)
	(&reproduction{testCluster: cluster, t: t}).produceSharedTopics()

	var o observation
	var started, finished sync.WaitGroup
	observed, stop := context.WithCancel(t.Context())
	defer finished.Wait()
	defer stop()
	for _, w := range slices.Concat(healthyWorkloads(), troubledWorkloads()) {
		started.Add(1)
		finished.Go(func() { // unlike t.Parallel, this is not limited by -parallel
			done := sync.OnceFunc(started.Done)
			defer done() // in case the subtest fails to start, or -run excludes it
			t.Run(w.name, func(t *testing.T) {
				w.start(&reproduction{testCluster: cluster, t: t, group: w.name})
				done()
				<-observed.Done()
				o.check(t, &w)
			})
		})
	}
	func() {
		defer cluster.watch(t, &o.polls)()
		started.Wait()
		o.began = time.Now()
		time.Sleep(max(detectionTime, *duration/3))
		o.restartBegan = time.Now()
		cluster.restartBrokers(t)
		o.restartEnded = time.Now()
		time.Sleep(max(2*recoveryTime, *duration-time.Since(o.began)))
	}()
	t.Logf("%d polls; observed for %s, with a rolling restart from %s to %s",
		len(o.polls), o.elapsed(time.Now()), o.elapsed(o.restartBegan), o.elapsed(o.restartEnded))
}

// watch appends responses of /v1/groups to polls until stop is called. It also writes them to the file named by -report.
func (s *testCluster) watch(t *testing.T, polls *[]poll) (stop func()) {
	report := io.Discard
	if *reportFile != "" {
		file, err := os.Create(*reportFile)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, file.Close()) })
		report = file
	}
	return repeat(t.Context(), pollInterval, func(context.Context) {
		r, err := http.Get(s.server + "/v1/groups?limit=100")
		if !assert.NoError(t, err) {
			return
		}
		defer r.Body.Close()
		p := poll{at: time.Now()}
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

func (o *observation) elapsed(at time.Time) time.Duration { return at.Sub(o.began).Round(time.Second) }

// check compares the findings of a group with the expected findings, and logs when each first appeared.
func (o *observation) check(t *testing.T, w *workload) {
	var beforeRestart, last api.Diagnosis
	seen, duringRestart := make(map[string]bool), make(map[string]bool)
	for _, p := range o.polls {
		i := slices.IndexFunc(p.Groups, func(g api.Group) bool { return g.Group == w.name })
		if last = (api.Diagnosis{Unchecked: []string{"the group is not listed"}}); i >= 0 {
			last = *p.Groups[i].Diagnosis
		}
		if p.at.Before(o.restartBegan) {
			beforeRestart = last
		}
		restarting := p.at.After(o.restartBegan) && p.at.Before(o.restartEnded.Add(recoveryTime))
		for _, f := range last.Findings {
			found := f.Severity + " " + f.Kind
			duringRestart[f.Kind] = duringRestart[f.Kind] || restarting
			key := fmt.Sprint(found, restarting)
			if seen[key] {
				continue
			}
			seen[key] = true
			line := fmt.Sprintf("%s (restarting: %t) %s: %s. %s", o.elapsed(p.at), restarting, found, f.Summary, f.Evidence)
			if f.Severity == "info" || restarting || found == w.want || slices.Contains(w.also, f.Kind) {
				t.Log(line)
			} else {
				t.Error("unexpected finding at", line)
			}
		}
	}
	for when, d := range map[string]*api.Diagnosis{"before the restart": &beforeRestart, "at the end": &last} {
		var got string
		if f := d.Problem(); f != nil {
			got = f.Severity + " " + f.Kind
		}
		// A stall becomes critical after five minutes.
		if f := d.Problem(); f == nil || f.Severity != "critical" || w.want != "warning "+f.Kind || !slices.Contains(w.also, f.Kind) {
			assert.Equal(t, w.want, got, "the most severe finding %s", when)
		}
		if w.want == "" && !w.unknownLag {
			assert.Empty(t, d.Unchecked, "a healthy group must be fully checked %s", when)
		}
	}
	if w.duringRestart != "" {
		assert.True(t, duringRestart[w.duringRestart], "%s was not reported during the restart", w.duringRestart)
	}
}
