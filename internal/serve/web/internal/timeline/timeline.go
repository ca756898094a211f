// Package timeline summarizes a period in one response of bounded size: the metadata changes, a lane of rebalances for
// each group, the offset events, the incidents and the broker outages.
package timeline

import (
	"iter"
	"math"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// Question selects the period and the groups of a timeline.
type Question struct {
	// Since, Until and Now are in Unix milliseconds.
	Since, Until, Now int64
	Selects           func(group string) bool
}

// Tallies is the signature of pipeline.Pipeline.Tallies.
type Tallies func(since, until int64) iter.Seq2[*rebalance.Tally, error]

// builder accumulates a timeline.
type builder struct {
	q Question
	api.Timeline
	lanes map[string]*api.Lane
}

// New builds one sidecar's part of a timeline, to be passed to Join. tallies may be nil.
func New(v *pipeline.View, tallies Tallies, q Question) *api.Timeline {
	b := &builder{q: q, lanes: make(map[string]*api.Lane)}
	for newest := range v.NewestRebalances() {
		b.addRebalances(v.LoggedRebalances(newest.Group))
	}
	b.addChanges(v)
	b.addIncidents(v)
	b.addOutages(v)
	b.OffsetEvents = convert.OffsetEvents(v, func(group string, e *groups.OffsetEvent) bool {
		return q.Since <= e.Last && e.First <= q.Until && q.Selects(group)
	})
	if tallies != nil {
		b.addCounts(tallies)
	}
	for _, l := range b.lanes {
		b.Lanes = append(b.Lanes, *l)
	}
	return &b.Timeline
}

// lane returns the group's timeline lane, creating it if needed. It adds the given number of rebalances and the given
// paused time, in milliseconds, to the lane's totals.
func (b *builder) lane(group string, rebalances int, unread int64) *api.Lane {
	l := b.lanes[group]
	if l == nil {
		l = &api.Lane{Group: group, Rebalances: []api.LaneRebalance{}, Counts: []api.LaneCount{}}
		b.lanes[group] = l
	}
	l.Total, l.UnreadMs = l.Total+rebalances, l.UnreadMs+unread
	return l
}

// addRebalances adds one group's rebalances. list must be ordered newest first.
func (b *builder) addRebalances(list []*rebalance.Rebalance) {
	b.FirstAt = earlier(b.FirstAt, new(api.Time(list[len(list)-1].StartedAt)))
	if !b.q.Selects(list[0].Group) {
		return
	}
	for i, r := range slices.Backward(list) {
		from, until := extent(r, list[max(i-1, 0)])
		if from > b.q.Until || !r.Open() && until < b.q.Since {
			continue
		}
		one := api.LaneRebalance{
			ID: r.ID.String(), Epoch: r.Epoch, From: api.Time(from), Cause: string(r.Kind()), UnreadMs: r.Unread(),
		}
		if !r.Open() {
			one.Until = new(api.Time(until))
		}
		l := b.lane(r.Group, 1, one.UnreadMs)
		l.Rebalances = append(l.Rebalances, one)
	}
}

// extent returns the start and end times of rebalance r, in Unix milliseconds. A rebalance that never completed ends
// when the next rebalance starts.
func extent(r, next *rebalance.Rebalance) (from, until int64) {
	from, until = r.StartedAt, r.CompletedAt
	if r.Polled != nil {
		return from, from // the times of two polls are not a duration
	}
	if r.SeenAt > 0 {
		from = min(from, r.SeenAt)
	}
	if until == 0 {
		until = next.StartedAt
	}
	return from, max(from, until)
}

func (b *builder) addChanges(v *pipeline.View) {
	setOffs := convert.NewSetOffs(v, func(r *rebalance.Rebalance) bool { return b.lanes[r.Group] != nil })
	var unlinked []*history.Entry
	for e := range v.Changes(math.MaxInt64) {
		id := api.ChangeID{Offset: kafka.LogOffset(e.Offset), Timestamp: api.Time(e.Time)}
		b.FirstAt = earlier(b.FirstAt, &id.Timestamp)
		switch linked := b.link(id, setOffs.By(e)); {
		case len(e.Changes) == 0:
		case linked:
			b.Changes = append(b.Changes, change(id, e))
		case b.q.Since <= e.Time && e.Time <= b.q.Until:
			unlinked = append(unlinked, e)
		}
	}
	for _, burst := range history.Bursts(slices.Values(unlinked), minBurst) {
		b.Changes = append(b.Changes, changeOfBurst(burst))
	}
}

// minBurst is the number of similar changes from which the timeline shows only the newest. Zooming in shows the others.
const minBurst = 50

func changeOfBurst(b history.Burst) api.TimelineChange {
	e := b[0]
	c := change(api.ChangeID{Offset: kafka.LogOffset(e.Offset), Timestamp: api.Time(e.Time)}, e)
	c.MoreChanges += b[1:].NumChanges()
	if pattern := b.TopicPattern(); pattern != "" {
		c.Summary += " (in a burst of changes to " + pattern + ")"
	}
	return c
}

// change summarizes the first two differences in metadata change e. One difference is not enough, because a broker that
// restarts in another rack produces two differences, and the rack change is the second.
func change(id api.ChangeID, e *history.Entry) api.TimelineChange {
	c := api.TimelineChange{
		ChangeID: id, Kind: string(e.Changes[0].Kind), Summary: e.Summary(0),
		MoreChanges: max(len(e.Changes)-2, 0) + e.More,
	}
	if len(e.Changes) > 1 {
		c.Summary += "; " + e.Summary(1)
	}
	return c
}

// link adds a metadata change's ID to the rebalances that the change triggered, and reports whether any of those
// rebalances is in the timeline's period.
func (b *builder) link(id api.ChangeID, setOff []api.SetOff) (linked bool) {
	for _, s := range setOff {
		list := b.lanes[s.Group].Rebalances
		if at := slices.IndexFunc(list, func(r api.LaneRebalance) bool { return r.ID == s.ID }); at >= 0 {
			list[at].SetOffBy, linked = append(list[at].SetOffBy, id), true
		}
	}
	return linked
}

// earlier returns the earlier of two times, ignoring nil.
func earlier(a, b *api.Time) *api.Time {
	if a == nil || b != nil && *b < *a {
		return b
	}
	return a
}
