package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file checks that a shorter retention, or another cleanup.policy, destroys no message that someone may need.

const (
	// routinePause is the default max.poll.interval.ms, for which a rebalance can pause any group.
	routinePause = 5 * 60_000
	// repairTime is how long a group that is not advancing must be able to wait. The finding messagesAtRisk has the same horizon.
	repairTime = 24 * 3_600_000
)

// IsNearRetention reports whether a pause leaves too little of a retention period, both in milliseconds.
func IsNearRetention(pause, retention int64) bool { return retention >= 0 && pause >= retention/2 }

// loss is the result for one group in one topic, with the most messages that it can lose, or nil if that is unknown.
type loss struct {
	check
	most *int64
}

func (f *Facts) retention() (all []loss) {
	byTopic := make(map[string][]*api.Backlog)
	for i := range f.Backlogs {
		if b := &f.Backlogs[i]; b.Reset == nil {
			byTopic[b.Topic] = append(byTopic[b.Topic], b)
		}
	}
	for _, s := range f.Shortenings {
		for _, b := range byTopic[s.Topic] {
			if found, isAtRisk := backlogAtRisk(s, b, f.Sizes[s.Topic].Bytes); isAtRisk {
				all = append(all, loss{found, exactly(b)})
			}
		}
		for _, found := range otherUsers(s, len(byTopic[s.Topic]) > 0) {
			all = append(all, loss{found, new(int64)})
		}
	}
	if len(f.Shortenings) > 0 {
		all = append(all, loss{safe(messages, "the groups consume their messages well within the new limits"), new(int64)})
	}
	return all
}

// exactly returns a group's unconsumed messages, or nil if it may have more than were counted.
func exactly(b *api.Backlog) *int64 {
	if b.Problem != "" {
		return nil
	}
	return b.Messages
}

// backlogAtRisk judges one group. topicBytes is the size of the topic on its leaders, or 0 if it is unknown.
func backlogAtRisk(s whatif.Shortening, b *api.Backlog, topicBytes int64) (_ check, isAtRisk bool) {
	group, topic := "group "+humanize.Name(b.Group), "topic "+humanize.Name(s.Topic)
	const catchUp = "first let the group catch up, or choose a higher limit"
	if b.Messages == nil {
		return unknown(messages, fmt.Sprintf("the lag of %s in %s is not known: %s", group, topic, humanize.Escape(b.Problem)), ""), true
	}
	waiting := fmt.Sprintf("up to %s of %s in %s", humanize.Count(*b.Messages, "unconsumed message"), group, topic)
	if b.Problem != "" {
		waiting = "unconsumed messages of " + group + " in " + topic
	}
	// capacity is the number of messages of average size that retention.bytes leaves a partition.
	capacity, isSized := 0.0, topicBytes > 0 && b.LogMessages > 0 && !s.IsTiered
	if isSized {
		capacity = float64(s.Bytes) * float64(b.LogMessages) / float64(topicBytes)
	}
	pause := max(b.PauseMs, routinePause)
	// Only the topic's size is known, and one partition may have nearly all of it.
	mostBytesAfter := func(ms int64) float64 { return (b.LagShare + b.WriteShare*float64(ms)/1000) * float64(topicBytes) }
	byTime, bySize := "a retention of "+humanize.Millis(s.Ms), "a retention of "+humanize.Size(s.Bytes)+" per partition"
	switch hasBacklog := *b.Messages > 0; {
	case s.Ms >= 0 && hasBacklog && b.AgeMs >= s.Ms:
		return unsafe(messages, byTime+" deletes "+waiting+". The oldest is "+humanize.Seconds(b.AgeMs)+" old", catchUp), true
	case s.Bytes >= 0 && isSized && float64(b.MostMessages) > capacity:
		return unsafe(messages, bySize+" deletes "+waiting, catchUp), true
	case s.Compacts && hasBacklog && !b.IsAdvancing:
		return unsafe(messages, "compaction keeps only the last message of each key, and so deletes "+waiting, "first let the group catch up"), true
	case b.Problem != "":
		return partlyKnownLag(group, topic, b.Problem), true
	case s.Compacts && hasBacklog:
		return unknown(messages, "compaction may delete "+waiting, "confirm that the group needs only the last message of each key"), true
	case s.Ms >= 0 && b.MaxAgeMs < 0:
		return unknown(messages, byTime+" may delete "+waiting+", whose age is not known", catchUp), true
	case s.Bytes >= 0 && !isSized:
		return unknown(messages, "the size of the messages in "+topic+" is not known, so "+bySize+" may not hold the lag of "+group, ""), true
	case s.Ms >= 0 && !b.IsAdvancing && s.Ms-b.MaxAgeMs < repairTime:
		return unknown(messages, fmt.Sprintf("%s is not keeping up with %s. With %s, it can lose messages in %s",
			group, topic, byTime, humanize.Seconds(max(0, s.Ms-b.MaxAgeMs))), catchUp), true
	case s.Bytes >= 0 && !b.IsAdvancing && mostBytesAfter(repairTime) >= float64(s.Bytes):
		return unknown(messages, fmt.Sprintf("%s is not keeping up with %s. With %s, it can lose messages within a day", group, topic, bySize), catchUp), true
	case IsNearRetention(max(pause, b.MaxAgeMs), s.Ms):
		return unknown(messages, fmt.Sprintf("messages in %s can wait %s for %s, which is too close to %s",
			topic, humanize.Seconds(max(pause, b.MaxAgeMs)), group, byTime), "choose a longer retention"), true
	case s.Bytes >= 0 && 2*mostBytesAfter(pause) >= float64(s.Bytes):
		return unknown(messages, fmt.Sprintf("%s may not hold what %s receives while %s pauses for %s", bySize, topic, group, humanize.Seconds(pause)),
			"choose a higher limit"), true
	}
	return check{}, false
}

