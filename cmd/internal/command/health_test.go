package command

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
	require.Contains(t, unwrapped(o.stdout), "the controller quorum will be without a majority until broker 2 is unfenced")
	require.Contains(t, o.stdout, "first start broker 3")

	o = runArgs(append([]string{"whatif", "--restart-broker", "3"}, files...))
	require.Zero(t, o.code, o.stdout)
}

// In the generated log, all three replicas of orders-0 are down, its ELR is [1, 2], and its last leader is broker 1.
func TestRecoveryAfterCrash(t *testing.T) {
	o := runArgs([]string{"status", "--metadata-dir", "testdata/health/all-crashed"})
	require.Contains(t, unwrapped(o.stdout),
		"start broker 1 or 2 to recover orders-0 after a clean shutdown, or brokers 1 and 2 after a crash")
}
