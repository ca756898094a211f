package kubernetes

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/kraftside/kraftside/internal/platform/supervisor"
)

// qosClasses lists the QoS classes in the order in which a node evicts pods that use more resources than they
// requested.
var qosClasses = []corev1.PodQOSClass{corev1.PodQOSBestEffort, corev1.PodQOSBurstable, corev1.PodQOSGuaranteed}

// qos checks that the sidecar changes neither the pod's QoS class nor the broker's share of CPU time. A node divides
// CPU time by requests, first between the classes and then between pods and containers.
func (t *trial) qos(f Flavour) finding {
	before, after := t.pod.Status.QOSClass, t.result.Status.QOSClass
	if t.pod.sidecar() != nil && t.pod.bestEffortWithoutSidecar() {
		before = corev1.PodQOSBestEffort
	}
	sidecarCPU, broker := t.result.sidecar().Resources.Requests.Cpu(), t.pod.container(f.Container)
	switch was, is := slices.Index(qosClasses, before), slices.Index(qosClasses, after); {
	case was < 0 || is < 0:
		return unknown("", "the API server did not report a QoS class")
	case is < was:
		return failing("set limits equal to requests in the chart's resources",
			"%s becomes %s, which is evicted sooner", before, after)
	case before == corev1.PodQOSBestEffort && is > was:
		return failing("give the brokers and controllers CPU requests; or remove the requests and the CPU limit from "+
			"the chart's resources, and with a snippet also set injection.bestEffort=true",
			"%s becomes %s, so on a busy node the brokers would starve BestEffort pods, such as controllers", before, after)
	case !sidecarCPU.IsZero() && broker.Resources.Requests.Cpu().IsZero():
		return failing(`give the brokers a CPU request, or set the chart's resources.requests.cpu to "0"`,
			"the sidecar requests %s of CPU and the broker none, so on a busy node the sidecar would starve the broker",
			sidecarCPU)
	}
	return passing("%s, unchanged", before)
}

// bestEffortWithoutSidecar reports whether nothing but the sidecar has CPU or memory requests. The API server copies a
// limit to a missing request.
func (p *pod) bestEffortWithoutSidecar() bool {
	return p.Spec.Resources == nil && !slices.ContainsFunc(slices.Concat(p.Spec.InitContainers, p.Spec.Containers),
		func(c corev1.Container) bool {
			requests := c.Resources.Requests
			return c.Name != containerName && (!requests.Cpu().IsZero() || !requests.Memory().IsZero())
		})
}

// memoryLimit returns the limit that the sidecar's supervisor enforces, in bytes, or 0 if there is none.
func memoryLimit(sidecar *corev1.Container) int64 {
	limit := sidecar.Resources.Limits.Memory().Value()
	for _, e := range sidecar.Env {
		if e.Name != supervisor.LimitVariable {
			continue
		}
		if own, _ := supervisor.ParseLimit(e.Value); own > 0 && (limit == 0 || own < limit) { // as the supervisor does
			limit = own
		}
	}
	return limit
}

// resources checks that the sidecar has a usable memory limit, and does not share the broker's limits. With a limit that
// applies to the whole pod, the sidecar's usage can cause the kubelet to terminate the broker.
func (t *trial) resources() finding {
	sidecar := t.result.sidecar()
	_, own := sidecar.Resources.Limits[corev1.ResourceEphemeralStorage]
	others := slices.ContainsFunc(slices.Concat(t.result.Spec.InitContainers, t.result.Spec.Containers),
		func(c corev1.Container) bool {
			_, limited := c.Resources.Limits[corev1.ResourceEphemeralStorage]
			return limited && c.Name != containerName
		})
	switch whole, memory := t.result.Spec.Resources, memoryLimit(sidecar); {
	case own && !others:
		return failing("remove the sidecar's ephemeral-storage limit, which would apply to the whole pod",
			"only the sidecar has an ephemeral-storage limit, and the kubelet evicts the whole broker pod if it "+
				"is exceeded")
	case others && !own:
		return failing("give the sidecar its own ephemeral-storage limit of twice store.max-bytes",
			"the other containers have ephemeral-storage limits, and the kubelet evicts the broker pod if the "+
				"sidecar's store pushes usage over their sum")
	case memory == 0:
		return failing("give the sidecar a memory limit, as the chart does",
			"the sidecar has no memory limit, so it could exhaust the memory of the broker's node")
	case memory < supervisor.MinMemoryLimit:
		return failing("raise the chart's resources.limits.memory",
			"the sidecar's memory limit of %d MiB is below the %d MiB that its supervisor needs to keep the container "+
				"running", memory>>20, supervisor.MinMemoryLimit>>20)
	case whole != nil && !whole.Limits.Memory().IsZero():
		return unknown("raise the pod-level resources by the sidecar's limits",
			"the pod has a pod-level memory limit of %s, of which the sidecar may use %dMi", whole.Limits.Memory(),
			memory>>20)
	}
	return passing("the sidecar does not share the broker's limits")
}
