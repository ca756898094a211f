package kube

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the golden files")

// repository is an image repository that the test nodes can pull from.
const repository = "registry.example.com/kraftside"

// flavours lists the flavors under test. For each, testdata has a broker pod, chart values and the expected mutated
// pod.
var flavours = []string{"bitnami", "cfk", "custom", "koperator", "strimzi"}

var amount = resource.MustParse

func read(t *testing.T, path ...string) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(append([]string{"testdata"}, path...)...))
	require.NoError(t, err)
	return string(b)
}

func brokerPod(t *testing.T, flavour string) *corev1.Pod {
	t.Helper()
	var p corev1.Pod
	require.NoError(t, yaml.UnmarshalStrict([]byte(read(t, "pods", flavour+".yaml")), &p))
	return &p
}

// valuesWith returns a flavor's chart values as YAML, with top-level keys overridden by the entries in the others map.
func valuesWith(t *testing.T, flavour string, others map[string]any) string {
	t.Helper()
	var values map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(read(t, "values", flavour+".yaml")), &values))
	maps.Copy(values, others)
	raw, err := yaml.Marshal(values)
	require.NoError(t, err)
	return string(raw)
}

// enabled returns a flavor's chart values with injection enabled.
func enabled(t *testing.T, flavour string) string {
	t.Helper()
	return valuesWith(t, flavour, map[string]any{"injection": map[string]any{"enabled": true}})
}

// injected returns the sidecar and broker containers of p. It fails the test if p has no sidecar.
func injected(t *testing.T, p *corev1.Pod) (sidecar, broker *corev1.Container) {
	t.Helper()
	at := slices.IndexFunc(p.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == "kraftside" })
	require.GreaterOrEqual(t, at, 0, "the container is missing")
	return &p.Spec.InitContainers[at], &p.Spec.Containers[0]
}

// The mutated pod of each flavor matches its golden file.
func TestInjected(t *testing.T) {
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			got, err := yaml.Marshal(newPolicy(t, read(t, "values", flavour+".yaml")).admit(t, brokerPod(t, flavour)))
			require.NoError(t, err)
			path := filepath.Join("testdata", "injected", flavour+".yaml")
			if *rewrite {
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
				require.NoError(t, os.WriteFile(path, got, 0o644))
			}
			require.Equal(t, read(t, "injected", flavour+".yaml"), string(got))
		})
	}
}

// The sidecar cannot block its broker: it is a native sidecar without probes, is unprivileged, and mounts the broker's
// volumes read-only. The rest of the pod is unchanged.
func TestHarmless(t *testing.T) {
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			before := brokerPod(t, flavour)
			after := newPolicy(t, read(t, "values", flavour+".yaml")).admit(t, before.DeepCopy())
			c, _ := injected(t, after)
			require.Equal(t, corev1.ContainerRestartPolicyAlways, *c.RestartPolicy)
			require.Nil(t, c.StartupProbe)
			require.Nil(t, c.ReadinessProbe)
			require.Nil(t, c.LivenessProbe)
			require.Equal(t, []corev1.Capability{"ALL"}, c.SecurityContext.Capabilities.Drop)
			require.False(t, *c.SecurityContext.AllowPrivilegeEscalation)
			require.True(t, *c.SecurityContext.ReadOnlyRootFilesystem)
			for _, m := range c.VolumeMounts {
				require.Equal(t, m.Name != "kraftside-state", m.ReadOnly, m.Name)
			}
			require.Equal(t, before.Spec.Containers, after.Spec.Containers)
			require.ElementsMatch(t, before.Spec.InitContainers, after.Spec.InitContainers[:len(before.Spec.InitContainers)])
			require.ElementsMatch(t, before.Spec.Volumes, after.Spec.Volumes[:len(before.Spec.Volumes)])
			require.Equal(t, before.Spec.SecurityContext, after.Spec.SecurityContext)
		})
	}
}

// Every injected volume is mounted, every mount has a volume, and port names are unique.
func TestComplete(t *testing.T) {
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			p := newPolicy(t, read(t, "values", flavour+".yaml")).admit(t, brokerPod(t, flavour))
			c, _ := injected(t, p)
			mounted, there := map[string]bool{}, map[string]bool{}
			for _, m := range c.VolumeMounts {
				mounted[m.Name] = true
			}
			for _, v := range p.Spec.Volumes {
				there[v.Name] = true
				require.True(t, mounted[v.Name] || !strings.HasPrefix(v.Name, "kraftside-"), v.Name)
			}
			for name := range mounted {
				require.True(t, there[name], name)
			}
			names := map[string]bool{}
			for _, port := range c.Ports {
				require.False(t, names[port.Name], port.Name)
				names[port.Name] = true
			}
		})
	}
}

