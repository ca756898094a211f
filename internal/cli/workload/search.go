package workload

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file lists objects for the finder, and keeps track of what it could not read.

// gather requests a list of one kind in each namespace of the scope. A list that fails is noted, and costs only its own objects.
func gather[T any](f *finder, kind string, request func(namespace string) ([]*T, error)) (all []*T) {
	var tasks []func() error
	for _, namespace := range f.scope {
		tasks = append(tasks, func() error {
			found, err := request(namespace)
			isNarrowed := namespace == "" && hasStatus(err, http.StatusForbidden)
			if isNarrowed {
				found, err = request(f.DefaultNamespace)
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			all = append(all, found...)
			if err != nil {
				f.unread[kind] = err
			}
			f.hasRead = f.hasRead || err == nil && !isCustom(apiGroups[kind])
			// A role often lacks one kind everywhere, but then the others show how far it reaches.
			f.isNarrowed = f.isNarrowed || isNarrowed && (err == nil || kind == deployment || kind == podKind)
			return nil
		})
	}
	_ = concurrently(tasks...) // they return no error
	return all
}

// inParallel returns the results of a function for each of some values.
func inParallel[T any](values []string, results func(value string) []*T) []*T {
	all := make([][]*T, len(values))
	var tasks []func() error
	for i, value := range values {
		tasks = append(tasks, func() error {
			all[i] = results(value)
			return nil
		})
	}
	_ = concurrently(tasks...) // they return no error
	return slices.Concat(all...)
}

func (f *finder) workloads(ctx context.Context, kinds []string, labels, fields string) []*object {
	return inParallel(kinds, func(kind string) []*object {
		return gather(f, kind, func(namespace string) ([]*object, error) { return f.objects(ctx, kind, namespace, labels, fields) })
	})
}

func (f *finder) pods(ctx context.Context, labels, fields string) []*pod {
	return gather(f, podKind, func(namespace string) ([]*pod, error) {
		return list[pod](ctx, f.Cluster, podKind, namespace, labels, fields)
	})
}

// maxSearchedPods limits a list of pods without a selector, because a cluster may have 150,000.
const maxSearchedPods = 2000

// ownersWhere returns the workloads of the live pods that fit. It is the only way to find a workload whose kind cannot be listed.
func (f *finder) ownersWhere(ctx context.Context, fits func(*pod) bool) []*object {
	pods := gather(f, podKind, func(namespace string) ([]*pod, error) { // the API server's cache would ignore the limit
		return listWith[pod](ctx, f.Cluster, podKind, namespace, url.Values{"limit": {fmt.Sprint(maxSearchedPods)}})
	})
	f.isPartial = len(pods) >= maxSearchedPods
	return f.owners(ctx, slices.DeleteFunc(pods, func(p *pod) bool { return p.hasEnded() || !fits(p) }))
}

func (f *finder) firstError() error {
	if kinds := slices.Sorted(maps.Keys(f.unread)); len(kinds) > 0 {
		return f.unread[kinds[0]]
	}
	return nil
}

// describeGap returns a sentence about what the search has missed, or "".
func (f *finder) describeGap(ctx context.Context) string {
	if f.unread[argoRollout] != nil && !f.mayServe(ctx, argoRollout) { // authorization precedes the check that a kind exists
		delete(f.unread, argoRollout)
	}
	var kinds []string
	for _, kind := range slices.Sorted(maps.Keys(f.unread)) {
		kinds = append(kinds, kind+"s")
	}
	switch {
	case kinds != nil:
		return describeUnread("The "+humanize.And(kinds), f.firstError())
	case f.isPartial:
		return "Only " + humanize.Count(maxSearchedPods, "pod") + " were searched, so try -n."
	}
	return ""
}
