package lag_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
)

// join adds a member that subscribes to topics and owns partition 0 of each. Topic IDs start at $10.
func (w world) join(member, topics, assigned string) {
	key := fmt.Sprintf(`{"groupId":"g","memberId":%q}`, member)
	w.Groups(0, `5 `+key+` {"subscribedTopicNames":[`+topics+`]}`, `8 `+key+` {"assignedPartitions":[`+assigned+`]}`)
}

const ownsOrders = `{"topicId":"$10","partitions":[0]}`

func TestOwnerChangeWithoutACommit(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		orders := w.Topic("orders", 0)
		orders.Write(5)
		w.join("a", `"orders"`, ownsOrders) // without an epoch bump, so that the start of the group is not known
		w.Run(time.Minute)
		want := lag.Uncommitted{Topic: "orders", At: time.Now().UnixMilli(), Messages: 5}
		want.FilledAt = want.At - 56_000 // the second round
		require.Equal(t, []lag.Uncommitted{want}, w.Tracker.Uncommitted("g"), "the member may have started at the end")
		require.Nil(t, w.Tracker.Group("g"))

		orders.Write(2)
		w.Run(time.Minute)
		require.InDelta(t, time.Now().UnixMilli()-60_000, w.Tracker.Uncommitted("g")[0].DeliveredAt, 4000)

		w.Groups(0, `8 {"groupId":"g","memberId":"a"} null`, `5 {"groupId":"g","memberId":"a"} null`)
		w.Run(time.Minute)
		w.join("b", `"orders"`, ownsOrders)
		w.Run(4 * time.Second)
		w.Groups(0, `1 {"group":"g","topic":"orders","partition":0} {"offset":7}`)
		w.Run(time.Minute)
		got := w.Tracker.Uncommitted("g")[0]
		require.True(t, got.Committed)
		require.Equal(t, lag.Reset{Count: 1, At: got.Reset.At, Messages: 7}, got.Reset)

		w.Run(time.Hour)
		require.Empty(t, w.Tracker.Uncommitted("g"))
	})
}

func TestFirstOwnerOfANewPartition(t *testing.T) {
	for written, resets := range map[int]int{0: 0, 3: 1} {
		simulate(t, func(t *testing.T, w world) {
			w.Topic("orders", 1)
			w.join("a", `"orders","returns"`, ownsOrders)
			w.Groups(0, `1 {"group":"g","topic":"orders","partition":0} {"offset":0}`)
			w.Run(time.Minute)
			require.Empty(t, w.Tracker.Uncommitted("g"))
			w.Topic("returns", 0).Write(written)
			w.Run(time.Minute)
			w.join("a", `"orders","returns"`, ownsOrders+`,{"topicId":"$11","partitions":[0]}`)
			w.Run(10 * time.Second)
			got := w.Tracker.Uncommitted("g")[0].Reset
			require.Equal(t, resets, got.Count)
			require.Equal(t, resets > 0, got.First)
		})
	}
}

func TestNewGroupMayHaveStartedAtTheEnd(t *testing.T) {
	for firstCommit, resets := range map[int]int{40: 0, 100: 1} {
		simulate(t, func(t *testing.T, w world) {
			w.Topic("orders", 0).Write(100)
			w.Groups(0, `3 {"groupId":"g"} {"epoch":1}`, `5 {"groupId":"g","memberId":"a"} {"subscribedTopicNames":["orders"]}`,
				`8 {"groupId":"g","memberId":"a"} {"assignedPartitions":[`+ownsOrders+`]}`)
			w.Run(6 * time.Second)
			w.Groups(0, fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d}`, firstCommit))
			w.Run(time.Minute)
			require.Len(t, w.Tracker.Uncommitted("g"), resets)
		})
	}
}

func TestOnePartitionShowsWhereItsOwnerStarted(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 0).Write(5)
		w.Topic("returns", 0).Write(100)
		w.Topic("refunds", 0).Write(5)
		w.Groups(0, `3 {"groupId":"g"} {"epoch":1}`)
		w.join("a", `"orders","returns"`, ownsOrders+`,{"topicId":"$11","partitions":[0]}`)
		w.join("b", `"refunds"`, `{"topicId":"$12","partitions":[0]}`)
		w.Run(6 * time.Second)
		for topic, offset := range map[string]int{"orders": 5, "returns": 40, "refunds": 5} {
			w.Groups(0, fmt.Sprintf(`1 {"group":"g","topic":%q,"partition":0} {"offset":%d}`, topic, offset))
		}
		w.Run(time.Minute)
		got := w.Tracker.Uncommitted("g")
		require.Len(t, got, 1)
		require.Equal(t, "refunds", got[0].Topic, "member b may have started at the end")
	})
}

func TestUncommittedAfterTheTopicIsRecreated(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 0).Write(5)
		w.join("a", `"orders"`, ownsOrders)
		w.Run(time.Minute)
		w.Topic("orders", 0).Write(3)
		w.Run(time.Minute)
		got := w.Tracker.Uncommitted("g")
		require.Len(t, got, 1)
		require.EqualValues(t, 3, got[0].Messages)
	})
}

func TestOmitted(t *testing.T) {
	r := newHandoff(t, 10)
	r.read(3, 100)
	r.Metadata(`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
	omitted := func() int {
		r.tracker.Round(t.Context())
		g, _ := r.View().Group("g")
		return r.tracker.Group("g").Omitted(r.View().Image.Topics(), g.Group)
	}
	require.Zero(t, omitted(), "Uncommitted covers a group with members")
	r.Groups(0, `2 {"group":"g"} {"protocolType":"consumer","generation":2}`)
	require.Equal(t, 1, omitted())
}

func TestUnownedPartitionWaitsWithAllItsMessages(t *testing.T) {
	simulate(t, func(t *testing.T, w world) {
		w.Topic("orders", 1)
		returns := w.Topic("returns", 0)
		w.join("a", `"orders","returns"`, ownsOrders)
		w.Groups(0, `1 {"group":"g","topic":"orders","partition":0} {"offset":0}`)
		w.Run(time.Minute)
		unassigned := func() map[string][]int32 { return map[string][]int32{"returns": {0}} }
		require.Empty(t, w.Tracker.Unowned("g", unassigned), "the partition is empty")

		returns.Write(140)
		w.Run(time.Minute)
		got := w.Tracker.Unowned("g", unassigned)
		require.Len(t, got, 1)
		require.Equal(t, []any{lag.Stalled, int64(140), int64(-1)}, []any{got[0].State, got[0].Messages, got[0].Committed})
		require.InDelta(t, 60_000, got[0].Age.Likely, 4000)
		require.Empty(t, w.Tracker.Unowned("g", func() map[string][]int32 { return nil }), "an owner may have started at the end")
	})
}
