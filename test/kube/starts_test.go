//go:build kube

package kube

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestStarts covers broker pods that would be rejected, be unschedulable, or lose their QoS class if the injected
// sidecar did not adapt to the pod.
func TestStarts(t *testing.T) {
	p := server(t)
	p.agent(t, p.namespace(t, nil))
	for name, c := range map[string]struct {
		values map[string]any
		pod    func(*corev1.Pod)
		qos    corev1.PodQOSClass
		bare   bool // the pod is created without a sidecar
	}{
		"disk_requested_and_limited_otherwise": {
			pod: func(pod *corev1.Pod) {
				r := &pod.Spec.Containers[0].Resources
				r.Requests["ephemeral-storage"], r.Limits["ephemeral-storage"] = amount("1Gi"), amount("5Gi")
			},
			qos: corev1.PodQOSGuaranteed,
		},
		"resources_of_the_pod": {
			pod: func(pod *corev1.Pod) {
				r := pod.Spec.Containers[0].Resources
				pod.Spec.Resources = &corev1.ResourceRequirements{Requests: r.Requests, Limits: r.Limits}
			},
			qos: corev1.PodQOSGuaranteed,
		},
		"network_of_the_node": {
			pod: func(pod *corev1.Pod) {
				pod.Spec.HostNetwork = true
				pod.Spec.NodeName, pod.Spec.NodeSelector = "", map[string]string{corev1.LabelTopologyZone: "a"}
			},
			qos: corev1.PodQOSGuaranteed,
		},
		"no_volume_for_the_state": {values: map[string]any{"state": map[string]any{"kind": "volume", "volume": "kraftside"}}, qos: corev1.PodQOSGuaranteed, bare: true},
	} {
		t.Run(name, func(t *testing.T) {
			ns := p.namespace(t, nil)
			values := map[string]any{"injection": map[string]any{"enabled": true}}
			p.install(t, ns, valuesWith(t, "strimzi", merged(values, c.values)))
			usual := runnable(t, "strimzi", ns)
			usual.Spec.Volumes = append(usual.Spec.Volumes, corev1.Volume{Name: "kraftside", EmptyDir: &corev1.EmptyDirVolumeSource{}})
			p.admit(t, usual)
			pod := runnable(t, "strimzi", ns)
			if c.pod != nil {
				c.pod(pod)
			}
			got, err := p.client.CoreV1().Pods(ns).Create(t.Context(), pod, strict(false))
			require.NoError(t, err)
			require.Equal(t, c.qos, got.Status.QOSClass)
			require.Equal(t, !c.bare, len(got.Spec.InitContainers) == 1)
			p.awaitReady(t, ns, pod.Name)
		})
	}
}

// agent creates an unrelated pod that occupies the sidecar's port on the host network.
func (p *controlPlane) agent(t *testing.T, namespace string) {
	t.Helper()
	_, err := p.client.CoreV1().Pods(namespace).Create(t.Context(), &corev1.Pod{
		Name: "agent",
		Spec: corev1.PodSpec{NodeName: nodeName, HostNetwork: true, Containers: []corev1.Container{
			{Name: "agent", Image: "apache/kafka", Ports: []corev1.ContainerPort{{ContainerPort: 9464}}},
		}},
	}, strict(false))
	require.NoError(t, err)
}

// disks creates two storage classes, "late" (WaitForFirstConsumer) and "at-once" (Immediate), with volumes for the
// sidecar's state. The only "at-once" volume is in zone b. It also creates one broker data volume in zone a per test
// case.
func (p *controlPlane) disks(t *testing.T) {
	t.Helper()
	for class, mode := range map[string]storagev1.VolumeBindingMode{"late": storagev1.VolumeBindingWaitForFirstConsumer, "at-once": storagev1.VolumeBindingImmediate} {
		_, err := p.client.StorageV1().StorageClasses().Create(t.Context(), &storagev1.StorageClass{
			Name: class, Provisioner: "kubernetes.io/no-provisioner", VolumeBindingMode: &mode,
		}, strict(false))
		require.NoError(t, err)
		t.Cleanup(func() {
			require.NoError(t, p.client.StorageV1().StorageClasses().Delete(context.Background(), class, metav1.DeleteOptions{}))
		})
	}
	p.disk(t, "data-late", "late", "a", "10Gi")
	p.disk(t, "data-at-once", "late", "a", "10Gi")
	p.disk(t, "late-a", "late", "a", "2Gi")
	p.disk(t, "late-b", "late", "b", "2Gi")
	p.disk(t, "at-once-b", "at-once", "b", "2Gi")
}

