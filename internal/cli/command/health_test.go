package command

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/web/api"
)

// unwrapped joins the lines of a command's output, so that assertions do not depend on where sentences wrap.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

// In the generated log, three nodes are both brokers and voters, node 3 is down, and min.insync.replicas is 1.
func TestRestartLosesQuorum(t *testing.T) {
	files := []string{"--metadata-dir", "testdata/health/voter-down", "--offsets-dir", "testdata/health/voter-down"}
	status := unwrapped(runArgs(append([]string{"status"}, files...)).stdout)
	require.Contains(t, status, "quorum needs 2 of 3 voters and has 2 known to be up: the broker is down on node 3")
	require.Contains(t, status, "do not restart broker 1 now: the controller quorum would lose its majority")
	require.Contains(t, status, "do not restart broker 2 now: the controller quorum would lose its majority")

	o := runArgs(append([]string{"whatif", "--restart-broker", "2"}, files...))
	require.EqualValues(t, 3, o.code, o.stderr)
	require.Contains(t, unwrapped(o.stdout), "UNSAFE The controller quorum will be without a majority until broker 2 is unfenced")
	require.Contains(t, o.stdout, "First start broker 3")

	o = runArgs(append([]string{"whatif", "--restart-broker", "3"}, files...))
	require.Zero(t, o.code, o.stdout)
}

func TestVoterLag(t *testing.T) {
	c := threeBrokers(t)
	report := func(third metadatalog.Replication) {
		c.each(func(s *testSidecar) {
			s.SetReplication([]metadatalog.Replication{{Voter: 1}, {Voter: 2, Lag: 1}, third})
		})
	}
	const restart = "whatif --restart-broker 2 --server $1"
	report(metadatalog.Replication{Voter: 3, Lag: 60, SinceFetch: 30 * time.Second, SinceCaughtUp: 30 * time.Second})
	status := unwrapped(c.expect(cli.OK, "status --server $1"))
	require.Contains(t, status, "node 1 is up, lag 0; node 2 is up, lag 1; node 3 is not fetching, lag 60 (last fetch 30 s ago)")
	require.Contains(t, status, "has 2 known to be up: the leader has no recent fetch from node 3")
	require.Contains(t, status, "do not restart broker 2 now: the controller quorum would lose its majority")
	require.Contains(t, unwrapped(runLine(c.expand(restart)).stdout), "First let controller 3 catch up")

	c.each(func(s *testSidecar) {
		s.Metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`)
	})
	report(metadatalog.Replication{Voter: 3})
	require.NotContains(t, c.expect(cli.OK, "status --server $1"), "controller quorum")
	require.Contains(t, unwrapped(runLine(c.expand(restart)).stdout), "UNKNOWN The quorum's majority depends on controller 3")

	c.each(func(s *testSidecar) {
		s.SetReplication([]metadatalog.Replication{{Voter: 1}, {Voter: 2, Lag: -1, SinceFetch: -1}, {Voter: 3}})
	})
	require.Contains(t, unwrapped(runLine(c.expand("whatif --restart-broker 3 --server $1")).stdout),
		"The controller quorum will be without a majority", "the fenced node's vote is needed")
}

// In the generated log, all three replicas of orders-0 are down, its ELR is [1, 2], and its last leader is broker 1.
func TestRecoveryAfterCrash(t *testing.T) {
	o := runArgs([]string{"status", "--metadata-dir", "testdata/health/all-crashed"})
	require.Contains(t, unwrapped(o.stdout),
		"start broker 1 or 2 to recover orders-0 after a clean shutdown, or brokers 1 and 2 after a crash")
}

func TestAllBrokersDownIsOneCriticalFinding(t *testing.T) {
	run := func(line string) string {
		return runArgs(append(strings.Fields(line), "--metadata-dir", "testdata/health/all-crashed")).stdout
	}
	status := answer.Status{Status: new(api.Status)}
	require.NoError(t, json.Unmarshal([]byte(run("status -o json")), &status))
	require.Len(t, status.Findings, 1)
	require.Equal(t, []string{"brokersDown", "critical"}, []string{status.Findings[0].Kind, status.Findings[0].Severity})
	require.Regexp(t, `^1 cluster problem\n  critical +All 3 brokers are down`, run("status"))
	require.Regexp(t, `^CRITICAL  All 3 brokers are down`, run("explain --cluster"))
	require.Regexp(t, `^CRITICAL  Broker 2 is down`, run("explain --broker 2"))
	require.Regexp(t, `^SUBJECT .*\nthe cluster +critical .* brokers down\n$`, run("incidents"))
	require.Contains(t, run("report --cluster"), "This critical incident began")
	require.Equal(t, "critical", status.Overview("prod").Health)
}

func TestReportOnTheClusterIncludesItsBrokers(t *testing.T) {
	c := threeBrokers(t)
	c.each(func(s *testSidecar) {
		s.Metadata(`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[3],"leader":-1}`)
		diagnose.NewChecker(s.View(), s.Now(), s.AppendOffsets, nil).UpdateIncidents(nil)
	})
	for _, about := range []string{"--broker 3", "--cluster", "--cluster --since 24h"} {
		report := c.expect(cli.OK, "report --server $1 "+about)
		require.Contains(t, report, "This critical incident began", about)
	}
}
