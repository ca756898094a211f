package kube

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"
)

// snippet returns the YAML that the chart's notes tell the user to add to the definition of the broker pods.
func snippet(t *testing.T, values string) string {
	t.Helper()
	_, text, found := strings.Cut(notes(t, values), "broker pods:\n\n")
	require.True(t, found)
	text, _, found = strings.Cut(text, "\nThis command must")
	require.True(t, found)
	return strings.ReplaceAll("\n"+text, "\n  ", "\n")
}

// snippetPod returns a pod spec with the container and volumes of a flavor's snippet.
func snippetPod(t *testing.T, flavour, values string) corev1.PodSpec {
	t.Helper()
	all := parse(t, snippet(t, values))
	require.Len(t, all, 1)
	path := map[string][]string{
		"bitnami": {"controller"}, "cfk": {"spec", "template", "spec"}, "koperator": {"spec", "brokerConfigGroups", "default"},
		"custom": {"spec", "template", "spec"},
	}[flavour]
	o := map[string]any(all[0])
	if flavour == "cfk" { // an overlay in a ConfigMap
		overlay := o["data"].(map[string]any)["pod-template.yaml"].(string)
		o = map[string]any(parse(t, overlay)[0])
	}
	for _, key := range path {
		o = o[key].(map[string]any)
	}
	if flavour == "bitnami" {
		o["volumes"] = o["extraVolumes"]
		delete(o, "extraVolumes")
	}
	var spec corev1.PodSpec
	raw, err := yaml.Marshal(o)
	require.NoError(t, err)
	require.NoError(t, yaml.UnmarshalStrict(raw, &spec))
	return spec
}

// In snippet mode, the chart's notes print a snippet that matches the flavor's golden file.
func TestSnippet(t *testing.T) {
	for _, flavour := range []string{"bitnami", "cfk", "custom", "koperator"} {
		t.Run(flavour, func(t *testing.T) {
			got := notes(t, in(t, "snippet", flavour))
			path := filepath.Join("testdata", "snippets", flavour+".txt")
			if *rewrite {
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
				require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
			}
			require.Equal(t, read(t, "snippets", flavour+".txt"), got)
		})
	}
}

// in returns a flavor's chart values with the given injection mode.
func in(t *testing.T, mode, flavour string) string {
	t.Helper()
	others := map[string]any{"injection": map[string]any{"mode": mode}}
	switch flavour {
	case "bitnami": // TestSnippetOfTheQuorum covers the quorum source
		others["source"] = "dir"
	case "koperator": // a snippet cannot determine the brokers' UID
		others["runAsUser"] = 2000
	}
	return valuesWith(t, flavour, others)
}

// `kraftside render` prints the same snippet as the chart's notes.
func TestRenderedWithoutHelm(t *testing.T) {
	for _, flavour := range []string{"bitnami", "cfk", "custom", "koperator"} {
		t.Run(flavour, func(t *testing.T) {
			values := in(t, "snippet", flavour)
			file := filepath.Join(t.TempDir(), "values.yaml")
			require.NoError(t, os.WriteFile(file, []byte(values), 0o600))
			out, code := runCommand(t, "render", "--release", "ks", "-n", "kafka", "-f", file, "-o", "json")
			require.Zero(t, code, out)
			var got struct{ Snippet, Check string }
			require.NoError(t, json.Unmarshal([]byte(out), &got))
			require.Equal(t, strings.TrimSpace(snippet(t, values)), got.Snippet)
			require.Contains(t, notes(t, values), strings.ReplaceAll(got.Check, "\n", "\n  "))
		})
	}
}

// The snippet defines the same container that the policy injects.
func TestSnippetMatchesPolicy(t *testing.T) {
	for _, flavour := range []string{"bitnami", "cfk", "custom", "koperator"} {
		t.Run(flavour, func(t *testing.T) {
			pod := brokerPod(t, flavour)
			pod.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}
			pod = newPolicy(t, in(t, "policy", flavour)).admit(t, pod)
			want, _ := injected(t, pod)
			spec := snippetPod(t, flavour, in(t, "snippet", flavour))
			got := spec.InitContainers[0]
			if want.SecurityContext.RunAsUser == nil {
				want.SecurityContext.RunAsUser = pod.Spec.SecurityContext.RunAsUser
			}
			require.Equal(t, *want, got)
			require.Subset(t, pod.Spec.Volumes, spec.Volumes)
		})
	}
}

// Without access to the log directory, the snippet takes the node ID from a pod label.
func TestSnippetOfTheQuorum(t *testing.T) {
	for flavour, field := range map[string]string{"cfk": "metadata.labels['apps.kubernetes.io/pod-index']", "koperator": "metadata.labels['brokerId']"} {
		spec := snippetPod(t, flavour, "{cluster: prod, flavour: "+flavour+", image: {repository: r}, injection: {mode: snippet}, source: quorum, kafka: {bootstrap: [\"b:9092\"], controllers: [\"c:9093\"]}}")
		require.Contains(t, spec.InitContainers[0].Env, corev1.EnvVar{Name: "KRAFTSIDE_NODE_ID", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: field}}})
	}
}
