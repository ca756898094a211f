// Package cohort finds the groups whose problems began together. Many such groups have one problem, even if its cause is unknown, so
// they get one entry in status, one incident in a list, and one alert per team.
//
// Every part of a cohort is a cohort too, so sidecars can summarize their own groups and join the summaries. Times are Unix
// milliseconds.
package cohort

import (
	"cmp"
	"iter"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// MinGroups is the size from which a cohort is one problem. Fewer groups are reported one by one, as status can list them all.
	MinGroups = 50
	// maxGap is the longest time between two successive onsets in a cohort. A stall is dated from the last commit, and most groups commit
	// more often than this.
	maxGap = 30_000
)

// Split sorts items by their onsets, and yields the items of each cohort with their total. of returns the groups that an item stands for.
func Split[T any](items []T, of func(T) api.Cohort) iter.Seq2[[]T, api.Cohort] {
	sorting.StableFunc(items, func(a, b T) int { return cmp.Compare(of(a).From, of(b).From) })
	return func(yield func([]T, api.Cohort) bool) {
		for rest := items; len(rest) > 0; {
			total, n := of(rest[0]), 1
			for n < len(rest) && of(rest[n]).From <= total.Until+maxGap {
				total = join(total, of(rest[n]))
				n++
			}
			total.Summary = ""
			if total.Groups > 1 {
				total.Summary = describe(total)
			}
			if !yield(rest[:n], total) {
				return
			}
			rest = rest[n:]
		}
	}
}

// Join returns the cohorts that the given parts form, oldest first. It reorders parts.
func Join(parts []api.Cohort) (all []api.Cohort) {
	for _, total := range Split(parts, func(part api.Cohort) api.Cohort { return part }) {
		all = append(all, total)
	}
	return all
}

func join(earlier, later api.Cohort) api.Cohort {
	return api.Cohort{
		From: earlier.From, Until: max(earlier.Until, later.Until), IsBound: earlier.IsBound || later.IsBound,
		Groups: earlier.Groups + later.Groups, Critical: earlier.Critical + later.Critical, Stalled: earlier.Stalled + later.Stalled,
	}
}

func describe(c api.Cohort) string {
	groups, verb := humanize.Count(c.Groups, "group"), "developed problems"
	if c.Stalled == c.Groups {
		verb = "stalled"
	}
	if c.IsBound { // problems that kraftside found at the same time need not have begun together
		return groups + " have " + verb + "."
	}
	// Rounding the period down would understate it.
	seconds := int64(c.Until-c.From)/1000 + 1
	return groups + " " + verb + " within " + humanize.Seconds(1000*seconds) + "."
}
