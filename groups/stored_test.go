package groups

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/test/harness/fields"
)

// notKept lists the record fields that a shard does not retain.
var notKept = []string{
	".UnknownTags",
	".Form40",                                 // describes the encoding, not the contents
	"CurrentMemberAssignmentValue.State",      // an enum with only a few valid codes
	".PartitionMetadata",                      // rack metadata from Kafka 4.0
	"ShareGroupPartitionMetadataValue.Topics", // Kafka 4.0 data that later releases do not need
	".ExpireTimestamp", ".SupportedProtocols", ".SourceTopicRegex", ".CopartitionGroups",
	// Epochs matter only for active tasks.
	".StandbyTasks.AssignmentEpochs", ".StandbyTasksPendingRevocation.AssignmentEpochs",
	".WarmupTasks.AssignmentEpochs", ".WarmupTasksPendingRevocation.AssignmentEpochs",
}

// memberOf maps each target assignment record to the record that creates the member, without which the target
// assignment is not visible.
var memberOf = map[record.Type]record.Type{
	record.TypeConsumerGroupTargetAssignmentMember: record.TypeConsumerGroupMemberMetadata,
	record.TypeShareGroupTargetAssignmentMember:    record.TypeShareGroupMemberMetadata,
	record.TypeStreamsGroupTargetAssignmentMember:  record.TypeStreamsGroupMemberMetadata,
}

// Every record field that is not in notKept must affect both Equal and String, and must survive a restore from the
// rows.
func TestStoredFields(t *testing.T) {
	for number, make := range recordtest.New {
		play := func(r *replica, number record.Type, v record.Value) {
			key, _ := recordtest.New[number]()
			fields.Fill(key, "")
			out := r.Replay(&Record{Offset: 7, Timestamp: 8, ProducerID: -1, Key: recordtest.Key(t, key), Value: recordtest.Value(t, v, number.HighestVersion())})
			require.Nil(t, out.Anomaly, "%v", out.Anomaly)
			r.mirror.apply(out.Effects)
		}
		group := func(v *record.Value) *replica {
			r := newReplica(Options{})
			if member, needed := memberOf[number]; needed {
				_, first := recordtest.New[member]()
				play(r, member, first)
			}
			play(r, number, *v)
			r.requireRestorable(t)
			return r
		}
		empty := func() *record.Value { _, v := make(); return &v }
		assert.Empty(t, fields.Forgotten(empty, func(full, other *record.Value) bool {
			return group(full).Equal(group(other).Shard)
		}, notKept...), "fields that Shard.Equal ignores")
		assert.Empty(t, fields.Forgotten(empty, func(full, other *record.Value) bool {
			return group(full).String() == group(other).String()
		}, notKept...), "fields that Shard.String omits")
	}
}