func (p *controlPlane) disk(t *testing.T, name, class, zone, size string) {
	t.Helper()
	volumes := p.client.CoreV1().PersistentVolumes()
	_, err := volumes.Create(t.Context(), &corev1.PersistentVolume{
		Name: name,
		Spec: corev1.PersistentVolumeSpec{
			Capacity: corev1.ResourceList{corev1.ResourceStorage: amount(size)}, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName: class, PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/" + name}},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{
				{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}}},
			}}},
		},
	}, strict(false))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, volumes.Delete(context.Background(), name, metav1.DeleteOptions{})) })
}

// stateful returns an unscheduled broker pod whose data is on the named persistent volume. It creates the volume claim.
func (p *controlPlane) stateful(t *testing.T, namespace, volume string) *corev1.Pod {
	t.Helper()
	class := "late"
	_, err := p.client.CoreV1().PersistentVolumeClaims(namespace).Create(t.Context(), &corev1.PersistentVolumeClaim{
		Name: "data",
		Spec: corev1.PersistentVolumeClaimSpec{
			StorageClassName: &class, VolumeName: volume, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: amount("10Gi")}},
		},
	}, strict(false))
	require.NoError(t, err)
	pod := runnable(t, "strimzi", namespace)
	pod.Spec.NodeName = ""
	pod.Spec.Volumes[0].VolumeSource = corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}
	return pod
}

// The sidecar's state volume must be in the same zone as the broker's data. With a storage class that binds immediately
// it may not be, which makes the broker unschedulable. Preflight warns about this in advance.
func TestStateBesideTheData(t *testing.T) {
	p := server(t)
	p.disks(t)
	for class, starts := range map[string]bool{"late": true, "at-once": false} {
		t.Run(class, func(t *testing.T) {
			ns := p.namespace(t, nil)
			broker := p.stateful(t, ns, "data-"+class)
			before, err := p.client.CoreV1().Pods(ns).Create(t.Context(), broker, strict(false))
			require.NoError(t, err)
			p.awaitReady(t, ns, broker.Name)
			values := map[string]any{"state": map[string]any{"kind": "claims", "pods": []any{broker.Name}, "storageClass": class}, "image": map[string]any{"repository": repository}}
			p.install(t, ns, valuesWith(t, "strimzi", values))
			p.awaitPolicy(t, runnable(t, "strimzi", ns))
			golden(t, p.preflight(t, "kubeconfig", ns, "strimzi"), "preflight", "class_"+class+".txt")

			made := p.withSidecar(t, ns, broker, values)
			require.NotEqual(t, before.UID, made.UID)
			if starts {
				p.awaitReady(t, ns, broker.Name)
				return
			}
			p.awaitPod(t, ns, broker.Name, func(got *corev1.Pod) bool {
				return len(got.Status.Conditions) > 0 && got.Status.Conditions[0].Reason == corev1.PodReasonUnschedulable
			})
		})
	}
}

// withSidecar deletes a broker pod and re-creates it with the mutations from the policy that the given chart values
// produce.
func (p *controlPlane) withSidecar(t *testing.T, namespace string, broker *corev1.Pod, values map[string]any) *corev1.Pod {
	t.Helper()
	pods := p.client.CoreV1().Pods(namespace)
	require.NoError(t, pods.Delete(t.Context(), broker.Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)}))
	pod := newPolicy(t, valuesWith(t, "strimzi", values)).admit(t, broker.DeepCopy())
	injected(t, pod)
	var made *corev1.Pod
	require.Eventually(t, func() bool {
		var err error
		made, err = pods.Create(t.Context(), pod, strict(false))
		return err == nil
	}, 30*time.Second, 200*time.Millisecond, "the broker pod's name is still in use")
	return made
}
