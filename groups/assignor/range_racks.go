package assignor

import "slices"

// rangesByRack assigns partitions to members in a matching rack, as far as the quotas allow. Topics with the same
// subscribers and partition count are assigned together, so that they stay co-partitioned.
func (t *table) rangesByRack(topics []ranges) {
	differ := func(r ranges) bool { return t.racksDiffer(r.subscribers, t.racks[r.first:int(r.first)+len(r.row)]) }
	if !slices.ContainsFunc(topics, differ) {
		return
	}
	done := make([]bool, len(topics))
	for i := range topics {
		if done[i] {
			continue
		}
		alike := []*ranges{&topics[i]}
		for j := i + 1; j < len(topics); j++ {
			if len(topics[j].row) == len(topics[i].row) && slices.Equal(topics[j].subscribers, topics[i].subscribers) {
				alike, done[j] = append(alike, &topics[j]), true
			}
		}
		switch {
		case len(alike) > 1 && t.haveRacks(topics[i].subscribers):
			fillTogether(alike)
		case differ(topics[i]):
			topics[i].fill(t.rackMatches)
		}
	}
}

// fillTogether assigns partition N of all the given topics, for each N, to the first subscriber whose rack matches in
// every topic.
func fillTogether(topics []*ranges) {
	for p := range topics[0].row {
		if i := firstMatch(topics, int32(p)); i >= 0 {
			for _, r := range topics {
				r.row[p] = r.subscribers[i]
				r.note(i, 1)
			}
		}
	}
}

// firstMatch returns the index of the first subscriber that can take partition p of every topic, or -1 if there is
// none.
func firstMatch(topics []*ranges, p int32) int {
	for i, m := range topics[0].subscribers {
		if !slices.ContainsFunc(topics, func(r *ranges) bool { return r.room(i) == 0 || !r.rackMatches(m, r.first+p) }) {
			return i
		}
	}
	return -1
}
