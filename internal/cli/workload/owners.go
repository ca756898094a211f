package workload

import (
	"cmp"
	"context"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// This file follows pods to the controller that runs them. A controller that is unknown, or that the user may not read, is still
// a workload, because its pods name it.

// owners returns the workloads of some pods.
func (f *finder) owners(ctx context.Context, pods []*pod) (all []*object) {
	seen := make(map[string]bool)
	for _, p := range pods {
		if uid := cmp.Or(p.Metadata.owner().UID, p.Metadata.UID); !seen[uid] && len(seen) < maxAddresses {
			seen[uid] = true
			all = append(all, f.workloadOf(ctx, p))
		}
	}
	return distinct(all)
}

func (f *finder) workloadOf(ctx context.Context, p *pod) *object {
	owner := p.Metadata.owner()
	if owner.Kind == "" || owner.Kind == "Node" || owner.Kind == podKind { // a node owns its static pods
		top := &object{kind: podKind, Metadata: p.Metadata}
		top.Spec.Template.Spec = p.Spec
		return top
	}
	top := f.follow(ctx, p.Metadata.Namespace, owner, &p.Spec)
	if top.kind != replicaSet && top.kind != job {
		return top
	}
	if top.Metadata.owner().Kind != "" {
		return f.parent(ctx, top)
	}
	// Without permission to read a ReplicaSet, its name still leads to its Deployment.
	name, hasHash := strings.CutSuffix(owner.Name, "-"+p.Metadata.Labels["pod-template-hash"])
	if top.isInferred && hasHash {
		guess, _ := f.object(ctx, deployment, p.Metadata.Namespace, name) // the ReplicaSet will do
		return cmp.Or(guess, top)
	}
	return top
}

// parent returns the controller of a ReplicaSet or a Job.
func (f *finder) parent(ctx context.Context, child *object) *object {
	top := f.follow(ctx, child.Metadata.Namespace, child.Metadata.owner(), &child.Spec.Template.Spec)
	top.childKind = child.kind
	if len(top.template().Spec.Containers) == 0 { // it refers to another object's template
		top.template().Spec = child.Spec.Template.Spec
	}
	return top
}

// follow returns the object that a reference names. If that cannot be read, it is inferred from the reference and a pod's spec.
func (f *finder) follow(ctx context.Context, namespace string, r reference, spec *podSpec) *object {
	if apiGroups[r.Kind] != "" && r.is(r.Kind) {
		if found, _ := f.object(ctx, r.Kind, namespace, r.Name); found != nil { // the report says that it was not read
			return found
		}
	}
	o := &object{kind: r.Kind, apiVersion: r.APIVersion, isInferred: true, Metadata: metadata{Name: r.Name, Namespace: namespace, UID: r.UID}}
	o.template().Spec = *spec
	return o
}

// followTemplates replaces each Deployment that only lends its template with the workload that runs the pods. With workloadRef, an
// Argo Rollout creates the ReplicaSets, and the Deployment is meant to stay at 0 replicas.
func (f *finder) followTemplates(ctx context.Context, found []*object) []*object {
	found = distinct(found)
	for i, o := range found[:min(len(found), maxAddresses)] {
		if o.kind == deployment && o.isScaledToZero() {
			found[i] = cmp.Or(f.workloadWithTemplateOf(ctx, o), o)
		}
	}
	return distinct(found)
}

// workloadWithTemplateOf returns the workload that uses a Deployment's template, or nil.
func (f *finder) workloadWithTemplateOf(ctx context.Context, d *object) *object {
	namespace := d.Metadata.Namespace
	rollouts, _ := f.objects(ctx, argoRollout, namespace, "", "") // the ReplicaSets show it too
	for _, r := range rollouts {
		if r.Spec.WorkloadRef.Kind == deployment && r.Spec.WorkloadRef.Name == d.Metadata.Name {
			r.Spec.Template = d.Spec.Template
			if r.Spec.Selector.String() == "" {
				r.Spec.Selector = d.Spec.Selector
			}
			return r
		}
	}
	sets, _ := f.objects(ctx, replicaSet, namespace, d.Spec.Selector.String(), "") // load reports the error
	for _, set := range sets {
		owner := set.Metadata.owner()
		isKnown := slices.ContainsFunc(rollouts, func(r *object) bool { return r.Metadata.UID == owner.UID })
		hasTemplate := reflect.DeepEqual(set.template().Spec.Containers, d.template().Spec.Containers) // selectors can overlap
		if owner.Kind == argoRollout && !isKnown && hasTemplate {
			return f.parent(ctx, set)
		}
	}
	return nil
}

// childSuffix matches what a controller appends to its own name: a ReplicaSet's hash, or a Job's scheduled time.
var childSuffix = regexp.MustCompile(`^-(` + generated + `{5,10}|\d+)$`)

// isChildName reports whether a pod's owner is named like a ReplicaSet or a Job of some workload.
func isChildName(workload string, owner reference) bool {
	suffix, hasPrefix := strings.CutPrefix(owner.Name, workload)
	return (owner.Kind == replicaSet || owner.Kind == job) && hasPrefix && childSuffix.MatchString(suffix)
}

// inferChildren stands in for the ReplicaSets or Jobs that could not be read.
func (w *Workload) inferChildren() {
	for _, p := range w.pods {
		if owner := p.Metadata.owner(); isChildName(w.top.Metadata.Name, owner) && !w.owns(owner.UID) {
			w.children = append(w.children, &object{kind: owner.Kind, isInferred: true, Metadata: metadata{
				Name: owner.Name, UID: owner.UID, CreationTimestamp: p.Metadata.CreationTimestamp,
			}})
		}
	}
}

// operator returns the controller that would undo a manual change to the workload, or the zero value.
func (w *Workload) operator() reference {
	if w.top.isInferred && isCustom(w.top.apiVersion) && w.top.kind != argoRollout {
		return reference{Kind: w.top.kind, Name: w.top.Metadata.Name}
	}
	return w.top.Metadata.owner()
}
