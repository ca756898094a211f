package kubernetes

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// trial is the result of a dry run with a copy of a broker pod.
type trial struct {
	pod *pod
	// snippet is added to the copy. It is nil if the pod has a sidecar, or the chart is not in snippet mode.
	snippet *snippet
	// result is the copy as the API server would store it, or nil if it was rejected.
	result *pod
	// refusal is the reason that the copy was rejected. plain is the reason that it was also rejected without the
	// sidecar, if it was.
	refusal, plain error
	// small is true if result or refusal comes from a copy with minimal resource requests.
	small bool
	// added is true if the API server injected the sidecar, and false if the pod already had it. expected is true if an
	// injection policy exists.
	added, expected bool
}

// try uses a dry run to find out what would happen if pod p were re-created. If wait is true, it retries for a few seconds until the
// policy's sidecar is injected, because a new or changed policy takes time to apply. An error means that the API server did not respond.
func (c *Cluster) try(ctx context.Context, p *pod, policy *policy, wait bool) (*trial, error) {
	s := policy.snippet
	if p.sidecar() != nil {
		s = nil // the running pod shows the snippet as it was applied
	}
	for tries := 1; ; tries++ {
		t := &trial{pod: p, snippet: s}
		err := c.dryRun(ctx, t, s.addTo(p.copied(false)))
		if err == nil && t.refusal != nil {
			err = c.tryWithout(ctx, t)
		}
		if err != nil {
			return nil, err
		}
		t.added = t.result != nil && t.result.sidecar() != nil
		sidecarRefused := t.refusal != nil && t.plain == nil
		// Another try helps only if the policy is so new that the API server does not apply it yet.
		if t.added && !policy.isStale(t) || sidecarRefused || !wait || tries == 10 {
			return t, c.tryWith(ctx, t)
		}
		if err := pause.For(ctx, c.poll/2); err != nil {
			return nil, err
		}
	}
}

// tryWith handles a pod that already has a sidecar. If the first dry run was accepted but injected no sidecar, tryWith
// repeats it with a copy of the pod that keeps the existing sidecar.
func (c *Cluster) tryWith(ctx context.Context, t *trial) error {
	if t.added || t.refusal != nil || t.pod.sidecar() == nil {
		return nil
	}
	return c.dryRun(ctx, t, t.pod.copied(true))
}

// tryWithout determines whether the sidecar is the reason that the API server rejected a dry-run copy of a broker pod.
// The copy counts against quotas in addition to the running pod, so it may exceed a quota that a replacement pod would
// not. In that case, tryWithout also tries a copy in which only the sidecar requests significant resources.
func (c *Cluster) tryWithout(ctx context.Context, t *trial) error {
	plain := &trial{}
	if err := c.dryRun(ctx, plain, optedOut(t.pod.copied(false))); err != nil {
		return err
	}
	t.plain = plain.refusal
	if !isQuota(t.refusal) {
		return nil
	}
	small := t.pod.copied(false)
	shrink(small)
	if err := c.dryRun(ctx, plain, t.snippet.addTo(small)); err != nil {
		return err
	}
	t.small, t.result = true, plain.result
	if t.result == nil {
		t.refusal = plain.refusal
	}
	return nil
}

// optedOut marks u, a copy of a broker pod, as opted out of sidecar injection, and returns it.
func optedOut(u *unstructured.Unstructured) *unstructured.Unstructured {
	_ = unstructured.SetNestedField(u.Object, "false", "metadata", "annotations", optOut) // annotations are a map
	unstructured.RemoveNestedField(u.Object, "metadata", "labels", preflightLabel)
	return u
}

// dryRun submits u as a dry run and records the outcome in t.
func (c *Cluster) dryRun(ctx context.Context, t *trial, u *unstructured.Unstructured) error {
	got, err := c.in(pods).Create(ctx, u, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	t.result, t.refusal = nil, nil
	if err != nil {
		if isServerResponse(err) {
			t.refusal, err = err, nil
		}
		return err
	}
	t.result, err = newPod(got)
	return err
}

func isQuota(err error) bool {
	return apierrors.IsForbidden(err) && strings.Contains(err.Error(), "exceeded quota")
}

// The dry-run copy of a pod is named copyPrefix plus the pod's name, shortened to at most maxName bytes.
const (
	copyPrefix = "kraftside-preflight-"
	maxName    = 253
)

// copied returns a copy of the pod as the Kubernetes operator that manages it would re-create it, without the fields
// set by the API server and the kubelet. The copy has a different name with the same suffix, because node IDs are
// derived from that suffix. If withSidecar is false, the sidecar and the volumes that only the sidecar mounts are
// removed.
func (p *pod) copied(withSidecar bool) *unstructured.Unstructured {
	spec, _, _ := unstructured.NestedMap(p.raw.Object, "spec") // a deep copy
	for _, field := range []string{"nodeName", "priority", "preemptionPolicy", "overhead", "ephemeralContainers"} {
		delete(spec, field)
	}
	annotations := p.raw.GetAnnotations()
	if !withSidecar && p.sidecar() != nil {
		without(spec, "initContainers", func(name string) bool { return name == containerName })
		without(spec, "volumes", p.isSidecarVolume)
		delete(annotations, injectedMark)
	}
	labels := p.raw.GetLabels()
	if labels == nil {
		labels = map[string]string{}
	}
	labels[preflightLabel] = "true"
	u := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Pod", "spec": spec}}
	u.SetName(copyPrefix + p.Name[max(0, len(p.Name)-maxName+len(copyPrefix)):])
	u.SetNamespace(p.Namespace)
	u.SetLabels(labels)
	u.SetAnnotations(annotations)
	return u
}

// isSidecarVolume reports whether only the sidecar mounts the volume.
func (p *pod) isSidecarVolume(volume string) bool {
	own := false
	for _, m := range p.sidecar().VolumeMounts {
		own = own || m.Name == volume
	}
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for _, m := range c.VolumeMounts {
			if m.Name == volume && c.Name != containerName {
				return false
			}
		}
	}
	return own
}

// without removes each element of the list spec[field] whose name satisfies the leave predicate.
func without(spec map[string]any, field string, leave func(name string) bool) {
	all, _ := spec[field].([]any)
	spec[field] = slices.DeleteFunc(all, func(one any) bool {
		m, _ := one.(map[string]any)
		name, _ := m["name"].(string)
		return leave(name)
	})
}

// shrink reduces the pod's resource requests and limits to a minimum. Requests that equaled their limits still do,
// which preserves the QoS class.
func shrink(u *unstructured.Unstructured) {
	for _, field := range []string{"containers", "initContainers"} {
		all, _, _ := unstructured.NestedSlice(u.Object, "spec", field) // always lists in a pod
		for _, one := range all {
			m, _ := one.(map[string]any)
			resources, _ := m["resources"].(map[string]any)
			for _, kind := range []string{"requests", "limits"} {
				quantities, _ := resources[kind].(map[string]any)
				for name, least := range map[string]string{"cpu": "1m", "memory": "1Mi", "ephemeral-storage": "1Mi"} {
					if _, there := quantities[name]; there {
						quantities[name] = least
					}
				}
			}
		}
		if len(all) > 0 {
			_ = unstructured.SetNestedSlice(u.Object, all, "spec", field) // the spec is a map
		}
	}
}
