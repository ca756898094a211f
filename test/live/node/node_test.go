//go:build node

package node

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

var duration = flag.Duration("duration", 10*time.Minute, "how long every worker fails at each start")

const chart = "../../../charts/kraftside"

// TestNode follows one installation from preflight to removal. Each step builds on the earlier steps.
func TestNode(t *testing.T) {
	startKafka(t)
	consumed := startTraffic(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"first broker", firstBroker},
		{"rolling restart", rollingRestart},
		{"broker log", brokerLog},
		{"upgrade", func(t *testing.T) { upgradeHealthy(t, newImage) }},
		{"second tag", secondTag},
		{"bad images", badImages},
		{"rollback", func(t *testing.T) { upgradeHealthy(t, oldImage) }},
		{"repair", repair},
		{"page cache", pageCache},
		{"failing workers", failingWorkers},
		{"killed container", killedContainer},
		{"uninstall", uninstall},
		{"snippet", snippet},
	} {
		before := consumed.Load()
		if !t.Run(step.name, step.run) {
			t.Fatal(must(t, "kubectl", "describe", "pods"))
		}
		require.Greater(t, consumed.Load(), before, "no traffic during %s", step.name)
	}
}

// firstBroker follows docs/kubernetes.md. The brokers have no requests, and stay BestEffort.
func firstBroker(t *testing.T) {
	t.Log(must(t, "helm", "install", "kraftside", chart, "--set", "cluster=prod",
		"--set", "image.repository="+repository+",image.tag=old,resources.limits.memory=128Mi",
		"--set", fmt.Sprint("ports.brokerLog=", brokerLogPort)))
	require.Contains(t, kraftside(t, 0, "preflight", "--cluster", "prod", "--pull"), "BestEffort, unchanged")
	must(t, "helm", "upgrade", "kraftside", chart, "--reuse-values", "--set", "injection.enabled=true")
	awaitOutput(t, "preflight --cluster prod", "enabled for all new broker pods")
	roll(t, brokers[0])
	require.Equal(t, []string{oldImage, "", ""}, fields(t, sidecarImage))
	require.Equal(t, "BestEffort", field(t, brokers[0], "{.status.qosClass}"))
	kraftside(t, 0, "target", "add", "prod", "-n", "default")
	// The restart has moved the group's coordinator to another broker.
	awaitOutput(t, "status --target prod", "groups unknown", "this sidecar is working, but no sidecar is listening on brokers 1,2")
}

// rollingRestart also gives the brokers a CPU request, so that the sidecars have a cgroup memory limit from now on.
func rollingRestart(t *testing.T) {
	must(t, "kubectl", "set", "resources", "statefulset/kafka", "--requests", "cpu=300m")
	roll(t, brokers...)
	require.Equal(t, slices.Repeat([]string{"128Mi"}, 3), fields(t, "{.spec.initContainers[0].resources.limits.memory}"))
	awaitWorking(t)
}

func awaitWorking(t *testing.T) {
	t.Helper()
	awaitOutput(t, "status --target prod", "3 of 3 responding", "groups 1 Stable")
}

// upgradeInPlace runs the command, and returns its output and the time for which each broker was NotReady. No broker may
// restart.
func upgradeInPlace(t *testing.T, wantCode int, image string) (string, map[string]time.Duration) {
	t.Helper()
	before, stop := fields(t, brokerContainer), watchOutages(t, podReadiness)
	began := time.Now()
	out := kraftside(t, wantCode, "upgrade-in-place", "--cluster", "prod", "--image", image)
	outages := stop()
	t.Logf("the command took %v; NotReady: %v", time.Since(began).Round(time.Second), outages)
	require.Equal(t, before, fields(t, brokerContainer))
	require.NotContains(t, must(t, "kubectl", "get", "pods"), "kraftside-pull")
	return out, outages
}

