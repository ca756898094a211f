package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// upgradeStep holds the state for upgrading one pod.
type upgradeStep struct {
	c        *Cluster
	change   Change
	pod      *UpgradedPod
	progress func(what string)
	// tested holds the result of running the new image, by node. All steps share it.
	tested map[string]pulled
	// after lists the repairs whose pods must be Ready before this pod is changed.
	after []*upgradeStep
	// repaired is the pod as it was before its failing sidecar was replaced, or nil.
	repaired *pod
}

// run upgrades the pod and records the outcome in s.pod. An error ends the command.
func (s *upgradeStep) run(ctx context.Context) error {
	// Fetch the pod again, because upgrading the earlier pods took time.
	p, err := s.c.onePod(ctx, s.pod.Pod)
	if err != nil {
		if ctx.Err() != nil {
			return interrupted(s.pod.Pod, "was not changed")
		}
		if isAbsent(err) {
			s.skip("the pod no longer exists")
			return nil
		}
		return failed("read pod "+s.pod.Pod, err)
	}
	s.pod.Before, s.pod.Image = imageOf(p), imageOf(p)
	failing := p.sidecarFailing(time.Now())
	why := s.skipReason(ctx, p, failing)
	switch {
	case why != "":
		s.skip(why)
		return nil
	case imageOf(p) == s.change.Image:
		s.pod.Outcome = HasIt
		return nil
	}
	test := s.testImage(ctx, p)
	switch {
	case ctx.Err() != nil:
		return interrupted(p.Name, "was not changed")
	case test.result == Fail && !test.untried:
		s.pod.Why = test.seen
		return cli.Errorf(cli.Failed, "%s; pod %s and the remaining pods were not changed", test.seen, p.Name)
	case !failing && test.imageID != "" && test.imageID == p.sidecarStatus().ImageID:
		s.pod.Outcome, s.pod.Why = HasIt, "already runs the same image under another name, so it was not restarted"
		return nil
	}
	if err := s.awaitRepairs(ctx); err != nil {
		return err
	}
	return s.upgrade(ctx, p, failing, test)
}

func (s *upgradeStep) skip(why string) { s.pod.Outcome, s.pod.Why = PassedOver, why }

// skipReason returns the reason that a pod cannot be upgraded, or "" if it can.
func (s *upgradeStep) skipReason(ctx context.Context, p *pod, failing bool) string {
	hasImage := imageOf(p) == s.change.Image
	switch c := p.sidecar(); {
	case c == nil:
		return "the pod has no init container " + containerName
	case !isNative(c):
		return "init container " + containerName + " does not have restartPolicy Always"
	case failing && !hasImage:
		return "" // every kubelet uses the new image for the next attempt
	case p.notReady() != "" || hasImage:
		return p.notReady()
	}
	return s.c.imageChangeBlocker(ctx, p)
}

// testImage runs the new image in a temporary pod on p's node, unless an earlier step did. The kubelet stops the old
// container before it pulls the new image, so a failed pull would leave the broker unready. A dry run only checks that
// the temporary pod would be accepted.
func (s *upgradeStep) testImage(ctx context.Context, p *pod) pulled {
	node := p.Spec.NodeName
	result, known := s.tested[node]
	if known {
		return result
	}
	s.progress("testing the image on node " + node)
	name, err := s.c.startPull(ctx, p, node, s.change.Image, s.change.DryRun)
	if err != nil {
		result = pulled{finding: unknown("", "%v", err), untried: true}
	} else if !s.change.DryRun {
		timeout := min(s.change.Timeout, PullTimeout)
		result = s.c.awaitPull(ctx, node, name, time.Now().Add(timeout), timeout)
	}
	s.tested[node] = result
	return result
}

// awaitRepairs waits until the repaired pods are Ready. Restarting a healthy sidecar makes its pod briefly unready, which
// must not happen while that broker may be the only one in service. A repair itself does not wait for its broker, which
// may need the other failing pods for a quorum.
func (s *upgradeStep) awaitRepairs(ctx context.Context) error {
	for _, repair := range s.after {
		if repair.repaired == nil {
			continue
		}
		err := s.c.await(ctx, repair.repaired, &wait{keeps: true}, s.change.Timeout, repair.progress)
		if ctx.Err() != nil {
			return interrupted(s.pod.Pod, "was not changed")
		}
		if err != nil {
			repair.leaveUnsettled(err.Error())
			return cli.Errorf(cli.Failed, "pod %s: %w; the healthy pods were not changed", repair.pod.Pod, err)
		}
		repair.repaired = nil
	}
	return nil
}

