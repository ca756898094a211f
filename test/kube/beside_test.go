//go:build kube

package kube

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// restricted holds the namespace labels that enforce the strictest Pod Security Standard.
var restricted = map[string]string{"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/enforce-version": "latest"}

// runnable returns a flavor's broker pod, adapted so that the test cluster can run it: the pod is in the given
// namespace, uses only emptyDir volumes, and meets the restricted Pod Security Standard.
func runnable(t *testing.T, flavour, namespace string) *corev1.Pod {
	t.Helper()
	p := brokerPod(t, flavour)
	p.Namespace = namespace
	p.Spec.NodeName = nodeName
	for i := range p.Spec.Volumes {
		p.Spec.Volumes[i].VolumeSource = corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
	}
	if p.Spec.SecurityContext == nil {
		p.Spec.SecurityContext = &corev1.PodSecurityContext{}
	}
	p.Spec.SecurityContext.RunAsNonRoot = new(true)
	p.Spec.SecurityContext.SeccompProfile = &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}
	for _, list := range [][]corev1.Container{p.Spec.InitContainers, p.Spec.Containers} {
		for i := range list {
			if list[i].SecurityContext == nil {
				list[i].SecurityContext = &corev1.SecurityContext{}
			}
			list[i].SecurityContext.AllowPrivilegeEscalation = new(bool)
			list[i].SecurityContext.Capabilities = &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}
		}
	}
	return p
}

// Broker pods of every flavor run with the sidecar in a restricted namespace, even if the ConfigMap is missing. The
// sidecar keeps the pod's QoS class, unless the values give it requests in a BestEffort pod.
func TestBeside(t *testing.T) {
	p := server(t)
	for _, flavour := range flavours {
		t.Run(flavour, func(t *testing.T) {
			ns := p.namespace(t, restricted)
			pods := p.client.CoreV1().Pods(ns)
			before, err := pods.Create(t.Context(), runnable(t, flavour, ns), strict(true))
			require.NoError(t, err)
			p.install(t, ns, enabled(t, flavour))
			require.NoError(t, p.client.CoreV1().ConfigMaps(ns).Delete(t.Context(), "ks-kraftside", metav1.DeleteOptions{}))
			p.admit(t, runnable(t, flavour, ns))
			made, err := pods.Create(t.Context(), runnable(t, flavour, ns), strict(false))
			require.NoError(t, err)
			want := before.Status.QOSClass
			if flavour == "custom" { // its values set requests
				want = corev1.PodQOSBurstable
			}
			require.Equal(t, want, made.Status.QOSClass)
			p.awaitPod(t, ns, made.Name, func(got *corev1.Pod) bool { ok, _ := ready(got.Status); return ok })
		})
	}
}

// The sidecar is not injected into a pod that already has it, or into a pod that has opted out.
func TestOnceOrNever(t *testing.T) {
	p := server(t)
	ns := p.namespace(t, nil)
	p.install(t, ns, enabled(t, "strimzi"))
	got := p.admit(t, runnable(t, "strimzi", ns))
	again := runnable(t, "strimzi", ns)
	again.Spec.InitContainers, again.Spec.Volumes = got.Spec.InitContainers, got.Spec.Volumes
	again, err := p.client.CoreV1().Pods(ns).Create(t.Context(), again, strict(true))
	require.NoError(t, err)
	require.Len(t, again.Spec.InitContainers, 1)
	out := runnable(t, "strimzi", ns)
	out.Annotations = map[string]string{"kraftside.io/inject": "false"}
	out, err = p.client.CoreV1().Pods(ns).Create(t.Context(), out, strict(true))
	require.NoError(t, err)
	require.Empty(t, out.Spec.InitContainers)
}

// A sidecar image that does not exist blocks the broker from starting. This is why users should pull by digest before
// the first rolling restart, and restart one broker first. The test also shows that the fake kubelet does not report
// every pod as ready.
func TestImageThatDoesNotExist(t *testing.T) {
	p := server(t)
	ns := p.namespace(t, nil)
	p.install(t, ns, valuesWith(t, "strimzi", map[string]any{"injection": map[string]any{"enabled": true}, "image": map[string]any{"repository": repository, "tag": "absent"}}))
	p.admit(t, runnable(t, "strimzi", ns))
	pod, err := p.client.CoreV1().Pods(ns).Create(t.Context(), runnable(t, "strimzi", ns), strict(false))
	require.NoError(t, err)
	got := p.awaitPod(t, ns, pod.Name, func(got *corev1.Pod) bool { return len(got.Status.ContainerStatuses) > 0 })
	ok, why := ready(got.Status)
	require.False(t, ok)
	require.Equal(t, "containers with unready status: [kraftside kafka]", why)
	require.Equal(t, "PodInitializing", got.Status.ContainerStatuses[0].State.Waiting.Reason)
}
