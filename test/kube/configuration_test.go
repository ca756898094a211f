package kube

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/config/grouprules"
)

// configuration returns the configuration that kraftside loads from the environment of container c and from the
// ConfigMap rendered with the given chart values.
func configuration(t *testing.T, values string, c *corev1.Container) *config.Config {
	t.Helper()
	objects, err := render(t, values)
	require.NoError(t, err)
	var m corev1.ConfigMap
	typed(t, one(t, objects, "ConfigMap"), &m)
	file := filepath.Join(t.TempDir(), "kraftside.yaml")
	require.NoError(t, os.WriteFile(file, []byte(m.Data["kraftside.yaml"]), 0o600))
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	loader := config.NewLoader(flags)
	require.NoError(t, flags.Parse([]string{"--config", file}))
	var environ []string
	for _, e := range c.Env {
		environ = append(environ, e.Name+"="+e.Value)
	}
	got, err := loader.Load(environ)
	require.NoError(t, err, "%s\n%v", m.Data["kraftside.yaml"], environ)
	require.Equal(t, "the chart value config.controllers.tls.enabled", got.Controllers.NameOf("controllers", "tls.enabled"))
	return got
}

// typed decodes o into dst, and fails the test on unknown fields.
func typed(t *testing.T, o object, dst any) {
	t.Helper()
	raw, err := yaml.Marshal(o)
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalStrict(raw, dst))
}

// kraftside accepts the configuration that the chart generates for each flavor.
func TestConfiguration(t *testing.T) {
	for flavour, want := range map[string]string{
		"strimzi":   "-1 dir /var/lib/kafka/data-0/kafka-log12 dir [/var/lib/kafka/data-0/kafka-log12 /var/lib/kafka/data-1/kafka-log12] [localhost:9092] prod",
		"cfk":       "-1 dir /mnt/data/data0/logs dir [/mnt/data/data0/logs] [localhost:9092] prod",
		"koperator": "-1 dir /kafka-logs/kafka dir [/kafka-logs/kafka] [localhost:29092] prod",
		"bitnami":   "1 quorum  kafka [] [prod-kafka:9092] prod",
		"custom":    "-1 dir /data dir [/data] [localhost:9092] ",
	} {
		values := read(t, "values", flavour+".yaml")
		sidecar, _ := injected(t, newPolicy(t, values).admit(t, brokerPod(t, flavour)))
		c := configuration(t, values, sidecar)
		got := fmt.Sprint(c.NodeID, " ", c.Metadata.Source, " ", c.Metadata.Dir, " ", c.Offsets.Source, " ", c.Offsets.Dirs, " ", c.Kafka.Bootstrap, " ", c.ClusterName)
		require.Equal(t, want, got, flavour)
		require.Equal(t, "/var/lib/kraftside/store", c.Store.Dir, flavour)
		require.Equal(t, ":9464", c.HTTP.Listen, flavour)
	}
}

// Settings under `config` override the chart's own settings, and port 0 disables a listener.
func TestOwnSettings(t *testing.T) {
	values := `{cluster: prod, ports: {http: 9999, admin: 0}, peers: {tokenSecret: shared, tokenKey: read}, config: {log: {level: debug}, store: {max-bytes: 1GiB}, http: {trust-loopback: false}}}`
	sidecar, _ := injected(t, newPolicy(t, values).admit(t, brokerPod(t, "strimzi")))
	require.Len(t, sidecar.Ports, 1)
	c := configuration(t, values, sidecar)
	require.Equal(t, ":9999", c.HTTP.Listen)
	require.Equal(t, "/etc/kraftside-secrets/shared/read", c.HTTP.TokenFile)
	require.False(t, c.HTTP.TrustLoopback)
	require.Empty(t, c.Admin.Listen)
	require.Equal(t, "debug", c.Log.Level)
	require.Equal(t, "json", c.Log.Format)
	require.EqualValues(t, 1<<30, c.Store.MaxBytes)
	require.Equal(t, "REPLICATION-9091", c.Peers.Listener, "every Strimzi broker has this listener, on the pod's own address")
}

// The notify values become settings whose files are mounted, and add nothing to the configuration by default.
func TestNotifySettings(t *testing.T) {
	values := `{cluster: prod, config: {notify: {severity: warning}}, notify: {secret: hooks, uiUrl: "https://k.example",
		alertmanager: {urls: ["http://am-0:9093", "http://am-1:9093"], tokenKey: am}, webhook: {urlKey: url, format: slack}}}`
	sidecar, _ := injected(t, newPolicy(t, values).admit(t, brokerPod(t, "strimzi")))
	want := config.Default().Notify
	want.Alertmanager = config.Receiver{URLFile: "/etc/kraftside/alertmanager-urls", TokenFile: "/etc/kraftside-secrets/hooks/am"}
	want.Webhook.URLFile, want.Webhook.Format = "/etc/kraftside-secrets/hooks/url", config.WebhookSlack
	want.UIURL, want.Severity = "https://k.example", "warning"
	require.Equal(t, want, configuration(t, values, sidecar).Notify)
	require.Equal(t, "/etc/kraftside-secrets/hooks", sidecar.VolumeMounts[1].MountPath)

	files := func(values string) map[string]string {
		objects, err := render(t, values)
		require.NoError(t, err)
		var m corev1.ConfigMap
		typed(t, one(t, objects, "ConfigMap"), &m)
		return m.Data
	}
	require.Equal(t, "http://am-0:9093\nhttp://am-1:9093", files(values)["alertmanager-urls"])
	require.Len(t, files(`{cluster: prod}`), 1)
	require.NotContains(t, files(`{cluster: prod}`)["kraftside.yaml"], "notify")
}

