package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/humanize"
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

// await polls the pod that was before until w is satisfied. The error is errReplaced, ctx's error, or the reason that the
// pod did not become ready.
func (c *Cluster) await(ctx context.Context, before *pod, w *wait, timeout time.Duration, progress func(string)) error {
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
			return fmt.Errorf("timed out after %s: %s", humanize.Duration(timeout), w.lacks)
		}
		progress(w.lacks)
		if err := pause.For(ctx, c.poll); err != nil {
			return err
		}
	}
}

// wait describes what to wait for after a change to a pod, and holds the state between polls.
type wait struct {
	// old is the sidecar's status before its image was changed. Its container must be replaced, unless keeps is set.
	old corev1.ContainerStatus
	// keeps is true if any running sidecar container will do. After a rollback, the kubelet keeps the old container if
	// it had not stopped it yet.
	keeps bool
	// failing is true if the sidecar was already failing. Its status then shows that failure until a container starts.
	failing bool
	// sidecarOnly is true if the pod does not have to be Ready.
	sidecarOnly bool
	// startLimit, if not 0, is how long the pod may have no sidecar container after the old one has stopped.
	startLimit time.Duration

	lacks   string    // the condition that is not yet met
	stopped time.Time // when the old container was first seen stopped
	id      string    // ID of the running container that meets all conditions
	since   time.Time // when that container first met them
}

// fatalWaitReasons lists the reasons for a container's Waiting state that will not resolve on their own. ErrImagePull
// is excluded, because the next attempt may succeed.
var fatalWaitReasons = []string{
	"ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "CrashLoopBackOff", "CreateContainerConfigError",
	"CreateContainerError", "RunContainerError",
}

// look examines the latest state of pod p. It reports whether the conditions have been met, by the same sidecar
// container, for at least the duration settle. It returns an error if the sidecar cannot start.
func (w *wait) look(p *pod, now time.Time, settle time.Duration) (done bool, err error) {
	s := p.sidecarStatus()
	if waiting := s.State.Waiting; !w.failing && waiting != nil && slices.Contains(fatalWaitReasons, waiting.Reason) {
		return false,
			fmt.Errorf("the sidecar cannot start: %s", strings.TrimSuffix(waiting.Reason+": "+waiting.Message, ": "))
	}
	if w.lacks = w.missing(p, s); w.lacks != "" {
		w.id = "" // restart the settle period
		if s.State.Running != nil || w.replaced(s) || w.startLimit == 0 {
			return false, nil
		}
		if w.stopped = cmp.Or(w.stopped, now); now.Sub(w.stopped) > w.startLimit {
			return false, fmt.Errorf("gave up after %s: %s", humanize.Duration(w.startLimit), w.lacks)
		}
		return false, nil
	}
	if w.id != s.ContainerID {
		w.id, w.since = s.ContainerID, now
	}
	w.lacks = "the sidecar has not been running long enough"
	return now.Sub(w.since) >= settle, nil
}

// missing describes the first condition that pod p has yet to meet. s is the status of the pod's sidecar. It returns ""
// if the pod meets every condition.
func (w *wait) missing(p *pod, s corev1.ContainerStatus) string {
	switch {
	case s.State.Terminated != nil && !w.replaced(s):
		// The kubelet stops the old container before it pulls, and may keep reporting that exit while the pull fails.
		return "the old container has stopped, but the kubelet has not started the new one; " +
			"kubectl describe pod shows whether it can pull the image"
	case s.State.Terminated != nil:
		return fmt.Sprintf("the sidecar exited with code %d", s.State.Terminated.ExitCode)
	case s.State.Waiting != nil && s.State.Waiting.Reason != "":
		return "the sidecar is waiting: " + s.State.Waiting.Reason
	case s.State.Running == nil:
		return "the sidecar is not running"
	case !w.keeps && !w.replaced(s):
		return "the sidecar is still running the previous image"
	case s.Started == nil || !*s.Started || !s.Ready:
		return "the sidecar is not ready"
	case w.sidecarOnly:
		return ""
	}
	return p.notReady()
}

// replaced reports whether s describes a container that was created after the change, and therefore has the new image.
// The image's name and ID cannot show that: a runtime reports the same for two tags of one image.
func (w *wait) replaced(s corev1.ContainerStatus) bool {
	return s.ContainerID != w.old.ContainerID || s.RestartCount != w.old.RestartCount
}
