//go:build kube

package kube

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// brokerFlags returns the command-line flags that select a flavor's test broker pods.
func (p *controlPlane) brokerFlags(kubeconfig, namespace, flavour string) []string {
	flags := []string{"--kubeconfig", p.path(kubeconfig), "-n", namespace, "--flavour", flavour}
	if flavour == "custom" {
		return append(flags, "--selector", "app=kafka", "--container", "broker")
	}
	return append(flags, "--cluster", "prod")
}

// golden compares got with a golden file under testdata.
func golden(t *testing.T, got string, path ...string) {
	t.Helper()
	file := filepath.Join(append([]string{"testdata"}, path...)...)
	if *rewrite {
		require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o755))
		require.NoError(t, os.WriteFile(file, []byte(got), 0o644))
	}
	require.Equal(t, read(t, path...), got)
}

// byDigest returns a flavor's chart values with a pullable image that is pinned by digest.
func byDigest(t *testing.T, flavour string) string {
	t.Helper()
	return valuesWith(t, flavour, map[string]any{"image": map[string]any{"repository": repository, "digest": "sha256:" + strings.Repeat("1", 64)}})
}

// preflight runs the preflight command for a flavor. It returns the output, followed by the worst check result as
// derived from the exit code. It fails the test if the command leaves any pods behind.
func (p *controlPlane) preflight(t *testing.T, kubeconfig, namespace, flavour string) string {
	t.Helper()
	return p.preflightWith(t, kubeconfig, namespace, flavour, false)
}

// preflightWith is like preflight, but also has the nodes pull the image if pull is true.
func (p *controlPlane) preflightWith(t *testing.T, kubeconfig, namespace, flavour string, pull bool) string {
	t.Helper()
	before := p.podNames(t, namespace)
	out, code := runCommand(t, append([]string{"preflight", fmt.Sprint("--pull=", pull)}, p.brokerFlags(kubeconfig, namespace, flavour)...)...)
	require.Equal(t, before, p.podNames(t, namespace))
	return out + "worst: " + map[int]string{0: "pass", 3: "fail", 6: "unknown"}[code] + "\n"
}

func (p *controlPlane) podNames(t *testing.T, namespace string) (names []string) {
	all, err := p.client.CoreV1().Pods(namespace).List(t.Context(), metav1.ListOptions{})
	require.NoError(t, err)
	for _, pod := range all.Items {
		names = append(names, pod.Name)
	}
	return names
}

// startBroker creates pod, checks that no policy injected a container into it, and waits until it is ready.
func (p *controlPlane) startBroker(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	got, err := p.client.CoreV1().Pods(pod.Namespace).Create(t.Context(), pod, strict(false))
	require.NoError(t, err)
	require.Len(t, got.Spec.InitContainers, len(pod.Spec.InitContainers), "a disabled policy mutated a pod")
	p.awaitPod(t, pod.Namespace, pod.Name, func(got *corev1.Pod) bool { ok, _ := ready(got.Status); return ok })
}

// awaitPolicy waits until the policy mutates pods that have the preflight label.
func (p *controlPlane) awaitPolicy(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	pod.Name = "copy-of-" + pod.Name
	pod.Labels["kraftside.io/preflight"] = "true"
	p.admit(t, pod)
}

// TestPreflight checks the preflight output for each flavor, with the chart installed but injection disabled.
func TestPreflight(t *testing.T) {
	p := server(t)
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			ns := p.namespace(t, restricted)
			p.install(t, ns, byDigest(t, flavour))
			p.startBroker(t, runnable(t, flavour, ns))
			p.awaitPolicy(t, runnable(t, flavour, ns))
			golden(t, p.preflight(t, "kubeconfig", ns, flavour), "preflight", flavour+".txt")
		})
	}
}

