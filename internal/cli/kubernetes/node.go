package kubernetes

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/version"
	resourcehelper "k8s.io/component-helpers/resource"
)

// nativeSidecars is the first kubelet version that enables native sidecar containers by default.
var nativeSidecars = version.MustParseGeneric("1.29")

// imageRestarts is the first kubelet version that restarts a running sidecar when its image changes.
var imageRestarts = version.MustParseGeneric("1.32")

// imageChangeBlocker returns the reason that the pod's kubelet would ignore a sidecar image change, or "" if the
// kubelet would apply the change. It also returns "" if the node cannot be read, because permission to patch pods does
// not imply permission to read nodes.
func (c *Cluster) imageChangeBlocker(ctx context.Context, p *pod) string {
	node, err := get[corev1.Node](ctx, c.objects.Resource(nodes), p.Spec.NodeName)
	if err != nil {
		return ""
	}
	kubelet := node.Status.NodeInfo.KubeletVersion
	if v, err := version.ParseGeneric(kubelet); err != nil || !v.LessThan(imageRestarts) {
		return ""
	}
	return fmt.Sprintf("node %s runs kubelet %s, and restarting a sidecar on an image change requires 1.32 or later: "+
		"set the image in the chart and roll the broker", node.Name, kubelet)
}

// node checks that the broker's node supports native sidecars and has capacity for the pod with the sidecar.
func (e *preflightRun) node(ctx context.Context, t *trial) finding {
	if t.pod.Spec.NodeName == "" {
		return unknown("", "the pod has not been scheduled yet")
	}
	node, err := get[corev1.Node](ctx, e.c.objects.Resource(nodes), t.pod.Spec.NodeName)
	if err != nil {
		return unknown("", "%v", err)
	}
	kubelet := node.Status.NodeInfo.KubeletVersion
	if v, err := version.ParseGeneric(kubelet); err == nil && v.LessThan(nativeSidecars) {
		return failing("upgrade the nodes to 1.29 or later. Until then, do not roll the broker: this kubelet would "+
			"run the sidecar as an ordinary init container that never exits, and the broker would not start",
			"node %s runs kubelet %s", node.Name, kubelet)
	}
	lacks, err := e.lacks(ctx, t, node)
	switch {
	case err != nil:
		return unknown("", "cannot determine whether node %s has enough capacity: %v", node.Name, err)
	case lacks == "":
		return passing("the broker's node has capacity for the sidecar's requests")
	}
	const todo = "free up capacity on the node, or lower the chart's size or resources value"
	// The broker's disk may tie its pod to one node or to one zone.
	if able, err := e.nodesFor(ctx, t.pod); err == nil &&
		!slices.ContainsFunc(able, func(n *corev1.Node) bool { return n.Name != node.Name && !n.Spec.Unschedulable }) {
		return failing(todo, "%s, and no other node can access the broker's data: a replacement pod would stay Pending",
			lacks)
	}
	return unknown(todo, "%s: a replacement pod would stay Pending unless it fits on another node", lacks)
}

// lacks describes the resource that the node would run short of if the pod with the sidecar replaced the running pod.
// It returns "" if the node has enough.
func (e *preflightRun) lacks(ctx context.Context, t *trial, node *corev1.Node) (string, error) {
	needs := resourcehelper.PodRequests(t.withSidecar(), resourcehelper.PodResourcesOptions{})
	there, err := e.c.objects.Resource(pods).List(ctx,
		metav1.ListOptions{FieldSelector: "spec.nodeName=" + node.Name + ",status.phase!=Succeeded,status.phase!=Failed"})
	if err != nil {
		return "", err
	}
	used := corev1.ResourceList{}
	for i := range there.Items {
		p, err := newPod(&there.Items[i])
		if err != nil {
			return "", err
		}
		if p.UID == t.pod.UID {
			continue
		}
		for name, amount := range resourcehelper.PodRequests(&p.Pod, resourcehelper.PodResourcesOptions{}) {
			sum := used[name]
			sum.Add(amount)
			used[name] = sum
		}
	}
	for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory, corev1.ResourceEphemeralStorage} {
		free, known := node.Status.Allocatable[name]
		free.Sub(used[name])
		if need := needs[name]; known && need.Cmp(free) > 0 {
			return fmt.Sprintf("node %s has %s of %s available, but the broker and its sidecar request %s", node.Name,
				readable(free), name, readable(need)), nil
		}
	}
	return "", nil
}

// readable formats a resource quantity in canonical form. Without it, a sum of quantities would keep the format of its
// operands.
func readable(q resource.Quantity) string {
	if q.Format == resource.BinarySI {
		return resource.NewQuantity(q.Value(), resource.BinarySI).String()
	}
	return q.String()
}

// withSidecar returns a copy of the running broker pod, plus the sidecar that would be injected if the pod were
// re-created.
func (t *trial) withSidecar() *corev1.Pod {
	p := t.pod.DeepCopy()
	p.Spec.InitContainers = slices.DeleteFunc(p.Spec.InitContainers, func(c corev1.Container) bool {
		return c.Name == containerName
	})
	p.Spec.InitContainers = append(p.Spec.InitContainers, *t.result.sidecar())
	return p
}
