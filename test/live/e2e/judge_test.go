//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

var (
	firstSeed   = flag.Uint64("seed", 20261130, "seed for the first cluster in TestPredictions; incremented for each further cluster")
	drawnSeeds  = flag.Int("clusters", 0, "number of clusters that TestPredictions generates per Kafka version; 0 runs a subset of the plans on one cluster of the newest version")
	onlyOfKinds = flag.String("plans", "", "comma-separated plan kinds that TestPredictions generates; empty for all")
	scoresDir   = flag.String("scores", "", "directory in which TestPredictions saves each cluster's score; clusters with a saved score are not run again")
)

// TestPredictions checks a sidecar's predictions against what Kafka does when its own tools apply the plans: whether it
// rejects a plan, which groups rebalance, how often, and each group's final hash. Clusters, groups and plans are
// generated from a seed, which failures report.
func TestPredictions(t *testing.T) {
	total := score{}
	for _, version := range versions(t) {
		if *drawnSeeds == 0 && version != jvm.Newest {
			continue // one release is enough; TestHashes checks that releases compare hashes alike
		}
		for i := range uint64(max(*drawnSeeds, 1)) {
			seed := *firstSeed + i
			t.Run(fmt.Sprintf("%s/seed-%d", version, seed), func(t *testing.T) {
				s := keptScore(t, func() score { return newJudge(t, version, seed).run() })
				total.add(s)
				require.Zero(t, s.mismatches(), "%s", s)
			})
		}
	}
	t.Log(total)
}

// judge runs random plans on one cluster and scores the predictions for its groups.
type judge struct {
	*world
	t             *testing.T
	seed          uint64
	random        *rand.Rand
	score         score
	tools         *jvm.Process // runs Kafka's command-line tools
	autoMembers   *autoMembers
	groups        []*judged
	topics        []string      // subscribed topics that exist
	waited        []string      // subscribed topics that do not exist
	number        int           // sequence number of the current plan
	away          int32         // a broker that is stopped and unregistered, or 0
	rest          time.Duration // time without a rebalance after which no more are expected
	brokers       []int32       // excluding replaced brokers
	release       string        // the brokers' current release
	leadersReturn bool          // auto.leader.rebalance.enable
}

const usualRest = 6 * heartbeat

func newJudge(t *testing.T, version string, seed uint64) *judge {
	random := rand.New(rand.NewPCG(seed, 2))
	racks := [][]string{{"rack-1", "rack-1", "rack-2"}, {"rack-1", "rack-2", "rack-3"}, {"rack-1", "", "rack-2"}}[random.IntN(3)]
	minISR := 1 + random.IntN(2) // with 2, a replica that leaves the ISR goes to the ELR (KIP-966)
	elr := min(random.IntN(3), 1)
	j := &judge{t: t, seed: seed, random: random, score: score{}, release: version, rest: usualRest, leadersReturn: random.IntN(3) > 0}
	j.world = newWorld(t, realkafka.Config{
		Version: version, Controllers: 1, Racks: racks,
		FormatOptions: []string{"--feature", fmt.Sprint("eligible.leader.replicas.version=", elr)},
		Properties: map[string]string{
			"min.insync.replicas": fmt.Sprint(minISR),
			// Otherwise the Java clients would re-create a deleted topic.
			"auto.create.topics.enable": "false",
			// Restore preferred leaders within seconds instead of five minutes.
			"auto.leader.rebalance.enable": fmt.Sprint(j.leadersReturn), "leader.imbalance.check.interval.seconds": "3",
			// A broker that stalls on a busy machine must not be fenced or leave an ISR, since no plan accounts for
			// that.
			"broker.session.timeout.ms": "15000", "replica.lag.time.max.ms": "30000",
			// A member must not time out while it waits for a broker.
			"group.consumer.session.timeout.ms": "60000", "group.share.session.timeout.ms": "60000", "group.streams.session.timeout.ms": "60000",
		},
	})
	if *drawnSeeds == 0 {
		j.recordAs("predictions")
	}
	t.Logf("racks %q, min.insync.replicas %d, eligible.leader.replicas.version %d, auto.leader.rebalance.enable %t", racks, minISR, elr, j.leadersReturn)
	j.brokers = j.BrokerIDs()
	j.tools = j.startTools(t)
	j.populate()
	return j
}

// tool runs one of Kafka's command-line tools. It returns an error if Kafka rejects the operation.
func (j *judge) tool(line string, values ...any) error {
	name, arguments, _ := strings.Cut(fmt.Sprintf(line, values...), " ")
	_, err := j.tools.Ask(name, arguments, "--bootstrap-server", strings.Join(j.Bootstrap(), ","))
	return err
}

