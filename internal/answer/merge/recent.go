package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// MaxOpen limits the open rebalances in a status response.
const MaxOpen = 50

// OpenRebalances merges the open rebalances of several instances, oldest first.
func OpenRebalances(lists ...[]api.OpenRebalance) []api.OpenRebalance {
	out := slices.Concat(lists...)
	sorting.Func(out, func(a, b api.OpenRebalance) int {
		return cmp.Or(cmp.Compare(a.StartedAt, b.StartedAt), cmp.Compare(a.Group, b.Group), cmp.Compare(a.ID, b.ID))
	})
	out = slices.CompactFunc(out, func(a, b api.OpenRebalance) bool { return a.ID == b.ID })
	return api.OrEmpty(out[:min(len(out), MaxOpen)])
}

// These limit the lists of a status.
const (
	maxBusy   = 10
	MaxRecent = 5
)

// Busiest merges the lists of several instances, most bumps first.
func Busiest(lists ...[]api.BusyGroup) []api.BusyGroup {
	all := append([]api.BusyGroup{}, slices.Concat(lists...)...)
	sorting.Func(all, func(a, b api.BusyGroup) int {
		return cmp.Or(cmp.Compare(b.Bumps, a.Bumps), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(g api.BusyGroup) string { return g.Group })
	return all[:min(len(all), maxBusy)]
}

// dedupeGroups keeps the first entry for each group. While a coordinator moves, two instances may report the same group.
func dedupeGroups[T any](all []T, group func(T) string) []T {
	seen := map[string]bool{}
	return slices.DeleteFunc(all, func(entry T) bool {
		again := seen[group(entry)]
		seen[group(entry)] = true
		return again
	})
}

// isSameBurst reports whether an older change is the same burst as c, as seen by an instance that had read less of it.
func isSameBurst(c *api.RecentChange, older *api.RecentChange) bool {
	return c.Burst != nil && older.Burst != nil && c.Burst.Kind == older.Burst.Kind && c.Burst.Since <= older.Timestamp
}

// recentChanges merges the lists of two instances, newest first. join combines the group counts of a change that
// appears in both.
func recentChanges(a, b []api.RecentChange, join func(a, b int) int) []api.RecentChange {
	// Each instance's polls see a change at another time.
	isPolled := func(c api.RecentChange) bool { return c.Polled != nil }
	if slices.ContainsFunc(a, isPolled) {
		b = slices.DeleteFunc(slices.Clone(b), isPolled)
	}
	all := append([]api.RecentChange{}, slices.Concat(a, b)...)
	place := func(c *api.RecentChange) kafka.Offset { return c.Polled.SortOffset(c.Offset) }
	sorting.StableFunc(all, func(a, b api.RecentChange) int { return cmp.Compare(place(&b), place(&a)) })
	if slices.ContainsFunc(all, isPolled) { // the offsets of the two sources are not comparable
		sorting.StableFunc(all, func(a, b api.RecentChange) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
	}
	out := all[:0]
	for _, c := range all {
		isSame := func(newer api.RecentChange) bool { return place(&newer) == place(&c) || isSameBurst(&newer, &c) }
		if i := slices.IndexFunc(out, isSame); i >= 0 {
			out[i].Groups = join(out[i].Groups, c.Groups)
			continue
		}
		out = append(out, c)
	}
	return out[:min(len(out), MaxRecent)]
}
