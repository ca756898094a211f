package group

import (
	"fmt"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/stretchr/testify/require"
	"testing"
)

// Backfill and eviction change the rebalances of a group that is otherwise unchanged.
func TestRosterFindsChangedRebalances(t *testing.T) {
	c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	for _, id := range []string{"a", "b", "c"} {
		c.Groups(0, fmt.Sprintf(`3 {"groupId":%q} {"epoch":1}`, id))
	}
	type list = []*rebalance.Rebalance
	of := func(group string) *rebalance.Rebalance { return &rebalance.Rebalance{Group: group} }
	before := list{of("a"), of("b"), of("c")}
	for name, test := range map[string]struct {
		after list
		want  []string
	}{
		"unchanged":     {before, nil},
		"replaced":      {list{before[0], of("b"), before[2]}, []string{"b"}},
		"backfilled":    {list{before[0], of("a"), before[1], before[2], of("c")}, []string{"a", "c"}},
		"evicted":       {list{before[1]}, []string{"a", "c"}},
		"deleted group": {list{before[0], before[1], before[2], of("d")}, nil},
	} {
		last := &roster{entries: make([]rosterEntry, 3), rebalances: before}
		var got []string
		for g := range last.changedGroups(c.View(), test.after) {
			got = append(got, g.ID)
		}
		require.ElementsMatch(t, test.want, got, name)
	}
}
