package api

import (
	"cmp"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/pipeline"
)

// TopicTraffic describes the writes to a topic, as its high watermarks show them. Transaction markers count as messages.
type TopicTraffic struct {
	// MessagesPerSecond is the write rate in the last few minutes or in the sample, or null if it is unknown.
	MessagesPerSecond *float64 `json:"messagesPerSecond"`
	// SampleMs is the length of the sample that a one-shot query has taken. It is absent otherwise.
	SampleMs int64 `json:"sampleMs,omitempty"`
	// LastWriteMinAgeMs is the lower bound of the time since the last write, as of the last reading, or null if it is unknown.
	LastWriteMinAgeMs *int64 `json:"lastWriteMinAgeMs"`
	// LastWriteMaxAgeMs is the upper bound of that time, or null if no write has been seen.
	LastWriteMaxAgeMs *int64 `json:"lastWriteMaxAgeMs"`
	// Problem says why the traffic is unknown, if it is. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// NewTopicTraffic returns what a running process has learned about a topic's traffic. now is in Unix milliseconds.
func NewTopicTraffic(v *pipeline.View, topic string, now int64) *TopicTraffic {
	s := v.Traffic.Of(topic)
	switch {
	case s.Problem(now) != "":
		return &TopicTraffic{Problem: string(s.Problem(now))}
	case s.Rate < 0:
		return &TopicTraffic{Problem: "kraftside has read its high watermarks only once"}
	case s.WrittenAt == 0:
		return &TopicTraffic{MessagesPerSecond: &s.Rate, LastWriteMinAgeMs: new(s.Silence())}
	}
	if s.CutUntil != 0 { // the writes have stopped, but the rate still covers the minutes before
		s.Rate = 0
	}
	return &TopicTraffic{
		MessagesPerSecond: &s.Rate, LastWriteMinAgeMs: new(s.ReadAt - s.WrittenAt), LastWriteMaxAgeMs: new(max(now, s.ReadAt) - s.WrittenAfter),
	}
}

func (t *TopicTraffic) isKnown() bool {
	return t != nil && t.MessagesPerSecond != nil && t.LastWriteMinAgeMs != nil
}

// DescribeLastWrite returns a phrase such as "within 20 s", "about 5 min ago", "none in 3 h" or "unknown". Its wording may change.
// t may be nil.
func (t *TopicTraffic) DescribeLastWrite() string {
	const recent, precision = 30_000, 60_000
	if !t.isKnown() {
		return "unknown"
	}
	least := *t.LastWriteMinAgeMs
	if t.LastWriteMaxAgeMs == nil {
		return "none in " + humanize.Seconds(least)
	}
	switch most := *t.LastWriteMaxAgeMs; {
	case least < recent:
		return "within " + humanize.Seconds((most+999)/1000*1000)
	case most-least <= max(precision, least/4):
		return "about " + humanize.Seconds(least) + " ago"
	}
	return "at least " + humanize.Seconds(least) + " ago"
}

// describe returns a sentence about a topic that has just been named. t is nil for an older instance.
func (t *TopicTraffic) describe() string {
	const unknown = "Whether it receives messages is not known"
	switch {
	case t == nil:
		return unknown + "."
	case !t.isKnown():
		return unknown + ": " + humanize.Escape(t.Problem) + "."
	case t.SampleMs > 0 && t.LastWriteMaxAgeMs == nil:
		return "It received no message in a sample of " + humanize.Seconds(t.SampleMs) + ". Only a running kraftside learns what is usual."
	case t.SampleMs > 0:
		return "It received " + wording.MessageRate(*t.MessagesPerSecond) + " in a sample of " + humanize.Seconds(t.SampleMs) + "."
	case t.LastWriteMaxAgeMs == nil:
		return "It has received no message for at least " + humanize.Seconds(*t.LastWriteMinAgeMs) + "."
	case *t.MessagesPerSecond == 0:
		return "Its last write was " + t.DescribeLastWrite() + "."
	}
	return "It has been receiving " + wording.MessageRate(*t.MessagesPerSecond) + ", and its last write was " + t.DescribeLastWrite() + "."
}

// TopicSize is the size of a topic's logs on the partition leaders, without other replicas and remote segments. It is up to a minute old.
type TopicSize struct {
	// Bytes is the size, or null if it is unknown.
	Bytes *int64 `json:"bytes"`
	// IsBound is true if some partitions were not measured, so the topic is at least this large.
	IsBound bool `json:"isBound,omitempty"`
	// Problem says why the size is unknown or a bound. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// LeaderSize is the part of a topic's size that some of its leaders have reported.
type LeaderSize struct {
	// Bytes is the total size of the measured partitions.
	Bytes int64 `json:"bytes"`
	// Partitions is the number of measured partitions.
	Partitions int `json:"partitions"`
	// Problem says why other partitions were not measured, if that is known. Its wording may change.
	Problem string `json:"problem,omitempty"`
}

// LeaderSizes maps topic names to their measured sizes.
type LeaderSizes map[string]LeaderSize

// Add merges in the sizes from other leaders.
func (s LeaderSizes) Add(others LeaderSizes) {
	for topic, other := range others {
		own := s[topic]
		s[topic] = LeaderSize{own.Bytes + other.Bytes, own.Partitions + other.Partitions, cmp.Or(own.Problem, other.Problem)}
	}
}

// Of returns the size of a topic, once the sizes from all leaders have been added.
func (s LeaderSizes) Of(topic image.Topic) *TopicSize {
	sum := s[topic.Name()]
	problem := cmp.Or(sum.Problem, "some partitions have no leader, or their size was not reported")
	switch {
	case sum.Partitions == topic.NumPartitions():
		return &TopicSize{Bytes: &sum.Bytes}
	case sum.Partitions > topic.NumPartitions():
		return &TopicSize{Problem: "a partition's leader has just changed"}
	case sum.Bytes == 0:
		return &TopicSize{Problem: problem}
	}
	return &TopicSize{Bytes: &sum.Bytes, IsBound: true, Problem: problem}
}
