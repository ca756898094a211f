//go:build kube

package kube

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// binary builds the kraftside binary that is deployed as a sidecar, and returns its path.
var binary = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "kraftside-binary-")
	if err != nil {
		return "", err
	}
	atExit = append(atExit, func() { _ = os.RemoveAll(dir) })
	path := filepath.Join(dir, "kraftside")
	cmd := exec.Command("go", "build", "-C", "../..", "-tags", "grpcnotrace,beside,detectors", "-o", dir+"/",
		"./cmd/kraftside", "./cmd/sidecar")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build kraftside: %w\n%s", err, out)
	}
	return path, os.Rename(filepath.Join(dir, "sidecar"), path+"-run")
})

// sidecarRun is a test fixture with a sidecar that runs against a real broker. The sidecar is started from the
// container spec that the API server injected into the broker's pod.
type sidecarRun struct {
	t         *testing.T
	cluster   *realkafka.Cluster
	values    map[string]any
	pod       *corev1.Pod
	volumes   map[string]string
	httpPort  int
	adminPort int
	log       lockedBuffer
	cmd       *exec.Cmd
}

// lockedBuffer is a buffer that is safe for concurrent use.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// newSidecarRun returns a sidecarRun whose broker pod uses the log directory of broker 1 as its data volume.
func newSidecarRun(t *testing.T, cluster *realkafka.Cluster, source string) *sidecarRun {
	ports, err := realkafka.FreePorts(2)
	require.NoError(t, err)
	s := &sidecarRun{t: t, cluster: cluster, httpPort: ports[0], adminPort: ports[1]}
	s.values = map[string]any{
		"flavour": "custom", "source": source, "injection": map[string]any{"enabled": true}, "image": map[string]any{"repository": repository},
		"custom": map[string]any{"labels": map[string]any{"app": "kafka"}, "container": "broker", "dataPrefix": "/data"},
		"ports":  map[string]any{"http": ports[0], "admin": ports[1]},
		"kafka":  map[string]any{"bootstrap": cluster.Bootstrap(), "controllers": cluster.ControllerBootstrap()},
	}
	s.pod = brokerPod(t, "custom")
	s.pod.Name = "kafka-1"
	s.pod.Spec.Containers[0].SecurityContext = &corev1.SecurityContext{RunAsUser: new(int64(os.Getuid()))}
	s.volumes = map[string]string{"logs": cluster.LogDir(1)}
	return s
}

// start runs the container that the API server injects into the pod.
func (s *sidecarRun) start() {
	s.t.Helper()
	p := server(s.t)
	ns := p.namespace(s.t, nil)
	raw, err := yaml.Marshal(s.values)
	require.NoError(s.t, err)
	p.install(s.t, ns, string(raw))
	s.pod.Namespace = ns
	pod := p.admit(s.t, s.pod)
	c, _ := injected(s.t, pod)
	program, err := binary()
	require.NoError(s.t, err)
	s.cmd, err = p.newContainer(s.t, pod, c, program, s.volumes).command()
	require.NoError(s.t, err)
	s.cmd.Stdout, s.cmd.Stderr = &s.log, &s.log
	require.NoError(s.t, s.cmd.Start())
	s.t.Cleanup(s.stop)
}

// stop terminates the container, and fails the test if the container has already exited.
func (s *sidecarRun) stop() {
	require.NoError(s.t, s.cmd.Process.Signal(syscall.SIGTERM), "the container exited unexpectedly")
	require.NoError(s.t, s.cmd.Wait(), s.log.String())
	if s.t.Failed() {
		s.t.Log(s.log.String())
	}
}

// get requests path from the sidecar, and returns the HTTP status and the body, compacted if it is JSON. On failure it
// returns 0 and the error text.
func (s *sidecarRun) get(path string) (status int, body string) {
	r, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d%s", s.httpPort, path))
	if err != nil {
		return 0, err.Error()
	}
	defer r.Body.Close()
	b, err := io.ReadAll(r.Body)
	if err != nil {
		return 0, err.Error()
	}
	var compact bytes.Buffer
	if json.Compact(&compact, b) != nil {
		return r.StatusCode, string(b)
	}
	return r.StatusCode, compact.String()
}

