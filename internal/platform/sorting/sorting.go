// Package sorting replaces the sort functions of package slices where speed does not matter. The compiler copies those for
// each element type, at about 20 kB of the sidecar's binary each, whereas all types share one copy of package sort.
package sorting

import (
	"iter"
	"slices"
	"sort"
)

// Func is like slices.SortFunc, and yields the same order.
func Func[S ~[]E, E any](list S, compare func(a, b E) int) {
	if len(list) > 1 { // sort.Slice allocates
		sort.Slice(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
	}
}

// StableFunc is like slices.SortStableFunc.
func StableFunc[S ~[]E, E any](list S, compare func(a, b E) int) {
	if len(list) > 1 {
		sort.SliceStable(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
	}
}

// Collect is like slices.SortedStableFunc.
func Collect[E any](all iter.Seq[E], compare func(a, b E) int) []E {
	list := slices.Collect(all)
	StableFunc(list, compare)
	return list
}
