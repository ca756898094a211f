package kube

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kraftside/kraftside/internal/config"
)

// bootstrapOnly starts the values of a standalone pod without controllers. The caller closes the brace.
const bootstrapOnly = `{injection: {mode: none}, kafka: {bootstrap: ["b:9092"]}, `

func standalonePod(t *testing.T, objects []object) *corev1.PodSpec {
	t.Helper()
	var s appsv1.StatefulSet
	typed(t, one(t, objects, "StatefulSet"), &s)
	return &s.Spec.Template.Spec
}

// With only a bootstrap address, the standalone pod chooses its own sources.
func TestStandaloneWithBootstrapOnly(t *testing.T) {
	const values = bootstrapOnly + `standalone: {enabled: true}}`
	objects, err := render(t, values)
	require.NoError(t, err)
	c := configuration(t, values, &standalonePod(t, objects).Containers[0])
	require.True(t, c.ChoosesMetadata())
	require.Equal(t, config.OffsetsAuto, c.Offsets.Source)
	require.Equal(t, config.ScopeAll, c.Groups.Scope)
	require.Equal(t, []string{"b:9092"}, c.Kafka.Bootstrap)
	require.Contains(t, notes(t, values), "for the Kafka cluster at b:9092.")
	require.Contains(t, notes(t, values), "uses the best access level")
}

// The standalone pod reads client.properties, and the files that it names, from a Secret.
func TestStandaloneWithClientProperties(t *testing.T) {
	const mountPath = "/etc/kraftside-secrets/client"
	const values = bootstrapOnly + `standalone: {enabled: true}, secrets: [client],
	  config: {kafka: {command-config: ` + mountPath + `/client.properties}}}`
	objects, err := render(t, values)
	require.NoError(t, err)
	pod := standalonePod(t, objects)
	require.Contains(t, pod.Containers[0].VolumeMounts,
		corev1.VolumeMount{Name: pod.Volumes[1].Name, MountPath: mountPath, ReadOnly: true})
	require.Equal(t, "client", pod.Volumes[1].Secret.SecretName)

	dir := t.TempDir() // takes the place of the mount
	require.NoError(t, os.WriteFile(filepath.Join(dir, "client.properties"),
		[]byte("security.protocol=SSL\nssl.truststore.location="+mountPath+"/trust.jks\n"), 0o600))
	c := configuration(t, strings.Replace(values, mountPath, dir, 1), &pod.Containers[0])
	require.Equal(t, config.TLS{Enabled: config.On, CAFile: mountPath + "/trust.jks"}, c.Kafka.TLS)
	require.Equal(t, []string{"b:9092"}, c.Kafka.Bootstrap)
}

func TestStandaloneServiceAccount(t *testing.T) {
	for account, want := range map[string]struct{ used, created string }{
		`{}`:                          {},
		`null`:                        {}, // as with --reuse-values from an earlier release
		`{name: mine}`:                {used: "mine"},
		`{create: true}`:              {"ks-kraftside", "ks-kraftside"},
		`{create: true, name: "123"}`: {"123", "123"},
	} {
		objects, err := render(t, bootstrapOnly+`standalone: {enabled: true, serviceAccount: `+account+`}}`)
		require.NoError(t, err, account)
		pod, created := standalonePod(t, objects), ""
		for _, o := range objects {
			if o.kind() == "ServiceAccount" {
				created = o.name()
			}
		}
		require.Equal(t, want.used, pod.ServiceAccountName, account)
		require.Equal(t, want.created, created, account)
		require.False(t, *pod.AutomountServiceAccountToken, account)
	}
	objects, err := render(t, bootstrapOnly+`standalone: {enabled: true, serviceAccount: {create: true, annotations: {role: r}}}}`)
	require.NoError(t, err)
	var account corev1.ServiceAccount
	typed(t, one(t, objects, "ServiceAccount"), &account)
	require.Equal(t, map[string]string{"role": "r"}, account.Annotations)
}

// Egress for authentication requires a rule, and the installation notes say so.
func TestStandaloneEgress(t *testing.T) {
	const values = bootstrapOnly + `standalone: {enabled: true}, networkPolicy: {enabled: true, kafkaPorts: [9094]`
	const withRule = values + `, extraEgress: [{ports: [{port: 443}]}]}}`
	require.Contains(t, notes(t, values+`}}`), "only on these ports: 9092, 9094.")
	require.Contains(t, notes(t, values+`}}`), "networkPolicy.extraEgress")
	require.NotContains(t, notes(t, withRule), "networkPolicy.extraEgress")
	n := newNetwork(t, withRule)
	for port, want := range map[int32]bool{9092: true, 9094: true, 443: true, 88: false} {
		_, allowed := n.outOf(standalone, port, collector)
		require.Equal(t, want, allowed, port)
	}
}

// Without controller addresses, the chart grants no access to Strimzi's controllers or to the metadata log.
func TestStandaloneWithoutControllersOnStrimzi(t *testing.T) {
	const values = bootstrapOnly + `cluster: prod, standalone: {enabled: true}, networkPolicy: {enabled: true, brokersIsolated: true},
	  kafkaUser: {enabled: true}}`
	n := newNetwork(t, values)
	n.holds(t, flow{standalone, broker, 9092, true}, flow{standalone, broker, 9091, false})
	selected, _ := n.into(controller, 9090, standalone)
	require.False(t, selected)

	objects, err := render(t, values)
	require.NoError(t, err)
	require.Equal(t, parseValues(t, `{type: simple, acls: [
	  {resource: {type: topic, name: __consumer_offsets, patternType: literal}, operations: [Read]},
	  {resource: {type: cluster}, operations: [Describe, DescribeConfigs]},
	  {resource: {type: topic, name: "*", patternType: literal}, operations: [Describe, DescribeConfigs]},
	  {resource: {type: group, name: "*", patternType: literal}, operations: [Describe]}]}`),
		one(t, objects, "KafkaUser")["spec"].(map[string]any)["authorization"])
}
