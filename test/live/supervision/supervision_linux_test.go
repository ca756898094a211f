package supervision

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

const clusterID = "Cnk3vNk7SpiiE2eSm0TUTg"

// guestBinary is the path of kraftside in the virtual machine of TestCgroupV2, and empty elsewhere.
var guestBinary = os.Getenv("GUEST_BINARY")

func binary(t *testing.T) string {
	if guestBinary != "" {
		return guestBinary
	}
	return kraftsidebin.Path(t)
}

// sidecar is a supervised sidecar of a fake broker.
type sidecar struct {
	t            *testing.T
	dir, address string
	command      []string             // the binary and its arguments, except --config
	attributes   *syscall.SysProcAttr // may be nil
	process      *launch.Process
}

func newSidecar(t *testing.T, settings string) *sidecar {
	t.Parallel()
	broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.ClusterID(clusterID))
	require.NoError(t, err)
	t.Cleanup(broker.Close)
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	s := &sidecar{t: t, dir: t.TempDir(), address: fmt.Sprint("127.0.0.1:", ports[0])}
	s.command = []string{binary(t), "run", "--follow-config"}
	s.configure(fmt.Sprintf("kafka: {bootstrap: ['%s']}\nhttp: {listen: '%s'}\nadmin: {listen: ''}\n"+
		"store: {dir: store}\n%s", broker.ListenAddrs()[0], s.address, settings))
	return s
}

// configure appends to the configuration file.
func (s *sidecar) configure(settings string) {
	path := filepath.Join(s.dir, "kraftside.yaml")
	before, _ := os.ReadFile(path) // there is none at first
	require.NoError(s.t, os.WriteFile(path, append(before, settings+"\n"...), 0o600))
}

func (s *sidecar) start(env ...string) {
	log := filepath.Join(s.dir, "log")
	require.NoError(s.t, os.WriteFile(log, nil, 0o600)) // discards the log of the previous run
	cmd := exec.Command(s.command[0], append(s.command[1:], "--config=kraftside.yaml")...)
	cmd.Dir, cmd.SysProcAttr = s.dir, s.attributes
	cmd.Env = append([]string{}, env...) // nil would pass on the GOGC of the tests
	process, err := launch.Start(cmd, log)
	require.NoError(s.t, err)
	s.process = process
	s.t.Cleanup(func() {
		process.Close()
		if s.t.Failed() {
			s.t.Log(process.Log())
		}
	})
}

func (s *sidecar) stop() { require.NoError(s.t, s.process.Stop()) }

// child waits until the supervisor has a child, and returns its PID.
func (s *sidecar) child() (pid int) {
	await.True(s.t, "a child process", func() bool {
		stats, _ := filepath.Glob("/proc/[0-9]*/stat")
		for _, file := range stats {
			stat, _ := os.ReadFile(file) // the process may have exited
			_, after, _ := strings.Cut(string(stat), ") ")
			if fields := strings.Fields(after); len(fields) > 1 && fields[1] == strconv.Itoa(s.process.Pid) {
				pid, _ = strconv.Atoi(filepath.Base(filepath.Dir(file)))
			}
		}
		return pid != 0
	})
	return pid
}

// await polls a path until its body contains the given text, and returns the body.
func (s *sidecar) await(path, text string) (body string) {
	s.t.Helper()
	await.Until(s.t, path+" to contain "+text, func() error {
		response, err := http.Get("http://" + s.address + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		raw, err := io.ReadAll(response.Body)
		if body = string(raw); err == nil && !strings.Contains(body, text) {
			return fmt.Errorf("got %s", body)
		}
		return err
	})
	return body
}

func (s *sidecar) awaitWorker() { s.await("/metrics", "kraftside_cluster_info") }

func TestWorkerIsRestarted(t *testing.T) {
	for signal, why := range map[syscall.Signal]string{
		syscall.SIGKILL: "its worker was killed (signal 9)",
		syscall.SIGABRT: "its worker exited unexpectedly (exit code 2)", // the Go runtime aborts
		syscall.SIGTERM: "its worker exited unexpectedly (exit code 0)",
	} {
		t.Run(signal.String(), func(t *testing.T) {
			s := newSidecar(t, "")
			s.start()
			s.awaitWorker()
			require.NoError(t, syscall.Kill(s.child(), signal))
			await.True(t, "the log", func() bool { return strings.Contains(s.process.Log(), "the instance is restarting because "+why) })
			s.await("/readyz", "and was restarted: "+why)
			s.await("/metrics", "kraftside_worker_restarts_total 1")
			s.stop()
		})
	}
}

func TestHangupDoesNotStopTheWorker(t *testing.T) {
	s := newSidecar(t, "")
	s.start()
	s.awaitWorker()
	worker := s.child()
	require.NoError(t, syscall.Kill(worker, syscall.SIGHUP)) // which ends a process before it serves another request
	s.await("/metrics", "kraftside_cluster_info")
	require.Equal(t, worker, s.child())
	s.stop()
}

// The hard limit alone stops a worker that loads a snapshot of 120 MB with a limit of 48 MiB.
func TestSnapshotExceedsMemory(t *testing.T) {
	sampling.Skip(t)
	s := newSidecar(t, "metadata: {source: dir, dir: kafka}")
	require.NoError(t, simquorum.WriteLargeLogDir(filepath.Join(s.dir, "kafka"), clusterID, 0, 400_000))
	s.start("SIDECAR_MEMORY_LIMIT=48MiB")
	const why = "the instance is idle because its worker ran out of memory 3 times in a row, " +
		"and needs a memory limit of more than 48 MiB"
	require.Contains(t, s.await("/readyz", why), `"ready":false`)
	require.Contains(t, s.await("/metrics", `kraftside_worker_down{cause="memory"} 1`),
		"kraftside_worker_memory_needed_bytes 5.0331648e+07")
	require.Contains(t, s.process.Log(), why)
	status, err := exec.Command(binary(t), "status", "--server", s.address).CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(status), why+"; raise the instance's memory limit")

	require.NoError(t, os.RemoveAll(filepath.Join(s.dir, "kafka")))
	s.configure("cluster-name: changed")
	s.awaitWorker()
	s.stop()
}

