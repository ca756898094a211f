package kubernetes

import (
	"context"
	"fmt"
	"slices"

	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// These are the names of the preflight checks, in report order.
const (
	permissionCheck    = "permissions"
	brokerCheck        = "brokers"
	policyCheck        = "policy"
	dryRunCheck        = "dry run"
	sidecarCheck       = "sidecar"
	qosCheck           = "QoS class"
	resourceCheck      = "resources"
	configurationCheck = "configuration"
	volumeCheck        = "volumes"
	portCheck          = "ports"
	userCheck          = "user"
	nodeIDCheck        = "node ids"
	nodeCheck          = "node"
	imageCheck         = "image"
	pullSecretCheck    = "pull secrets"
	quotaCheck         = "quota"
)

// Preflight checks the effect of a sidecar on the broker pods by dry-running copies of them. If pull is true, it also
// pulls the image onto their nodes, which is its only side effect. An error means that the API server could not be
// queried. b must be valid.
func (c *Cluster) Preflight(ctx context.Context, b Brokers, pull bool) (*Preflight, error) {
	selector, err := b.selector()
	if err != nil {
		return nil, err
	}
	p := &Preflight{Namespace: c.namespace, Cluster: b.Cluster, Flavour: b.Flavour.Name, Brokers: []string{},
		title: b.title()}
	lacking, err := c.lacking(ctx)
	if err != nil {
		return nil, failed("check permissions", err)
	}
	p.add(permissionCheck, permissions(lacking, c.namespace))
	all, err := c.brokerPods(ctx, selector)
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, failed("list the broker pods", err)
	}
	if err != nil || len(all) == 0 {
		p.add(brokerCheck, noBrokers(err, selector, c.namespace))
		p.skip("no broker pods to test", policyCheck)
		return p, nil
	}
	e := preflightRun{c: c, b: b, shared: c.newShared(ctx), report: p, selector: selector, pulls: pull}
	return p, e.run(ctx, all, slices.Contains(lacking, "create"))
}

// skip marks the check named from, and all later checks, as not run. why is the reason to report.
func (p *Preflight) skip(why, from string) {
	all := []string{
		policyCheck, dryRunCheck, sidecarCheck, qosCheck, resourceCheck, configurationCheck, volumeCheck, portCheck,
		userCheck, nodeIDCheck, nodeCheck,
		imageCheck, pullSecretCheck, quotaCheck,
	}
	for _, check := range all[slices.Index(all, from):] {
		p.add(check, unknown("", "not checked: %s", why))
	}
}

// verbs lists the API verbs on pods that the preflight and upgrade-in-place commands need.
var verbs = []string{"get", "list", "create", "patch"}

// lacking returns the API verbs on pods that the commands need but the user is not allowed to use.
func (c *Cluster) lacking(ctx context.Context) (lacking []string, err error) {
	for _, verb := range verbs {
		review := &authorizationv1.SelfSubjectAccessReview{
			APIVersion: "authorization.k8s.io/v1", Kind: "SelfSubjectAccessReview",
			Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: c.namespace, Verb: verb, Version: "v1", Resource: "pods",
			}},
		}
		o, err := runtime.DefaultUnstructuredConverter.ToUnstructured(review)
		if err != nil {
			return nil, err
		}
		got, err := c.objects.Resource(reviews).Create(ctx, &unstructured.Unstructured{Object: o},
			metav1.CreateOptions{})
		if err != nil {
			return nil, err
		}
		if allowed, _, _ := unstructured.NestedBool(got.Object, "status", "allowed"); !allowed {
			lacking = append(lacking, verb)
		}
	}
	return lacking, nil
}

func permissions(lacking []string, namespace string) finding {
	if len(lacking) == 0 {
		return passing("can %s pods", humanize.And(verbs))
	}
	return failing("preflight needs get, list and create, and upgrade-in-place also needs patch: "+
		"use an account with these permissions in the namespace",
		"cannot %s pods in namespace %s", humanize.Or(lacking), namespace)
}

