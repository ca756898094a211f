package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kraftside/kraftside/cmd/internal/cli"
	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
)

// Change holds the parameters of UpgradeInPlace.
type Change struct {
	Brokers Brokers
	// Image is the new image reference.
	Image string
	// DryRun validates the change with the API server without applying it.
	DryRun bool
	// Timeout is the time limit for each pod.
	Timeout time.Duration
}

// Validate checks the upgrade parameters without contacting the API server. It does not validate Brokers.
func (c *Change) Validate() error {
	switch {
	case c.Image == "":
		return errors.New("--image is required: specify the new image reference")
	case strings.ContainsAny(c.Image, " \t\r\n"):
		return fmt.Errorf("--image %q is not a valid image reference", c.Image)
	case c.Timeout <= 0:
		return fmt.Errorf("--timeout must be positive, got %v", c.Timeout)
	}
	return nil
}

// Outcome is the result of an in-place upgrade for one pod.
type Outcome string

// These are the possible outcomes of an in-place upgrade for one pod. In a dry run, Upgraded means that the pod would
// be upgraded.
const (
	Upgraded   Outcome = "upgraded"
	HasIt      Outcome = "hasIt"      // already had the image
	PassedOver Outcome = "passedOver" // skipped as ineligible
	PutBack    Outcome = "putBack"    // failed, and was rolled back
	Unsettled  Outcome = "unsettled"  // has the new image, but is not confirmed to be healthy
	NotReached Outcome = "notReached"
)

// UpgradedPod is the report entry for one pod.
type UpgradedPod struct {
	Pod     string  `json:"pod"`
	Outcome Outcome `json:"outcome"`
	// Before is the previous image, and Image is the image now in the pod spec.
	Before string `json:"before"`
	Image  string `json:"image"`
	// Why explains any outcome other than a successful upgrade.
	Why string `json:"why,omitempty"`
}

// Upgrade is the output of `upgrade-in-place`.
type Upgrade struct {
	Namespace string        `json:"namespace"`
	Image     string        `json:"image"`
	DryRun    bool          `json:"dryRun"`
	Pods      []UpgradedPod `json:"pods"`

	title string
}

// UpgradeInPlace changes the sidecar image of running pods one at a time, waiting until each sidecar runs and its pod
// is Ready. On the first failure, it rolls that pod back and stops. It also stops when ctx is done. Once the pods have
// been listed, it returns a report even with an error. change must be valid.
func (c *Cluster) UpgradeInPlace(ctx context.Context, out *display.Output, change Change) (*Upgrade, error) {
	selector, err := change.Brokers.selector()
	if err != nil {
		return nil, err
	}
	all, err := c.brokerPods(ctx, selector)
	if err != nil {
		return nil, failed("list the broker pods", err)
	}
	if len(all) == 0 {
		return nil, cli.Errorf(cli.NotFound,
			"no pod in namespace %s has the labels %s; check --cluster, --flavour and -n", c.namespace, selector)
	}
	u := &Upgrade{Namespace: c.namespace, Image: change.Image, DryRun: change.DryRun, title: change.Brokers.title()}
	for _, p := range all {
		u.Pods = append(u.Pods, UpgradedPod{Pod: p.Name, Outcome: NotReached, Before: imageOf(p), Image: imageOf(p)})
	}
	progress := out.NewProgress(int64(len(all)))
	defer progress.Clear()
	for i := range all {
		step := &upgradeStep{c: c, change: change, pod: &u.Pods[i],
			progress: func(what string) { progress.Add(0, all[i].Name+": "+what) }}
		if err := step.run(ctx); err != nil {
			return u, err
		}
		progress.Add(1, all[i].Name)
	}
	return u, nil
}

// imageOf returns the sidecar's image, or "" if the pod has no sidecar.
func imageOf(p *pod) string {
	if s := p.sidecar(); s != nil {
		return s.Image
	}
	return ""
}

// Found reports whether any pod was skipped.
func (u *Upgrade) Found() bool { return u.count(PassedOver) > 0 }

func (u *Upgrade) count(o Outcome) (n int) {
	for _, p := range u.Pods {
		if p.Outcome == o {
			n++
		}
	}
	return n
}

// upgradeStep holds the state for upgrading one pod.
type upgradeStep struct {
	c        *Cluster
	change   Change
	pod      *UpgradedPod
	progress func(what string)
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
	why := skipReason(p)
	if why == "" && imageOf(p) == s.change.Image {
		s.pod.Outcome = HasIt
		return nil
	}
	if why == "" {
		why = s.c.imageChangeBlocker(ctx, p)
	}
	if why != "" {
		s.skip(why)
		return nil
	}
	return s.upgrade(ctx, p)
}

func (s *upgradeStep) skip(why string) { s.pod.Outcome, s.pod.Why = PassedOver, why }

// skipReason returns the reason that a pod cannot be upgraded, or "" if it can.
func skipReason(p *pod) string {
	switch c := p.sidecar(); {
	case c == nil:
		return "the pod has no init container " + containerName
	case !isNative(c):
		return "init container " + containerName + " does not have restartPolicy Always"
	}
	return p.notReady()
}

func (s *upgradeStep) upgrade(ctx context.Context, p *pod) error {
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
	if s.change.DryRun {
		s.pod.Outcome, s.pod.Image = Upgraded, s.pod.Before
		return nil
	}
	err := s.c.awaitImage(ctx, p, s.change.Image, s.change.Timeout, s.progress)
	switch {
	case err == nil:
		s.pod.Outcome = Upgraded
		return nil
	case ctx.Err() != nil:
		s.leaveUnsettled("interrupted before the pod was Ready")
		return interrupted(p.Name, "has the new image, but is not confirmed to be healthy")
	case errors.Is(err, errReplaced):
		s.skip(err.Error())
		s.pod.Image = ""
		return cli.Errorf(cli.Failed, "pod %s: %w; the remaining pods were not changed", p.Name, err)
	}
	return s.rollBack(ctx, p, err)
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
	options := metav1.PatchOptions{}
	if s.change.DryRun {
		options.DryRun = []string{metav1.DryRunAll}
	}
	got, err := s.c.in(pods).Patch(ctx, p.Name, types.StrategicMergePatchType, body, options)
	if err != nil {
		return err
	}
	changed, err := newPod(got)
	if err == nil && imageOf(changed) != image {
		err = fmt.Errorf("the API server set the image to %s instead: a webhook or policy is modifying the patch",
			human.Name(imageOf(changed)))
	}
	return err
}

// rollBack restores the pod's previous image after a failed upgrade. cause is the upgrade's error. It returns the error
// that ends the command.
func (s *upgradeStep) rollBack(ctx context.Context, p *pod, cause error) error {
	s.progress("rolling back to the previous image")
	previous := s.pod.Before
	if err := s.patch(ctx, p, previous); err != nil {
		s.leaveUnsettled(fmt.Sprintf("%v; the rollback also failed: %v", cause, err))
		return cli.Errorf(cli.Failed, "pod %s: %w; rolling back to %s failed: %w; the remaining pods were not changed",
			p.Name, cause, previous, err)
	}
	s.pod.Outcome, s.pod.Image, s.pod.Why = PutBack, previous, cause.Error()
	state := "and is Ready"
	if err := s.c.awaitImage(ctx, p, previous, s.change.Timeout, s.progress); err != nil {
		state = fmt.Sprintf("but is not Ready: %v", err)
	}
	s.pod.Why += "; the pod was rolled back " + state
	return cli.Errorf(cli.Failed, "pod %s: %w; the pod was rolled back %s; the remaining pods were not changed", p.Name,
		cause, state)
}
