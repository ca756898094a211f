//go:build unix

package scenarios

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/replay/score"
)

// scenario is a workload with one injected fault or none. Its truth is model-labelled, from the injection and from
// Kafka's behavior. test/replay/scenarios/README.md says which terms were added after a replay.
type scenario struct {
	name   string // unique across all batches, and the group ID unless play calls setGroup
	batch  string // a key of batches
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

// allScenarios returns every scenario. The scenarios of a batch start in this order.
func allScenarios() []scenario {
	return slices.Concat(
		placed(score.Cluster, brokerFaults(), coordinatorFaults(), accessFaults()), placed(score.Network, networkFaults()),
		placed(score.Application, messageFaults()), placed(score.Traffic, transactionFaults()),
		placed(score.Application,
			hangFaults(), exitFaults(), timeoutFaults(), rebalanceFaults(), rebalanceCosts(), deploymentFaults(),
			staticMemberFaults(), assignmentFaults(), topicFaults(), throughputFaults(), commitFaults(), offsetFaults(),
			retentionFaults(), connectFaults(), streamsFaults(), streamsTaskFaults("classic", 0.9),
			streamsTaskFaults("streams", 1.5), springFaults(), jobFaults(), shareFaults(), twins(), crashLoops()),
		placed(score.Cluster, sickCoordinator(), brokerOutages()), placed(score.Application, faultsAroundOutage()),
		placed(score.Cluster, quorumFaults(), flappingFaults(), isolationFaults(), listenerFaults(), replicationFaults(), diskFaults()),
		placed(score.Cluster, routineOperations()), placed(score.Application, hangingTransactions(), bystanders()),
		fetchPathFaults(), loggedScenarios("client-logs", loggedFaults()),
		loggedScenarios("client-logs-spring", springServiceFaults()), loggedScenarios("client-logs-unseen", basicFaults(unseenServices...)),
		placed(score.Application, healthyClients(), healthyApplications(), healthyPrograms()), blind3Scenarios(),
		blind4Scenarios(),
	)
}

// truths returns the truth of every scenario, by name.
func truths() map[string]score.Truth {
	all := make(map[string]score.Truth)
	for _, s := range allScenarios() {
		if b := batches[s.batch]; s.truth.Fault == "" {
			s.truth.Cohort = b.healthyCohort
		} else {
			s.truth.Cohort = cmp.Or(s.truth.Cohort, b.faultCohort)
		}
		all[s.name] = s.truth
	}
	return all
}

func TestLibraryIsConsistent(t *testing.T) {
	var names []string
	all := truths()
	for _, s := range allScenarios() {
		names = append(names, s.name)
		truth := all[s.name]
		assert.Contains(t, batches, s.batch, s.name)
		assert.NotEmpty(t, s.client, s.name)
		assert.Equal(t, s.asked == "", s.source == "", "%s: a question needs a source", s.name)
		assert.True(t, batches[s.batch].cluster.rollingRestart || !s.askDuringRestart, "%s: the cluster is never restarted", s.name)
		if truth.Fault == "" {
			assert.Equal(t, score.Truth{Symptoms: s.truth.Symptoms, Places: s.truth.Places, LogsErrors: s.truth.LogsErrors}, s.truth, "%s is healthy", s.name)
		}
		assert.True(t, truth.Pages || truth.Warns || truth.PageWithin == 0, "%s has a deadline, but no page", s.name)
		assert.True(t, !truth.Warns || !truth.Pages && truth.Subject != score.Subject{}, "%s: a warning needs a subject, and excludes a page", s.name)
		assert.True(t, truth.Cohort != "" || !truth.LeavesNoTrace, s.name)
		for _, cause := range truth.Causes {
			assert.NotContains(t, truth.Symptoms, cause, s.name)
		}
	}
	for fault := range otherPlaces {
		assert.True(t, slices.ContainsFunc(names, func(name string) bool { return isCaseOf(name, fault) }), "%s is no scenario", fault)
	}
	assert.ElementsMatch(t, slices.Collect(maps.Keys(all)), names, "names must be unique")
}
