package convert

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/web/api"
)

// With cooperative rebalancing, a moving partition has no owner for one generation. It must not be reported as
// unconsumed.
func TestUnreadWhileHandedOver(t *testing.T) {
	d := delta.New(image.Empty())
	id := kafka.NewUUID(1, 1)
	require.NoError(t, d.Replay(&record.TopicRecord{Name: "first", TopicID: id}))
	for p := range int32(5) {
		require.NoError(t, d.Replay(&record.PartitionRecord{TopicID: id, PartitionID: p, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1}))
	}
	before := []groups.TopicPartitions{{Topic: "first", Partitions: []int32{0, 1, 2, 3}}}
	g := &groups.Group{
		Type: groups.Classic, Classic: &groups.ClassicGroup{ProtocolType: "consumer"}, SubscribedTopics: []string{"first"},
		Members: []*groups.Member{{ID: "one", Classic: &groups.ClassicMember{Owned: before}}, {ID: "two"}},
	}
	out := &api.Group{Members: []api.Member{{Assigned: api.Assignment{"first": {0, 1}}}, {}}}
	names{topics: d.Apply(image.Provenance{Offset: 1}).Topics()}.unread(out, g)
	require.Equal(t, api.Assignment{"first": {4}}, out.Unread)
}
