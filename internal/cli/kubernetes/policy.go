package kubernetes

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// policy summarizes the chart's injection policies that match the broker pods.
type policy struct {
	names []string // each prefixed with its kind
	err   error    // error from listing the policies
	// problem describes a problem with one of the policies.
	problem string
	// enabled is true if the policy applies to all broker pods, and false if it applies only to preflight's copies.
	enabled bool
	// patches holds the text of the policies' JSON patches.
	patches string
	// snippet is the sidecar of a release in snippet mode, or nil. It is looked up only if there is no policy.
	snippet *snippet
}

// exists reports whether any injection policy matches the broker pods, in which case their dry-run copies should get
// the sidecar.
func (p *policy) exists() bool { return len(p.names) > 0 }

func (p *policy) addPatches(mutations []admissionv1.Mutation) {
	for _, m := range mutations {
		if m.JSONPatch != nil {
			p.patches += m.JSONPatch.Expression
		}
	}
}

// isStale reports whether a dry run injected an image that the policy does not name. For a second or two after a change, the API
// server still applies the previous version of a policy.
func (p *policy) isStale(t *trial) bool {
	return t.added && p.patches != "" && !strings.Contains(p.patches, strconv.Quote(imageOf(t.result)))
}

// chartSelector is the label selector that matches all of the Helm chart's objects.
const chartSelector = "app.kubernetes.io/name=kraftside"

// policy finds the policies that would inject the sidecar into a copy of the pod. An error means that the API server
// did not respond.
func (c *Cluster) policy(ctx context.Context, of *pod) (*policy, error) {
	p := &policy{}
	for _, look := range []func(context.Context, *pod, *policy) error{c.admissionPolicies, c.kyvernoPolicies} {
		err := look(ctx, of, p)
		switch {
		case err == nil || isAbsent(err):
		case isServerResponse(err):
			p.err = err
		default:
			return nil, err
		}
	}
	if !p.exists() {
		p.snippet = c.snippet(ctx, of)
	}
	return p, nil
}

func (c *Cluster) admissionPolicies(ctx context.Context, of *pod, p *policy) error {
	policies, bindings := policies, bindings
	all, err := list[admissionv1.MutatingAdmissionPolicy](ctx, c.objects.Resource(policies), chartSelector)
	if isAbsent(err) { // Kubernetes 1.34 and 1.35 can serve the same fields in the beta API
		policies.Version, bindings.Version = "v1beta1", "v1beta1"
		all, err = list[admissionv1.MutatingAdmissionPolicy](ctx, c.objects.Resource(policies), chartSelector)
	}
	if err != nil {
		return err
	}
	bound, err := list[admissionv1.MutatingAdmissionPolicyBinding](ctx, c.objects.Resource(bindings), chartSelector)
	if err != nil {
		return err
	}
	for _, one := range all {
		if m := one.Spec.MatchConstraints; m == nil || !c.selects(m, of) {
			continue
		}
		p.names = append(p.names, "MutatingAdmissionPolicy "+one.Name)
		p.addPatches(one.Spec.Mutations)
		at := slices.IndexFunc(bound, func(b *admissionv1.MutatingAdmissionPolicyBinding) bool {
			return b.Spec.PolicyName == one.Name
		})
		switch {
		case at < 0:
			p.problem = "it has no binding"
		case one.Spec.FailurePolicy == nil || *one.Spec.FailurePolicy != admissionv1.Ignore:
			p.problem = "its failurePolicy is not Ignore, so an error in the policy would prevent brokers " +
				"from starting"
		}
		p.enabled = at >= 0 && !isForCopies(bound[at].Spec.MatchResources)
	}
	return nil
}

// kyvernoPolicy holds the relevant fields of a Kyverno MutatingPolicy.
type kyvernoPolicy struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		FailurePolicy    string                     `json:"failurePolicy"`
		MatchConstraints admissionv1.MatchResources `json:"matchConstraints"`
		Mutations        []admissionv1.Mutation     `json:"mutations"`
	} `json:"spec"`
	Status struct {
		ConditionStatus struct {
			Ready   *bool  `json:"ready"`
			Message string `json:"message"`
		} `json:"conditionStatus"`
	} `json:"status"`
}

