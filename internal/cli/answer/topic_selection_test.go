package answer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/web/api"
)

func TestTopicSelection(t *testing.T) {
	now := time.UnixMilli(1 << 40)
	written := func(ago time.Duration) *api.NewestMessage {
		return &api.NewestMessage{At: new(api.Time(now.Add(-ago).UnixMilli()))}
	}
	all := []api.Topic{
		{Name: "busy", NewestMessage: written(time.Minute), Size: &api.TopicSize{Bytes: new(int64(5))}},
		{Name: "consumed", NewestMessage: written(90 * time.Hour), OffsetsOnlyGroups: []string{"job"}},
		{Name: "empty", NewestMessage: new(api.NewestMessage)},
		{Name: "old", NewestMessage: written(50 * time.Hour), Size: &api.TopicSize{Bytes: new(int64(9))}},
		{Name: "undated"},
	}
	namesOf := func(topics []api.Topic) (names []string) {
		for _, topic := range topics {
			names = append(names, topic.Name)
		}
		return names
	}
	expired := api.Topic{Name: "expired", NewestMessage: &api.NewestMessage{RetentionMs: new(int64(3_600_000))}}
	unused, undated := UnusedTopics(append(all, expired), 24*time.Hour, now)
	assert.Equal(t, []string{"empty", "old"}, namesOf(unused))
	assert.Equal(t, 2, undated)
	SortTopics(all, "size", now)
	assert.Equal(t, []string{"old", "busy", "consumed", "empty", "undated"}, namesOf(all))
	SortTopics(all, "last-write", now)
	assert.Equal(t, []string{"empty", "consumed", "old", "busy", "undated"}, namesOf(all))
}
