package convert

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/test/harness/lagtest"
	"github.com/kraftside/kraftside/web/api"
)

func TestUnconsumedMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		w.Topic("orders", 0).Write(100)
		w.Topic("other", 0)
		w.Reader("running", "orders", 1000)
		w.Reader("stopped", "orders", 0).Leave()
		w.Reader("mirrored", "orders", 0).GoTo(5000)
		moved := w.Reader("moved", "orders", 0)
		moved.GoTo(60)
		moved.Leave()
		w.Reader("moved", "other", 0)
		w.Topic("denied", 1).Denied = []kmsg.Key{kmsg.ListOffsets}
		w.Reader("blind", "denied", 0).Leave()
		w.Topic("grown", 0).Write(7)
		w.Reader("partial", "grown", 0).Leave()
		w.Metadata(`PartitionRecord {"topicId":"$13","partitionId":1,"replicas":[1],"isr":[1],"leader":-1}`)
		w.Topic("recreated", 0).Write(5)
		w.Reader("former", "recreated", 0).Leave()
		w.Topic("recreated", 0)
		w.Run(time.Minute)

		users := NewTopicUsers(w.View(), w.AppendOffsets, w.Tracker)
		_, offsetsOnly := users.InRange("e", "z", nil)
		require.Equal(t, api.Subscriptions{"orders": {"moved", "stopped"}, "grown": {"partial"}}, offsetsOnly)
		require.Zero(t, users.lag, "reading every group's lag would triple the time of /v1/topics")
		deleting := func(topic string) []api.UnconsumedMessages {
			return users.Deleting([]whatif.Change{{Kind: whatif.DeleteTopic, Topic: topic}})[0].Groups
		}
		require.Equal(t, []api.UnconsumedMessages{
			{Group: "stopped", Messages: new(int64(100))},
			{Group: "moved", Messages: new(int64(40))},
			{Group: "mirrored", Subscribes: true, Problem: wording.PlanOffsetOutOfRange},
			{Group: "running", Subscribes: true, Messages: new(int64(0))},
		}, deleting("orders"))
		require.Equal(t, []api.UnconsumedMessages{
			{Group: "partial", Messages: new(int64(7)), Problem: "the group has no committed offset in 1 partition"},
		}, deleting("grown"))
		require.Empty(t, deleting("recreated"))
		blind := deleting("denied")[0]
		require.Nil(t, blind.Messages)
		require.NotEmpty(t, blind.Problem)
	})
}

// An index gives the same result as a scan, even after groups have been added or have changed their subscriptions.
func TestTopicIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := lagtest.New(t, nil)
		topics := []string{"a", "b", "c"}
		for _, name := range topics {
			w.Topic(name, 0).Write(10)
			w.Reader("running-"+name, name, 0)
			w.Reader("stopped-"+name, name, 0).Leave()
		}
		leaving := w.Reader("leaving", "b", 0)
		w.Run(time.Minute)
		index := NewTopicUsers(w.View(), w.AppendOffsets, w.Tracker).Index()
		leaving.Leave()
		w.Reader("new", "c", 0)
		w.Reader("stopped-a", "c", 0)
		w.Run(time.Minute)

		users := NewTopicUsers(w.View(), w.AppendOffsets, w.Tracker)
		for i, first := range topics {
			for _, last := range topics[i:] {
				wantSubscribed, wantOffsetsOnly := users.InRange(first, last, nil)
				subscribed, offsetsOnly := users.InRange(first, last, index)
				require.Len(t, offsetsOnly, int(last[0]-first[0])+1)
				require.Equal(t, wantSubscribed, subscribed)
				require.Equal(t, wantOffsetsOnly, offsetsOnly)
			}
		}
	})
}