func (s *upgradeStep) upgrade(ctx context.Context, p *pod, failing bool, test pulled) error {
	s.progress("changing the image")
	if err := s.patch(ctx, p, s.change.Image); err != nil {
		if ctx.Err() != nil { // the patch may have been applied anyway
			s.leaveUnsettled("interrupted while changing the image")
			return interrupted(p.Name, "may have the new image")
		}
		s.pod.Why = err.Error()
		return failed("change the image of pod "+p.Name, err)
	}
	s.pod.Image = s.change.Image
	w := &wait{old: p.sidecarStatus(), failing: failing, sidecarOnly: failing}
	if failing {
		s.pod.Why = "its sidecar was failing"
	} else if test.untried {
		s.pod.Why, w.startLimit = "the image could not be tested on the node first: "+test.seen, s.c.untestedStart
	}
	if s.change.DryRun {
		s.pod.Outcome, s.pod.Image = Upgraded, s.pod.Before
		return nil
	}
	err := s.c.await(ctx, p, w, s.change.Timeout, s.progress)
	if err == nil && !failing { // a repair has succeeded once the broker can be Ready
		err = s.c.workerFailure(ctx, p.Name)
	}
	switch {
	case err == nil:
		if s.pod.Outcome = Upgraded; failing {
			s.repaired = p
		}
		return nil
	case ctx.Err() != nil:
		s.leaveUnsettled("interrupted before the pod was Ready")
		return interrupted(p.Name, "has the new image, but is not confirmed to be healthy")
	case errors.Is(err, errReplaced):
		s.skip(err.Error())
		s.pod.Image = ""
	case failing: // the previous image is no better
		s.leaveUnsettled(err.Error())
	default:
		return s.rollBack(ctx, p, err)
	}
	return cli.Errorf(cli.Failed, "pod %s: %w; the remaining pods were not changed", p.Name, err)
}

func (s *upgradeStep) leaveUnsettled(why string) {
	s.pod.Outcome, s.pod.Why, s.pod.Image = Unsettled, why, s.change.Image
}

func interrupted(pod, state string) error {
	return cli.Errorf(cli.Failed,
		"interrupted: pod %s %s; rerun the command to continue, or rerun it with the previous --image to roll back",
		pod, state)
}

// patch sets the sidecar's image. The patch includes p's UID, so that it cannot apply to a replacement pod with the
// same name.
func (s *upgradeStep) patch(ctx context.Context, p *pod, image string) error {
	body, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": p.UID},
		"spec":     map[string]any{"initContainers": []any{map[string]any{"name": containerName, "image": image}}},
	})
	if err != nil {
		return err
	}
	options := metav1.PatchOptions{DryRun: dryRun(s.change.DryRun)}
	got, err := s.c.in(pods).Patch(ctx, p.Name, types.StrategicMergePatchType, body, options)
	if err != nil {
		return err
	}
	changed, err := newPod(got)
	if err == nil && imageOf(changed) != image {
		err = fmt.Errorf("the API server set the image to %s instead: a webhook or policy is modifying the patch",
			humanize.Name(imageOf(changed)))
	}
	return err
}

// rollBack restores the pod's previous image after a failed upgrade. cause is the upgrade's error. It returns the error
// that ends the command, which omits the cause because the report has it.
func (s *upgradeStep) rollBack(ctx context.Context, p *pod, cause error) error {
	s.progress("rolling back to the previous image")
	previous := s.pod.Before
	if err := s.patch(ctx, p, previous); err != nil {
		s.leaveUnsettled(fmt.Sprintf("%v; the rollback also failed: %v", cause, err))
		return cli.Errorf(cli.Failed, "pod %s could not be rolled back to %s; the remaining pods were not changed", p.Name, previous)
	}
	s.pod.Outcome, s.pod.Image, s.pod.Why = PutBack, previous, cause.Error()
	state := "and is Ready"
	w := &wait{old: p.sidecarStatus(), keeps: true, failing: true}
	if err := s.c.await(ctx, p, w, s.change.Timeout, s.progress); err != nil {
		state = fmt.Sprintf("but is not Ready: %v", err)
	}
	s.pod.Why += "; the pod was rolled back " + state
	return cli.Errorf(cli.Failed, "pod %s was rolled back %s; the remaining pods were not changed", p.Name, state)
}
