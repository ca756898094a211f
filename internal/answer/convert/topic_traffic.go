package convert

import (
	"cmp"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// TopicTraffic returns what a running process has learned about a topic's traffic. now is in Unix milliseconds.
func TopicTraffic(v *pipeline.View, topic string, now int64) *api.TopicTraffic {
	s := v.Traffic.Of(topic)
	switch {
	case s.Problem(now) != "":
		return &api.TopicTraffic{Problem: string(s.Problem(now))}
	case s.Rate < 0:
		return &api.TopicTraffic{Problem: "kraftside has read its high watermarks only once"}
	case s.WrittenAt == 0:
		return &api.TopicTraffic{MessagesPerSecond: &s.Rate, LastWriteMinAgeMs: new(s.Silence())}
	}
	if s.CutUntil != 0 { // the writes have stopped, but the rate still covers the minutes before
		s.Rate = 0
	}
	return &api.TopicTraffic{
		MessagesPerSecond: &s.Rate, LastWriteMinAgeMs: new(s.ReadAt - s.WrittenAt), LastWriteMaxAgeMs: new(max(now, s.ReadAt) - s.WrittenAfter),
	}
}

// TopicSize returns the size of a topic, once the sizes from all leaders have been added.
func TopicSize(s api.LeaderSizes, topic image.Topic) *api.TopicSize {
	sum := s[topic.Name()]
	problem := cmp.Or(sum.Problem, "some partitions have no leader, or their size was not reported")
	switch {
	case sum.Partitions == topic.NumPartitions():
		return &api.TopicSize{Bytes: &sum.Bytes}
	case sum.Partitions > topic.NumPartitions():
		return &api.TopicSize{Problem: "a partition's leader has just changed"}
	case sum.Bytes == 0:
		return &api.TopicSize{Problem: problem}
	}
	return &api.TopicSize{Bytes: &sum.Bytes, IsBound: true, Problem: problem}
}

// NewestMessage returns nil unless all of a topic's partitions were dated.
func NewestMessage(configs brokerconfig.Configs, s api.LeaderSizes, topic image.Topic) *api.NewestMessage {
	sum := s[topic.Name()]
	switch {
	case sum.DatedPartitions != topic.NumPartitions():
		return nil
	case sum.Newest > 0:
		return &api.NewestMessage{At: new(api.Time(sum.Newest))}
	}
	if retention := safety.RetentionOf(configs, topic).Ms; retention >= 0 {
		return &api.NewestMessage{RetentionMs: &retention}
	}
	return new(api.NewestMessage)
}
