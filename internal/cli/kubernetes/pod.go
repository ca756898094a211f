package kubernetes

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// These are the names of the sidecar container and of the Helm chart's labels and annotations.
const (
	containerName  = "kraftside"
	preflightLabel = "kraftside.io/preflight"
	injectedMark   = "kraftside.io/injected"
	optOut         = "kraftside.io/inject"
)

// pod holds a pod in both typed and unstructured form. Requests are built from raw, because the typed form lacks fields
// that are newer than this binary.
type pod struct {
	corev1.Pod
	raw *unstructured.Unstructured
}

func newPod(u *unstructured.Unstructured) (*pod, error) {
	typed, err := decoded[corev1.Pod](u.Object)
	if err != nil {
		return nil, err
	}
	return &pod{*typed, u}, nil
}

// brokerPods returns the pods that match selector, sorted by name.
func (c *Cluster) brokerPods(ctx context.Context, selector string) ([]*pod, error) {
	all, err := c.in(pods).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	found := make([]*pod, len(all.Items))
	for i := range all.Items {
		if found[i], err = newPod(&all.Items[i]); err != nil {
			return nil, err
		}
	}
	slices.SortFunc(found, func(a, b *pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), strings.Compare(a.Name, b.Name)) // prod-9 before prod-10
	})
	return found, nil
}

// sidecar returns the kraftside init container, or nil if there is none.
func (p *pod) sidecar() *corev1.Container {
	at := slices.IndexFunc(p.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == containerName })
	if at < 0 {
		return nil
	}
	return &p.Spec.InitContainers[at]
}

// isNative reports whether an init container is a native sidecar, which runs alongside the other containers.
func isNative(c *corev1.Container) bool {
	return c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways
}

// container returns the named regular container, or nil if there is none.
func (p *pod) container(name string) *corev1.Container {
	at := slices.IndexFunc(p.Spec.Containers, func(c corev1.Container) bool { return c.Name == name })
	if at < 0 {
		return nil
	}
	return &p.Spec.Containers[at]
}

// sidecarStatus returns the sidecar's container status, which is empty until the kubelet reports it.
func (p *pod) sidecarStatus() corev1.ContainerStatus {
	for _, s := range p.Status.InitContainerStatuses {
		if s.Name == containerName {
			return s
		}
	}
	return corev1.ContainerStatus{}
}

// crashLoopWindow is how soon after a failure a running container may be in a crash loop. Such a container is ready for
// a few seconds after each restart.
const crashLoopWindow = time.Minute

// sidecarFailing reports whether the sidecar keeps the pod from being Ready, now or intermittently. A sidecar that is
// waiting for earlier init containers is not failing.
func (p *pod) sidecarFailing(now time.Time) bool {
	switch s := p.sidecarStatus(); {
	case p.DeletionTimestamp != nil:
		return false
	case s.State.Running != nil:
		last := s.LastTerminationState.Terminated
		return last != nil && last.ExitCode != 0 && now.Sub(s.State.Running.StartedAt.Time) < crashLoopWindow
	case s.State.Waiting != nil:
		return s.State.Waiting.Reason != "PodInitializing" || s.LastTerminationState.Terminated != nil
	default:
		return s.State.Terminated != nil
	}
}

// notReady returns the reason that the pod is not ready, or "" if it is ready.
func (p *pod) notReady() string {
	if p.DeletionTimestamp != nil {
		return "the pod is being deleted"
	}
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			if c.Status == corev1.ConditionTrue {
				return ""
			}
			return strings.TrimSuffix("the pod is not Ready: "+cmp.Or(c.Message, c.Reason), ": ")
		}
	}
	return "the pod is not Ready"
}

// podNames returns the names of the pods.
func podNames(all []*pod) []string {
	names := make([]string, len(all))
	for i, p := range all {
		names[i] = p.Name
	}
	return names
}
