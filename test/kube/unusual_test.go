package kube

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"
)

// unusual applies change to a Strimzi broker pod and injects the sidecar. It returns the pod and the sidecar container.
func unusual(t *testing.T, values map[string]any, change func(*corev1.Pod)) (*corev1.Pod, *corev1.Container) {
	t.Helper()
	pod := brokerPod(t, "strimzi")
	change(pod)
	pod = newPolicy(t, valuesWith(t, "strimzi", values)).admit(t, pod)
	c, _ := injected(t, pod)
	return pod, c
}

// Only CPU and memory determine whether the kubelet treats a pod as Guaranteed, and init containers count too.
func TestGuaranteedDependsOnCPUAndMemory(t *testing.T) {
	limits := corev1.ResourceList{"cpu": amount("500m"), "memory": amount("384Mi")}
	_, c := unusual(t, nil, func(p *corev1.Pod) {
		r := &p.Spec.Containers[0].Resources
		r.Requests["ephemeral-storage"], r.Limits["ephemeral-storage"] = amount("1Gi"), amount("5Gi")
	})
	require.Equal(t, limits["memory"], c.Resources.Requests["memory"])
	require.Equal(t, limits["cpu"], c.Resources.Requests["cpu"])
	_, c = unusual(t, nil, func(p *corev1.Pod) {
		p.Spec.InitContainers = []corev1.Container{{Name: "first", Image: "x", Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": amount("1")}}}}
	})
	require.Equal(t, amount("160Mi"), c.Resources.Requests["memory"], "the pod is already Burstable")
}

// The kubelet evicts a pod that exceeds the sum of its containers' ephemeral storage limits, regardless of which
// container wrote the data. If the pod has no such limit, the sidecar must not add one, because it would apply to the
// whole pod.
func TestRoomForTheStore(t *testing.T) {
	for want, values := range map[string]map[string]any{
		"1Gi":  nil,
		"2Gi":  {"config": map[string]any{"store": map[string]any{"max-bytes": "1gb"}}},
		"10Gi": {"config": map[string]any{"store": map[string]any{"max-bytes": 5 << 30}}},
		"3Gi":  {"resources": map[string]any{"requests": map[string]any{"cpu": "1", "memory": "1Gi"}, "limits": map[string]any{"cpu": "1", "memory": "1Gi", "ephemeral-storage": "3Gi"}}},
	} {
		pod, c := unusual(t, values, func(p *corev1.Pod) { p.Spec.Containers[0].Resources.Limits["ephemeral-storage"] = amount("100Mi") })
		require.True(t, c.Resources.Limits.StorageEphemeral().Equal(amount(want)), "%v", c.Resources.Limits)
		all := resourcehelper.PodLimits(pod, resourcehelper.PodResourcesOptions{})
		ours := all[corev1.ResourceEphemeralStorage]
		ours.Sub(amount("100Mi"))
		require.True(t, ours.Equal(amount(want)), "%v", all)
		pod, _ = unusual(t, values, func(*corev1.Pod) {})
		require.NotContains(t, resourcehelper.PodLimits(pod, resourcehelper.PodResourcesOptions{}), corev1.ResourceEphemeralStorage)
	}
}

// The sidecar mounts the broker's volumes with the same subPath, and uses the same SELinux options.
func TestMountsMatchBroker(t *testing.T) {
	label := &corev1.SELinuxOptions{Level: "s0:c1,c2"}
	_, c := unusual(t, nil, func(p *corev1.Pod) {
		p.Spec.Containers[0].VolumeMounts[0].SubPath = "kafka"
		p.Spec.Containers[0].SecurityContext = &corev1.SecurityContext{SELinuxOptions: label}
	})
	require.Contains(t, c.VolumeMounts, corev1.VolumeMount{Name: "data-0", MountPath: "/var/lib/kafka/data-0", SubPath: "kafka", ReadOnly: true})
	require.Contains(t, c.VolumeMounts, corev1.VolumeMount{Name: "data-1", MountPath: "/var/lib/kafka/data-1", ReadOnly: true})
	require.Equal(t, label, c.SecurityContext.SELinuxOptions)
}

// A subPathExpr may refer to environment variables of the broker container. The sidecar gets copies of those variables,
// because the kubelet does not start a container that lacks them. If they cannot be copied, the volume is not mounted.
func TestPathsWithVariables(t *testing.T) {
	name := corev1.EnvVar{Name: "POD_NAME", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.name"}}}
	rack := corev1.EnvVar{Name: "RACK", Value: "a"}
	_, c := unusual(t, nil, func(p *corev1.Pod) {
		broker := &p.Spec.Containers[0]
		broker.Env = []corev1.EnvVar{name, rack, {Name: "POD", Value: "x"}, {Name: "BOTH", Value: "$(RACK)-$(POD)"}}
		broker.VolumeMounts[0].SubPathExpr = "kafka/$(POD_NAME)/$(RACK)"
		broker.VolumeMounts[1].SubPathExpr = "$(BOTH)"
	})
	require.Contains(t, c.VolumeMounts, corev1.VolumeMount{Name: "data-0", MountPath: "/var/lib/kafka/data-0", SubPathExpr: "kafka/$(POD_NAME)/$(RACK)", ReadOnly: true})
	require.Equal(t, []corev1.EnvVar{name, rack}, c.Env[len(c.Env)-2:])
	for _, m := range c.VolumeMounts {
		require.NotEqual(t, "data-1", m.Name)
	}
}

// The sidecar is not injected if it would make the API server reject the pod.
func TestRatherWithout(t *testing.T) {
	for name, c := range map[string]struct {
		values map[string]any
		change func(*corev1.Pod)
	}{
		"no volume for the state":      {map[string]any{"state": map[string]any{"kind": "volume", "volume": "kraftside"}}, func(*corev1.Pod) {}},
		"no volume that a mount names": {map[string]any{"extraVolumeMounts": []any{map[string]any{"name": "certificates", "mountPath": "/c"}}}, func(*corev1.Pod) {}},
		"a volume of the same name":    {nil, func(p *corev1.Pod) { p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: "kraftside-state"}) }},
	} {
		pod := brokerPod(t, "strimzi")
		c.change(pod)
		require.Equal(t, pod, newPolicy(t, valuesWith(t, "strimzi", c.values)).admit(t, pod.DeepCopy()), name)
	}
	pod, _ := unusual(t, map[string]any{"state": map[string]any{"kind": "volume", "volume": "data-1", "subPath": "kraftside"}}, func(*corev1.Pod) {})
	require.Len(t, pod.Spec.Volumes, 5)
}

// All ConfigMaps and Secrets that the sidecar refers to are optional, regardless of the chart values.
func TestNothingIsWaitedFor(t *testing.T) {
	pod, c := unusual(t, map[string]any{
		"secrets": []any{"login"},
		"extraEnv": []any{
			map[string]any{"name": "A", "valueFrom": map[string]any{"secretKeyRef": map[string]any{"name": "s", "key": "k", "optional": false}}},
			map[string]any{"name": "B", "valueFrom": map[string]any{"configMapKeyRef": map[string]any{"name": "s", "key": "k"}}},
		},
		"extraVolumes": []any{
			map[string]any{"name": "x", "configMap": map[string]any{"name": "x"}},
			map[string]any{"name": "y", "projected": map[string]any{"sources": []any{map[string]any{"secret": map[string]any{"name": "y"}}}}},
		},
	}, func(*corev1.Pod) {})
	for _, e := range c.Env {
		if e.ValueFrom != nil && e.ValueFrom.SecretKeyRef != nil {
			require.True(t, *e.ValueFrom.SecretKeyRef.Optional)
		}
		if e.ValueFrom != nil && e.ValueFrom.ConfigMapKeyRef != nil {
			require.True(t, *e.ValueFrom.ConfigMapKeyRef.Optional)
		}
	}
	seen := 0
	for _, v := range pod.Spec.Volumes {
		for _, optional := range []*bool{of(v.ConfigMap, func(s *corev1.ConfigMapVolumeSource) *bool { return s.Optional }), of(v.Secret, func(s *corev1.SecretVolumeSource) *bool { return s.Optional }),
			of(v.Projected, func(s *corev1.ProjectedVolumeSource) *bool { return s.Sources[0].Secret.Optional })} {
			if optional != nil {
				require.True(t, *optional, v.Name)
				seen++
			}
		}
	}
	require.Equal(t, 5, seen, "configuration, login, the token, x and y")
}

// of returns field(source), or nil if source is nil.
func of[S any](source *S, field func(*S) *bool) *bool {
	if source == nil {
		return nil
	}
	return field(source)
}

// A broker listed in state.pods gets its own volume claim, as does its preflight copy. Any other broker gets an
// emptyDir, so that it does not wait for a claim that does not exist.
func TestClaims(t *testing.T) {
	values := map[string]any{"state": map[string]any{"kind": "claims", "pods": []any{"prod-pool-a-12"}}}
	for name, claim := range map[string]string{"prod-pool-a-12": "ks-kraftside-prod-pool-a-12", "kraftside-preflight-prod-pool-a-12": "ks-kraftside-prod-pool-a-12", "prod-pool-a-13": ""} {
		pod, _ := unusual(t, values, func(p *corev1.Pod) { p.Name = name })
		state := pod.Spec.Volumes[len(pod.Spec.Volumes)-1]
		require.Equal(t, "kraftside-state", state.Name)
		if claim == "" {
			require.NotNil(t, state.EmptyDir, name)
			continue
		}
		require.Equal(t, claim, state.PersistentVolumeClaim.ClaimName)
	}
	objects, err := render(t, valuesWith(t, "strimzi", values))
	require.NoError(t, err)
	require.Equal(t, "ks-kraftside-prod-pool-a-12", one(t, objects, "PersistentVolumeClaim").name())
}
