package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/whatif"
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

func TestLaterPagesReuseThePlanUntilItsInputsChange(t *testing.T) {
	inBubble(func(t *testing.T) {
		s := manySidecars(t, 1, nil)
		s.metadata(`UnfenceBrokerRecord {"id":1,"epoch":1}`, `TopicRecord {"name":"orders","topicId":"$1"}`,
			`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
		for _, id := range []string{"a", "b", "c"} {
			s.groups(0, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m"} {"subscribedTopicNames":["orders"]}`, id),
				fmt.Sprintf(`3 {"groupId":%q} {"epoch":1,"metadataHash":"$hash orders"}`, id))
		}
		const grow, remove = `[{"kind":"addPartitions","topic":"orders","partitions":5}]`, `[{"kind":"deleteTopic","topic":"orders"}]`
		secondPage := func(plan string) api.Whatif[api.Prediction] {
			return decode[api.Whatif[api.Prediction]](t, s.sidecars[1].post("/v1/whatif?limit=1&after="+newToken("a"), plan))
		}
		simulations := &s.sidecars[1].server.simulations
		keptPlan := func() *whatif.Plan { return simulations.kept.Load().plan }

		want := secondPage(grow)
		require.Len(t, want.Groups, 1)
		kept := keptPlan()
		require.Equal(t, want, secondPage(grow))
		s.metadata(`NoOpRecord {}`)
		secondPage(grow)
		require.Same(t, kept, keptPlan())

		s.metadata(`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
		secondPage(grow)
		require.NotSame(t, kept, keptPlan())
		kept = keptPlan()
		secondPage(remove)
		require.NotSame(t, kept, keptPlan())

		time.Sleep(carryTime + time.Second)
		require.Nil(t, simulations.kept.Load())
	})(t)
}
