package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/web/api"
)

// agreement returns 1 if the episode gives the same primary cause for r as r itself, 2 if it also has the same confidence,
// which depends on the broker's log, and 0 otherwise.
func agreement(e *api.Episode, r *api.Rebalance) int {
	for _, s := range e.Steps {
		if s.ID == r.ID && s.Cause != nil && len(r.Causes) > 0 && *s.Cause == r.Causes[0].Summary {
			if s.Confidence != nil && *s.Confidence == r.Causes[0].Confidence {
				return 2
			}
			return 1
		}
	}
	return 0
}

// EpisodesOf returns the episodes that contain the given rebalances, newest first. lists holds the episodes reported by
// each instance. If several instances report an episode, the version that agrees with the given record of the rebalance
// is used, and otherwise the version with the most rebalances.
func EpisodesOf(rebalances []api.Rebalance, lists ...[]api.Episode) []api.Episode {
	all := []api.Episode{}
	for i := range rebalances {
		id := rebalances[i].ID
		if n := len(all); n > 0 && all[n-1].Has(id) {
			continue
		}
		var best *api.Episode
		for _, list := range lists {
			at := slices.IndexFunc(list, func(e api.Episode) bool { return e.Has(id) })
			if at < 0 {
				continue
			}
			if e := &list[at]; best == nil || cmp.Or(agreement(e, &rebalances[i])-agreement(best, &rebalances[i]),
				len(e.Steps)-len(best.Steps), compareCosts(e.Cost, best.Cost)) > 0 {
				best = e
			}
		}
		if best != nil {
			all = append(all, *best)
		}
	}
	return all
}

// Rebalances merges the rebalances of several instances, newest first. It keeps the most complete record of each
// rebalance.
func Rebalances(lists ...[]api.Rebalance) []api.Rebalance {
	byID := make(map[string][]*api.Rebalance)
	for _, l := range lists {
		for i := range l {
			byID[l[i].ID] = append(byID[l[i].ID], &l[i])
		}
	}
	out := []api.Rebalance{}
	for _, records := range byID {
		out = append(out, *mostComplete(records))
	}
	sorting.Func(out, func(a, b api.Rebalance) int { return NewestFirst(&a, &b) })
	return withoutRewrites(out)
}

// NewestFirst is the sort order of rebalance lists. It returns a negative number if a comes first, and 0 for two
// versions of the same rebalance.
func NewestFirst(a, b *api.Rebalance) int {
	return cmp.Or(cmp.Compare(b.StartedAt, a.StartedAt), cmp.Compare(b.Epoch, a.Epoch), cmp.Compare(b.ID, a.ID))
}

// Histories merges several instances' responses about a group, except for their Completeness. pick selects the
// rebalances to keep from all of them, newest first.
func Histories(group string, parts []*api.Rebalances, pick func([]api.Rebalance) []api.Rebalance) *api.Rebalances {
	out := &api.Rebalances{Group: group}
	var lists [][]api.Rebalance
	var episodes [][]api.Episode
	for _, part := range parts {
		out.Exists, out.BrokerLog = out.Exists || part.Exists, BrokerLogs(out.BrokerLog, part.BrokerLog)
		out.UnobservedEpoch = max(out.UnobservedEpoch, part.UnobservedEpoch)
		lists, episodes = append(lists, part.Rebalances), append(episodes, part.Episodes)
	}
	out.Rebalances = pick(Rebalances(lists...))
	out.Episodes = EpisodesOf(out.Rebalances, episodes...)
	setGaps(out)
	return out
}
