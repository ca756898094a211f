package web

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

func TestSizesComeFromAllSidecars(t *testing.T) {
	s := manySidecars(t, 2, func(id kafka.NodeID, o *Options) {
		o.TopicSizes = func(_ context.Context, _ *pipeline.View, topics []image.Topic) api.LeaderSizes {
			require.Len(t, topics, 1, "only the requested topics are measured")
			return api.LeaderSizes{topics[0].Name(): {Bytes: 100 * int64(id), Partitions: 1}}
		}
	})
	for _, one := range s.sidecars {
		one.Metadata(`TopicRecord {"name":"wide","topicId":"$77"}`,
			`PartitionRecord {"topicId":"$77","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
			`PartitionRecord {"topicId":"$77","partitionId":1,"replicas":[2],"isr":[2],"leader":2}`)
	}
	size := func(query string) *api.TopicSize {
		return decode[api.TopicList[api.Topic]](t, s.sidecars[1].get("/v1/topics?match=wide"+query)).Topics[0].Size
	}
	require.Nil(t, size(""))
	require.Equal(t, &api.TopicSize{Bytes: new(int64(300))}, size("&measure=true"))

	s.sidecars[2].server.o.TopicSizes = nil
	partial := size("&measure=true")
	require.True(t, partial.IsBound)
	require.EqualValues(t, 100, *partial.Bytes)
}

func TestGroupsOfTopic(t *testing.T) {
	s := manySidecars(t, 2, func(kafka.NodeID, *Options) {})
	var want []string
	for i := range 20 {
		id, topic := fmt.Sprintf("g%02d", i), "other"
		if i%10 == 7 || i%10 == 8 { // some on each sidecar
			topic, want = "orders", append(want, id)
		}
		partition, _ := s.sidecars[1].View().PartitionOf(id)
		s.groups(partition, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m"} {"subscribedTopicNames":[%q]}`, id, topic))
	}
	for _, list := range []string{"/v1/groups", "/v1/summaries"} {
		got, incomplete := selected(t, s, list+"?topic=orders")
		require.Equal(t, want, got, list)
		require.False(t, incomplete, list)
	}
}