// TestPreflightFinds checks the preflight output when something in a Strimzi pod or its namespace would keep the broker
// from starting. In each test case, the "pod" function modifies the broker pod before it is created, and the "then"
// function runs afterward.
func TestPreflightFinds(t *testing.T) {
	p := server(t)
	for name, c := range map[string]struct {
		pod  func(*corev1.Pod)
		then func(t *testing.T, namespace string)
	}{
		// The running pod and its preflight copy each request 8Gi.
		"quota_for_two":  {then: func(t *testing.T, ns string) { p.quota(t, ns, "16500Mi") }},
		"quota_for_one":  {then: func(t *testing.T, ns string) { p.quota(t, ns, "9Gi") }},
		"quota_for_none": {then: func(t *testing.T, ns string) { p.quota(t, ns, "8300Mi") }},
		"no_configuration": {then: func(t *testing.T, ns string) {
			require.NoError(t, p.client.CoreV1().ConfigMaps(ns).Delete(t.Context(), "ks-kraftside", metav1.DeleteOptions{}))
		}},
		"taken_port": {pod: func(pod *corev1.Pod) {
			pod.Spec.Containers[0].Ports = []corev1.ContainerPort{{ContainerPort: 9464}}
		}},
		"wrong_user": {
			pod:  func(pod *corev1.Pod) { pod.Spec.SecurityContext.RunAsUser = new(int64) },
			then: func(t *testing.T, ns string) { p.restrict(t, ns) },
		},
		"host_path": {
			pod: func(pod *corev1.Pod) {
				pod.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/data"}}
			},
			then: func(t *testing.T, ns string) { p.restrict(t, ns) },
		},
		"limit_range": {then: func(t *testing.T, ns string) {
			_, err := p.client.CoreV1().LimitRanges(ns).Create(t.Context(), &corev1.LimitRange{
				Name: "least",
				Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{{Type: corev1.LimitTypeContainer, Min: corev1.ResourceList{"memory": amount("1Gi")}}}},
			}, strict(false))
			require.NoError(t, err)
		}},
		"no_permission": {then: func(t *testing.T, ns string) {
			require.NoError(t, p.write("someone", strings.Replace(p.kubeconfig(adminToken), "token: ", "as: someone, token: ", 1)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			ns := p.namespace(t, nil)
			p.install(t, ns, byDigest(t, "strimzi"))
			pod := runnable(t, "strimzi", ns)
			if c.pod != nil {
				c.pod(pod)
			}
			p.startBroker(t, pod)
			p.awaitPolicy(t, runnable(t, "strimzi", ns))
			if c.then != nil {
				c.then(t, ns)
			}
			kubeconfig := "kubeconfig"
			if name == "no_permission" {
				kubeconfig = "someone"
			}
			golden(t, p.preflight(t, kubeconfig, ns, "strimzi"), "preflight", name+".txt")
		})
	}
}

// quota limits the total memory requests in namespace, and waits until the quota accounts for the running pods.
func (p *controlPlane) quota(t *testing.T, namespace, limit string) {
	quotas := p.client.CoreV1().ResourceQuotas(namespace)
	_, err := quotas.Create(t.Context(), &corev1.ResourceQuota{
		Name: "memory",
		Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{"requests.memory": amount(limit)}},
	}, strict(false))
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		got, err := quotas.Get(t.Context(), "memory", metav1.GetOptions{})
		used := got.Status.Used["requests.memory"]
		return err == nil && !used.IsZero()
	}, time.Minute, 100*time.Millisecond, "the quota usage was not updated")
}

// restrict makes namespace enforce the restricted Pod Security Standard.
func (p *controlPlane) restrict(t *testing.T, namespace string) {
	ns, err := p.client.CoreV1().Namespaces().Get(t.Context(), namespace, metav1.GetOptions{})
	require.NoError(t, err)
	maps.Copy(ns.Labels, restricted)
	_, err = p.client.CoreV1().Namespaces().Update(t.Context(), ns, metav1.UpdateOptions{})
	require.NoError(t, err)
}

// If the sidecar is already part of the pod template instead of being injected, preflight checks the existing pods.
func TestPreflightOfSnippet(t *testing.T) {
	p := server(t)
	ns := p.namespace(t, nil)
	values := read(t, "values", "strimzi.yaml")
	objects, err := renderIn(t, ns, values)
	require.NoError(t, err)
	require.NoError(t, p.create(t, ns, one(t, objects, "ConfigMap"), false))
	pod := newPolicy(t, values).admit(t, runnable(t, "strimzi", ns))
	_, err = p.client.CoreV1().Pods(ns).Create(t.Context(), pod, strict(false))
	require.NoError(t, err)
	p.awaitReady(t, ns, pod.Name)
	golden(t, p.preflight(t, "kubeconfig", ns, "strimzi"), "preflight", "snippet.txt")
}

// With --pull, preflight detects an unusable image before a broker has to wait for it. The broker's node pulls the
// image, even in a restricted namespace, and no pods are left behind.
func TestPull(t *testing.T) {
	p := server(t)
	for name, tag := range map[string]string{"there": "0.7.0", "absent": "absent", "other-platform": "arm64"} {
		t.Run(name, func(t *testing.T) {
			ns := p.namespace(t, restricted)
			p.install(t, ns, valuesWith(t, "strimzi", map[string]any{"image": map[string]any{"repository": repository, "tag": tag}}))
			p.startBroker(t, runnable(t, "strimzi", ns))
			p.awaitPolicy(t, runnable(t, "strimzi", ns))
			golden(t, p.preflightWith(t, "kubeconfig", ns, "strimzi", true), "preflight", "pull_"+name+".txt")
		})
	}
}

// In snippet mode, preflight tests the snippet and pulls the image before any pod has the sidecar.
func TestPreflightBeforeSnippet(t *testing.T) {
	p := server(t)
	for name, bestEffort := range map[string]bool{"before_snippet": true, "before_snippet_burstable": false} {
		t.Run(name, func(t *testing.T) {
			ns := p.namespace(t, restricted)
			objects, err := renderIn(t, ns, valuesWith(t, "cfk", map[string]any{
				"injection": map[string]any{"mode": "snippet", "bestEffort": bestEffort},
				"image":     map[string]any{"repository": repository},
			}))
			require.NoError(t, err)
			require.NoError(t, p.create(t, ns, one(t, objects, "ConfigMap"), false))
			p.startBroker(t, runnable(t, "cfk", ns))
			golden(t, p.preflightWith(t, "kubeconfig", ns, "cfk", true), "preflight", name+".txt")
		})
	}
}
