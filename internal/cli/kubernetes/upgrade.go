package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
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
	// Why explains any outcome other than a routine upgrade.
	Why string `json:"why,omitempty"`
}

// Upgrade is the output of `upgrade-in-place`.
type Upgrade struct {
	Namespace string        `json:"namespace"`
	Image     string        `json:"image"`
	DryRun    bool          `json:"dryRun"`
	Pods      []UpgradedPod `json:"pods"`

	title  string
	failed bool // the command stopped at an error
}

// UpgradeInPlace changes the sidecar image of running pods one at a time, starting with the pods whose sidecar is
// failing. It first runs the image on the pod's node, and afterward waits until the sidecar runs and the pod is Ready.
// It stops at the first failure, and rolls that pod back if it was healthy. It also stops when ctx is done. Once the
// pods have been listed, it returns a report even with an error. change must be valid.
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
	var repairs, others []*upgradeStep
	tested := map[string]pulled{}
	for i, p := range all {
		step := &upgradeStep{c: c, change: change, tested: tested, pod: &u.Pods[i],
			progress: func(what string) { progress.Add(0, p.Name+": "+what) }}
		if p.sidecarFailing(time.Now()) {
			repairs = append(repairs, step)
		} else {
			others = append(others, step)
		}
	}
	for _, step := range others {
		step.after = repairs
	}
	for _, step := range slices.Concat(repairs, others) {
		if err := step.run(ctx); err != nil {
			u.failed = true
			return u, err
		}
		progress.Add(1, step.pod.Pod)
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