func upgradeHealthy(t *testing.T, image string) {
	out, _ := upgradeInPlace(t, 0, image)
	require.Contains(t, out, "3 upgraded")
	require.Equal(t, slices.Repeat([]string{image}, 3), fields(t, sidecarImage))
	awaitWorking(t)
}

func secondTag(t *testing.T) {
	before := fields(t, sidecarContainer)
	out, outages := upgradeInPlace(t, 0, aliasImage)
	require.Contains(t, out, "3 up to date")
	require.Empty(t, outages)
	require.Equal(t, before, fields(t, sidecarContainer))
}

func badImages(t *testing.T) {
	before := fields(t, sidecarContainer)
	for image, why := range map[string]string{absentImage: "ImagePullBackOff", crashingImage: "exit code 1"} {
		out, outages := upgradeInPlace(t, 1, image)
		require.Contains(t, out, why)
		require.Contains(t, out, "leave the chart unchanged")
		require.Empty(t, outages)
	}
	require.Equal(t, before, fields(t, sidecarContainer))

	out, _ := upgradeInPlace(t, 1, workerlessImage)
	require.Contains(t, out, "1 rolled back, 2 not attempted")
	require.Contains(t, out, "the sidecar's worker failed with the new image")
	awaitWorking(t)
}

// repair rolls back two pods that kubectl has given bad images, while the third pod is healthy.
func repair(t *testing.T) {
	setImage(t, brokers[1], absentImage)
	setImage(t, brokers[2], crashingImage)
	must(t, "kubectl", "wait", "--for", "condition=Ready=false", "--timeout", "2m", "pod/"+brokers[1], "pod/"+brokers[2])
	out, _ := upgradeInPlace(t, 0, oldImage)
	require.Equal(t, 2, strings.Count(out, "its sidecar was failing"))
	awaitReady(t, brokers...)
	awaitWorking(t)
}

// uninstall removes the release first, which leaves the sidecars without a configuration until their pods are rolled.
func uninstall(t *testing.T) {
	stop := watchOutages(t, bootstrapEndpoints)
	must(t, "helm", "uninstall", "kraftside", "--wait")
	await.True(t, "the kubelet to remove the file", func() bool {
		return strings.Contains(readyz(t, brokers[1]), "the configuration is invalid")
	})
	require.Empty(t, stop())
	roll(t, brokers...)
	require.Equal(t, []string{"", "", ""}, fields(t, sidecarImage))
}

// snippet runs the commands that the snippet's comment lists, up to the first broker.
func snippet(t *testing.T) {
	must(t, "kubectl", "patch", "statefulset", "kafka", "-p", `{"spec":{"updateStrategy":{"type":"RollingUpdate"}}}`)
	values := filepath.Join(stateDir, "values.yaml")
	require.NoError(t, os.WriteFile(values, []byte(`{flavour: custom, injection: {mode: snippet}, runAsUser: 1001,
		image: {repository: `+repository+`, tag: old}, custom: {labels: {strimzi.io/cluster: prod},
		dataPrefix: /var/lib/kafka/data, logDirectory: /kafka-log0}}`), 0o600))
	must(t, "helm", "install", "kraftside", chart, "-f", values)
	kraftside(t, 0, "preflight", "--pull", "--flavour", "custom", "--selector", "strimzi.io/cluster=prod")

	text, patch := kraftside(t, 0, "render", "-f", values), filepath.Join(stateDir, "patch.yaml")
	require.NoError(t, os.WriteFile(patch, []byte(text), 0o600))
	before := fields(t, brokerContainer)
	for _, command := range regexp.MustCompile(`(?m)^# +(kubectl .*)`).FindAllStringSubmatch(text, 3) {
		must(t, "sh", "-c", strings.NewReplacer("NAME", "kafka", "FILE", patch).Replace(command[1]))
	}
	awaitReady(t, brokers[0])
	awaitOutput(t, "status --target prod", "this sidecar is working")
	require.Equal(t, before[1:], fields(t, brokerContainer)[1:], "only the first broker restarts")
}
