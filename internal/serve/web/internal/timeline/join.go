package timeline

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// These are the approximate JSON sizes of the timeline elements in bytes, excluding variable-length names.
const (
	laneBytes      = 64
	rebalanceBytes = 128
	countBytes     = 128
	linkBytes      = 64
	changeBytes    = 96
	eventBytes     = 320
	incidentBytes  = 800
)

// Join merges the sidecars' parts into one timeline of roughly the given size in bytes. The caller sets the period.
// Sidecars that follow the same partition see the same rebalances, but one sidecar may have only counts for rebalances
// that another retains in full. Each group's lane is therefore taken from the single sidecar with the most complete
// data, and other sidecars only supply the epochs that it missed.
func Join(parts []*api.Timeline, bytes int) *api.Timeline {
	out := new(api.Timeline)
	lanes, changes := make(map[string]api.Lane), make(map[api.ChangeID]api.TimelineChange)
	var events []api.OffsetEvent
	var polledBy *api.Timeline // each sidecar's polls see a change at another time, so only one part contributes them
	for _, p := range parts {
		events = append(events, p.OffsetEvents...)
		for _, l := range p.Lanes {
			if old, ok := lanes[l.Group]; !ok || moreComplete(&l, &old) {
				lanes[l.Group] = l
			}
		}
		for _, c := range p.Changes {
			if c.Offset == kafka.UnknownOffset {
				polledBy = cmp.Or(polledBy, p)
			}
			if c.Offset != kafka.UnknownOffset || polledBy == p {
				changes[c.ChangeID] = c
			}
		}
		joinRest(out, p)
	}
	for _, p := range parts {
		for i := range p.Lanes {
			lanes[p.Lanes[i].Group] = withMissedEpochs(lanes[p.Lanes[i].Group], &p.Lanes[i])
		}
	}
	joinSpans(out, parts, bytes/8)
	events = merge.WithoutFragments(merge.OffsetEvents(events))
	out.OffsetEvents = truncateToSize(events, bytes/8, eventSize)
	out.MoreOffsetEvents = max(out.MoreOffsetEvents, len(events)-len(out.OffsetEvents))
	out.Lanes = truncateToSize(sorting.Collect(maps.Values(lanes), worstFirst), bytes-bytes/8, laneSize)
	out.Changes = chooseChanges(changes, out.Lanes, bytes/8)
	out.MoreLanes, out.MoreChanges = max(out.MoreLanes, len(lanes)-len(out.Lanes)), max(out.MoreChanges, len(changes)-len(out.Changes))
	return out
}

// joinRest merges every field of p except the lanes, changes and offset events into dst.
func joinRest(dst, p *api.Timeline) {
	merge.Completeness(&dst.Completeness, p.Completeness)
	dst.FirstAt = earlier(dst.FirstAt, p.FirstAt)
	dst.MoreLanes, dst.MoreChanges = max(dst.MoreLanes, p.MoreLanes), max(dst.MoreChanges, p.MoreChanges)
	dst.MoreOffsetEvents = max(dst.MoreOffsetEvents, p.MoreOffsetEvents)
	if at := p.CountedSince; at != nil && (dst.CountedSince == nil || *at > *dst.CountedSince) {
		dst.CountedSince = at
	}
}

func moreComplete(a, b *api.Lane) bool {
	return cmp.Or(a.Total-b.Total, open(b)-open(a), links(a)-links(b), len(a.Rebalances)-len(b.Rebalances)) > 0
}

// withMissedEpochs returns l with the rebalances that its sidecar missed and that other has. The rebalance
// after such a gap comes from other as well, because l's record of it includes the causes of the missed epochs.
func withMissedEpochs(l api.Lane, other *api.Lane) api.Lane {
	for i := len(l.Rebalances) - 1; i > 0; i-- {
		before, after := l.Rebalances[i-1], l.Rebalances[i]
		counted := func(c api.LaneCount) bool { return c.Until > before.From && c.From <= after.From }
		if after.Epoch <= before.Epoch+1 || slices.ContainsFunc(l.Counts, counted) {
			continue
		}
		to := slices.IndexFunc(other.Rebalances, func(r api.LaneRebalance) bool { return r.ID == after.ID })
		from := to
		for from > 0 && other.Rebalances[from-1].Epoch > before.Epoch &&
			other.Rebalances[from-1].Epoch < other.Rebalances[from].Epoch {
			from--
		}
		if from == to {
			continue
		}
		better := other.Rebalances[from : to+1]
		l.Total, l.UnreadMs = l.Total+len(better)-1, l.UnreadMs-after.UnreadMs
		for _, r := range better {
			l.UnreadMs += r.UnreadMs
		}
		l.Rebalances = slices.Concat(l.Rebalances[:i], better, l.Rebalances[i+1:])
	}
	return l
}

// open returns 1 if the newest rebalance in a group's timeline lane is in progress, and 0 otherwise.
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
	return cmp.Or(
		open(&b)-open(&a),
		cmp.Compare(b.UnreadMs, a.UnreadMs),
		b.Total-a.Total,
		cmp.Compare(a.Group, b.Group),
	)
}

func laneSize(l *api.Lane) int {
	size := laneBytes + len(l.Group) + countBytes*len(l.Counts) + linkBytes*links(l)
	for i := range l.Rebalances {
		size += rebalanceBytes + len(l.Rebalances[i].ID)
	}
	return size
}

func eventSize(e *api.OffsetEvent) int {
	return eventBytes + len(e.Group) + len(e.Topic) + len(e.Summary) + len(e.Detail)
}

// chooseChanges selects the metadata changes that fit in the given number of bytes. It prefers changes that triggered
// rebalances, and then newer changes. It returns them oldest first.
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
	list := sorting.Collect(maps.Values(all), func(a, b api.TimelineChange) int {
		return cmp.Or(setOff[b.ChangeID]-setOff[a.ChangeID], older(b, a))
	})
	list = truncateToSize(list, bytes, func(c *api.TimelineChange) int { return changeBytes + len(c.Summary) })
	sorting.Func(list, older)
	return list
}

// truncateToSize returns the prefix of list that ends with the first element at which the total size exceeds the given
// number of bytes. It never returns nil.
func truncateToSize[T any](list []T, bytes int, size func(*T) int) []T {
	n := 0
	for ; n < len(list) && bytes >= 0; n++ {
		bytes -= size(&list[n])
	}
	return append([]T{}, list[:n]...)
}
