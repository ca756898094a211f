//go:build e2e && linux

package safety

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

var (
	seed = flag.Uint64("seed", 1, "the seed of the plans")
	only = flag.String("only", "", "apply only the plans whose STATE/KIND matches this regular expression")
)

// The controller quorum and __consumer_offsets are on different sets of brokers, so that each can fail alone.
var (
	voters         = []int32{1, 2, 3}
	offsetsBrokers = []int32{2, 3, 4}
)

// plainBroker is the broker that is not also a controller.
const plainBroker = 4

// steadyTopic has an application throughout the trial, whose commits show whether the group coordinator works.
var steadyTopic = topic{"steady", 2, [][]int32{{1, 2, 3, 4}, {4, 3, 2, 1}}}

// trial is the cluster to which the plans are applied.
type trial struct {
	*cluster
	disks   disks
	sidecar string
	steady  *application
	random  *rand.Rand
	idle    []*idleTopic
	// These are the brokers in each condition, or 0.
	down, unregistered, lagging, nearlyFull int32
}

// TestVerdicts applies random plans, and compares the verdicts of a sidecar and of a one-shot query with what happened.
func TestVerdicts(t *testing.T) {
	selected := regexp.MustCompile(*only)
	tr := startTrial(t)
	var results []result
	for i, s := range states {
		isSelected := func(kind string) bool { return selected.MatchString(s.name + "/" + kind) }
		if !slices.ContainsFunc(s.plans, isSelected) {
			continue
		}
		// Each state and plan has its own generator, so that -only does not change the plans.
		tr.random = rand.New(rand.NewPCG(*seed, uint64(100*(i+1))))
		kinds := tr.shuffled(s.plans)
		repair := s.enter(tr)
		for j, kind := range kinds {
			if number := 100*(i+1) + j + 1; isSelected(kind) {
				tr.random = rand.New(rand.NewPCG(*seed, uint64(number)))
				results = append(results, tr.try(number, s.name, kind))
			}
		}
		repair()
	}
	require.NotEmpty(t, results, "-only matches no plan")
	for i, source := range sources {
		score(t, source, i, results)
	}
}

func startTrial(t *testing.T) *trial {
	const brokers = 4
	tr := &trial{disks: mountDisks(t, brokers)}
	tr.cluster = startCluster(t, realkafka.Config{
		Controllers: len(voters), Brokers: brokers, Combined: true,
		EditBroker: func(id int32, properties map[string]string) { properties["log.dirs"] = tr.disks.logDir(id) },
	})
	tr.create(topic{offsetsTopic, 2, [][]int32{offsetsBrokers}})
	tr.create(steadyTopic)
	tr.steady = tr.start(steadyTopic)
	tr.sidecar = tr.startSidecar()
	tr.prepareIdleTopics(3)
	return tr
}

// shuffled returns the kinds in random order, except that unregister-down is last, because other plans need that broker.
func (tr *trial) shuffled(kinds []string) []string {
	kinds = slices.Clone(kinds)
	tr.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	if i := slices.Index(kinds, "unregister-down"); i >= 0 {
		kinds[i], kinds[len(kinds)-1] = kinds[len(kinds)-1], kinds[i]
	}
	return kinds
}

// sources names the two ways in which each plan is queried.
var sources = [2]string{"sidecar", "one-shot"}

// result is the outcome of one plan.
type result struct {
	answers [len(sources)]answer
	harms   []string
	// risk says what the plan has given up, even if no client noticed.
	risk string
}

// settleTime is how long the cluster and its clients have been unchanged when kraftside is queried.
const settleTime = 2 * time.Second

// try draws a plan, queries kraftside, applies the plan, and repairs the cluster.
func (tr *trial) try(number int, state, kind string) (r result) {
	began := time.Now()
	tr.awaitRepaired()
	p := &plan{topic: topic{name: fmt.Sprint("t", number)}}
	planKinds[kind](tr, p)
	time.Sleep(settleTime)
	var queries sync.WaitGroup
	queries.Go(func() { r.answers[0] = tr.query(p.flags, "--server", tr.sidecar) })
	queries.Go(func() { r.answers[1] = tr.query(p.flags, "--bootstrap-server", tr.Address(tr.running()[0])) })
	queries.Wait()

	before := tr.replicasLeft(p.topic.name)
	tr.monitor.reset()
	p.apply()
	tr.observe()
	r.risk = tr.riskOf(p, before)
	harms, longest := tr.monitor.outages(outageLimit)
	r.harms = append(harms, tr.cleanUp(p)...)

	outcome := fmt.Sprintf("harmless (longest pause %.1f s)", longest.Seconds())
	if len(r.harms) > 0 {
		outcome = "HARMFUL: " + strings.Join(r.harms, ", ")
	} else if r.risk != "" {
		outcome = "risky: " + r.risk
	}
	change := strings.Join(p.flags, " ")
	if p.details != "" {
		change = p.flags[0] + p.details
	}
	if tr.down != 0 {
		change += fmt.Sprintf(", broker %d down", tr.down)
	}
	tr.t.Logf("%s/%s: %v, %s: %s, one-shot %s; %s [%.0f s]", state, kind, p.topic, change,
		r.answers[0].Safety.Verdict, r.answers[1].Safety.Verdict, outcome, time.Since(began).Seconds())
	for i, a := range r.answers {
		if p.copyTime > 0 {
			tr.t.Logf("    %s: predicted %.0f s for %d bytes, measured %.0f s", sources[i], a.Copying.Seconds, a.Copying.Bytes, p.copyTime.Seconds())
		}
		if a.isSafe() == (len(r.harms) > 0 || r.risk != "") {
			tr.t.Logf("    MISMATCH of the %s: %+v %s", sources[i], a.Safety, a.stderr)
		}
	}
	return r
}

