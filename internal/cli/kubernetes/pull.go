package kubernetes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// PullTimeout is the time limit for all nodes to pull the image.
const PullTimeout = 3 * time.Minute

// pull runs the sidecar image once on each broker node, with the broker pod's pull secrets and security settings. This
// is the only way to verify that the image exists, can be pulled, matches the node's platform and contains kraftside.
// It also leaves the image cached on the node. The temporary pods exit on their own and are then deleted.
func (e *preflightRun) pull(ctx context.Context) {
	e.pulled = map[string]finding{}
	pulls := map[string]string{} // pod names, by node
	for _, t := range e.trials {
		node := t.pod.Spec.NodeName
		if _, done := e.pulled[node]; done || node == "" || t.result == nil || t.result.sidecar() == nil {
			continue
		}
		name, err := e.c.startPull(ctx, t.result, node, t.result.sidecar().Image, false)
		if err != nil {
			e.pulled[node] = failing(remedy(err), "cannot start a pod on node %s to pull the image: %v", node, err)
			continue
		}
		e.pulled[node], pulls[node] = finding{}, name
	}
	end := time.Now().Add(PullTimeout)
	for node, name := range pulls {
		e.pulled[node] = e.c.awaitPull(ctx, node, name, end, PullTimeout).finding
	}
}

// startPull starts a temporary pod that runs image on a node, with the settings of the sidecar in broker. The pod has
// none of the broker's labels, so that Services do not route clients to it.
func (c *Cluster) startPull(ctx context.Context, broker *pod, node, image string, dry bool) (name string, err error) {
	sidecar, like := broker.sidecar(), broker.Spec
	deadline := int64(PullTimeout.Seconds())
	p := &corev1.Pod{
		APIVersion: "v1", Kind: "Pod",
		GenerateName: "kraftside-pull-",
		Labels:       map[string]string{"app.kubernetes.io/name": "kraftside-pull"},
		Spec: corev1.PodSpec{
			NodeName: node, RestartPolicy: corev1.RestartPolicyNever, ActiveDeadlineSeconds: &deadline,
			ServiceAccountName: like.ServiceAccountName, AutomountServiceAccountToken: new(bool),
			ImagePullSecrets: like.ImagePullSecrets,
			SecurityContext:  like.SecurityContext, Tolerations: like.Tolerations,
			RuntimeClassName: like.RuntimeClassName,
			Containers: []corev1.Container{{
				Name: containerName, Image: image, ImagePullPolicy: sidecar.ImagePullPolicy,
				Args:            []string{"version"},
				SecurityContext: sidecar.SecurityContext, Resources: sidecar.Resources,
			}},
		},
	}
	o, err := runtime.DefaultUnstructuredConverter.ToUnstructured(p)
	if err != nil {
		return "", err
	}
	got, err := c.in(pods).Create(ctx, &unstructured.Unstructured{Object: o}, metav1.CreateOptions{DryRun: dryRun(dry)})
	if err != nil {
		return "", err
	}
	return got.GetName(), nil
}

// dryRun returns the API option for a request that is a dry run if dry is true.
func dryRun(dry bool) []string {
	if dry {
		return []string{metav1.DryRunAll}
	}
	return nil
}

// pulled is the result of running an image on a node.
type pulled struct {
	finding
	// imageID identifies the image's content, if the image ran.
	imageID string
	// untried is true if the pod was rejected, which says nothing about the image.
	untried bool
}

// awaitPull waits until the named image pull pod finishes or the time end is reached, and then deletes the pod. timeout
// is the time limit to report.
func (c *Cluster) awaitPull(ctx context.Context, node, name string, end time.Time, timeout time.Duration) pulled {
	defer c.endPull(ctx, name)
	for {
		p, err := c.onePod(ctx, name)
		if err == nil {
			if result, done := pullResult(node, p); done {
				return result
			}
		}
		if time.Now().After(end) {
			return pulled{finding: failing(pullTodo, "node %s did not pull the image within %s", node,
				humanize.Duration(timeout))}
		}
		if err := pause.For(ctx, c.poll); err != nil {
			return pulled{finding: unknown("", "the check was interrupted")}
		}
	}
}

const pullTodo = "check the chart's image.repository, tag and digest; kraftside help image explains how to get the " +
	"image onto the nodes"

func pullResult(node string, p *pod) (result pulled, done bool) {
	var s corev1.ContainerStatus
	if len(p.Status.ContainerStatuses) > 0 {
		s = p.Status.ContainerStatuses[0]
	}
	image := p.Spec.Containers[0].Image
	switch waits, ended := s.State.Waiting, s.State.Terminated; {
	case waits != nil && slices.Contains(fatalWaitReasons, waits.Reason):
		result.finding = failing(pullTodo, "%s cannot be started on node %s: %s", image, node,
			strings.TrimSuffix(waits.Reason+": "+waits.Message, ": "))
	case ended != nil && ended.ExitCode == 0:
		result.finding, result.imageID = passing("%s, pulled and started on the broker's node", image), s.ImageID
	case ended != nil && ended.Reason != "ContainerStatusUnknown": // the kubelet's reason if it never created the container
		result.finding = failing("the image was built for a different platform, or is not a kraftside image: "+pullTodo,
			"%s failed on node %s: %s", image, node,
			strings.TrimSuffix(fmt.Sprintf("exit code %d, %s: %s", ended.ExitCode, ended.Reason, ended.Message), ": "))
	case p.Status.Phase == corev1.PodFailed:
		result.finding = failing(pullTodo, "node %s rejected a pod with the image: %s", node,
			strings.TrimSuffix(p.Status.Reason+": "+p.Status.Message, ": "))
		result.untried = p.Status.Reason != "DeadlineExceeded"
	default:
		return result, false
	}
	return result, true
}

// endPull deletes the named image pull pod, even if ctx is canceled. If deletion fails, the pod still exits on its own.
func (c *Cluster) endPull(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	_ = c.in(pods).Delete(ctx, name, metav1.DeleteOptions{GracePeriodSeconds: new(int64)})
}
