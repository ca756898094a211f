package kube

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/kraftside/kraftside/internal/platform/supervisor"
)

// amounts formats a sidecar's CPU and memory requests and limits, and the limit that its supervisor enforces.
func amounts(c *corev1.Container) string {
	r := c.Resources
	text := fmt.Sprintf("cpu %s-%s memory %s-%s", r.Requests.Cpu(), r.Limits.Cpu(), r.Requests.Memory(), r.Limits.Memory())
	for _, e := range c.Env {
		if e.Name == supervisor.LimitVariable {
			text += " supervised " + e.Value
		}
	}
	return text
}

// Each amount overrides the preset. By default, the sidecar gets no more CPU weight than a broker without a request.
func TestResources(t *testing.T) {
	const requestsCPU, requestsMemory = `{requests: {cpu: "1"}}`, `{requests: {memory: 1Gi}}`
	for _, c := range []struct{ broker, values, want string }{
		{requestsCPU, `{}`, "cpu 50m-500m memory 160Mi-384Mi"},
		{requestsCPU, `{limits: {memory: 768Mi}}`, "cpu 50m-500m memory 160Mi-768Mi"},
		{requestsCPU, `{limits: {memory: 32Mi, cpu: 1}}`, "cpu 50m-1 memory 32Mi-32Mi"},
		{requestsCPU, `{requests: {cpu: 0}}`, "cpu 0-500m memory 160Mi-384Mi"},
		{requestsMemory, `{}`, "cpu 0-500m memory 160Mi-384Mi"},
		{requestsMemory, `{requests: {cpu: 10m}}`, "cpu 10m-500m memory 160Mi-384Mi"},
		{`{}`, `{}`, "cpu 0-0 memory 0-0 supervised 384MiB"},
		{`{requests: {cpu: "0"}}`, `{}`, "cpu 0-0 memory 0-0 supervised 384MiB"},
		{`{limits: {ephemeral-storage: 1Gi}}`, `{limits: {memory: 1Gi}}`, "cpu 0-0 memory 0-0 supervised 1024MiB"},
		{`{}`, `{requests: {cpu: 10m, memory: 64Mi}, limits: {cpu: 100m, memory: 120Mi}}`, "cpu 10m-100m memory 64Mi-120Mi"},
	} {
		pod := brokerPod(t, "strimzi")
		pod.Spec.Containers[0].Resources = corev1.ResourceRequirements{}
		require.NoError(t, yaml.Unmarshal([]byte(c.broker), &pod.Spec.Containers[0].Resources))
		values := "{cluster: prod, image: {repository: r}, injection: {enabled: true}, resources: " + c.values + "}"
		sidecar, _ := injected(t, newPolicy(t, values).admit(t, pod))
		require.Equal(t, c.want, amounts(sidecar), "%+v", c)
	}
}

func TestSnippetResources(t *testing.T) {
	const base = "{cluster: prod, flavour: cfk, image: {repository: r}, resources: {limits: {memory: 768Mi}}, injection: "
	for injection, want := range map[string]string{
		"{mode: snippet}":                   "cpu 50m-500m memory 160Mi-768Mi",
		"{mode: snippet, bestEffort: true}": "cpu 0-0 memory 0-0 supervised 768MiB",
	} {
		require.Equal(t, want, amounts(&snippetPod(t, "cfk", base+injection+"}").InitContainers[0]))
	}
}

func TestSmallestMemoryLimit(t *testing.T) {
	const values = "{cluster: prod, resources: {limits: {memory: %dMi}}}"
	_, err := render(t, fmt.Sprintf(values, supervisor.MinMemoryLimit>>20))
	require.NoError(t, err)
	_, err = render(t, fmt.Sprintf(values, supervisor.MinMemoryLimit>>20-1))
	require.Error(t, err)
}
