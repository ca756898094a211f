//go:build node

package node

import (
	"bytes"
	"encoding/json"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
)

// strimziPolicy stands in for the policy that Strimzi creates. This node does not enforce policies.
const strimziPolicy = `{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: prod-network-policy-kafka},
  spec: {podSelector: {matchLabels: {strimzi.io/cluster: prod}}, ingress: [{ports: [{port: 9090}, {port: 9091}, {port: 9092}]}]}}`

// TestShortestInstallation installs the chart with only the values that docs/kubernetes.md requires, and crashes a broker.
func TestShortestInstallation(t *testing.T) {
	startKafka(t)
	startTraffic(t)
	url, received := startWebhook(t)
	policy := filepath.Join(t.TempDir(), "policy.yaml")
	require.NoError(t, os.WriteFile(policy, []byte(strimziPolicy), 0o600))
	must(t, "kubectl", "apply", "-f", policy)
	must(t, "kubectl", "create", "secret", "generic", "kraftside-notify", "--from-literal=url="+url)
	t.Log(must(t, "helm", "install", "kraftside", chart, "--set", "cluster=prod,image.repository="+repository+",image.tag=old",
		"--set", "notify.secret=kraftside-notify,notify.webhook.urlKey=url"))
	kraftside(t, 0, "preflight", "--cluster", "prod", "--pull")
	token := func() string {
		return must(t, "kubectl", "get", "secret", "kraftside-peers", "-o", "jsonpath={.data.token}")
	}
	first := token()
	require.NotEmpty(t, first)
	must(t, "helm", "upgrade", "kraftside", chart, "--reuse-values", "--set", "injection.enabled=true")
	require.True(t, first == token(), "an upgrade has changed the token")
	require.Contains(t, must(t, "kubectl", "get", "networkpolicy"), "kraftside-brokers-")
	awaitOutput(t, "preflight --cluster prod", "enabled for all new broker pods")
	roll(t, brokers...)
	kraftside(t, 0, "target", "add", "prod", "-n", "default")
	awaitWorking(t)
	require.Empty(t, received(), "the rolling restart")

	// The broker is frozen first, so that it cannot shut down cleanly. Its pod is removed, or the kubelet would restart it immediately.
	crashed := time.Now()
	require.NoError(t, syscall.Kill(brokerProcess(t, brokers[2]), syscall.SIGSTOP))
	must(t, "kubectl", "scale", "statefulset/kafka", "--replicas", "2")
	must(t, "kubectl", "delete", "pod", brokers[2], "--grace-period", "1", "--ignore-not-found")
	await.True(t, "the alert", func() bool { return len(received()) > 0 })
	t.Logf("the alert arrived after %v", time.Since(crashed).Round(time.Second))
	time.Sleep(3 * time.Minute) // longer than notify.for, after which another sidecar would send its own alert
	require.Equal(t, []string{"firing brokerDown 2"}, received())

	must(t, "kubectl", "delete", "secret", "kraftside-peers")
	must(t, "kubectl", "scale", "statefulset/kafka", "--replicas", "3")
	awaitReady(t, brokers[2]) // a missing Secret does not block it
	must(t, "kubectl", "delete", "-f", policy)
	await.True(t, "the chart's policy to be deleted with its owner", func() bool {
		return !strings.Contains(must(t, "kubectl", "get", "networkpolicy"), "kraftside-brokers-")
	})
}

// brokerProcess returns the PID of a pod's JVM. This process sees only the processes of its own cluster.
func brokerProcess(t *testing.T, pod string) int {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	require.NoError(t, err)
	at := slices.IndexFunc(dirs, func(dir string) bool {
		env, _ := os.ReadFile(dir + "/environ") // the process may have exited
		command, _ := os.ReadFile(dir + "/cmdline")
		return bytes.Contains(env, []byte("HOSTNAME="+pod+"\x00")) && bytes.Contains(command, []byte("\x00kafka.Kafka\x00"))
	})
	require.GreaterOrEqual(t, at, 0, "%s has no broker", pod)
	pid, err := strconv.Atoi(filepath.Base(dirs[at]))
	require.NoError(t, err)
	return pid
}

// startWebhook returns the URL of a receiver, and a function that returns the status, the kind and the broker of its messages.
func startWebhook(t *testing.T) (url string, received func() []string) {
	listener, err := net.Listen("tcp", nodeAddress+":0")
	require.NoError(t, err)
	var mu sync.Mutex
	var all []string
	server := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var m struct{ Status, Severity, Kind, Broker, Summary string }
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&m))
		t.Logf("received %+v", m)
		mu.Lock()
		defer mu.Unlock()
		all = append(all, m.Status+" "+m.Kind+" "+m.Broker)
	})}
	go func() { _ = server.Serve(listener) }() // it ends with Close
	t.Cleanup(func() { assert.NoError(t, server.Close()) })
	return "http://" + listener.Addr().String(), func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(all)
	}
}