// Secrets and extra volumes are mounted. The state can be stored on an existing pod volume or on a volume claim.
func TestVolumes(t *testing.T) {
	const token = "/etc/kraftside-secrets/ks-kraftside-peers"
	for values, want := range map[string]string{
		`{cluster: prod, secrets: [login, "ca.crt"]}`: "kraftside-config kraftside-secret-0 kraftside-secret-1 kraftside-secret-2 kraftside-state;" +
			" /etc/kraftside /etc/kraftside-secrets/login /etc/kraftside-secrets/ca.crt " + token + " /var/lib/kraftside",
		`{cluster: prod, secrets: [shared, login], peers: {tokenSecret: shared}}`: "kraftside-config kraftside-secret-0 kraftside-secret-1 kraftside-state;" +
			" /etc/kraftside /etc/kraftside-secrets/shared /etc/kraftside-secrets/login /var/lib/kraftside",
		`{cluster: prod, state: {kind: volume, volume: strimzi-tmp, subPath: kraftside}}`: "kraftside-config kraftside-secret-0; /etc/kraftside " + token + " /var/lib/kraftside",
		`{cluster: prod, state: {kind: claim, storageClass: fast}}`:                       "kraftside-config kraftside-secret-0 kraftside-state; /etc/kraftside " + token + " /var/lib/kraftside",
		`{cluster: prod, extraVolumes: [{name: mine, emptyDir: {}}], extraVolumeMounts: [{name: mine, mountPath: /mine}]}`: "kraftside-config kraftside-secret-0 kraftside-state mine;" +
			" /etc/kraftside " + token + " /var/lib/kraftside /mine",
	} {
		before := brokerPod(t, "strimzi")
		pod := newPolicy(t, values).admit(t, before.DeepCopy())
		c, _ := injected(t, pod)
		var volumes, paths []string
		for _, v := range pod.Spec.Volumes[len(before.Spec.Volumes):] {
			volumes = append(volumes, v.Name)
		}
		for _, m := range c.VolumeMounts {
			if !strings.HasPrefix(m.MountPath, "/var/lib/kafka/") {
				paths = append(paths, m.MountPath)
			}
		}
		require.Equal(t, want, strings.Join(volumes, " ")+"; "+strings.Join(paths, " "))
	}
}

// The standalone pod is fully configured and does not mount a service account token.
func TestStandalone(t *testing.T) {
	values := `{injection: {mode: none}, standalone: {enabled: true}, kafka: {bootstrap: ["b:9092"], controllers: ["c:9093"]}, image: {pullSecrets: [secret]}}`
	objects, err := render(t, values)
	require.NoError(t, err)
	var s appsv1.StatefulSet
	typed(t, one(t, objects, "StatefulSet"), &s)
	var service corev1.Service
	typed(t, one(t, objects, "Service"), &service)
	spec := s.Spec.Template.Spec
	require.False(t, *spec.AutomountServiceAccountToken)
	require.Equal(t, []corev1.LocalObjectReference{{Name: "secret"}}, spec.ImagePullSecrets)
	require.Subset(t, s.Spec.Template.Labels, service.Spec.Selector)
	require.Subset(t, s.Spec.Template.Labels, s.Spec.Selector.MatchLabels)
	c := configuration(t, values, &spec.Containers[0])
	require.Equal(t, config.SourceQuorum, c.Metadata.Source)
	require.Equal(t, config.OffsetsKafka, c.Offsets.Source)
	require.Equal(t, []string{"c:9093"}, c.Metadata.Controllers)
}

// Helm converts the values to JSON and back, which must not change the group rules.
func TestGroupRules(t *testing.T) {
	values := read(t, "chart", "ci", "strimzi-rules-values.yaml")
	sidecar, _ := injected(t, newPolicy(t, values).admit(t, brokerPod(t, "strimzi")))
	rules := grouprules.New(configuration(t, values, sidecar).Groups.Rules)
	require.Equal(t, grouprules.Settings{Labels: map[string]string{"team": "payments", "tier": "1"}, MaxLag: 5 * time.Minute},
		rules.For("payments-1"))
	require.Equal(t, grouprules.Settings{Ignore: true}, rules.For("load-test-1"))
}
