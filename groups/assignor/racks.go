package assignor

import "slices"

// loadRacks loads the racks of all partitions if the assignment is rack-aware. That is the case only in classic groups
// whose members have client.rack set; the server-side assignors ignore racks. It returns false if racks are needed but
// unavailable.
func (a *Assignor) loadRacks(protocol string) (known bool) {
	t := &a.table
	allMembers := upTo(len(t.members))
	if !t.byName || protocol == "roundrobin" || !t.haveRacks(allMembers) {
		return true
	}
	if a.Racks == nil {
		return false
	}
	t.racks = make([][]string, 0, len(t.owner))
	for i := range t.topics {
		t.racks = append(t.racks, a.racksOf(t.topics[i].name, t.topics[i].partitions)...)
	}
	if protocol != "range" && !t.racksDiffer(allMembers, t.racks) {
		t.racks = nil
	}
	return true
}

func (t *table) haveRacks(members []int32) bool {
	return slices.ContainsFunc(members, func(m int32) bool { return t.members[m].RackID != "" })
}

// racksOf returns the sorted, distinct racks of each partition of a topic. Results are cached per topic.
func (a *Assignor) racksOf(topic string, partitions int32) [][]string {
	racks, known := a.racks[topic]
	if !known {
		for p := range partitions {
			of := slices.Sorted(slices.Values(a.Racks(topic, p)))
			racks = append(racks, slices.DeleteFunc(slices.Compact(of), func(rack string) bool { return rack == "" }))
		}
		a.racks[topic] = racks
	}
	return racks
}

// rackMatches reports whether rack awareness allows the partition with the given index to be assigned to member m.
func (t *table) rackMatches(m, index int32) bool {
	return t.racks == nil || t.members[m].RackID == "" || slices.Contains(t.racks[index], t.members[m].RackID)
}

// racksDiffer reports whether racks can affect the assignment (AbstractPartitionAssignor.useRackAwareAssignment). They
// can if some member is in a rack that has replicas, and some partition does not have a replica in every rack.
func (t *table) racksDiffer(members []int32, racks [][]string) bool {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(racks...))))
	return slices.ContainsFunc(members, func(m int32) bool { return slices.Contains(all, t.members[m].RackID) }) &&
		slices.ContainsFunc(racks, func(of []string) bool { return !slices.Equal(of, all) })
}

// revokeRackMismatches unassigns every partition that has no replica in its owner's rack, and reports whether there
// were any.
func (t *table) revokeRackMismatches() (some bool) {
	for at, m := range t.owner {
		if m != noMember && !t.rackMatches(m, int32(at)) {
			t.owner[at], some = noMember, true
		}
	}
	return some
}