// The hard limit counts mapped memory, and must not stop a worker whose resident memory fits. This worker needs
// about 200 MiB.
func TestSnapshotFitsInMemory(t *testing.T) {
	sampling.Skip(t)
	s := newSidecar(t, "metadata: {source: dir, dir: kafka}")
	require.NoError(t, simquorum.WriteLargeLogDir(filepath.Join(s.dir, "kafka"), clusterID, 0, 400_000))
	s.start("SIDECAR_MEMORY_LIMIT=288MiB")
	require.Contains(t, s.await("/metrics", "kraftside_metadata_offset 0"), "kraftside_worker_restarts_total 0")
	s.stop()
}

// Killing the supervisor kills its child too, as an OOM kill does on cgroup v2.
func TestIdleAfterUncleanStarts(t *testing.T) {
	webhook := testbed.NewInbox(t, func(_ string, body []byte) []string {
		var m struct{ Status, Severity, Kind, Evidence string }
		assert.NoError(t, json.Unmarshal(body, &m))
		return []string{strings.TrimSpace(strings.Join([]string{m.Status, m.Severity, m.Kind, m.Evidence}, " "))}
	})
	s := newSidecar(t, "notify: {webhook: {url-file: webhook-url}}")
	require.NoError(t, os.WriteFile(filepath.Join(s.dir, "webhook-url"), []byte(webhook.URL), 0o600))
	for range 3 {
		s.start()
		s.awaitWorker()
		worker := s.child()
		require.NoError(t, s.process.Kill())
		require.Error(t, s.process.Wait())
		await.True(t, "the worker to exit", func() bool {
			_, err := os.Readlink(fmt.Sprintf("/proc/%d/exe", worker))
			return err != nil
		})
	}
	s.start()
	s.await("/readyz", "the instance is idle because its container was killed 3 times in a row")
	await.True(t, "the alert", func() bool { return len(webhook.All()) > 0 })
	s.stop()
	s.start()
	s.awaitWorker()
	s.stop()
	messages := webhook.All()
	require.Len(t, messages, 2)
	require.Contains(t, messages[0], "firing critical workerDown Its container was killed 3 times in a row")
	require.Equal(t, "resolved critical workerDown", messages[1])
}

func TestHungWorkerDoesNotBlockShutdown(t *testing.T) {
	sampling.Skip(t)
	s := newSidecar(t, "")
	s.start()
	s.awaitWorker()
	require.NoError(t, syscall.Kill(s.child(), syscall.SIGSTOP))
	require.NoError(t, s.process.Signal(syscall.SIGTERM))
	require.EqualError(t, s.process.Wait(), "exit status 1")
}

// GOMAXPROCS stands in for a node with many CPUs. The worker gets the variable, and the supervisor does not.
func TestSupervisorMemory(t *testing.T) {
	s := newSidecar(t, "")
	s.start("GOMAXPROCS=192")
	s.awaitWorker()
	require.NoError(t, syscall.Kill(s.child(), syscall.SIGABRT))
	s.await("/readyz", "was restarted")
	s.await("/metrics", "go_sched_gomaxprocs_threads 192")
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.process.Pid))
	require.NoError(t, err)
	kibibytes, err := strconv.Atoi(string(regexp.MustCompile(`RssAnon:\s*(\d+)`).FindSubmatch(status)[1]))
	require.NoError(t, err)
	t.Logf("the supervisor has %d KiB of anonymous memory", kibibytes)
	require.LessOrEqual(t, kibibytes, 3<<10)
	s.stop()
}

func TestUsageErrorKeepsItsExitCode(t *testing.T) {
	require.EqualError(t, exec.Command(binary(t), "run", "--follow-config", "--no-such-flag").Run(), "exit status 2")
}
