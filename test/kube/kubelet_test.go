//go:build kube

package kube

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/kubernetes/pkg/kubelet/status"
)

// nodeName is the node for test pods that bypass the scheduler. otherNode is in a different zone.
const nodeName, otherNode = "node", "node-b"

// fates maps an image tag to the simulated status of a failing container. A container with any other tag runs if its
// repository is listed in images, and otherwise fails to pull.
var fates = map[string]corev1.ContainerStatus{
	"crash": {State: waiting("CrashLoopBackOff"), RestartCount: 3, LastTerminationState: terminated("Error", 1)},
	"oom":   {State: waiting("CrashLoopBackOff"), RestartCount: 1, LastTerminationState: terminated("OOMKilled", 137)},
	"arm64": {State: terminated("Error", 255)}, // exec format error
}

// images lists the repositories that the fake kubelet can pull from.
var images = []string{"registry.example.com/kraftside", "kraftside/kraftside", "apache/kafka", "strimzi/kafka", "confluentinc/server", "confluentinc/init", "ghcr.io/adobe/koperator/kafka", "bitnami/kafka"}

func waiting(reason string) corev1.ContainerState {
	return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason}}
}

func terminated(reason string, code int32) corev1.ContainerState {
	return corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: reason, ExitCode: code}}
}

// containerStatus returns the status that a kubelet would report for a container without probes. restarts is true for a
// long-running container, and false for a container that runs to completion.
func containerStatus(c *corev1.Container, restarts bool) corev1.ContainerStatus {
	name, tag, _ := strings.Cut(strings.Replace(c.Image, "@", ":", 1), ":")
	s, special := fates[tag]
	switch {
	case special:
	case !slices.Contains(images, name) || tag == "absent":
		s.State = waiting("ImagePullBackOff")
	case restarts:
		s.State.Running = &corev1.ContainerStateRunning{}
		s.Ready = true
	default: // a completed init container
		s.State = terminated("Completed", 0)
		s.Ready = true
	}
	started := s.State.Running != nil
	s.Name, s.Image, s.Started = c.Name, c.Image, &started
	if s.State.Waiting == nil {
		s.ImageID, s.ContainerID = "id-of-"+c.Image, "kubelet://"+c.Name+"-of-"+c.Image
	}
	return s
}

// podStatus returns the simulated status of a scheduled pod. The kubelet's own code computes the conditions.
func podStatus(p *corev1.Pod) corev1.PodStatus {
	s := corev1.PodStatus{Phase: corev1.PodPending, QOSClass: p.Status.QOSClass}
	held := false // whether an init container blocks all later containers
	for i := range p.Spec.InitContainers {
		c := &p.Spec.InitContainers[i]
		sidecar := c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways
		one := containerStatus(c, sidecar)
		if held {
			one = unstarted(c)
		}
		held = held || !one.Ready && (!sidecar || one.State.Running == nil && one.RestartCount == 0)
		s.InitContainerStatuses = append(s.InitContainerStatuses, one)
	}
	for i := range p.Spec.Containers {
		one := containerStatus(&p.Spec.Containers[i], p.Spec.RestartPolicy != corev1.RestartPolicyNever)
		if held {
			one = unstarted(&p.Spec.Containers[i])
		}
		s.ContainerStatuses = append(s.ContainerStatuses, one)
	}
	if !held {
		s.Phase = corev1.PodRunning
	}
	s.Conditions = conditions(p, s)
	return s
}

func unstarted(c *corev1.Container) corev1.ContainerStatus {
	return corev1.ContainerStatus{Name: c.Name, Image: c.Image, State: waiting("PodInitializing"), Started: new(bool)}
}

func conditions(p *corev1.Pod, s corev1.PodStatus) []corev1.PodCondition {
	all := slices.Concat(s.InitContainerStatuses, s.ContainerStatuses)
	out := []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue},
		status.GeneratePodInitializedCondition(p, &s, all, s.Phase),
		status.GenerateContainersReadyCondition(p, &s, all, s.Phase),
	}
	return append(out, status.GeneratePodReadyCondition(p, &s, out, all, s.Phase))
}

// ready reports whether a pod is ready and, if not, returns the kubelet's reason.
func ready(s corev1.PodStatus) (bool, string) {
	for _, c := range s.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue, c.Message
		}
	}
	return false, "no condition"
}

// runKubelet registers two nodes and starts a fake kubelet, which reports the status of their pods to the API server
// until ctx is done. No containers actually run.
func runKubelet(ctx context.Context, client kubernetes.Interface) error {
	if err := errors.Join(registerNode(ctx, client, nodeName, "a"), registerNode(ctx, client, otherNode, "b")); err != nil {
		return err
	}
	go func() {
		for ctx.Err() == nil {
			list, err := client.CoreV1().Pods("").List(ctx, metav1.ListOptions{})
			for i := range list.Items {
				if err == nil && list.Items[i].Spec.NodeName != "" {
					_ = tend(ctx, client, &list.Items[i]) // a conflict is retried in the next iteration
				}
			}
			select {
			case <-ctx.Done():
			case <-time.After(100 * time.Millisecond):
			}
		}
	}()
	return nil
}

// unkept is the label that stops the fake kubelet from updating a pod's status, so that the test can set it.
const unkept = "test.kraftside.io/status"

func tend(ctx context.Context, client kubernetes.Interface, p *corev1.Pod) error {
	pods := client.CoreV1().Pods(p.Namespace)
	if p.DeletionTimestamp != nil {
		return pods.Delete(ctx, p.Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
	}
	s := podStatus(p)
	s.StartTime = p.Status.StartTime
	s.ObservedGeneration = p.Status.ObservedGeneration
	if _, own := p.Labels[unkept]; own || equality.Semantic.DeepEqual(s, p.Status) {
		return nil
	}
	p.Status = s
	_, err := pods.UpdateStatus(ctx, p, metav1.UpdateOptions{})
	return err
}

func registerNode(ctx context.Context, client kubernetes.Interface, name, zone string) error {
	node, err := client.CoreV1().Nodes().Create(ctx, &corev1.Node{Name: name, Labels: map[string]string{corev1.LabelTopologyZone: zone}}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("create a node: %w", err)
	}
	node.Spec.Taints = nil // no node controller is running to remove them
	if node, err = client.CoreV1().Nodes().Update(ctx, node, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("remove the node's taints: %w", err)
	}
	amounts := corev1.ResourceList{
		corev1.ResourceCPU: amount("64"), corev1.ResourceMemory: amount("256Gi"), corev1.ResourceEphemeralStorage: amount("1Ti"), corev1.ResourcePods: amount("500"),
	}
	node.Status.Capacity, node.Status.Allocatable = amounts, amounts
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	node.Status.NodeInfo.KubeletVersion = kubeVersion
	_, err = client.CoreV1().Nodes().UpdateStatus(ctx, node, metav1.UpdateOptions{})
	return err
}
