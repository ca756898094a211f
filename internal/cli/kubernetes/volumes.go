package kubernetes

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
)

// The kubelet starts no container until all of a pod's volumes are mounted, and the scheduler cannot place a pod whose
// volumes have conflicting node affinity. Every volume that the sidecar adds can therefore prevent the broker from
// starting.

// volumes checks that the volumes mounted only by the sidecar will be available on every node that can access the
// broker's data.
func (e *preflightRun) volumes(ctx context.Context, t *trial) finding {
	var kinds []string
	for _, v := range t.result.Spec.Volumes {
		if !t.result.isSidecarVolume(v.Name) {
			continue
		}
		f := e.volume(ctx, t, v)
		if f.result != Pass {
			return f
		}
		kinds = append(kinds, f.seen)
	}
	if len(kinds) == 0 {
		return passing("the sidecar adds no volumes")
	}
	return passing("none will delay startup: %s", abbreviate(kinds))
}

func (e *preflightRun) volume(ctx context.Context, t *trial, v corev1.Volume) finding {
	switch {
	case v.EmptyDir != nil && v.EmptyDir.SizeLimit != nil:
		return failing("remove its sizeLimit: the store limits its own size",
			"%s has a sizeLimit of %s, and the kubelet evicts the broker pod if it is exceeded", v.Name,
			v.EmptyDir.SizeLimit)
	case v.EmptyDir != nil:
		return passing("%s on the node's disk", v.Name)
	case v.PersistentVolumeClaim != nil:
		return e.claim(ctx, t, v.PersistentVolumeClaim.ClaimName)
	case v.Ephemeral != nil && v.Ephemeral.VolumeClaimTemplate != nil:
		return e.class(ctx, t, "the pod's ephemeral volume claim",
			v.Ephemeral.VolumeClaimTemplate.Spec.StorageClassName)
	case v.DownwardAPI != nil:
		return passing("%s", v.Name)
	}
	if missing, known := e.c.missingFiles(ctx, v); !known {
		return unknown("a pod cannot start until its volumes are mounted: make sure that every node can mount this one",
			"volume %s has a type that preflight does not check", v.Name)
	} else if missing.result != Pass {
		return missing
	}
	return passing("%s", v.Name)
}

// missingFiles checks that a volume's required ConfigMaps and Secrets exist. known is false for other volume types.
func (c *Cluster) missingFiles(ctx context.Context, v corev1.Volume) (f finding, known bool) {
	sources := []corev1.VolumeProjection{}
	switch {
	case v.ConfigMap != nil:
		sources = append(sources,
			corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{LocalObjectReference: v.ConfigMap.LocalObjectReference, Optional: v.ConfigMap.Optional}})
	case v.Secret != nil:
		sources = append(sources,
			corev1.VolumeProjection{Secret: &corev1.SecretProjection{Name: v.Secret.SecretName, Optional: v.Secret.Optional}})
	case v.Projected != nil:
		sources = v.Projected.Sources
	default:
		return finding{}, false
	}
	for _, s := range sources {
		switch {
		// A pod starts without an optional source, so only the others can hold it up.
		case s.ConfigMap != nil && !isOptional(s.ConfigMap.Optional):
			f = c.exists(ctx, "ConfigMap", s.ConfigMap.Name)
		case s.Secret != nil && !isOptional(s.Secret.Optional):
			f = c.exists(ctx, "Secret", s.Secret.Name)
		default:
			continue
		}
		if f.result != Pass {
			return f, true
		}
	}
	return passing("%s", v.Name), true
}

func isOptional(o *bool) bool { return o != nil && *o }

// claim checks that a PersistentVolumeClaim exists and that its volume is accessible from the broker's nodes.
func (e *preflightRun) claim(ctx context.Context, t *trial, name string) finding {
	claim, err := get[corev1.PersistentVolumeClaim](ctx, e.c.in(claims), name)
	switch {
	case isAbsent(err):
		return failing("create it before rolling the broker: the chart creates claims for the pods in state.pods",
			"PersistentVolumeClaim %s not found, so the broker pod would stay Pending", name)
	case err != nil:
		return unknown("", "%v", err)
	// The claim is unbound, so its StorageClass determines where the volume will be.
	case claim.Spec.VolumeName == "":
		return e.class(ctx, t, "claim "+name, claim.Spec.StorageClassName)
	}
	volume, err := get[corev1.PersistentVolume](ctx, e.c.objects.Resource(persistentVolumes), claim.Spec.VolumeName)
	if err != nil {
		return unknown("", "%v", err)
	}
	return e.reach(ctx, t, name, volume)
}

const lateBinding = "set the chart's state.storageClass to a StorageClass with volumeBindingMode WaitForFirstConsumer"

