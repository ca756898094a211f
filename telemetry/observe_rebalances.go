package telemetry

import (
	"cmp"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// maxGroups limits the number of groups that one metric has series for.
	maxGroups = 50
	// A group gets a series if it has at least manyBumps epoch bumps within bumpWindow.
	bumpWindow = 15 * time.Minute
	manyBumps  = 5
)

// groupValue is a metric's value for one group.
type groupValue struct {
	group string
	value float64
}

// rebalances records the rebalance metrics of the groups that this sidecar is responsible for.
func (r *reading) rebalances(v *pipeline.View) {
	now := r.meter.o.Now()
	open := make(map[groups.Type]int)
	var oldest float64
	var slow, often []groupValue
	for g := range v.GroupsFrom("") {
		list := v.Rebalances(g.ID)
		if len(list) == 0 || !v.Answers(g) {
			continue
		}
		if newest := list[0]; newest.Open() {
			age := max(0, now.Sub(time.UnixMilli(newest.StartedAt)))
			open[newest.Type]++
			oldest = max(oldest, age.Seconds())
			if age >= r.meter.o.SlowAfter {
				slow = append(slow, groupValue{g.ID, age.Seconds()})
			}
		}
		since, bumps := now.Add(-bumpWindow).UnixMilli(), 0
		for bumps < len(list) && list[bumps].StartedAt >= since {
			bumps++
		}
		if bumps >= manyBumps {
			often = append(often, groupValue{g.ID, float64(bumps)})
		}
	}
	// Types without an open rebalance get 0, because an alert cannot compare a missing
	// series.
	for kind := range states {
		r.set("kraftside.rebalances.open", float64(open[kind]), "type", kind.String())
	}
	r.set("kraftside.rebalances.oldest", oldest)
	r.setGroups("kraftside.rebalance.open", slow)
	r.setGroups("kraftside.group.bumps", often)
}

// takeovers records the metrics for groups in which a static member is being replaced repeatedly.
func (r *reading) takeovers(v *pipeline.View) {
	var often []groupValue
	since := r.meter.o.Now().UnixMilli() - groups.TakeoverPause
	for g := range v.GroupsFrom("") {
		if len(g.Takeovers) == 0 || !v.Answers(g) {
			continue
		}
		if most := &g.Takeovers[0]; most.Count >= groups.ManyTakeovers && most.Last >= since {
			often = append(often, groupValue{g.ID, float64(most.Count)})
		}
	}
	r.setGroups("kraftside.group.takeovers", often)
}

// setGroups records a metric for the maxGroups groups with the highest values.
func (r *reading) setGroups(name string, all []groupValue) {
	sorting.StableFunc(all, func(a, b groupValue) int { return cmp.Compare(b.value, a.value) })
	r.setFirst(name, all)
}

// setFirst is like setGroups, but for values that are already sorted.
func (r *reading) setFirst(name string, all []groupValue) {
	for _, one := range all[:min(len(all), maxGroups)] {
		r.set(name, one.value, "group", r.groupLabel(one.group))
	}
}

// backlog records the number of rebalances waiting to be exported and the age of the oldest.
func (r *reading) backlog(e *Exporter) {
	if e == nil {
		return
	}
	pending, oldest := e.backlogNow()
	r.set("kraftside.otlp.pending", float64(pending))
	r.set("kraftside.otlp.oldest", oldest.Seconds())
}