// await polls path until the response has the given status and its body contains the given text.
func (s *sidecarRun) await(path string, status int, contains string) {
	s.t.Helper()
	begin := time.Now()
	var code int
	var body string
	if !assert.Eventually(s.t, func() bool {
		code, body = s.get(path)
		return code == status && strings.Contains(body, contains)
	}, time.Minute, 100*time.Millisecond) {
		require.FailNow(s.t, "unexpected response", "%s: want status %d and %q, got %d %s", path, status, contains, code, body)
	}
	s.t.Logf("%s after %v: %d %s", path, time.Since(begin).Round(100*time.Millisecond), code, body)
}

// awaitLog waits until the sidecar logs the given text.
func (s *sidecarRun) awaitLog(contains string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return strings.Contains(s.log.String(), contains) }, time.Minute, 100*time.Millisecond,
		"the log must contain %q", contains)
	for line := range strings.Lines(s.log.String()) {
		if strings.Contains(line, contains) {
			s.t.Logf("log: %s", strings.TrimSpace(line))
			return
		}
	}
}

// kafka returns a small cluster that all sidecar runs share. The cluster is configured to snapshot its metadata early
// and to delete the log before the snapshot. Kafka checks for deletable segments once a minute.
var kafka = sync.OnceValues(func() (*realkafka.Cluster, error) {
	dir, err := os.MkdirTemp("", "kraftside-kafka-")
	if err != nil {
		return nil, err
	}
	c, err := realkafka.Run(dir, realkafka.Config{Controllers: 1, Brokers: 1, Properties: map[string]string{
		"metadata.log.max.record.bytes.between.snapshots": "5000",
		"metadata.max.retention.bytes":                    "5000",
		"internal.metadata.log.segment.bytes":             "5000",
		"internal.metadata.delete.delay.millis":           "500",
	}})
	if err == nil {
		atExit = append(atExit, func() { _ = c.Close(); _ = os.RemoveAll(dir) })
	}
	return c, err
})

func startKafka(t *testing.T) *realkafka.Cluster {
	t.Helper()
	c, err := kafka()
	require.NoError(t, err)
	return c
}

// The injected container becomes ready next to a real broker, follows its metadata, and serves both ports. The dir
// source needs the broker's UID but no credentials. The quorum source works with any UID.
func TestRuns(t *testing.T) {
	cluster := startKafka(t)
	for _, source := range []string{"dir", "quorum"} {
		t.Run(source, func(t *testing.T) {
			s := newSidecarRun(t, cluster, source)
			if source == "quorum" {
				s.pod.Spec.Containers[0].SecurityContext = nil
			}
			s.start()
			s.await("/readyz", http.StatusOK, `"ready":true`)
			topic := "made-while-" + source
			_, err := cluster.Admin().CreateTopic(t.Context(), 2, 1, nil, topic)
			require.NoError(t, err)
			s.await("/v1/topics/"+topic, http.StatusOK, topic)
			client, err := kgo.NewClient(kgo.SeedBrokers(fmt.Sprintf("127.0.0.1:%d", s.adminPort)))
			require.NoError(t, err)
			defer client.Close()
			topics, err := kadm.NewClient(client).ListTopics(t.Context())
			require.NoError(t, err)
			require.True(t, topics.Has(topic))
		})
	}
}