// run runs and scores all plans for the cluster.
func (j *judge) run() score {
	for _, kind := range j.kinds() {
		begin := time.Now()
		j.number++
		d := j.draw(kind)
		if d == nil {
			j.score.count(notDrawn, kind)
			continue
		}
		result := j.plan(kind, d)
		if j.rest = usualRest; d.after != nil {
			d.after()
			j.quiet()
		}
		j.t.Logf("%5.1f s  plan %2d  %-18s  %s", time.Since(begin).Seconds(), j.number, kind, result)
	}
	return j.score
}

// plan predicts one plan, applies it and compares the outcome. It returns a summary for the log.
func (j *judge) plan(kind string, d *randomPlan) string {
	text, err := json.Marshal(d.changes)
	require.NoError(j.t, err)
	predicted, refused := predict(j.t, j.all.Address(), text)
	before := j.now(d.changes)
	c := &planCheck{Plan: text, Outcomes: map[string]outcome{}}
	j.record(j.t, check{Plan: c})
	said := d.carryOut()
	c.Refused = said != nil
	j.score.countPlan(kind, d.changes)
	switch {
	case (said != nil) != (refused != ""):
		j.report(&mismatch{refusalDiffers, fmt.Sprintf("Kafka says %v, and whatif %q", said, refused)}, before, "")
		j.quiet()
		return "refused by one"
	case said != nil:
		j.score.count(plans, "refused by both")
		return "refused: " + strings.TrimSpace(refused)
	}
	j.all.awaitCaughtUp(j.t)
	j.awaitCertain(predicted, before)
	j.quiet()
	return fmt.Sprintf("%2d groups predicted, %2d rebalanced  %.200s", len(predicted), j.compare(predicted, before, c), text)
}

// quiet waits until no group has rebalanced for several heartbeats and the sidecar has caught up on both logs. It
// counts successful heartbeats as well as time, because a new coordinator may take long to load.
func (j *judge) quiet() {
	last, since := -1, time.Now()
	var answered func() error
	eventually(j.t, "the cluster is quiet", func() error {
		all, err := j.log.all()
		if err != nil {
			return err
		}
		if n := len(all) + j.log.countGenerations(); n != last {
			last, since, answered = n, time.Now(), j.autoMembers.answered(5)
		}
		if err := errors.Join(j.all.caughtUp(), answered()); err != nil {
			return err
		}
		if rest := time.Since(since); rest < j.rest {
			return fmt.Errorf("a group rebalanced %v ago", rest)
		}
		return j.shown()
	})
}

// shown returns an error unless the sidecar shows the latest epoch of every group.
func (j *judge) shown() error {
	for _, g := range j.groups {
		all := j.log.rebalances(g.id)
		if len(all) == 0 {
			continue
		}
		stored := all[len(all)-1]
		if shown, _ := j.all.View().Group(g.id); shown == nil || shown.Epoch != stored.Epoch {
			return fmt.Errorf("%s: stored %s, shown %v", g.id, stored, shown)
		}
	}
	return nil
}

// clusterBefore holds the state of the cluster before a plan was applied.
type clusterBefore struct {
	*pipeline.View
	changes    []whatif.Change
	rebalances map[string]int // number so far, by group
	owners     map[string]owners
}

func (j *judge) now(changes []whatif.Change) *clusterBefore {
	v := j.all.View()
	now := &clusterBefore{View: v, changes: changes, rebalances: map[string]int{}, owners: map[string]owners{}}
	for _, g := range j.groups {
		now.rebalances[g.id] = len(j.log.rebalances(g.id))
		if shown, ok := v.Group(g.id); ok {
			now.owners[g.id] = ownersOf(shown.Group, v.Image)
		}
	}
	return now
}

// awaitCertain waits for the outcomes that were predicted as certain. It gives up after a minute, so that a wrong
// prediction is reported as a mismatch.
func (j *judge) awaitCertain(predicted map[string]api.Prediction, before *clusterBefore) {
	end := time.Now().Add(time.Minute)
	eventually(j.t, "the outcomes predicted as certain occur", func() error {
		for _, g := range j.groups {
			p, o := predicted[g.id], j.outcome(g, before)
			come := o.Rebalances >= p.Bumps.Min && !o.hasOtherHash(p)
			if p.Ends && o.App {
				come = o.Crashed
			}
			if !come && time.Now().Before(end) {
				return fmt.Errorf("%s rebalanced %d times, predicted %+v\n%s", g.id, o.Rebalances, p, j.all.text(g.id, 0))
			}
		}
		return nil
	})
}
