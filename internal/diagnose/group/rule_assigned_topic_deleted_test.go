package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"testing"
)

func TestAssignedTopicDeleted(t *testing.T) {
	testRule(t, "assignedTopicDeleted", cases{
		"deleted topic is still assigned": {func(d *diagnosis) {
			d.Hash = &groups.StoredHash{Timestamp: now - hour}
			d.Members[0].Assigned = append(d.Members[0].Assigned, groups.TopicPartitions{TopicID: webtest.TopicID(7), Partitions: []int32{0}})
		}, []string{"warning assignedTopicDeleted"}},
		"topic re-created under a classic group": {func(d *diagnosis) {
			d.event(groups.OffsetsRemoved, minute, 1, true)
			d.offsets, d.lag, d.events[0].Epoch = nil, nil, 1
		}, []string{"warning assignedTopicDeleted"}},
		"a poll misses the offsets": {func(d *diagnosis) {
			d.event(groups.OffsetsRemoved, minute, 1, true)
			d.offsets, d.lag, d.events[0].Epoch, d.Polled = nil, nil, 1, true
			d.surroundings.wasDeleted = func(*groups.OffsetEvent) bool { return false }
		}, []string{"info neverCommitted"}},
	},
		describeAssignedTopicDeleted("g", sampleMembers[:1]),
		describeTopicRecreated("g", "orders"),
	)
}
