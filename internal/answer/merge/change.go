package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// SetOffs merges lists, oldest first, keeping each rebalance once. If a change is both the cause and the trigger of
// a rebalance, it is reported as the cause.
func SetOffs(lists ...[]api.SetOff) []api.SetOff {
	all := append([]api.SetOff{}, slices.Concat(lists...)...)
	sorting.Func(all, func(a, b api.SetOff) int {
		return cmp.Or(
			cmp.Compare(a.StartedAt, b.StartedAt),
			cmp.Compare(a.Group, b.Group),
			cmp.Compare(a.ID, b.ID),
			cmp.Compare(a.SkippedEpochs, b.SkippedEpochs),
			cmp.Compare(a.As, b.As),
		)
	})
	all = slices.CompactFunc(all, func(a, b api.SetOff) bool { return a.ID == b.ID })
	// An instance that missed the rebalance that a change caused blames the change for the next rebalance that it saw.
	previous := make(map[string]int32)
	return slices.DeleteFunc(all, func(s api.SetOff) bool {
		epoch, seen := previous[s.Group]
		previous[s.Group] = s.Epoch
		return seen && epoch < s.Epoch && epoch >= s.Epoch-s.SkippedEpochs
	})
}

// CompareChanges orders changes newest first.
func CompareChanges(a, b *api.Change) int {
	return cmp.Or(cmp.Compare(a.ReplacedLog, b.ReplacedLog),
		cmp.Compare(b.Polled.SortOffset(b.Offset), a.Polled.SortOffset(a.Offset)))
}

// isSameSwitch reports whether two adjacent changes only say that an instance switched to the same source. Each does so at its own time.
func isSameSwitch(a, b *api.Change) bool {
	isSwitch := func(c *api.Change) bool {
		return len(c.Changes) == 1 && c.Changes[0].Kind == string(delta.SourceChanged)
	}
	return isSwitch(a) && isSwitch(b) && (a.Polled == nil) == (b.Polled == nil)
}

// Changes merges the changes from several instances, newest first. A change that one instance read record by record
// takes precedence over another instance's snapshot diff.
func Changes(lists ...[]api.Change) []api.Change {
	all, isPolled := []api.Change{}, func(c api.Change) bool { return c.Polled != nil }
	for _, list := range lists {
		if slices.ContainsFunc(all, isPolled) { // each instance's polls see a change at another time
			list = slices.DeleteFunc(slices.Clone(list), isPolled)
		}
		all = append(all, list...)
	}
	// Instances that switched to polling and back at different times count the replacements differently.
	numbers := make(map[api.ChangeID]int64)
	for i := range all {
		id := api.ChangeID{Offset: all[i].Offset, Timestamp: all[i].Timestamp}
		if number, isKnown := numbers[id]; isKnown && all[i].Polled == nil {
			all[i].ReplacedLog = number
		}
		numbers[id] = all[i].ReplacedLog
	}
	sorting.StableFunc(all, func(a, b api.Change) int { return CompareChanges(&a, &b) })
	out := all[:0]
	for _, c := range all {
		switch last := len(out) - 1; {
		case last >= 0 && CompareChanges(&out[last], &c) == 0 && (out[last].Snapshot == c.Snapshot || c.Snapshot):
			out[last].Rebalances = SetOffs(out[last].Rebalances, c.Rebalances)
		case last >= 0 && CompareChanges(&out[last], &c) == 0:
			c.Rebalances = SetOffs(out[last].Rebalances, c.Rebalances)
			out[last] = c
		case last >= 0 && isSameSwitch(&out[last], &c):
		default:
			out = append(out, c)
		}
	}
	return out
}
