package command

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/web/api"
)

var (
	simFirstSeed = flag.Uint64("simulation.seed", 1, "first seed of TestSimulation")
	simSeeds     = flag.Uint64("simulation.seeds", 250, "number of seeds that TestSimulation runs")
)

const sixGroupsRecording = "../../../test/harness/recorded/testdata/six-groups.zip"

// simArchives lists the glob patterns of the cluster recordings.
var simArchives = []string{sixGroupsRecording, "testdata/reports.zip", "testdata/recordings/*.zip"}

// TestSimulation replays recordings of real clusters through the whole pipeline, and calls every read-only
// route and command. Each seed selects a recording and decides where each log starts and ends, snapshots,
// compaction, batch boundaries, interleaving, restarts, clock skew and limits. The rules are:
//
//   - Nothing panics or fails with an internal error.
//   - No duration is negative.
//   - When clocks agree, no cause or trigger is newer than its rebalance.
//   - With less input, an explanation or a verdict may become unknown, but never a different certain one. When
//     clocks agree, the same holds for likely causes and for triggers.
//   - With full input, an explanation is always the same.
//
// It must not run in parallel with other tests, because it changes the default limits.
func TestSimulation(t *testing.T) {
	*simSeeds = sampling.Pick(*simSeeds, 12)
	if *simSeeds > simSeedsPerProcess {
		simulateInChildren(t)
		return
	}
	recordings := loadRecordings(t)
	defer fmt.Println()
	for seed := *simFirstSeed; seed < *simFirstSeed+*simSeeds; seed++ {
		if !testing.Verbose() {
			// A panic that package fault catches exits the test binary, and the output of t.Log is then lost.
			fmt.Printf("\rmake live SUITE=simulate SEEDS=1 SEED=%d ", seed)
		}
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := drawPlan(t, recordings, seed)
			defer func() {
				if t.Failed() {
					t.Logf("seed %d failed; replay it with: make live SUITE=simulate SEED=%[1]d SEEDS=1\n%s", seed,
						strings.Join(p.notes, "\n"))
				}
			}()
			simulate(t, p).checkComplete()
		})
	}
}

// simSeedsPerProcess bounds memory. Cobra keeps every command tree in a global map of completion functions,
// which retains about 2 MB per seed until the process exits.
const simSeedsPerProcess = 50

// simulateInChildren divides the seeds among parallel runs of the test binary.
func simulateInChildren(t *testing.T) {
	for first, end := *simFirstSeed, *simFirstSeed+*simSeeds; first < end; first += simSeedsPerProcess {
		n := min(simSeedsPerProcess, end-first)
		t.Run(fmt.Sprintf("%d-%d", first, first+n-1), func(t *testing.T) {
			t.Parallel()
			output, err := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSimulation$",
				fmt.Sprint("-simulation.seed=", first), fmt.Sprint("-simulation.seeds=", n)).CombinedOutput()
			if err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}

// simulate runs plan p and returns the checker that examined the results.
func simulate(t *testing.T, p *simPlan) (c *simChecker) {
	c = &simChecker{t: t, plan: p, settled: make(map[string]api.Rebalance), broken: make(map[string]bool)}
	defer c.failOnPanic("pipeline")
	if p.files {
		c.queryFiles()
		return c
	}
	var s *simSidecar
	var reported []*rebalance.Rebalance
	check := func() {
		for _, r := range reported {
			c.onRebalance(s.View(), r)
		}
		reported = nil
		c.checkVerdicts(s.View())
	}
	s = startSimSidecar(t, p, func(r *rebalance.Rebalance) { reported = append(reported, r) })
	// The queries take most of the time, so each seed makes them once: on the way, or at the end.
	query := sync.OnceFunc(func() { c.querySidecar(s) })
	s.run(func() {
		if check(); p.recording.reference != nil && p.oneIn(6) {
			query()
		}
	})
	// Finish settles what still waits for the metadata log, as the limit on waiting bumps eventually would.
	s.Finish()
	require.NoError(t, s.Flush())
	if check(); p.recording.reference != nil {
		query()
	}
	return c
}

// simRecording is a recorded cluster.
type simRecording struct {
	*simLogs
	name string
	// snapshots has the snapshot after each metadata batch; see snapshotsOf.
	snapshots []simBatch
	// reference holds the rebalances that are found when all of the recording is read as it is written, by simKey.
	reference map[string]api.Rebalance
	// groups and topics are names to query, sorted.
	groups, topics []string
}

func loadRecordings(t *testing.T) (all []*simRecording) {
	for _, pattern := range simArchives {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		require.NotEmpty(t, files, pattern)
		for _, file := range files {
			all = append(all, loadRecording(t, file))
		}
	}
	return all
}

func loadRecording(t *testing.T, file string) *simRecording {
	r := &simRecording{simLogs: readSimLogs(t, file), name: file, topics: []string{"absent"}}
	r.snapshots = snapshotsOf(t, r.metadata)
	r.reference = simulate(t, fullPlan(r, 0)).settled
	require.NotEmpty(t, r.reference, file)
	for _, one := range r.reference {
		r.groups = append(r.groups, one.Group)
	}
	slices.Sort(r.groups)
	r.groups = slices.Compact(r.groups)
	for _, topic := range r.snapshots[len(r.snapshots)-1].snapshot.Topics().Sorted() {
		r.topics = append(r.topics, topic.Name())
	}
	return r
}

// span returns the timestamps of the recording's first and last batches, in Unix milliseconds.
func (r *simRecording) span() (first, last int64) {
	first, last = r.metadata[0].at, r.metadata[len(r.metadata)-1].at
	for _, log := range r.offsets {
		first, last = min(first, log[0].at), max(last, log[len(log)-1].at)
	}
	return first, last
}