// The policy does not change a pod that already has the sidecar, has opted out, or is not a broker.
func TestLeftAlone(t *testing.T) {
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			policy := newPolicy(t, read(t, "values", flavour+".yaml"))
			once := policy.admit(t, brokerPod(t, flavour))
			require.Equal(t, once, policy.admit(t, once.DeepCopy()), "a pod that already has the sidecar")
			out := brokerPod(t, flavour)
			out.Annotations = map[string]string{"kraftside.io/inject": "false"}
			require.Equal(t, out, policy.admit(t, out.DeepCopy()), "a pod that opted out")
			other := brokerPod(t, flavour)
			other.Labels = map[string]string{"app": "another"}
			require.Equal(t, other, policy.admit(t, other.DeepCopy()), "an unrelated pod")
			bare := brokerPod(t, flavour)
			bare.Spec.Containers[0].Name = "another"
			require.Equal(t, bare, policy.admit(t, bare.DeepCopy()), "a pod without a broker container")
		})
	}
}

// A pod in the Guaranteed QoS class (requests equal to limits) stays in that class. Otherwise it would be evicted
// sooner.
func TestGuaranteed(t *testing.T) {
	policy := newPolicy(t, read(t, "values", "strimzi.yaml"))
	c, broker := injected(t, policy.admit(t, brokerPod(t, "strimzi")))
	require.Equal(t, broker.Resources.Limits, broker.Resources.Requests)
	require.Equal(t, c.Resources.Limits.Cpu(), c.Resources.Requests.Cpu())
	require.Equal(t, c.Resources.Limits.Memory(), c.Resources.Requests.Memory())
	burstable := brokerPod(t, "strimzi")
	burstable.Spec.Containers[0].Resources.Limits = nil
	c, _ = injected(t, policy.admit(t, burstable))
	require.Negative(t, c.Resources.Requests.Memory().Cmp(*c.Resources.Limits.Memory()))
}

// The sidecar runs with the broker's UID, because only that user can read the broker's snapshots. The UID comes from
// the broker container, the pod, or the default of the flavor's image.
func TestUser(t *testing.T) {
	for flavour, want := range map[string]int64{"strimzi": 1001, "cfk": 1001, "koperator": 0, "bitnami": 1001, "custom": 1000} {
		p := newPolicy(t, read(t, "values", flavour+".yaml")).admit(t, brokerPod(t, flavour))
		c, _ := injected(t, p)
		got := c.SecurityContext.RunAsUser
		if got == nil {
			got = p.Spec.SecurityContext.RunAsUser
		}
		require.NotNil(t, got, flavour)
		require.Equal(t, want, *got, flavour)
	}
	c, _ := injected(t, newPolicy(t, "{cluster: prod, runAsUser: 0}").admit(t, brokerPod(t, "strimzi")))
	require.Nil(t, c.SecurityContext.RunAsUser, "the namespace's UID range applies")
	require.True(t, *c.SecurityContext.RunAsNonRoot)
}

// If the broker runs as root, the sidecar also runs as root, without privileges, because no other user can read the
// snapshots. runAsNonRoot must then be false, or the kubelet would refuse to start the sidecar and the broker would
// wait for it.
func TestRootUser(t *testing.T) {
	policy := newPolicy(t, read(t, "values", "strimzi.yaml"))
	byPod := brokerPod(t, "strimzi")
	byPod.Spec.SecurityContext.RunAsUser = new(int64)
	c, _ := injected(t, policy.admit(t, byPod))
	require.False(t, *c.SecurityContext.RunAsNonRoot)
	byContainer := brokerPod(t, "strimzi")
	byContainer.Spec.Containers[0].SecurityContext = &corev1.SecurityContext{RunAsUser: new(int64)}
	c, _ = injected(t, policy.admit(t, byContainer))
	require.False(t, *c.SecurityContext.RunAsNonRoot)
	require.Zero(t, *c.SecurityContext.RunAsUser)

	policy = newPolicy(t, read(t, "values", "koperator.yaml")) // its images run as root
	c, _ = injected(t, policy.admit(t, brokerPod(t, "koperator")))
	require.False(t, *c.SecurityContext.RunAsNonRoot)
	other := brokerPod(t, "koperator")
	other.Spec.SecurityContext = &corev1.PodSecurityContext{RunAsNonRoot: new(true)}
	c, _ = injected(t, policy.admit(t, other))
	require.True(t, *c.SecurityContext.RunAsNonRoot, "a different image, in a namespace that may forbid root")
	require.Nil(t, c.SecurityContext.RunAsUser)
}

