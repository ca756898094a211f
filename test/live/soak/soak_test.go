//go:build e2e && linux

package soak

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

var (
	duration = flag.Duration("duration", 2*time.Minute, "how long to inject faults")
	// Other tests use the detectors tag, so a binary with it needs almost no compilation. It holds more memory than a release does.
	hasDetectors = flag.Bool("detectors", false, "build the sidecars with the detectors tag")
	seed         = flag.Uint64("seed", 1, "seed of the faults and the workload")
)

// minISR is the cluster's min.insync.replicas.
const minISR = 2

// soak is one run of the test.
type soak struct {
	*realkafka.Cluster
	t        *testing.T
	dir      string // holds the logs and heap profiles, and is kept
	began    time.Time
	sidecars map[int32]*sidecar // by broker ID
	oracle   oracle
	faults   faultLog
	tally    tally
	history  ledger
	services []*service
	truth    lagTruth
	webhook  webhook
}

func TestSoak(t *testing.T) {
	dir, err := filepath.Abs(fmt.Sprintf("../../../bin/soak/%s-seed-%d", time.Now().UTC().Format("0102-150405"), *seed))
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(dir, 0o755))
	t.Logf("seed %d; sidecar logs and heap profiles are in %s", *seed, dir)
	faults := plan(random("faults"), *duration)
	require.GreaterOrEqual(t, len(faults), 300*int(duration.Hours()), "planned faults")
	binary := build(t)
	s := &soak{t: t, dir: dir, services: newServices(), Cluster: realkafka.Start(t, realkafka.Config{Properties: properties()})}
	s.history.seen, s.history.beforeWipe = map[string]api.Rebalance{}, map[string]bool{}
	s.history.exported = map[string]time.Time{}
	s.createTopics()
	s.startWebhook()
	s.startSidecars(binary)

	observers, clients, queries := newTasks(t), newTasks(t), newTasks(t)
	s.observe(observers)
	s.observeLag(observers)
	s.runWorkload(clients)
	s.awaitAgreement()

	s.began = time.Now()
	var usage resources
	s.query(queries)
	queries.every(30*time.Second, func(context.Context) {
		usage.sample(s)
		s.auditHistory()
		s.logf("%d faults; %s", len(s.faults.soFar()), s.tally.total())
	})
	queries.every(30*time.Second, func(context.Context) { s.auditLag() })
	s.inject(faults)
	s.logf("all faults are healed")
	s.awaitAgreement()
	s.profile()
	queries.stop()
	clients.stop()
	s.checkOutages()
	s.reportLag()
	s.compareHistories()

	usage.report(s)
	s.checkCompacted()
	s.checkLogs()
	s.logf("%s", s.faults.summary())
	s.tally.report(s)
}

// properties returns Kafka timeouts that tolerate a busy machine, and makes leadership return quickly after a fault.
func properties() map[string]string {
	p := map[string]string{
		"auto.create.topics.enable":               "false",
		"min.insync.replicas":                     fmt.Sprint(minISR),
		"offsets.topic.num.partitions":            fmt.Sprint(offsetsPartitions),
		"share.coordinator.state.topic.min.isr":   fmt.Sprint(minISR),
		"broker.session.timeout.ms":               "6000",
		"controller.quorum.fetch.timeout.ms":      "4000",
		"controller.quorum.election.timeout.ms":   "2000",
		"replica.lag.time.max.ms":                 "6000",
		"leader.imbalance.check.interval.seconds": "10",
		"log.cleaner.backoff.ms":                  "3000",

		// After a topic deletion, a broker applies no metadata until its group coordinator and then its share coordinator
		// have written their tombstones. With a dead replica in the ISR, both writes time out. Their sum must stay below
		// lookahead, or the oracle mistakes the brokers' stale metadata for the truth.
		"offsets.commit.timeout.ms":          "1000",
		"share.coordinator.write.timeout.ms": "1000",
	}
	for _, kind := range []string{"consumer", "share", "streams"} {
		p["group."+kind+".heartbeat.interval.ms"] = "1000"
	}
	return p
}

// random returns the generator for one purpose, so that goroutines do not affect each other's choices.
func random(purpose string) *rand.Rand {
	var key [32]byte
	copy(key[:], fmt.Sprint(*seed, " ", purpose))
	return rand.New(rand.NewChaCha8(key))
}

// between returns a random duration from low to high seconds.
func between(r *rand.Rand, low, high float64) time.Duration {
	return time.Duration((low + r.Float64()*(high-low)) * float64(time.Second)).Round(100 * time.Millisecond)
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

func clock(at time.Time) string { return at.UTC().Format("15:04:05.0") }

func (s *soak) logf(format string, args ...any) {
	s.t.Helper()
	s.t.Logf("%s %s", clock(time.Now()), fmt.Sprintf(format, args...))
}

// tasks is a set of goroutines that are stopped together, at the latest when the test ends.
type tasks struct {
	sync.WaitGroup
	ctx    context.Context
	cancel context.CancelFunc
}

func newTasks(t *testing.T) *tasks {
	g := new(tasks)
	g.ctx, g.cancel = context.WithCancel(t.Context())
	t.Cleanup(g.stop)
	return g
}

func (g *tasks) stop() {
	g.cancel()
	g.Wait()
}

// every calls f repeatedly on a new goroutine, with a pause before each call.
func (g *tasks) every(interval time.Duration, f func(context.Context)) {
	g.Go(func() {
		for pause.For(g.ctx, interval) == nil {
			f(g.ctx)
		}
	})
}
