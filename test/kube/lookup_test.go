package kube

import (
	"maps"
	"testing"
	"text/template"

	"github.com/stretchr/testify/require"
)

// connect makes the lookup function list the given objects. Otherwise the chart has no access to the cluster, as under Argo CD.
// test/live/node tries Helm's own function.
func (r *renderer) connect(t *testing.T, manifests ...string) {
	byKind := make(map[string][]any)
	for _, manifest := range manifests {
		o := parse(t, manifest)[0]
		byKind[o.kind()] = append(byKind[o.kind()], map[string]any(o))
	}
	functions := template.FuncMap{}
	maps.Copy(functions, r.engine.CustomTemplateFuncs)
	functions["lookup"] = func(_, kind, _, _ string) map[string]any { return map[string]any{"items": byKind[kind]} }
	r.engine.CustomTemplateFuncs = functions
}

const (
	denyAll = `{kind: NetworkPolicy, metadata: {name: deny-all, uid: "1"}, spec: {podSelector: {}, policyTypes: [Ingress]}}`
	// These have the labels that Strimzi gives them.
	strimziPolicy = `{kind: NetworkPolicy, metadata: {name: prod-network-policy-kafka, uid: "2"},
		spec: {podSelector: {matchLabels: {strimzi.io/cluster: prod, strimzi.io/name: prod-kafka}}, policyTypes: [Ingress]}}`
	strimziPod = `{kind: Pod, metadata: {labels: {strimzi.io/cluster: prod, strimzi.io/name: prod-kafka, strimzi.io/broker-role: "true"}}}`
)

func TestPolicySelectsOnlyIsolatedPods(t *testing.T) {
	policies := func(values string, manifests ...string) network {
		r := newRenderer(t)
		r.connect(t, append(manifests, strimziPod)...)
		files, err := r.files(parseValues(t, values))
		require.NoError(t, err)
		return networkOf(t, objectsOf(t, files))
	}
	isolated := end{"kafka", maps.Clone(broker.labels)}
	isolated.labels["strimzi.io/name"] = "prod-kafka"

	n := policies(`{cluster: prod}`, strimziPolicy)
	n.holds(t, flow{isolated, isolated, 9464, true}, flow{prometheus, isolated, 9464, false}, flow{client, isolated, 9464, false})
	require.Equal(t, "prod-network-policy-kafka", n[0].OwnerReferences[0].Name)
	isSelected, _ := n.into(broker, 9092, client)
	require.False(t, isSelected, "a broker that Strimzi's policy does not select")

	const everything = `{cluster: prod, networkPolicy: {enabled: true}, source: quorum, kafka: {bootstrap: ["b:9091"], controllers: ["c:9090"]}}`
	policies(everything, denyAll).holds(t, flow{prometheus, broker, 9464, true}, flow{broker, controller, 9090, true})
	for name, other := range map[string]string{
		"none":         `{kind: Service}`,
		"egress":       `{kind: NetworkPolicy, metadata: {name: a, uid: "3"}, spec: {podSelector: {}, policyTypes: [Egress]}}`,
		"other pods":   `{kind: NetworkPolicy, metadata: {name: a, uid: "3"}, spec: {podSelector: {matchLabels: {app: shop}}, policyTypes: [Ingress]}}`,
		"the chart's":  `{kind: NetworkPolicy, metadata: {name: a, uid: "3", labels: {app.kubernetes.io/name: kraftside}}, spec: {podSelector: {}, policyTypes: [Ingress]}}`,
		"an exception": `{kind: NetworkPolicy, metadata: {name: a, uid: "3"}, spec: {podSelector: {matchExpressions: [{key: strimzi.io/cluster, operator: DoesNotExist}]}, policyTypes: [Ingress]}}`,
	} {
		for _, pod := range []end{isolated, controller} {
			isSelected, _ := policies(everything, other).into(pod, 9092, client)
			require.False(t, isSelected, "the existing policy: %s", name)
		}
	}
	require.Empty(t, newNetwork(t, `{cluster: prod}`), "without access to the cluster")
}

func TestTokenIsStableAcrossRenders(t *testing.T) {
	first, err := render(t, `{cluster: prod}`)
	require.NoError(t, err)
	second, err := render(t, `{cluster: prod}`)
	require.NoError(t, err)
	require.Equal(t, first, second)
	require.NotContains(t, one(t, first, "Secret"), "data")
	for _, own := range []string{
		`peers: {tokenSecret: mine}`, `config: {http: {allow-anonymous: true}}`, `extraEnv: [{name: KRAFTSIDE_HTTP_TOKEN_FILE, value: /mine}]`,
	} {
		objects, err := render(t, `{cluster: prod, `+own+`}`)
		require.NoError(t, err)
		for _, o := range objects {
			require.NotEqual(t, "Secret", o.kind(), own)
		}
	}
}
