//go:build e2e && linux

package notifications

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/alertmanager"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/testbed"
)

// startAlertmanager starts an Alertmanager with the documented route, whose receivers all are the given one. It returns the base URL,
// which contains the secret.
func startAlertmanager(t *testing.T, logDir, receiver string) string {
	return startReplica(t, filepath.Join(logDir, "alertmanager.log"), receiver, testbed.FreeAddress(t))
}

// startReplica is like startAlertmanager, with the given listen address and cluster flags.
func startReplica(t *testing.T, log, receiver, address string, cluster ...string) string {
	return alertmanager.Start(t, alertmanager.Config{Address: address, Prefix: "/" + secret, Log: log, Receiver: receiver, ClusterFlags: cluster})
}

// TestDocumentedRoute checks the manual's Alertmanager configuration with amtool, for the notifications and for each of the chart's rules.
func TestDocumentedRoute(t *testing.T) {
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	require.NoError(t, os.WriteFile(file, []byte(alertmanager.Documented(t)), 0o600))
	program := alertmanager.Tool(t, "amtool")
	amtool := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		require.NoError(t, err, "%q: %s", args, out)
	}
	routesTo := func(receiver, name, severity string) {
		amtool("config", "routes", "test", "--config.file", file, "--verify.receivers", receiver, "alertname="+name, "severity="+severity)
	}
	amtool("check-config", file)
	amtool("config", "routes", "test", "--config.file", file, "--verify.receivers", "kafka-on-call",
		"alertname="+string(notify.Cluster), "kind=workerDown")
	routesTo("kafka-events", string(notify.Pause), "warning")
	for _, class := range []notify.Class{notify.Finding, notify.Cluster} {
		routesTo("kafka-on-call", string(class), "critical")
		routesTo("kafka-chat", string(class), "warning")
	}

	text, err := os.ReadFile("../../../charts/kraftside/files/rules.yaml")
	require.NoError(t, err)
	var rules []struct {
		Alert  string
		Labels struct{ Severity string }
	}
	require.NoError(t, yaml.Unmarshal(text, &rules))
	require.NotEmpty(t, rules)
	receivers := map[string]string{"critical": "kafka-on-call", "warning": "kafka-chat", "info": "kafka-chat"}
	for _, r := range rules {
		require.Contains(t, receivers, r.Labels.Severity, r.Alert)
		routesTo(receivers[r.Labels.Severity], r.Alert, r.Labels.Severity)
	}
}

// TestDocumentedRouteDelaysNoPage logs the times in docs/performance.md. Each alert arrives while the earlier ones keep firing.
func TestDocumentedRouteDelaysNoPage(t *testing.T) {
	type delivery struct {
		path, status, name string
		at                 time.Time
	}
	inbox := testbed.NewInbox(t, func(path string, body []byte) (all []delivery) {
		for _, a := range alertmanager.Decode(t, body) {
			all = append(all, delivery{path, a.Status, a.Annotations["summary"], time.Now()})
		}
		return all
	})
	base := startAlertmanager(t, t.TempDir(), inbox.URL)
	measure := func(path, status, name string, limit time.Duration, send func()) {
		sentAt := time.Now()
		send()
		var found []delivery
		await.True(t, name+" is "+status, func() bool {
			found = inbox.Matching(func(d delivery) bool { return d.name == name && d.status == status })
			return len(found) > 0
		})
		took := found[0].at.Sub(sentAt)
		t.Logf("%s: %s after %v", name, status, took.Round(time.Millisecond))
		require.Equal(t, path, found[0].path)
		require.Less(t, took, limit)
	}

	c := config.Default().Notify
	c.For, c.Alertmanager.URL = 0, config.Secret(base)
	n := notify.New(notify.Options{Config: &c, Log: slog.New(slog.DiscardHandler), Count: func(string, string, int) {}})
	var senders sync.WaitGroup
	t.Cleanup(senders.Wait)
	for _, send := range n.Senders() {
		senders.Go(func() { send(t.Context()) })
	}
	const promptly = 5 * time.Second
	var active []notify.Alert
	fire := func(path, kind, broker, severity string) {
		active = append(active, notify.Alert{
			Class: notify.Cluster, Cluster: clusterName, Kind: kind, Broker: broker, Severity: severity, Summary: kind + " " + broker,
			Since: time.Now().Add(-20 * time.Second), URL: "http://localhost/",
		})
		measure(path, firing, kind+" "+broker, promptly, func() { n.Update(active, nil) })
	}
	fire("/chat", "certificateExpiring", "1", "warning")
	fire("/pager", "brokerDown", "1", "critical")
	fire("/pager", "brokerDown", "2", "critical")

	measure("/pager", firing, "a Prometheus alert", promptly, func() {
		body, err := json.Marshal([]map[string]map[string]string{{
			"labels": {"alertname": "KraftsideAbsent", "severity": "critical"}, "annotations": {"summary": "a Prometheus alert"},
		}})
		require.NoError(t, err)
		response, err := http.Post(base+"/api/v2/alerts", "application/json", bytes.NewReader(body))
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	})
	measure("/pager", resolved, "brokerDown 2", 30*time.Second+promptly, func() { n.ResolveNow(active[2]) })
}
