//go:build unix

package scenarios

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/score"
)

// scenario is a workload with one injected fault or none. Its truth is model-labelled, from the injection and from
// Kafka's behavior, without regard to what kraftside reports.
type scenario struct {
	name   string // unique across all batches, and the group ID unless play calls setGroup
	client string
	asked  string // the user's question, based on the public reports that source names; both may be empty
	source string
	// truth omits the rebalances that precede the fault, such as the first join.
	truth score.Truth
	// play starts the workload and injects the fault. The question is asked when it returns, and the workload must then
	// remain unchanged for score.Hold.
	play func(*reproduction)
	// askDuringRestart is set if the fault is the outage of the witness during the cluster's rolling restart.
	askDuringRestart bool
}

// These are the most common terms in a score.Truth, other than the kinds of findings.
const (
	joined          = "rebalance/memberJoined"
	left            = "rebalance/memberLeft"
	timedOut        = "rebalance/memberTimedOut"
	followUp        = "rebalance/followUp"
	partitionsAdded = "rebalance/metadata/partitions"
	sessionTimeout  = "pause/sessionTimeout"
	pollTimeout     = "pause/pollTimeout"
	restart         = "restart"
	preparing       = "state/PreparingRebalance"
	empty           = "state/Empty"
)

// batch is a set of scenarios that are played concurrently on one cluster, and recorded in testdata/NAME.zip.
type batch struct {
	name      string
	cluster   cluster
	scenarios []scenario
}

// batches returns the table of all scenarios. To add a scenario without re-recording others, give it a batch of its own.
func batches() []batch {
	return []batch{
		{"racks", shortTimeouts, rackChanges()},
		{"costs", defaultTimeouts, costs()},
		{"trial", singleReplica, slices.Concat(firstTrial(), secondTrial())},
		{"reports", shortTimeouts, slices.Concat(programs(), gone(), slow(), static(), started(), unread(), changed())},
		{"findings", production, slices.Concat(membershipWorkloads(), offsetWorkloads(), shareWorkloads(), healthyWorkloads())},
		{"baselines", longRunning, slices.Concat(deaths(), habits())},
		{"frameworks", frameworksCluster, frameworkFaults()},
		{"causes-cluster", matrixCluster, matrix(clusterFaults(), clusterDecoys())},
		{"causes-client", matrixCluster, matrix(clientFaults(), clientDecoys())},
		{"causes-held-out", matrixCluster, matrix(heldOutFaults())},
		firstRoundBatch(),
		secondRoundBatch(),
	}
}

// truths returns the truth of every scenario, by name.
func truths() map[string]score.Truth {
	all := make(map[string]score.Truth)
	for _, b := range batches() {
		for _, s := range b.scenarios {
			if t, isBlind := blindTerms[s.name]; isBlind {
				s.truth.Causes, s.truth.Symptoms = strings.Fields(t.causes), strings.Fields(t.symptoms)
			}
			s.truth.Symptoms = slices.Concat(s.truth.Symptoms, because(trueCauses[s.name]...))
			all[s.name] = s.truth
		}
	}
	return all
}

func TestTableIsConsistent(t *testing.T) {
	var names []string
	for _, b := range batches() {
		for _, s := range b.scenarios {
			names = append(names, s.name)
			assert.NotEmpty(t, s.client, s.name)
			assert.Equal(t, s.asked == "", s.source == "", "%s: a question needs a source", s.name)
			assert.True(t, b.cluster.rollingRestart || !s.askDuringRestart, "%s: the cluster is never restarted", s.name)
			if s.truth.Fault == "" {
				assert.Equal(t, score.Truth{Symptoms: s.truth.Symptoms, Cohort: s.truth.Cohort}, s.truth, "%s is healthy", s.name)
			}
			assert.True(t, s.truth.Pages || s.truth.PageWithin == 0, "%s has a deadline, but no page", s.name)
			assert.True(t, s.truth.Cohort != "" || !s.truth.LeavesNoTrace, s.name)
			for _, cause := range s.truth.Causes {
				assert.NotContains(t, s.truth.Symptoms, cause, s.name)
			}
		}
	}
	assert.ElementsMatch(t, slices.Collect(maps.Keys(truths())), names, "names must be unique")
}
