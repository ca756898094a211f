package kube

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Every alert describes the problem, names a command to run, and has a runbook.
func TestRules(t *testing.T) {
	objects, err := render(t, `{cluster: prod, monitoring: {rules: {enabled: true, exclude: [KraftsideStale], labels: {release: prometheus}}}}`)
	require.NoError(t, err)
	rule := one(t, objects, "PrometheusRule")
	require.Equal(t, "prometheus", rule["metadata"].(map[string]any)["labels"].(map[string]any)["release"])
	var names []string
	var escapedGroup string
	groupInTemplate := regexp.MustCompile(`{{[^}]*labels\.group[^}]*}}`)
	for _, r := range rule["spec"].(map[string]any)["groups"].([]any)[0].(map[string]any)["rules"].([]any) {
		r := r.(map[string]any)
		names = append(names, r["alert"].(string))
		annotations := r["annotations"].(map[string]any)
		require.NotEmpty(t, annotations["summary"])
		require.Regexp(t, `Run: (kraftside|curl) `, annotations["description"])
		if strings.Contains(r["expr"].(string), "group)") {
			require.Contains(t, r["expr"], "and on (kafka_cluster, group) kraftside_group_finding{")
		}
		for _, text := range annotations {
			for _, use := range groupInTemplate.FindAllString(text.(string), -1) {
				escapedGroup = cmp.Or(escapedGroup, use)
				require.Equal(t, escapedGroup, use, "promtool tests the escaping in one rule, and all must use the same")
			}
		}
		page := fmt.Sprintf("docs/runbooks/%s.md", r["alert"])
		require.Equal(t, "https://github.com/kraftside/kraftside/blob/main/"+page, annotations["runbook_url"])
		require.FileExists(t, "testdata/"+page)
		require.Contains(t, []any{"critical", "warning", "info"}, r["labels"].(map[string]any)["severity"])
	}
	require.Equal(t, []string{
		"KraftsidePartitionsLeaderless", "KraftsidePartitionsUnderMinIsr", "KraftsideBrokerDown",
		"KraftsideDiskFilling", "KraftsideClusterCritical", "KraftsideClusterWarning", "KraftsideTopicCritical",
		"KraftsideRebalanceStuck", "KraftsideRebalanceStorm", "KraftsideInstanceIdTwice",
		"KraftsideGroupBehind", "KraftsideMessagesAtRisk", "KraftsideMessagesLost", "KraftsideLagUnknown",
		"KraftsideNoSidecar", "KraftsideAbsent", "KraftsideWorkerDown", "KraftsideMetadataTailStopped", "KraftsideNotReady",
		"KraftsideDrift", "KraftsideUnknownCause", "KraftsideInternalError",
	}, names)
}

// A misspelled exclusion would leave its alert enabled. It must not fail the installation, because earlier releases accepted it.
func TestUnknownExclusionIsReported(t *testing.T) {
	got := notes(t, `{cluster: prod, monitoring: {rules: {enabled: true, exclude: [KraftsideStale, KraftsideBrokersDown]}}}`)
	require.Contains(t, got, "monitoring.rules.exclude names KraftsideBrokersDown, which is not an alert")
	require.NotContains(t, got, "KraftsideStale")
}

const (
	alone  = `injection: {mode: none}`
	beside = `standalone: {enabled: true}, kafka: {bootstrap: ["b:1"], controllers: ["c:1"]}`
)

// The PodMonitors select the pods that run kraftside, in both sidecar and standalone mode.
func TestPodMonitor(t *testing.T) {
	ofBrokers := map[string]any{"strimzi.io/cluster": "prod", "strimzi.io/broker-role": "true"}
	ofStandalone := map[string]any{"app.kubernetes.io/name": "kraftside", "app.kubernetes.io/instance": "ks"}
	for values, want := range map[string][]any{
		`{cluster: prod, monitoring: {podMonitor: {enabled: true}}}`:                 {ofBrokers},
		`{` + alone + `, ` + beside + `, monitoring: {podMonitor: {enabled: true}}}`: {ofStandalone},
		`{cluster: prod, ` + beside + `, monitoring: {podMonitor: {enabled: true}}}`: {ofBrokers, ofStandalone},
	} {
		objects, err := render(t, values)
		require.NoError(t, err)
		var got []any
		for _, o := range objects {
			if o.kind() == "PodMonitor" {
				spec := o["spec"].(map[string]any)
				got = append(got, spec["selector"].(map[string]any)["matchLabels"])
				require.Equal(t, "ks-http", spec["podMetricsEndpoints"].([]any)[0].(map[string]any)["port"])
			}
		}
		require.Equal(t, want, got, values)
	}
}

