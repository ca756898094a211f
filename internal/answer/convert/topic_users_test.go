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
		require.Equal(t, api.Subscriptions{"orders": {"moved", "stopped"}, "grown": {"partial"}}, users.OffsetsOnly("e", "z"))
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
