package engine

import (
	"cmp"
	"slices"
)

// Every reports whether a list is not empty, and all of its elements match.
func Every[T any](list []T, matches func(T) bool) bool {
	return len(list) > 0 && !slices.ContainsFunc(list, func(one T) bool { return !matches(one) })
}

// Distinct returns the sorted values of an attribute.
func Distinct[E any, T cmp.Ordered](list []E, attribute func(E) T) (values []T) {
	for _, e := range list {
		values = append(values, attribute(e))
	}
	slices.Sort(values)
	return slices.Compact(values)
}