// class checks that the named StorageClass will provision the given volume where the broker's data is located. A nil
// name means the default StorageClass.
func (e *preflightRun) class(ctx context.Context, t *trial, volume string, name *string) finding {
	all, err := e.shared.classes()
	if err != nil {
		return unknown(lateBinding, "%v", err)
	}
	at := slices.IndexFunc(all, func(s *storagev1.StorageClass) bool {
		if name != nil {
			return s.Name == *name
		}
		return s.Annotations["storageclass.kubernetes.io/is-default-class"] == "true"
	})
	switch {
	case at < 0 && name == nil:
		return failing("set the chart's state.storageClass",
			"there is no default StorageClass for %s, so the broker pod would stay Pending", volume)
	case at < 0:
		return failing("set the chart's state.storageClass to an existing StorageClass",
			"StorageClass %s for %s not found, so the broker pod would stay Pending", *name, volume)
	}
	class := all[at]
	if class.VolumeBindingMode == nil || *class.VolumeBindingMode != storagev1.VolumeBindingWaitForFirstConsumer {
		return failing(lateBinding, "StorageClass %s binds %s immediately, possibly in a different zone from the "+
			"broker's data, which would make the broker pod unschedulable", class.Name, volume)
	}
	if full := e.attachments(ctx, t, class.Provisioner); full != "" {
		return failing("set state.kind to emptyDir, or use nodes that can attach more volumes", "%s", full)
	}
	return passing("%s with StorageClass %s, which binds when the pod is scheduled", volume, class.Name)
}

// attachments returns the reason that the broker's node cannot attach another volume that uses the given storage
// driver. It returns "" if the node can attach one, or if its limit is unknown.
func (e *preflightRun) attachments(ctx context.Context, t *trial, driver string) string {
	if t.pod.sidecar() != nil { // its volume is already attached
		return ""
	}
	// The scheduler counts attachments against this limit, which only the driver knows.
	node, err := get[storagev1.CSINode](ctx, e.c.objects.Resource(csiNodes), t.pod.Spec.NodeName)
	if err != nil {
		return ""
	}
	at := slices.IndexFunc(node.Spec.Drivers, func(d storagev1.CSINodeDriver) bool { return d.Name == driver })
	if at < 0 || node.Spec.Drivers[at].Allocatable == nil || node.Spec.Drivers[at].Allocatable.Count == nil {
		return ""
	}
	all, err := e.shared.attachments()
	if err != nil {
		return ""
	}
	most, n := int(*node.Spec.Drivers[at].Allocatable.Count), 0
	for _, a := range all {
		if a.Spec.NodeName == node.Name && a.Spec.Attacher == driver {
			n++
		}
	}
	if n < most {
		return ""
	}
	return fmt.Sprintf(
		"node %s can attach %d %s volumes and already has %d, so the broker would wait for the sidecar's volume",
		node.Name, most, driver, n)
}

// reach checks that a volume is accessible from every node that can access the broker's data.
func (e *preflightRun) reach(ctx context.Context, t *trial, claim string, volume *corev1.PersistentVolume) finding {
	able, err := e.nodesFor(ctx, t.pod)
	if err != nil {
		return unknown("", "%v", err)
	}
	var apart []string
	for _, n := range able {
		if !isReachable(volume, n) {
			apart = append(apart, n.Name)
		}
	}
	switch {
	case len(apart) == 0:
		return passing("claim %s, accessible from the broker's nodes", claim)
	case len(apart) == len(able):
		return failing("delete the claim, and "+lateBinding, "no node can access both the volume of claim %s and the "+
			"broker's data, so the broker pod would be unschedulable", claim)
	}
	return failing("use a StorageClass whose volumes are accessible from the same nodes as the broker's, "+
		"or set state.kind to emptyDir",
		"the volume bound to claim %s is not accessible from %s, where the broker could otherwise run", claim,
		abbreviate(apart))
}

// nodesFor returns the nodes that can access all of a pod's volumes, ignoring the sidecar's volumes.
func (e *preflightRun) nodesFor(ctx context.Context, p *pod) ([]*corev1.Node, error) {
	all, err := e.shared.nodes()
	if err != nil {
		return nil, err
	}
	all = slices.Clone(all) // the cached list is shared
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim == nil || p.sidecar() != nil && p.isSidecarVolume(v.Name) {
			continue
		}
		claim, err := get[corev1.PersistentVolumeClaim](ctx, e.c.in(claims), v.PersistentVolumeClaim.ClaimName)
		if err != nil {
			return nil, err
		}
		volume, err := get[corev1.PersistentVolume](ctx, e.c.objects.Resource(persistentVolumes), claim.Spec.VolumeName)
		if err != nil {
			return nil, err
		}
		all = slices.DeleteFunc(all, func(n *corev1.Node) bool { return !isReachable(volume, n) })
	}
	return all, nil
}

// isReachable reports whether a volume's node affinity admits a node. As in the scheduler, only the node's labels count.
func isReachable(volume *corev1.PersistentVolume, n *corev1.Node) bool {
	affinity := volume.Spec.NodeAffinity
	if affinity == nil || affinity.Required == nil {
		return true
	}
	matches, err := scheduling.MatchNodeSelectorTerms(&corev1.Node{Labels: n.Labels}, affinity.Required)
	return matches && err == nil
}
