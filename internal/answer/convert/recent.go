package convert

import (
	"math"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// Busiest returns the groups with the most epoch bumps in the last 15 minutes, among the groups that v is
// responsible for. A group needs at least two bumps to be listed.
func Busiest(v *pipeline.View, now time.Time) []api.BusyGroup {
	since, bumps, list := now.Add(-api.BusyPeriod).UnixMilli(), map[string]int{}, []api.BusyGroup{}
	for r := range v.AllRebalances() {
		if r.StartedAt >= since && isResponsible(v, r) {
			bumps[r.Group]++
		}
	}
	for r := range v.NewestRebalances() {
		if n := bumps[r.Group]; n > 1 {
			list = append(list, api.BusyGroup{Group: r.Group, Type: r.Type.String(), Bumps: n})
		}
	}
	return merge.Busiest(list)
}

// isResponsible reports whether v is responsible for r's group.
func isResponsible(v *pipeline.View, r *rebalance.Rebalance) bool {
	p, followed := v.Partition(r.ID.Partition)
	return followed && p.Answers
}

// RecentChanges returns the latest metadata changes, with each burst that could fill the list as one change.
// It counts only the groups that v is responsible for.
func RecentChanges(v *pipeline.View) []api.RecentChange {
	setOffs, list := NewSetOffs(v, func(r *rebalance.Rebalance) bool { return isResponsible(v, r) }), []api.RecentChange{}
	bursts := history.Bursts(v.Changes(math.MaxInt64), merge.MaxRecent)
	for _, b := range bursts[:min(len(bursts), merge.MaxRecent)] {
		e := b[0]
		c := api.RecentChange{
			Offset: kafka.LogOffset(e.Offset), Timestamp: api.Time(e.Time), Polled: polledChange(e), Summary: e.Summary(0),
			More: b.NumChanges() - 1, Groups: setOffs.groupsOf(b),
		}
		if len(b) > 1 {
			c.Burst = &api.ChangeBurst{Kind: string(e.Changes[0].Kind), Since: api.Time(b.Since()), TopicPattern: b.TopicPattern()}
		} else {
			others := e.OtherSummaries()
			c.MoreSummary, c.MoreSummarized = strings.Join(others, "; "), len(others)
		}
		list = append(list, c)
	}
	return list
}