// Controller-only pods get no sidecar, even though koperator labels them almost like brokers, and Bitnami's chart
// labels them exactly like brokers.
func TestControllers(t *testing.T) {
	pod := brokerPod(t, "koperator")
	pod.Labels["isBrokerNode"], pod.Labels["isControllerNode"] = "false", "true"
	require.Equal(t, pod, newPolicy(t, read(t, "values", "koperator.yaml")).admit(t, pod.DeepCopy()))

	pod = brokerPod(t, "bitnami")
	roles := &pod.Spec.Containers[0].Env[0]
	require.Equal(t, corev1.EnvVar{Name: "KAFKA_CFG_PROCESS_ROLES", Value: "controller,broker"}, *roles)
	roles.Value = "controller"
	require.Equal(t, pod, newPolicy(t, read(t, "values", "bitnami.yaml")).admit(t, pod.DeepCopy()))
}

// With the quorum source, the node ID is derived from the pod in a flavor-specific way. With the dir source it is left
// unset, because the broker's disk records it.
func TestNodeID(t *testing.T) {
	for flavour, want := range map[string]string{"strimzi": "12", "cfk": "102", "koperator": "0", "bitnami": "1", "custom": "0"} {
		for _, source := range []string{"dir", "quorum"} {
			values := valuesWith(t, flavour, map[string]any{
				"source": source, "kafka": map[string]any{"bootstrap": []string{"b:9092"}, "controllers": []string{"c:9093"}},
			})
			c, _ := injected(t, newPolicy(t, values).admit(t, brokerPod(t, flavour)))
			given := corev1.EnvVar{Name: "KRAFTSIDE_NODE_ID", Value: want}
			require.Equal(t, source == "quorum", slices.Contains(c.Env, given), "%s of %s", source, flavour)
		}
	}
}

// The Kyverno policy has the same spec as the MutatingAdmissionPolicy, and applies only to pods, not to their
// controllers.
func TestKyverno(t *testing.T) {
	objects, err := render(t, `{cluster: prod, image: {repository: r}, injection: {mode: kyverno, enabled: true}}`)
	require.NoError(t, err)
	kyverno := one(t, objects, "MutatingPolicy")["spec"].(map[string]any)
	require.Equal(t, map[string]any{"podControllers": map[string]any{"controllers": []any{}}}, kyverno["autogen"])
	delete(kyverno, "autogen")
	delete(kyverno, "evaluation")
	objects, err = render(t, `{cluster: prod, image: {repository: r}}`)
	require.NoError(t, err)
	require.Equal(t, one(t, objects, "MutatingAdmissionPolicy")["spec"], any(kyverno))
}

// Until injection is enabled, the policy applies only to pods with the preflight label, which no broker has.
func TestNotEnabled(t *testing.T) {
	label := map[string]any{"kraftside.io/preflight": "true"}
	objects, err := render(t, `{cluster: prod}`)
	require.NoError(t, err)
	binding := one(t, objects, "MutatingAdmissionPolicyBinding")["spec"].(map[string]any)
	require.Equal(t, map[string]any{"objectSelector": map[string]any{"matchLabels": label}}, binding["matchResources"])
	objects, err = render(t, `{cluster: prod, image: {repository: r}, injection: {enabled: true}}`)
	require.NoError(t, err)
	require.NotContains(t, one(t, objects, "MutatingAdmissionPolicyBinding")["spec"], "matchResources")

	selector := func(values string) map[string]any {
		objects, err := render(t, values)
		require.NoError(t, err)
		constraints := one(t, objects, "MutatingPolicy")["spec"].(map[string]any)["matchConstraints"].(map[string]any)
		return constraints["objectSelector"].(map[string]any)["matchLabels"].(map[string]any)
	}
	enabled := selector(`{cluster: prod, image: {repository: r}, injection: {mode: kyverno, enabled: true}}`)
	require.NotContains(t, enabled, "kraftside.io/preflight")
	enabled["kraftside.io/preflight"] = "true"
	require.Equal(t, enabled, selector(`{cluster: prod, injection: {mode: kyverno}}`))
}