// In a new pod, the sidecar starts before the broker has formatted its disk. The sidecar still discovers the broker's
// node ID afterwards.
func TestRunsBeforeItsBroker(t *testing.T) {
	cluster := startKafka(t)
	s := newSidecarRun(t, cluster, "dir")
	disk := t.TempDir()
	s.volumes["logs"] = disk
	s.start()
	s.await("/readyz", http.StatusServiceUnavailable, "metadata")
	for _, name := range []string{"meta.properties", "replication-offset-checkpoint", "__cluster_metadata-0"} { // skip partitions, which have large files
		out, err := exec.Command("cp", "-a", "--sparse=always", filepath.Join(cluster.LogDir(1), name), disk).CombinedOutput()
		require.NoError(t, err, string(out))
	}
	s.await("/v1/status", http.StatusOK, `"nodeId":1`)
}

// The sidecar reports problems with its pod, and keeps running.
func TestWrong(t *testing.T) {
	cluster := startKafka(t)
	t.Run("configuration", func(t *testing.T) {
		s := newSidecarRun(t, cluster, "dir")
		s.values["config"] = map[string]any{"store": map[string]any{"max-bites": "1GiB"}}
		s.start()
		s.awaitLog("max-bites")
		s.await("/readyz", http.StatusServiceUnavailable, "store.max-bites")
		s.await("/healthz", http.StatusOK, "true")
	})
	t.Run("no Kafka", func(t *testing.T) {
		s := newSidecarRun(t, cluster, "quorum")
		ports, err := realkafka.FreePorts(1)
		require.NoError(t, err)
		away := []string{fmt.Sprintf("127.0.0.1:%d", ports[0])}
		s.values["kafka"] = map[string]any{"bootstrap": away, "controllers": away}
		s.start()
		s.await("/readyz", http.StatusServiceUnavailable, "connection refused")
		s.await("/healthz", http.StatusOK, "true")
	})
	t.Run("volume", func(t *testing.T) {
		s := newSidecarRun(t, cluster, "quorum")
		s.pod.Spec.Containers[0].SecurityContext.RunAsUser = new(int64(1001))
		state := t.TempDir() // writable only by the current user
		require.NoError(t, os.Chmod(state, 0o755))
		s.volumes["kraftside-state"] = state
		s.start()
		s.await("/readyz", http.StatusServiceUnavailable, "permission denied: /var/lib/kraftside has mode 0755 and is not writable by kraftside, which runs as UID 1001")
	})
	t.Run("port", func(t *testing.T) {
		s := newSidecarRun(t, cluster, "quorum")
		taken, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", s.adminPort))
		require.NoError(t, err)
		s.start()
		s.await("/readyz", http.StatusServiceUnavailable, "address already in use")
		require.NoError(t, taken.Close())
		s.await("/readyz", http.StatusOK, `"ready":true`)
	})
	t.Run("port of HTTP", func(t *testing.T) {
		s := newSidecarRun(t, cluster, "quorum")
		taken, err := net.Listen("tcp", fmt.Sprintf(":%d", s.httpPort))
		require.NoError(t, err)
		s.start()
		s.awaitLog("address already in use")
		require.NoError(t, taken.Close())
		s.await("/readyz", http.StatusOK, `"ready":true`)
	})
}

// If the sidecar's UID differs from the broker's, the sidecar reports the file that it cannot read, the file's owner,
// and its own UID.
func TestRunsWithDifferentUID(t *testing.T) {
	cluster := startKafka(t)
	n := 0
	require.Eventually(t, func() bool {
		n++
		_, err := cluster.Admin().CreateTopic(t.Context(), 10, 1, nil, fmt.Sprint("topic-", n))
		require.NoError(t, err)
		_, err = os.Stat(filepath.Join(cluster.MetadataDir(1), "00000000000000000000.log"))
		return errors.Is(err, fs.ErrNotExist)
	}, 3*time.Minute, 500*time.Millisecond, "the broker still has the first segment of its metadata log")
	s := newSidecarRun(t, cluster, "dir")
	s.pod.Spec.Containers[0].SecurityContext.RunAsUser = new(int64(1001))
	s.start()
	s.await("/readyz", http.StatusServiceUnavailable, fmt.Sprintf("permission denied: it is owned by UID %d with mode 0400; run kraftside as that UID instead of 1001", os.Getuid()))
}
