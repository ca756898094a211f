package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/pause"
)

// errReplaced means that the patched pod was deleted or replaced.
var errReplaced = errors.New("the pod was deleted while its sidecar was starting")

func (c *Cluster) onePod(ctx context.Context, name string) (*pod, error) {
	u, err := c.in(pods).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return newPod(u)
}

// awaitImage waits until the pod is Ready and its sidecar has been running image for the settle period. before is the
// pod as it was before the upgrade. The error is errReplaced, ctx's error, or the reason that the pod did not become
// ready.
func (c *Cluster) awaitImage(
	ctx context.Context, before *pod, image string, timeout time.Duration, progress func(string),
) error {
	w := &wait{old: before.sidecarStatus(), image: image, back: image == imageOf(before)}
	end := time.Now().Add(timeout)
	for {
		p, err := c.onePod(ctx, before.Name)
		// A StatefulSet reuses pod names, so compare UIDs.
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil && p.UID != before.UID, err != nil && isAbsent(err):
			return errReplaced
		case err != nil:
			w.lacks = err.Error() // the API server may be briefly unreachable
		default:
			if done, err := w.look(p, time.Now(), c.settle); done || err != nil {
				return err
			}
		}
		if time.Now().After(end) {
			return fmt.Errorf("timed out after %s: %s", human.Duration(timeout), w.lacks)
		}
		progress(w.lacks)
		if err := pause.For(ctx, c.poll); err != nil {
			return err
		}
	}
}

// wait holds the state that awaitImage keeps while it waits for a pod.
type wait struct {
	old   corev1.ContainerStatus
	image string
	back  bool   // rolling back to the previous image
	lacks string // the condition that is not yet met
	id    string // ID of the container that runs the image
	since time.Time
}

// fatalWaitReasons lists the reasons for a container's Waiting state that will not resolve on their own. ErrImagePull
// is excluded, because the next attempt may succeed. During a rollback, the reason still refers to the failed image
// until the kubelet updates the status.
var fatalWaitReasons = []string{
	"ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CrashLoopBackOff", "CreateContainerConfigError",
	"CreateContainerError", "RunContainerError",
}

// look examines the latest state of pod p. It reports whether the pod has been ready, with the same sidecar container
// running the expected image, for at least the duration settle. It returns an error if the sidecar cannot start.
func (w *wait) look(p *pod, now time.Time, settle time.Duration) (done bool, err error) {
	s := p.sidecarStatus()
	if waiting := s.State.Waiting; !w.back && waiting != nil && slices.Contains(fatalWaitReasons, waiting.Reason) {
		return false,
			fmt.Errorf("the sidecar cannot start: %s", strings.TrimSuffix(waiting.Reason+": "+waiting.Message, ": "))
	}
	if w.lacks = w.missing(p, s); w.lacks != "" {
		w.id = "" // restart the settle period
		return false, nil
	}
	if w.id != s.ContainerID {
		w.id, w.since = s.ContainerID, now
	}
	w.lacks = "the sidecar has not been running long enough"
	return now.Sub(w.since) >= settle, nil
}

// missing describes the first condition that pod p has yet to meet for the image change to be complete. s is the status
// of the pod's sidecar. It returns "" if the pod meets every condition.
func (w *wait) missing(p *pod, s corev1.ContainerStatus) string {
	switch {
	case s.State.Running == nil && s.State.Terminated != nil:
		return fmt.Sprintf("the sidecar exited with code %d", s.State.Terminated.ExitCode)
	case s.State.Running == nil && s.State.Waiting != nil && s.State.Waiting.Reason != "":
		return "the sidecar is waiting: " + s.State.Waiting.Reason
	case s.State.Running == nil:
		return "the sidecar is not running"
	case !w.runs(s):
		return "the sidecar is still running the previous image"
	case s.Started == nil || !*s.Started || !s.Ready:
		return "the sidecar is not ready"
	}
	return p.notReady()
}

// runs reports whether container status s shows that the kubelet has started the expected sidecar image. Except during
// a rollback, the image must be running in a new container. Image IDs are compared as well as names, because a
// container runtime may report a different name than the pod spec has.
func (w *wait) runs(s corev1.ContainerStatus) bool {
	_, digest, _ := strings.Cut(w.image, "@")
	named := sameImage(s.Image, w.image) || digest != "" && strings.HasSuffix(s.ImageID, digest)
	// If the kubelet had not yet stopped the old container, a rollback does not start a new one.
	if w.back {
		return named || s.ImageID == w.old.ImageID
	}
	restarted := s.ContainerID != w.old.ContainerID || s.RestartCount != w.old.RestartCount
	return restarted && (named || s.ImageID != w.old.ImageID)
}
