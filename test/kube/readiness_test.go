//go:build kube

package kube

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

// For each sidecar state, the pod readiness that the kubelet reports matches the table in docs/broker-risk.md.
func TestReadiness(t *testing.T) {
	var rows strings.Builder
	for _, c := range []struct{ sidecar, tag string }{
		{"running", "1"},
		{"image cannot be pulled", "absent"},
		{"crash loop after a successful start", "crash"},
		{"OOM-killed, waiting to restart", "oom"},
	} {
		always := corev1.ContainerRestartPolicyAlways
		pod := &corev1.Pod{Spec: corev1.PodSpec{
			InitContainers: []corev1.Container{{Name: "kraftside", Image: "kraftside/kraftside:" + c.tag, RestartPolicy: &always}},
			Containers:     []corev1.Container{{Name: "kafka", Image: "apache/kafka"}},
		}}
		pod.Status = podStatus(pod)
		broker := "running"
		if w := pod.Status.ContainerStatuses[0].State.Waiting; w != nil {
			broker = "not started"
		}
		ok, why := ready(pod.Status)
		state := "Ready"
		if !ok {
			state = "NotReady (" + why + ")"
		}
		fmt.Fprintf(&rows, "| %s | %s | %s |\n", c.sidecar, broker, state)
	}
	page, err := os.ReadFile(filepath.Join("..", "live", "node", "README.md"))
	require.NoError(t, err)
	require.Contains(t, string(page), "| Sidecar | Broker | Pod |\n|---|---|---|\n"+rows.String())
}
