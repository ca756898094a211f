//go:build node

package node

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

// readyz returns a sidecar's /readyz, and metrics returns its /metrics. Both return "" if it does not respond.
func readyz(t *testing.T, pod string) string  { return get(t, pod, "readyz") }
func metrics(t *testing.T, pod string) string { return get(t, pod, "metrics") }

func get(t *testing.T, pod, path string) string {
	out, _ := try(t, "curl", "--silent", "--max-time", "5", fmt.Sprintf("http://%s:9464/%s", field(t, pod, "{.status.podIP}"), path))
	return out
}

// captured returns the number that the first group of a regular expression matches.
func captured(t *testing.T, pattern, text string) int {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	require.NotNil(t, match, "%s in %s", pattern, text)
	n, err := strconv.Atoi(match[1])
	require.NoError(t, err)
	return n
}

// memoryCgroup returns the directory of a process's memory cgroup, and the cgroup version.
func memoryCgroup(t *testing.T, pid int) (dir string, version int) {
	memberships := must(t, "cat", fmt.Sprintf("/proc/%d/cgroup", pid))
	if match := regexp.MustCompile(`:memory:(.*)`).FindStringSubmatch(memberships); match != nil {
		return "/sys/fs/cgroup/memory" + match[1], 1
	}
	return "/sys/fs/cgroup" + strings.TrimSpace(strings.TrimPrefix(memberships, "0::")), 2
}

// pageCache keeps a sidecar container full of page cache for several polls, by reading a file of twice its memory limit
// from inside its cgroup. The kernel may reclaim the cache at any time, so its size is sampled after every pass.
func pageCache(t *testing.T) {
	worker := awaitProcess(t, brokers[0], "worker")
	cgroup, _ := memoryCgroup(t, worker)
	file := filepath.Join(stateDir, "segment")
	must(t, "dd", "if=/dev/zero", "of="+file, "bs=1M", "count=256", "oflag=direct")
	cached := 0
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); {
		stat := must(t, "sh", "-ec", `echo $$ >"$0/cgroup.procs"; cat "$1" >/dev/null; cat "$0/memory.stat"`, cgroup, file)
		cached = max(cached, captured(t, `(?m)^(?:cache|file) (\d+)`, stat))
	}
	t.Logf("the container held up to %d MiB of page cache", cached>>20)
	require.Greater(t, cached, 64<<20)
	require.Equal(t, worker, process(brokers[0], "worker"))
	require.NoError(t, os.Remove(file))
}

// failingWorkers makes every worker fail at each start: the first runs out of memory on a large snapshot, the second is
// killed, and the third aborts in the Go runtime. Ending the standbys cuts the backoff short, for more starts.
func failingWorkers(t *testing.T) {
	setImage(t, brokers[0], oversizedImage)
	await.True(t, "the new container", func() bool { return strings.Contains(readyz(t, brokers[0]), "out of memory") })
	awaitReady(t, brokers...)
	awaitOutput(t, "status --target prod", "2 of 3 responding", "broker 0 at", "ran out of memory")
	const idle = "the instance is idle because its worker ran out of memory 3 times in a row, " +
		"and needs a memory limit of more than 1"
	await.True(t, "an idle sidecar", func() bool { return strings.Contains(readyz(t, brokers[0]), idle) })
	t.Log(readyz(t, brokers[0]))
	require.Contains(t, metrics(t, brokers[0]), `kraftside_worker_down{cause="memory",kafka_cluster="prod"} 1`)
	require.Contains(t, must(t, "kubectl", "logs", brokers[0], "-c", "kraftside", "--tail", "5"), idle)

	containers, outages := fields(t, sidecarContainer), watchOutages(t, bootstrapEndpoints)
	send := func(pod, role string, signal syscall.Signal) {
		if pid := process(pod, role); pid != 0 {
			_ = syscall.Kill(pid, signal) // it may have exited
		}
	}
	stopKilling := repeat(t, 2*time.Second, func() {
		send(brokers[1], "worker", syscall.SIGKILL)
		send(brokers[2], "worker", syscall.SIGABRT)
	})
	stopRetrying := repeat(t, 15*time.Second, func() {
		for _, pod := range brokers {
			send(pod, "standby", syscall.SIGTERM)
		}
	})
	clients := 0
	for end, ticks := time.Now().Add(*duration), time.Tick(500*time.Millisecond); time.Now().Before(end); <-ticks {
		assert.NoError(t, connectNewClient())
		clients++
	}
	stopRetrying()
	require.Empty(t, outages(), "brokers left the bootstrap Service")
	require.Equal(t, containers, fields(t, sidecarContainer))
	t.Logf("%d new clients connected in %v, and the bootstrap Service kept its three endpoints", clients, *duration)

	for _, pod := range brokers {
		var text string
		await.True(t, "the standby of "+pod, func() bool {
			text = metrics(t, pod)
			return strings.Contains(text, "kraftside_worker_down{")
		})
		failures := captured(t, `kraftside_worker_restarts_total\S* (\d+)`, text)
		supervisor := process(pod, "supervisor")
		anonymous := captured(t, `RssAnon:\s*(\d+)`, must(t, "cat", fmt.Sprintf("/proc/%d/status", supervisor)))
		cgroup, version := memoryCgroup(t, supervisor)
		events := must(t, "cat", filepath.Join(cgroup, map[int]string{1: "memory.oom_control", 2: "memory.events"}[version]))
		t.Logf("%s, cgroup v%d: %d worker failures; the supervisor has %d KiB of anonymous memory; %s", pod, version,
			failures, anonymous, readyz(t, pod))
		require.Greater(t, failures, int(*duration/time.Minute))
		require.LessOrEqual(t, anonymous, 3<<10)
		require.Zero(t, captured(t, `oom_kill (\d+)`, events), "on cgroup v2, an OOM kill would have ended the container")
	}
	stopKilling()
	upgradeHealthy(t, newImage)
}

// killedContainer kills a whole container three times, as the kernel does for an OOM on cgroup v2.
func killedContainer(t *testing.T) {
	pod, outages := brokers[0], watchOutages(t, podReadiness)
	for range 3 {
		awaitProcess(t, pod, "worker")
		supervisor := process(pod, "supervisor")
		require.NoError(t, syscall.Kill(supervisor, syscall.SIGKILL))
		await.True(t, "the container to end", func() bool {
			return process(pod, "supervisor") != supervisor && process(pod, "worker") == 0
		})
	}
	await.True(t, "an idle sidecar", func() bool {
		return strings.Contains(readyz(t, pod), "the instance is idle because its container was killed 3 times in a row")
	})
	awaitReady(t, pod)
	notReady := outages()
	t.Logf("NotReady: %v; %s", notReady, readyz(t, pod))
	require.Positive(t, notReady[pod], "the watch must notice the kubelet's backoff")
	awaitOutput(t, "status --target prod", "2 of 3 responding", "the instance is idle")
}
