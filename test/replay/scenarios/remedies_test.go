//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// ward is a set of trials that run concurrently on one cluster.
type ward struct {
	name    string
	cluster cluster
	// interval staggers the trials, like cluster.startInterval.
	interval time.Duration
	trials   []trial
}

func wards() []ward {
	return []ward{
		{"cluster", matrixCluster, time.Second, clusterTrials()},
		{"groups", matrixCluster, 2 * time.Second, slices.Concat(groupTrials(), adviceTrials())},
		{"frameworks", frameworksCluster, 10 * time.Second, slices.Concat(connectTrials(), applicationTrials())},
		{"offsets", expiringCluster, 3 * time.Second, offsetTrials()},
		{"retention", expiringCluster, 0, []trial{longerRetention}},
		{"clients", matrixCluster, time.Second, clientTrials()},
		{"brokers", replicationCluster, time.Second, brokerTrials()},
		{"racks", defaultTimeouts, 0, []trial{withoutRacks}},
	}
}

// These are the reasons why a term has no trial.
const (
	noChange      = "These say where to look, or describe a state. They ask for no change that could be tested."
	outsideKafka  = "These ask for a change outside Kafka and its clients, such as recovering data or repairing a host, which cannot be tested here."
	inKubernetes  = "These ask for a check or a change in Kubernetes, in which the trials do not run."
	otherVersion  = "This asks for another version of Kafka or of the client than the trials run."
	otherSubjects = "Most findings about a broker, a topic or the cluster have no trial. The [recorded broker faults](README.md#broker-faults) end with their repairs."
)

// untried lists the terms without a trial, by reason.
var untried = map[string]string{
	noChange: `behind cause/commitsFail cause/partitionPaused cause/stopped
		commitsStopped commitsWithoutMembers crashLoop offsetsOscillate rebalanceStorm stuck topologyInvalid
		brokerInterruption cause/application cause/crashed cause/deployment
		cause/fetchErrors cause/membersRejoin cause/slowFetching
		cause/brokerRestart cause/commitsOneShort cause/connectTaskFailed cause/connectorPaused cause/deliveryFailures cause/groupFull
		cause/joinRefused cause/membersLost cause/membersRestart cause/offsetReset cause/openTransaction cause/partitionUnavailable
		cause/processingSlowed cause/rareCommits cause/retryDelay cause/secondCommitter cause/securityFailure cause/seek
		cause/subscriptionsChange cause/topicStopped cause/uncommittedWork`,
	otherVersion: `cause/unsupportedVersion`,
	outsideKafka: `messagesLost cause/badRecord cause/noMatchingTopic
		cause/brokerCutOff cause/brokerExited cause/brokerFrozen cause/certificateExpired cause/connectionLimit cause/listenerFailed
		cause/brokerFailed cause/brokerShutdown cause/brokerStarting
		cause/logRecovery cause/outOfMemory cause/startupFailed cause/fatalError
		cause/diskFailed cause/diskFull
		cause/brokerSlow cause/hostStopped cause/logTruncated cause/recordsDeleted cause/remoteStorage cause/retention`,
	inKubernetes: `cause/oomKilled cause/probeFailed cause/hung cause/imagePull cause/cannotStart cause/unschedulable cause/nodeDown
		cause/scaledDown cause/suspended cause/evicted cause/podDeleted cause/rollout cause/restartedInPlace cause/stuckTerminating`,
}

// documentedTerms returns the kinds of findings, the causes and the kinds of advice that the manual lists.
func documentedTerms(t *testing.T) (terms []string) {
	for _, list := range []struct{ page, section, prefix, pattern string }{
		{"findings.md", "", "", "(?m)^### (\\w+)$"},
		{"root-causes.md", "## The causes", "cause/", "(?m)^\\| `([a-z]\\w+)`"},
		{"rebalance-cost.md", "## What `advise` recommends", "advice/", "(?m)^\\| `(\\w+)` \\| [A-Z]"},
	} {
		page, err := os.ReadFile("../../../docs/" + list.page)
		require.NoError(t, err)
		_, text, _ := strings.Cut(string(page), list.section)
		if list.section != "" {
			text, _, _ = strings.Cut(text, "\n## ")
		}
		found := regexp.MustCompile(list.pattern).FindAllStringSubmatch(text, -1)
		require.NotEmpty(t, found, list.page)
		for _, match := range found {
			terms = append(terms, list.prefix+match[1])
		}
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

func codeList(terms string) string { return "`" + strings.Join(strings.Fields(terms), "`, `") + "`" }

// TestEveryRemedyIsAccountedFor also generates the tables of REMEDIES.md.
func TestEveryRemedyIsAccountedFor(t *testing.T) {
	var terms, rows []string
	for _, w := range wards() {
		for _, one := range w.trials {
			terms = append(terms, strings.Fields(one.remedies)...)
			rows = append(rows, fmt.Sprintf("| %s | %s | %s |\n", codeList(one.remedies), one.client, one.action))
		}
	}
	slices.Sort(terms)
	slices.Sort(rows)
	terms = slices.DeleteFunc(slices.Compact(terms), func(term string) bool { return strings.HasPrefix(term, "rebalance/") })
	text := "| remedy for | client and protocol | what the trial does |\n|---|---|---|\n" + strings.Join(rows, "") + "\n## Without a trial\n"
	for _, reason := range []string{outsideKafka, inKubernetes, otherVersion, noChange} {
		terms, text = append(terms, strings.Fields(untried[reason])...), text+"\n"+reason+"\n\n"+codeList(untried[reason])+"\n"
	}
	text += "\n" + otherSubjects + "\n"
	isOfOtherSubject := func(term string) bool { return diagnose.Kind(term).About() != subject.Group }
	assert.ElementsMatch(t, slices.DeleteFunc(documentedTerms(t), isOfOtherSubject), terms, "add a trial, or list the term in untried")

	const path, marker = "REMEDIES.md", "<!-- The rest of this page is generated by go test ./test/replay/scenarios -rewrite. -->\n\n"
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	introduction, current, _ := strings.Cut(string(page), marker)
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(introduction+marker+text), 0o644))
	} else {
		assert.Equal(t, text, current, "run go test ./test/replay/scenarios -rewrite")
	}
}
