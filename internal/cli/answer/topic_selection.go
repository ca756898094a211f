package answer

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/web/api"
)

// lastWriteAge returns the time since a topic's last write in milliseconds: as kraftside saw it or else as the log has it. The age of a
// log without messages is math.MaxInt64.
func lastWriteAge(topic *api.Topic, now time.Time) (age int64, isKnown bool) {
	switch t, newest := topic.Traffic, topic.NewestMessage; {
	case t.IsKnown() && t.LastWriteMaxAgeMs != nil:
		return *t.LastWriteMinAgeMs, true
	case newest == nil:
		return 0, false
	case newest.At == nil:
		return math.MaxInt64, true
	default:
		return max(0, now.UnixMilli()-int64(*newest.At)), true
	}
}

// TopicOrders lists the values of topics --sort.
var TopicOrders = []string{"name", "size", "rate", "last-write"}

// SortTopics puts the largest, the busiest or the longest silent topics first, and those without the value last.
func SortTopics(all []api.Topic, order string, now time.Time) {
	value := func(topic *api.Topic) float64 {
		switch age, isDated := lastWriteAge(topic, now); {
		case order == "size" && topic.Size != nil && topic.Size.Bytes != nil:
			return float64(*topic.Size.Bytes)
		case order == "rate" && topic.Traffic.IsKnown():
			return *topic.Traffic.MessagesPerSecond
		case order == "last-write" && isDated:
			return float64(age)
		}
		return -1
	}
	slices.SortStableFunc(all, func(a, b api.Topic) int { return cmp.Compare(value(&b), value(&a)) })
}

// UnusedTopics keeps the topics that have no group, and no message from the given period. It counts those without a group whose last
// write is unknown.
func UnusedTopics(all []api.Topic, period time.Duration, now time.Time) (unused []api.Topic, undated int) {
	unused = []api.Topic{}
	for i := range all {
		topic := &all[i]
		switch age, isDated := lastWriteAge(topic, now); {
		case len(topic.Groups)+len(topic.OffsetsOnlyGroups) > 0, strings.HasPrefix(topic.Name, "__"):
		case !isDated, mayHaveExpired(topic, period):
			undated++
		case age >= period.Milliseconds():
			unused = append(unused, *topic)
		}
	}
	return unused, undated
}

// mayHaveExpired reports whether a topic is empty, but retention may have deleted messages from the given period.
func mayHaveExpired(topic *api.Topic, period time.Duration) bool {
	newest, seen := topic.NewestMessage, topic.Traffic
	wasSilent := seen.IsKnown() && *seen.LastWriteMinAgeMs >= period.Milliseconds()
	return newest != nil && newest.RetentionMs != nil && *newest.RetentionMs < period.Milliseconds() && !wasSilent
}