// The PodMonitor's second endpoint selects only the sidecars without declared ports, so none is scraped twice.
func TestPodMonitorWithHostNetwork(t *testing.T) {
	objects, err := render(t, `{cluster: prod, ports: {http: 7000}, monitoring: {podMonitor: {enabled: true, relabelings: [{targetLabel: own}]}}}`)
	require.NoError(t, err)
	endpoint := one(t, objects, "PodMonitor")["spec"].(map[string]any)["podMetricsEndpoints"].([]any)[1].(map[string]any)
	require.NotContains(t, endpoint, "port")
	rules := endpoint["relabelings"].([]any)
	require.Len(t, rules, 4)
	for i, want := range []map[string]any{
		{"action": "keep", "regex": "kraftside;"}, {"replacement": "$1:7000"}, {"replacement": "[$1]:7000"}, {"targetLabel": "own"},
	} {
		require.Subset(t, rules[i], want)
	}
}

// The ServiceMonitor matches every Service of the Helm release and its port. The Service for the broker pods is
// headless, includes pods that are not ready, and targets the sidecar's port by name.
func TestServiceMonitor(t *testing.T) {
	for values, want := range map[string][]string{
		`{cluster: prod, monitoring: {serviceMonitor: {enabled: true}}}`:                 {"ks-kraftside-brokers"},
		`{` + alone + `, ` + beside + `, monitoring: {serviceMonitor: {enabled: true}}}`: {"ks-kraftside"},
		`{cluster: prod, ` + beside + `, monitoring: {serviceMonitor: {enabled: true}}}`: {"ks-kraftside-brokers", "ks-kraftside"},
	} {
		objects, err := render(t, values)
		require.NoError(t, err)
		var monitor monitoringSpec
		raw, err := json.Marshal(one(t, objects, "ServiceMonitor")["spec"])
		require.NoError(t, err)
		require.NoError(t, json.Unmarshal(raw, &monitor))
		var found []string
		for _, o := range objects {
			if o.kind() != "Service" {
				continue
			}
			var service corev1.Service
			typed(t, o, &service)
			require.True(t, selects(&monitor.Selector, service.Labels), service.Name)
			require.Equal(t, monitor.Endpoints[0].Port, service.Spec.Ports[0].Name)
			require.Equal(t, "ks-http", service.Spec.Ports[0].TargetPort.StrVal)
			found = append(found, service.Name)
			if service.Name == "ks-kraftside-brokers" {
				require.Equal(t, corev1.ClusterIPNone, service.Spec.ClusterIP)
				require.True(t, service.Spec.PublishNotReadyAddresses)
				require.True(t, selects(&metav1.LabelSelector{MatchLabels: service.Spec.Selector}, brokerPod(t, "strimzi").Labels))
			}
		}
		require.ElementsMatch(t, want, found, values)
	}
}

// Both kinds of monitor scrape over HTTPS if the sidecars serve TLS.
func TestMonitorTLS(t *testing.T) {
	for _, m := range []struct{ value, kind, endpoints string }{
		{"podMonitor", "PodMonitor", "podMetricsEndpoints"}, {"serviceMonitor", "ServiceMonitor", "endpoints"},
	} {
		for _, c := range []struct {
			config, tls       string
			scheme, tlsConfig any
		}{
			{config: `{}`, tls: `{}`},
			{config: `{http: {tls: {cert-file: /tls/crt, key-file: /tls/key}}}`, tls: `{}`, scheme: "https"},
			{config: `{}`, tls: `{serverName: ks}`, scheme: "https", tlsConfig: map[string]any{"serverName": "ks"}},
		} {
			values := fmt.Sprintf(`{cluster: prod, config: %s, monitoring: {%s: {enabled: true, tlsConfig: %s}}}`,
				c.config, m.value, c.tls)
			objects, err := render(t, values)
			require.NoError(t, err)
			endpoint := one(t, objects, m.kind)["spec"].(map[string]any)[m.endpoints].([]any)[0].(map[string]any)
			require.Equal(t, c.scheme, endpoint["scheme"], values)
			require.Equal(t, c.tlsConfig, endpoint["tlsConfig"], values)
		}
	}
}