func (c *Cluster) kyvernoPolicies(ctx context.Context, of *pod, p *policy) error {
	all, err := list[kyvernoPolicy](ctx, c.objects.Resource(kyverno), chartSelector)
	if err != nil {
		return err
	}
	for _, one := range all {
		if !c.selects(&one.Spec.MatchConstraints, of) {
			continue
		}
		p.names = append(p.names, "MutatingPolicy "+one.Name)
		p.addPatches(one.Spec.Mutations)
		if ready := one.Status.ConditionStatus.Ready; ready != nil && !*ready {
			p.problem = "Kyverno reports that it is not ready: " + one.Status.ConditionStatus.Message
		}
		p.enabled = !isForCopies(&one.Spec.MatchConstraints)
	}
	return nil
}

// selects reports whether a policy's match rules m select the cluster's namespace and a dry-run copy of p.
func (c *Cluster) selects(m *admissionv1.MatchResources, p *pod) bool {
	copied := labels.Set{preflightLabel: "true"}
	maps.Copy(copied, p.Labels)
	return matches(m.NamespaceSelector, labels.Set{corev1.LabelMetadataName: c.namespace}) &&
		matches(m.ObjectSelector, copied)
}

func matches(selector *metav1.LabelSelector, of labels.Set) bool {
	if selector == nil {
		return true
	}
	s, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && s.Matches(of)
}

func isForCopies(m *admissionv1.MatchResources) bool {
	if m == nil || m.ObjectSelector == nil {
		return false
	}
	_, is := m.ObjectSelector.MatchLabels[preflightLabel]
	return is
}

// finding returns the preflight result for the injection policies. It takes into account whether any of the dry runs in
// trials injected the sidecar.
func (p *policy) finding(brokers []*pod, trials []*trial) finding {
	added := slices.ContainsFunc(trials, func(t *trial) bool { return t.added })
	names, stale := strings.Join(p.names, ", "), slices.IndexFunc(trials, p.isStale)
	switch {
	case len(p.names) > 1:
		return failing("uninstall all but one release: it is undefined which policy injects the sidecar",
			"multiple policies match these pods: %s", names)
	case p.problem != "":
		return failing("upgrade the chart", "%s: %s", names, p.problem)
	case stale >= 0:
		return unknown("run preflight again, unless a webhook rewrites image names",
			"%s does not name the injected image %s, so its previous version may still apply", names, imageOf(trials[stale].result))
	case len(p.names) == 1 && p.enabled:
		return passing("%s, enabled for all new broker pods", names)
	case len(p.names) == 1:
		return passing("%s, not enabled yet: applies only to preflight's copies", names)
	case p.snippet != nil && slices.ContainsFunc(brokers, func(b *pod) bool { return b.sidecar() == nil }):
		return passing("no policy is needed: testing the snippet in ConfigMap %s on the pods that lack the sidecar",
			p.snippet.configMap)
	case added && p.err == nil:
		return passing("no policy from the chart; something else injects the sidecar")
	case added:
		return passing("the sidecar is injected, but the policy could not be identified: %v", p.err)
	case p.err != nil:
		return unknown("use an account that can list policies, which are cluster-scoped", "%v", p.err)
	}
	return withoutPolicy(brokers)
}

// withoutPolicy returns the preflight result for a cluster that has no injection policy. The check passes only if every
// broker pod already has the sidecar.
func withoutPolicy(brokers []*pod) finding {
	var lacking []string
	for _, p := range brokers {
		if p.sidecar() == nil {
			lacking = append(lacking, p.Name)
		}
	}
	if len(lacking) == 0 {
		return passing("no policy is needed: the pod spec already includes the sidecar")
	}
	return failing(
		"install the chart in the brokers' namespace, with injection.mode set to policy, kyverno or snippet",
		"no policy found, and the sidecar is missing from %s", abbreviate(lacking))
}