func noBrokers(err error, selector, namespace string) finding {
	if err != nil {
		return failing("", "%v", err)
	}
	return failing("check --cluster, --flavour and -n against kubectl get pods --show-labels",
		"no pod in namespace %s has the labels %s", namespace, selector)
}

// preflightRun is the state of one preflight run.
type preflightRun struct {
	c        *Cluster
	b        Brokers
	shared   shared
	selector string
	report   *Preflight
	trials   []*trial
	pulls    bool
	pulled   map[string]finding // the result of pulling the image, by node; nil if it was not pulled
}

func (e *preflightRun) run(ctx context.Context, all []*pod, mayNotCreate bool) error {
	r := e.report
	brokers := slices.DeleteFunc(slices.Clone(all), func(p *pod) bool {
		return p.Annotations[optOut] == "false" || p.container(e.b.Flavour.Container) == nil
	})
	r.Brokers = podNames(brokers)
	r.add(brokerCheck, e.found(len(brokers), len(all)-len(brokers)))
	if len(brokers) == 0 {
		r.skip("no broker pods to test", policyCheck)
		return nil
	}
	policy, err := e.c.policy(ctx, brokers[0])
	if err != nil {
		return failed("read the policy", err)
	}
	if mayNotCreate {
		r.add(policyCheck, policy.finding(brokers, nil))
		r.skip("a dry run requires permission to create pods", dryRunCheck)
		return nil
	}
	if policy.err != nil && e.pulls { // an unreadable policy cannot show that the API server still applies its previous version
		if err := pause.For(ctx, 3*e.c.poll); err != nil {
			return failed("wait for the policy", err)
		}
	}
	for i, p := range brokers {
		t, err := e.c.try(ctx, p, policy, i == 0 && policy.exists())
		if err != nil {
			return failed("dry-run a copy of pod "+p.Name, err)
		}
		t.expected = policy.exists()
		e.trials = append(e.trials, t)
	}
	r.add(policyCheck, policy.finding(brokers, e.trials))
	if e.pulls {
		e.pull(ctx)
	}
	e.evaluate(ctx)
	return nil
}

func (e *preflightRun) found(brokers, others int) finding {
	seen := humanize.Count(brokers, "pod") + " with the labels " + e.selector
	if others > 0 {
		seen += fmt.Sprintf("; %d more skipped for opting out with the %s annotation or having no %s container", others,
			optOut, e.b.Flavour.Container)
	}
	if brokers == 0 {
		return failing("check that --container is the name of the broker container", "%s", seen)
	}
	return passing("%s", seen)
}

// evaluate runs the checks that depend on the dry-run results, and adds them to the report.
func (e *preflightRun) evaluate(ctx context.Context) {
	r := e.report
	r.addEach(dryRunCheck, func(i int) finding { return e.trials[i].acceptance() })
	r.addEach(sidecarCheck, func(i int) finding { return e.trials[i].sidecar() })
	for _, check := range []struct {
		name string
		of   func(*trial) finding
	}{
		{qosCheck, func(t *trial) finding { return t.qos(e.b.Flavour) }},
		{resourceCheck, (*trial).resources},
		{configurationCheck, func(t *trial) finding { return e.c.configuration(ctx, t.result) }},
		{volumeCheck, func(t *trial) finding { return e.volumes(ctx, t) }},
		{portCheck, func(t *trial) finding { return t.result.ports() }},
		{userCheck, func(t *trial) finding { return t.user(e.b.Flavour) }},
		{nodeIDCheck, e.nodeID},
		{nodeCheck, func(t *trial) finding { return e.node(ctx, t) }},
		{imageCheck, func(t *trial) finding { return e.image(ctx, t) }},
		{pullSecretCheck, func(t *trial) finding { return e.c.pullSecrets(ctx, t.result) }},
	} {
		r.addEach(check.name, func(i int) finding {
			switch t := e.trials[i]; {
			case t.result == nil:
				return unknown("", "not checked: the API server rejects the pod")
			case t.result.sidecar() == nil:
				return unknown("", "not checked: the pod has no sidecar")
			default:
				return check.of(t)
			}
		})
	}
	r.add(quotaCheck, e.c.quota(ctx, e.trials))
}
