package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/infer"
)

// podHypotheses holds the causes that only Kubernetes shows. They list no symptoms, so they are candidates only if the pods support
// them. A restart is harmful while new pods cannot run, because it replaces the pods that still do. Kubernetes also shows crashed.
var podHypotheses = []hypothesis{{
	Name: "oomKilled", Title: "an OOM kill", Place: inApplication, InPods: true,
	Check: "Find out what uses the memory.", Fix: "Raise the memory limit, or find out what uses the memory.",
}, {
	Name: "probeFailed", Title: "a failing probe", Place: inApplication, InPods: true, Check: "Find out why the probe fails.",
}, {
	Name: "hung", Title: "a hung consumer", Place: inApplication, InPods: true, Check: dumpPodThreads,
}, {
	Name: "imagePull", Title: "an image that cannot be pulled", Place: inApplication, InPods: true, HarmedBy: infer.RestartsMembers,
	Check: "Check that the image exists, and that the pod may pull it.",
}, {
	Name: "cannotStart", Title: "a pod that cannot start", Place: inApplication, InPods: true, HarmedBy: infer.RestartsMembers,
	Check: "Fix the error that Kubernetes reports.",
}, {
	Name: "unschedulable", Title: "a pod that cannot be scheduled", Place: inApplication, InPods: true, HarmedBy: infer.RestartsMembers,
	Check: "Compare the pod's requests with the nodes' free capacity.", Fix: "Add capacity, or change what the pod requests.",
}, {
	Name: "nodeDown", Title: "a node that is not ready", Place: inApplication, InPods: true, Check: "Check the pod's node.",
}, {
	Name: "stuckTerminating", Title: "a pod that is stuck in Terminating", Place: inApplication, InPods: true, HarmedBy: infer.RestartsMembers,
	Check: "Check the pod's finalizers, its volumes and its node.",
}, {
	Name: "restartedInPlace", Title: "a restart by the kubelet", Place: inApplication, InPods: true,
	Check: "Find out what changes the running pods, such as a vertical autoscaler.",
}, {
	Name: "scaledDown", Title: "a scale-down", Place: inApplication, InPods: true, Action: infer.AddsMembers,
	Check: "Find out whether the scale-down was intended.", Fix: "If the group needs those members, keep the workload from being scaled down.",
}, {
	Name: "suspended", Title: "a suspended CronJob", Place: inApplication, InPods: true, Action: infer.AddsMembers,
	Check: "Find out whether the suspension was intended.", Fix: "If it should run, resume it.",
}, {
	Name: "evicted", Title: "an eviction", Place: inApplication, InPods: true, Check: "Fix the reason for the evictions.",
}, {
	Name: "podDeleted", Title: "a deleted pod", Place: inApplication, InPods: true,
	Check: "Find out what deletes the pods, such as a node drain or a descheduler.",
}, {
	Name: "rollout", Title: "a rollout", Place: inApplication, InPods: true, Check: "Check whether the rollout is making progress.",
}}

const dumpPodThreads = "Take a thread dump of the consumer's pod, and pass it with --client-log."
