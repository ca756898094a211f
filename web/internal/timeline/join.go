package timeline

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/web/api"
)

// About so many bytes has the JSON of each thing, without its names.
const (
	laneBytes      = 64
	rebalanceBytes = 128
	countBytes     = 128
	linkBytes      = 64
	changeBytes    = 96
)

// Join makes one timeline of about so many bytes of the parts of sidecars. Its period is left to the caller.
// Replicas of a partition know the same rebalances, but one has counted what another has whole. So a lane is
// taken from one sidecar: the one that knows most.
func Join(parts []*api.Timeline, bytes int) *api.Timeline {
	out := new(api.Timeline)
	lanes, changes := make(map[string]api.Lane), make(map[api.ChangeID]api.TimelineChange)
	for _, p := range parts {
		for _, l := range p.Lanes {
			if old, ok := lanes[l.Group]; !ok || knowsMore(&l, &old) {
				lanes[l.Group] = l
			}
		}
		for _, c := range p.Changes {
			changes[c.ChangeID] = c
		}
		joinRest(out, p)
	}
	out.Lanes = fitting(slices.SortedFunc(maps.Values(lanes), worstFirst), bytes-bytes/8, laneSize)
	out.Changes = chooseChanges(changes, out.Lanes, bytes/8)
	out.MoreLanes, out.MoreChanges = max(out.MoreLanes, len(lanes)-len(out.Lanes)), max(out.MoreChanges, len(changes)-len(out.Changes))
	return out
}

// joinRest joins all but the lists.
func joinRest(to, p *api.Timeline) {
	to.Add(p.Completeness)
	to.FirstAt = earlier(to.FirstAt, p.FirstAt)
	to.MoreLanes, to.MoreChanges = max(to.MoreLanes, p.MoreLanes), max(to.MoreChanges, p.MoreChanges)
	if at := p.CountedSince; at != nil && (to.CountedSince == nil || *at > *to.CountedSince) {
		to.CountedSince = at
	}
}

func knowsMore(a, b *api.Lane) bool {
	return cmp.Or(a.Total-b.Total, open(b)-open(a), links(a)-links(b), len(a.Rebalances)-len(b.Rebalances)) > 0
}

// open is 1 if the newest rebalance of a lane is not over.
func open(l *api.Lane) int {
	if n := len(l.Rebalances); n > 0 && l.Rebalances[n-1].Until == nil {
		return 1
	}
	return 0
}

func links(l *api.Lane) (n int) {
	for i := range l.Rebalances {
		n += len(l.Rebalances[i].SetOffBy)
	}
	return n
}

func worstFirst(a, b api.Lane) int {
	return cmp.Or(open(&b)-open(&a), cmp.Compare(b.UnreadMs, a.UnreadMs), b.Total-a.Total, cmp.Compare(a.Group, b.Group))
}

func laneSize(l *api.Lane) int {
	size := laneBytes + len(l.Group) + countBytes*len(l.Counts) + linkBytes*links(l)
	for i := range l.Rebalances {
		size += rebalanceBytes + len(l.Rebalances[i].ID)
	}
	return size
}

// chooseChanges prefers those that set something off, then the newer ones. It returns the oldest first.
func chooseChanges(all map[api.ChangeID]api.TimelineChange, lanes []api.Lane, bytes int) []api.TimelineChange {
	setOff := make(map[api.ChangeID]int)
	for _, l := range lanes {
		for _, r := range l.Rebalances {
			for _, id := range r.SetOffBy {
				setOff[id]++
			}
		}
	}
	older := func(a, b api.TimelineChange) int {
		return cmp.Or(cmp.Compare(a.Timestamp, b.Timestamp), cmp.Compare(a.Offset, b.Offset))
	}
	list := slices.SortedFunc(maps.Values(all), func(a, b api.TimelineChange) int { return cmp.Or(setOff[b.ChangeID]-setOff[a.ChangeID], older(b, a)) })
	list = fitting(list, bytes, func(c *api.TimelineChange) int { return changeBytes + len(c.Summary) })
	slices.SortFunc(list, older)
	return list
}

// fitting are the first of a list, up to the one that uses up the bytes. It is never nil.
func fitting[T any](list []T, bytes int, size func(*T) int) []T {
	n := 0
	for ; n < len(list) && bytes >= 0; n++ {
		bytes -= size(&list[n])
	}
	return append([]T{}, list[:n]...)
}