// otherUsers returns the results about the users of a topic that no group's lag shows.
func otherUsers(s whatif.Shortening, hasGroups bool) (all []check) {
	const askOwner = "confirm with the topic's owner that the old messages are not needed"
	topic := "topic " + humanize.Name(s.Topic)
	switch {
	case kafka.IsStateTopic(s.Topic):
		return []check{unsafe(messages, "Kafka keeps its own state in "+topic+", and the change lets it delete that state", "do not change it")}
	case s.WasCompacted && s.Deletes && (s.Ms >= 0 || s.Bytes >= 0):
		all = append(all, unsafe(messages, topic+" is compacted, so it holds state. Retention will delete the keys that are not written again", askOwner))
	case s.WasCompacted:
		all = append(all, unknown(messages, topic+" is compacted, so it may hold state that retention will delete", askOwner))
	case !hasGroups:
		all = append(all, unknown(messages, "no group has consumed "+topic+", so its old messages may be needed by a consumer without a group", askOwner))
	}
	if s.Compacts {
		all = append(all, unknown(writes, "once "+topic+" is compacted, it rejects messages without a key, and kraftside does not read keys",
			"confirm that all of its producers set a key"))
	}
	return all
}

// lostBacklogs returns the results about retention and offset resets, and the most unconsumed messages that they lose. That is nil if
// it is unknown, or if the plan has no such change.
func (f *Facts) lostBacklogs() (all []check, most *int64) {
	losses := slices.Concat(f.retention(), f.resets())
	if len(losses) == 0 {
		return nil, nil
	}
	doubts := gaps(true, &f.Completeness)
	if f.HasMoreBacklogs {
		doubts = append(doubts, unknown(data, "the change affects too many groups to check them all", "check it for fewer topics"))
	}
	isJudged := !slices.ContainsFunc(f.Checked, func(c check) bool { return c.Name == settings })
	sum, isBounded, listed := int64(0), doubts == nil && isJudged, make(map[string]int)
	for _, l := range losses {
		if isBounded = isBounded && l.most != nil; isBounded {
			sum += *l.most
		}
		const maxPerVerdict = 20
		if listed[l.Verdict]++; listed[l.Verdict] <= maxPerVerdict {
			all = append(all, l.check)
		}
	}
	if isBounded {
		most = &sum
	}
	return append(all, doubts...), most
}

// partlyKnownLag takes the names in their escaped form.
func partlyKnownLag(group, topic, problem string) check {
	return unknown(messages, fmt.Sprintf("the lag of %s in %s is not fully known: %s", group, topic, humanize.Escape(problem)), "")
}
