package web

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

func TestHiddenTopicsMakePredictionIncomplete(t *testing.T) {
	inBubble(func(t *testing.T) {
		var access api.Access
		s := manySidecars(t, 3, func(_ kafka.NodeID, o *Options) { o.AccessLevel = func() *api.Access { return &access } })
		missing := func() []api.Missing {
			return decode[api.Completeness](t, s.sidecars[1].post("/v1/whatif", `[{"kind":"restartBroker","broker":1}]`)).Missing
		}
		require.Equal(t, []api.Missing{}, missing())
		access.Hidden = []string{"topics"}
		require.Len(t, missing(), 1)
		require.Contains(t, missing()[0].Error, "ACLs may hide topics that the plan affects")
	})(t)
}

func TestDeletedTopicListsTheStoppedGroupsOfAllSidecars(t *testing.T) {
	inBubble(func(t *testing.T) {
		s := manySidecars(t, 3, nil)
		s.each(func(c *sidecar) { c.server.o.Commits = c.AppendOffsets })
		s.metadata(`TopicRecord {"name":"orders","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
		var want []api.UnconsumedMessages
		ids := []string{"a", "b", "c"} // one for each sidecar
		for _, id := range ids {
			s.groups(groups.PartitionFor(id, 3), fmt.Sprintf(`1 {"group":%q,"topic":"orders","partition":0} {"offset":5}`, id))
			want = append(want, api.UnconsumedMessages{Group: id, Problem: "consumer lag is not measured"})
		}
		deleted := func() []api.DeletedTopic {
			return decode[api.Whatif[api.Prediction]](t, s.sidecars[1].post("/v1/whatif", `[{"kind":"deleteTopic","topic":"orders"}]`)).DeletedTopics
		}
		require.Equal(t, []api.DeletedTopic{{Topic: "orders", Groups: want}}, deleted())
		require.Equal(t, ids, decode[api.OneTopic](t, s.sidecars[1].get("/v1/topics/orders")).OffsetsOnlyGroups)
	})(t)
}
