package api

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// BusyGroup is a group that rebalanced recently.
type BusyGroup struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Type is the group type.
	Type string `json:"type"`
	// Bumps is the number of epoch bumps in the last 15 minutes.
	Bumps int `json:"bumps"`
}

// RecentChange summarizes a metadata change.
type RecentChange struct {
	// Offset is the offset of the change's last record, or -1 for a polled change.
	Offset kafka.Offset `json:"offset"`
	// Timestamp is when the records were written.
	Timestamp Time `json:"timestamp"`
	// Polled is present if the change is the difference between two polls.
	Polled *Polled `json:"polled,omitempty"`
	// Summary describes the first difference.
	Summary string `json:"summary"`
	// More is the number of other differences.
	More int `json:"moreChanges"`
	// MoreSummary describes up to two significant ones among the other differences. It is absent for a burst.
	MoreSummary string `json:"moreSummary,omitempty"`
	// MoreSummarized is the number of differences that [RecentChange.MoreSummary] describes.
	MoreSummarized int `json:"moreSummarized,omitempty"`
	// Groups is the number of groups that rebalanced as a result.
	Groups int `json:"groups"`
	// Burst is present if the change stands for many similar ones. The other fields then describe the newest, except that
	// [RecentChange.More] and [RecentChange.Groups] cover all of them.
	Burst *ChangeBurst `json:"burst,omitempty"`
}

// ChangeBurst describes a series of similar metadata changes.
type ChangeBurst struct {
	// Kind is the kind of the changes, as in [MetadataChange.Kind].
	Kind string `json:"kind"`
	// Since is when the oldest change was written.
	Since Time `json:"since"`
	// TopicPattern is the pattern of most of the latest topic names, such as `tmp-<uuid>`. It is absent if there is none.
	TopicPattern string `json:"topicPattern,omitempty"`
}

const (
	// BusyPeriod is the time window that Status.Busiest covers.
	BusyPeriod = 15 * time.Minute

	maxBusy   = 10
	maxRecent = 5
)

// NewBusiest returns the groups with the most epoch bumps in the last 15 minutes, among the groups that v is
// responsible for. A group needs at least two bumps to be listed.
func NewBusiest(v *pipeline.View, now time.Time) []BusyGroup {
	since, bumps, list := now.Add(-BusyPeriod).UnixMilli(), map[string]int{}, []BusyGroup{}
	for r := range v.AllRebalances() {
		if r.StartedAt >= since && isResponsible(v, r) {
			bumps[r.Group]++
		}
	}
	for r := range v.NewestRebalances() {
		if n := bumps[r.Group]; n > 1 {
			list = append(list, BusyGroup{r.Group, r.Type.String(), n})
		}
	}
	return JoinBusiest(list)
}

// isResponsible reports whether v is responsible for r's group.
func isResponsible(v *pipeline.View, r *rebalance.Rebalance) bool {
	p, followed := v.Partition(r.ID.Partition)
	return followed && p.Answers
}

// JoinBusiest merges the lists of several instances, most bumps first.
func JoinBusiest(lists ...[]BusyGroup) []BusyGroup {
	all := append([]BusyGroup{}, slices.Concat(lists...)...)
	sorting.Func(all, func(a, b BusyGroup) int {
		return cmp.Or(cmp.Compare(b.Bumps, a.Bumps), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(g BusyGroup) string { return g.Group })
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

// NewRecentChanges returns the latest metadata changes, with each burst that could fill the list as one change.
// It counts only the groups that v is responsible for.
func NewRecentChanges(v *pipeline.View) []RecentChange {
	setOffs, list := NewSetOffs(v, func(r *rebalance.Rebalance) bool { return isResponsible(v, r) }), []RecentChange{}
	bursts := history.Bursts(v.Changes(math.MaxInt64), maxRecent)
	for _, b := range bursts[:min(len(bursts), maxRecent)] {
		e := b[0]
		c := RecentChange{
			Offset: kafka.LogOffset(e.Offset), Timestamp: Time(e.Time), Polled: polledChange(e), Summary: e.Summary(0),
			More: b.NumChanges() - 1, Groups: setOffs.groupsOf(b),
		}
		if len(b) > 1 {
			c.Burst = &ChangeBurst{Kind: string(e.Changes[0].Kind), Since: Time(b.Since()), TopicPattern: b.TopicPattern()}
		} else {
			others := e.OtherSummaries()
			c.MoreSummary, c.MoreSummarized = strings.Join(others, "; "), len(others)
		}
		list = append(list, c)
	}
	return list
}

// isSameBurst reports whether an older change is the same burst as c, as seen by an instance that had read less of it.
func (c *RecentChange) isSameBurst(older *RecentChange) bool {
	return c.Burst != nil && older.Burst != nil && c.Burst.Kind == older.Burst.Kind && c.Burst.Since <= older.Timestamp
}

// joinRecentChanges merges the lists of two instances, newest first. join combines the group counts of a change that
// appears in both.
func joinRecentChanges(a, b []RecentChange, join func(a, b int) int) []RecentChange {
	// Each instance's polls see a change at another time.
	isPolled := func(c RecentChange) bool { return c.Polled != nil }
	if slices.ContainsFunc(a, isPolled) {
		b = slices.DeleteFunc(slices.Clone(b), isPolled)
	}
	all := append([]RecentChange{}, slices.Concat(a, b)...)
	place := func(c *RecentChange) kafka.Offset { return c.Polled.SortOffset(c.Offset) }
	sorting.StableFunc(all, func(a, b RecentChange) int { return cmp.Compare(place(&b), place(&a)) })
	if slices.ContainsFunc(all, isPolled) { // the offsets of the two sources are not comparable
		sorting.StableFunc(all, func(a, b RecentChange) int { return cmp.Compare(b.Timestamp, a.Timestamp) })
	}
	out := all[:0]
	for _, c := range all {
		isSame := func(newer RecentChange) bool { return place(&newer) == place(&c) || newer.isSameBurst(&c) }
		if i := slices.IndexFunc(out, isSame); i >= 0 {
			out[i].Groups = join(out[i].Groups, c.Groups)
			continue
		}
		out = append(out, c)
	}
	return out[:min(len(out), maxRecent)]
}