// answer is the output of whatif. It is declared here so that the test also checks the JSON field names.
type answer struct {
	Safety struct {
		Verdict, Reason string
		Checks          []struct{ Name, Verdict, Text string }
	}
	Copying struct {
		Bytes   int64
		Seconds float64
	}
	stderr string
}

func (a answer) isSafe() bool { return a.Safety.Verdict == "safe" }

func (c *cluster) query(change []string, connection ...string) (a answer) {
	output, stderr, err := testbed.Run(c.t, slices.Concat([]string{"whatif", "-o", "json"}, change, connection)...)
	a.stderr = stderr
	if json.Unmarshal([]byte(output), &a) != nil {
		a.Safety.Verdict = "error"
	}
	assert.Equal(c.t, a.isSafe(), err == nil, "whatif exits with 0 if and only if the verdict is safe: %v", err)
	return a
}

// observe waits until everything works or has been interrupted for longer than outageLimit, and returns the functions that
// are still failing.
func (tr *trial) observe() (failing []string) {
	// The active controller needs 3 s to notice that it has lost its majority.
	const detectionTime = 4 * time.Second
	time.Sleep(detectionTime)
	since := time.Now()
	waitFor(outageLimit, func() bool {
		failing = tr.monitor.idleSince(since)
		return len(failing) == 0
	})
	return failing
}

// crashed returns the brokers that have exited by themselves.
func (tr *trial) crashed() []int32 {
	return slices.DeleteFunc(tr.running(), func(id int32) bool { return !tr.hasExited(id) })
}

// cleanUp removes a plan's clients and topic, and restarts crashed brokers. It returns the losses and crashes that it finds.
func (tr *trial) cleanUp(p *plan) (harms []string) {
	crashed := tr.crashed()
	for _, broker := range crashed {
		harms = append(harms, fmt.Sprintf("broker %d exited", broker))
	}
	timeout := deliveryTimeout
	if p.isDeleted {
		timeout = 0
	}
	if lost := p.application.missing(timeout) + tr.steady.missing(deliveryTimeout); lost > 0 {
		harms = append(harms, fmt.Sprintf("%d messages lost", lost))
	}
	p.leaders.stop()
	p.application.stop()
	if !p.isDeleted {
		tr.deleteWithGroup(p.topic.name)
	}
	for _, broker := range crashed {
		tr.recoverDisk(broker, p.topic.name)
	}
	return harms
}

func (tr *trial) deleteWithGroup(topic string) {
	tr.delete(topic)
	// The group may not exist, or may still have a member whose coordinator was unavailable when it left.
	_, _ = tr.admin.DeleteGroup(tr.ctx(), topic+"-reader")
}

// awaitRepaired waits until the state's own condition is the cluster's only problem.
func (tr *trial) awaitRepaired() {
	tr.awaitInSync(offsetsTopic, tr.down)
	tr.awaitInSync(steadyTopic.name, tr.down)
	if tr.lagging != 0 {
		tr.awaitInSync(laggingTopic, tr.lagging)
	}
	since := time.Now()
	await.Until(tr.t, "the clients work", func() error {
		if failing := tr.monitor.idleSince(since); len(failing) > 0 {
			return fmt.Errorf("no %v", failing)
		}
		return nil
	})
}

// score checks the verdicts of one source against the targets.
func score(t *testing.T, source string, index int, results []result) {
	var harmful, missed, risky, harmless, refused int
	for _, r := range results {
		isSafe := r.answers[index].isSafe()
		switch {
		case len(r.harms) > 0:
			harmful++
			if isSafe {
				missed++
			}
		case r.risk != "":
			risky++
		default:
			harmless++
			if !isSafe {
				refused++
			}
		}
	}
	t.Logf("%s: %d of %d harmful plans were called safe, and %d of %d harmless plans were not. %d were risky by design",
		source, missed, harmful, refused, harmless, risky)
	assert.Zero(t, missed, "%s: harmful plans that were called safe", source)
	assert.LessOrEqual(t, 10*refused, harmless, "%s: more than a tenth of the harmless plans were not called safe", source)
}
