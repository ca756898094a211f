package merge

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/web/api"
)

// FindGaps returns the epochs that are missing before or between the rebalances in list, which may belong to several
// groups. Both list and the result are ordered newest first.
func FindGaps(list []api.Rebalance) []api.Gap {
	gaps, previous := []api.Gap{}, make(map[string]*api.Rebalance)
	for i := range slices.Backward(list) {
		r := &list[i]
		gap := api.Gap{Group: r.Group, Type: r.Type, FromEpoch: r.PreviousEpoch + 1, ToEpoch: r.PreviousEpoch}
		if missedEpochs(r) {
			gap.ToEpoch = r.Epoch - 1
		}
		// The older rebalance may come from another instance, and may then lie inside the range that r spans.
		if older := previous[r.Group]; older != nil && older.Epoch >= 0 && older.Epoch < r.Epoch &&
			(older.Type == r.Type || older.Epoch > r.PreviousEpoch) {
			gap.FromEpoch = older.Epoch + 1
		}
		if previous[r.Group] = r; gap.FromEpoch <= gap.ToEpoch {
			gaps = append(gaps, gap)
		}
	}
	slices.Reverse(gaps)
	return gaps
}

// setGaps sets Gaps, once Rebalances and UnobservedEpoch have been merged from all instances. If the group has passed the
// newest rebalance, that rebalance is over, although an instance that has stopped reading may still have it open.
func setGaps(a *api.Rebalances) {
	if a.Gaps = FindGaps(a.Rebalances); len(a.Rebalances) == 0 {
		return
	}
	newest := &a.Rebalances[0]
	if newest.Epoch < 0 || newest.Epoch >= a.UnobservedEpoch {
		a.UnobservedEpoch = 0
		return
	}
	a.Gaps = slices.Insert(a.Gaps, 0, api.Gap{Group: a.Group, Type: newest.Type, FromEpoch: newest.Epoch + 1, ToEpoch: a.UnobservedEpoch})
	if newest.CompletedAt == nil && newest.SupersededBy == nil {
		newest.SupersededBy, newest.RecordsMissing, newest.Cost = new(a.UnobservedEpoch), true, nil
	}
}

// missedEpochs reports whether the instance that recorded r missed the epochs between r.PreviousEpoch and r.Epoch. Only
// classic groups skip epochs by themselves, so the other types need no flag.
func missedEpochs(r *api.Rebalance) bool {
	return r.Epoch-1 > r.PreviousEpoch && (r.RecordsMissing || r.Type != groups.Classic.String())
}

// withoutRewrites removes the rebalances that only repeat their group's previous epoch from list, which is ordered
// newest first. A coordinator may store an epoch again, as when it replaces a static member, and an instance that missed
// the original record takes the rewrite for the rebalance.
func withoutRewrites(list []api.Rebalance) []api.Rebalance {
	epochs := make(map[string]int32)
	slices.Reverse(list)
	list = slices.DeleteFunc(list, func(r api.Rebalance) bool {
		repeats := missedEpochs(&r) && epochs[r.Group] == r.Epoch
		epochs[r.Group] = r.Epoch
		return repeats
	})
	slices.Reverse(list)
	return list
}
