//go:build kube

package kube

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestFirstHour follows the standalone trial in docs/kubernetes.md: the chart creates one standalone pod, which
// explains why a group rebalanced. The test logs the elapsed time after each step.
func TestFirstHour(t *testing.T) {
	cluster := startKafka(t)
	program, err := binary()
	require.NoError(t, err)
	p := server(t)
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	s := &sidecarRun{t: t, cluster: cluster, httpPort: ports[0]}
	begin := time.Now()
	took := func(what string) { t.Logf("%5.1f s  %s", time.Since(begin).Seconds(), what) }

	ns := p.namespace(t, nil)
	values := filepath.Join(t.TempDir(), "values.yaml")
	require.NoError(t, os.WriteFile(values, fmt.Appendf(nil, `{cluster: my-cluster, injection: {mode: none}, standalone: {enabled: true, storage: ""}, ports: {http: %d},
  kafka: {bootstrap: [%q], controllers: [%q]}, image: {repository: %s}}`, ports[0], cluster.Bootstrap()[0], cluster.ControllerBootstrap()[0], repository), 0o600))
	out, err := p.helm(t, "helm", ns, "install", "kraftside", chartDir, "--values", values)
	require.NoError(t, err, out)
	took("helm install kraftside charts/kraftside -f values.yaml")
	s.runPod(p, s.onlyPod(p, ns), program)
	s.await("/readyz", http.StatusOK, `"ready":true`)
	took("the pod is ready")

	_, err = cluster.Admin().CreateTopic(t.Context(), 4, 1, nil, "first")
	require.NoError(t, err)
	for _, client := range []string{"one", "two"} {
		consume(t, cluster, client)
		s.await("/v1/groups/first", http.StatusOK, client)
	}
	took("two consumers have joined")
	var said string
	require.Eventually(t, func() bool {
		out, _ := exec.Command(program, "explain", "first", "--server", fmt.Sprintf("http://127.0.0.1:%d", ports[0])).Output()
		said = strings.Join(strings.Fields(string(out)), " ")
		return strings.Contains(said, "two (127.0.0.1) joined")
	}, time.Minute, 100*time.Millisecond, "the sidecar must explain why the group rebalanced: %s", said)
	took("kraftside explain first: " + said)
}

func (s *sidecarRun) onlyPod(p *controlPlane, namespace string) *corev1.Pod {
	var pods []corev1.Pod
	require.Eventually(s.t, func() bool {
		pods = p.pods(s.t, namespace)
		return len(pods) == 1 && pods[0].Spec.NodeName != ""
	}, time.Minute, 50*time.Millisecond, "the chart must create one pod, which must be scheduled")
	return &pods[0]
}

// runPod runs the only container of pod until the test ends.
func (s *sidecarRun) runPod(p *controlPlane, pod *corev1.Pod, program string) {
	var err error
	s.cmd, err = p.newContainer(s.t, pod, &pod.Spec.Containers[0], program, nil).command()
	require.NoError(s.t, err)
	s.cmd.Stdout, s.cmd.Stderr = &s.log, &s.log
	require.NoError(s.t, s.cmd.Start())
	s.t.Cleanup(s.stop)
}

// consume starts a consumer with the given client ID, which consumes topic "first" in group "first" until the test
// ends.
func consume(t *testing.T, cluster *realkafka.Cluster, client string) {
	member, err := kgo.NewClient(kgo.SeedBrokers(cluster.Bootstrap()...), kgo.ClientID(client), kgo.ConsumerGroup("first"), kgo.ConsumeTopics("first"))
	require.NoError(t, err)
	t.Cleanup(member.Close)
	go func() {
		for !member.PollFetches(context.Background()).IsClientClosed() {
		}
	}()
}