func TestMonitorRelabelings(t *testing.T) {
	for value, m := range map[string]struct{ kind, endpoints string }{
		"podMonitor": {"PodMonitor", "podMetricsEndpoints"}, "serviceMonitor": {"ServiceMonitor", "endpoints"},
	} {
		objects, err := render(t, `{cluster: prod, monitoring: {`+value+`: {enabled: true, `+
			`relabelings: [{targetLabel: strimzi_io_cluster}], metricRelabelings: [{action: drop}]}}}`)
		require.NoError(t, err)
		endpoint := one(t, objects, m.kind)["spec"].(map[string]any)[m.endpoints].([]any)[0].(map[string]any)
		require.Equal(t, []any{map[string]any{"targetLabel": "strimzi_io_cluster"}}, endpoint["relabelings"])
		require.Equal(t, []any{map[string]any{"action": "drop"}}, endpoint["metricRelabelings"])
	}
}

// KraftsideAbsent selects the cluster name that the sidecars export.
func TestAbsentSelectsCluster(t *testing.T) {
	for values, want := range map[string]string{
		`cluster: prod`: `absent(kraftside_ready{kafka_cluster="prod"})`,
		`cluster: prod, config: {cluster-name: eu}`: `absent(kraftside_ready{kafka_cluster="eu"})`,
		alone + `, ` + beside:                       `absent(kraftside_ready)`,
	} {
		objects, err := render(t, `{`+values+`, monitoring: {rules: {enabled: true}}}`)
		require.NoError(t, err)
		group := one(t, objects, "PrometheusRule")["spec"].(map[string]any)["groups"].([]any)[0].(map[string]any)
		exprs := make(map[any]any)
		for _, r := range group["rules"].([]any) {
			exprs[r.(map[string]any)["alert"]] = r.(map[string]any)["expr"]
		}
		require.Equal(t, want, exprs["KraftsideAbsent"], values)
	}
}

// monitoringSpec holds the fields of a ServiceMonitor spec that the tests check.
type monitoringSpec struct {
	Selector  metav1.LabelSelector
	Endpoints []struct{ Port string }
}

// The PodDisruptionBudget allows the single standalone pod to be evicted, so it never blocks a node drain.
func TestDisruptionBudget(t *testing.T) {
	objects, err := render(t, `{`+alone+`, `+beside+`, podDisruptionBudget: {enabled: true}}`)
	require.NoError(t, err)
	var budget policyv1.PodDisruptionBudget
	typed(t, one(t, objects, "PodDisruptionBudget"), &budget)
	var set appsv1.StatefulSet
	typed(t, one(t, objects, "StatefulSet"), &set)
	require.EqualValues(t, 1, *set.Spec.Replicas)
	require.Equal(t, 1, budget.Spec.MaxUnavailable.IntValue())
	require.Nil(t, budget.Spec.MinAvailable)
	require.True(t, selects(budget.Spec.Selector, set.Spec.Template.Labels))
	objects, err = render(t, `{cluster: prod, podDisruptionBudget: {enabled: true}}`)
	require.NoError(t, err)
	for _, o := range objects {
		require.NotEqual(t, "PodDisruptionBudget", o.kind(), "disruption budgets for brokers are left to their operator")
	}
}

// TestServiceMonitorOnOlderKubernetes covers Kubernetes versions before 1.33, where a Service does not resolve the
// named port of a native sidecar, so Prometheus would find no targets.
func TestServiceMonitorOnOlderKubernetes(t *testing.T) {
	r := newRenderer(t)
	r.cluster.Version = "v1.32.9-eks-1"
	_, err := r.files(parseValues(t, `{cluster: prod, monitoring: {serviceMonitor: {enabled: true}}}`))
	require.ErrorContains(t, err, "use monitoring.podMonitor")
	_, err = r.files(parseValues(t, `{`+alone+`, `+beside+`, monitoring: {serviceMonitor: {enabled: true}}}`))
	require.NoError(t, err, "the standalone pod does not use a native sidecar")
	r.cluster.Version = "v1.33.0-eks-1"
	_, err = r.files(parseValues(t, `{cluster: prod, monitoring: {serviceMonitor: {enabled: true}}}`))
	require.NoError(t, err)
}

func TestRunbookLinksFollowTheManual(t *testing.T) {
	for rules, want := range map[string]string{
		"{enabled: true}": "https://git.example/docs/runbooks/KraftsideStale.md",
		"{enabled: true, runbooks: https://wiki.example}": "https://wiki.example/KraftsideStale.md",
	} {
		objects, err := render(t, `{cluster: prod, config: {manual-url: "https://git.example/docs/"}, monitoring: {rules: `+rules+`}}`)
		require.NoError(t, err)
		require.Contains(t, fmt.Sprint(one(t, objects, "PrometheusRule")), "runbook_url:"+want)
	}
}
