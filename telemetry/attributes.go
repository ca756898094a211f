package telemetry

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// These are the span and log attribute keys that have no OpenTelemetry semantic convention. docs/traces.md documents
// them.
const (
	clusterIDKey   attribute.Key = "kraftside.cluster.id"
	clusterNameKey attribute.Key = "kraftside.cluster.name"
	groupTypeKey   attribute.Key = "kraftside.group.type"
	summaryKey     attribute.Key = "kraftside.summary" // a human-readable sentence

	rebalanceIDKey    attribute.Key = "kraftside.rebalance.id"
	stateKey          attribute.Key = "kraftside.rebalance.state"
	epochKey          attribute.Key = "kraftside.rebalance.epoch"
	previousEpochKey  attribute.Key = "kraftside.rebalance.previous_epoch"
	supersededByKey   attribute.Key = "kraftside.rebalance.superseded_by"
	durationKey       attribute.Key = "kraftside.rebalance.duration_ms"
	polledFromKey     attribute.Key = "kraftside.rebalance.polled_from"
	startedAtKey      attribute.Key = "kraftside.rebalance.started_at"
	completedAtKey    attribute.Key = "kraftside.rebalance.completed_at"
	movedKey          attribute.Key = "kraftside.rebalance.moved"
	membersKey        attribute.Key = "kraftside.rebalance.members"
	membersOmittedKey attribute.Key = "kraftside.rebalance.members_omitted"

	pausedKey       attribute.Key = "kraftside.pause.partitions"
	pauseLongestKey attribute.Key = "kraftside.pause.longest_ms"
	pauseAtMostKey  attribute.Key = "kraftside.pause.at_most_ms"
	pauseTotalKey   attribute.Key = "kraftside.pause.total_ms"

	recoveryStateKey    attribute.Key = "kraftside.recovery.state"
	recoveryMessagesKey attribute.Key = "kraftside.recovery.messages"
	recoveryDurationKey attribute.Key = "kraftside.recovery.duration_ms"

	causeKindKey       attribute.Key = "kraftside.cause.kind"
	causeConfidenceKey attribute.Key = "kraftside.cause.confidence"
	causeReasonKey     attribute.Key = "kraftside.cause.reason"
	causeRecordsKey    attribute.Key = "kraftside.cause.records"
	causesKey          attribute.Key = "kraftside.causes"
	causesOmittedKey   attribute.Key = "kraftside.causes_omitted"
	changesKey         attribute.Key = "kraftside.changes"
	triggerKindKey     attribute.Key = "kraftside.trigger.kind"

	recordLogKey       attribute.Key = "kraftside.record.log"
	recordTypeKey      attribute.Key = "kraftside.record.type"
	recordDetailKey    attribute.Key = "kraftside.record.detail"
	recordTimestampKey attribute.Key = "kraftside.record.timestamp"
	recordAgeKey       attribute.Key = "kraftside.record.age_ms"

	hashBeforeKey   attribute.Key = "kraftside.hash.before"
	hashAfterKey    attribute.Key = "kraftside.hash.after"
	hashComputedKey attribute.Key = "kraftside.hash.computed"
	hashVerdictKey  attribute.Key = "kraftside.hash.verdict"

	memberIDKey         attribute.Key = "kraftside.member.id"
	memberInstanceIDKey attribute.Key = "kraftside.member.instance_id"
	memberStateKey      attribute.Key = "kraftside.member.state"
	memberJoinedKey     attribute.Key = "kraftside.member.joined"
	gainedKey           attribute.Key = "kraftside.member.gained"
	releasedKey         attribute.Key = "kraftside.member.released"
	waitedForKey        attribute.Key = "kraftside.member.waited_for"

	openKey         attribute.Key = "kraftside.open"
	clampedKey      attribute.Key = "kraftside.clock.clamped"
	clampedStartKey attribute.Key = "kraftside.clock.start"
	clampedEndKey   attribute.Key = "kraftside.clock.end"
)

// These constants limit the size of one attribute, because OTLP receivers accept requests of at most 4 MiB and names in
// a cluster can be long.
const (
	maxText  = 512 // bytes
	maxTexts = 16
)

// sanitize escapes and truncates s for export. Names can contain arbitrary bytes.
func sanitize(s string) string { return truncate(humanize.Escape(truncate(s))) }

// truncate limits s to maxText bytes, and appends an ellipsis if it removed anything.
func truncate(s string) string {
	if len(s) <= maxText {
		return s
	}
	end := maxText
	for end > maxText-utf8.UTFMax && !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end] + "…"
}

func str(key attribute.Key, s string) attribute.KeyValue { return key.String(sanitize(s)) }

// strs returns a string list attribute with at most maxTexts values, followed by a count of the omitted values.
func strs(key attribute.Key, list []string) attribute.KeyValue {
	out := make([]string, 0, maxTexts+1)
	for _, s := range list[:min(len(list), maxTexts)] {
		out = append(out, sanitize(s))
	}
	if more := len(list) - maxTexts; more > 0 {
		out = append(out, fmt.Sprintf("and %d more", more))
	}
	return key.StringSlice(out)
}

// timestamp formats Unix milliseconds as RFC 3339.
func timestamp(ms int64) string { return at(ms).Format("2006-01-02T15:04:05.000Z07:00") }

func hash(key attribute.Key, h int64) attribute.KeyValue {
	return key.String(strconv.FormatInt(h, 10)) // a JSON number would lose precision
}

// recordAttributes returns the attributes that identify an evidence record.
func recordAttributes(e *rebalance.Evidence) []attribute.KeyValue {
	out := []attribute.KeyValue{
		str(recordLogKey, e.Log), str(recordTypeKey, e.Record),
		semconv.MessagingKafkaOffset(int(kafka.LogOffset(e.Offset))),
	}
	if e.Timestamp > 0 {
		out = append(out, recordTimestampKey.String(timestamp(e.Timestamp)))
	}
	if e.Detail != "" {
		out = append(out, str(recordDetailKey, e.Detail))
	}
	return out
}

func recordText(e *rebalance.Evidence) string {
	if e.PolledUntil > 0 {
		return fmt.Sprintf("%s polled between %s and %s", e.Log, timestamp(e.PolledFrom), timestamp(e.PolledUntil))
	}
	return fmt.Sprintf("%s offset %d: %s", e.Log, e.Offset, e.Record)
}

// topicNames maps topic IDs to the names found in a rebalance's causes. No other source is used, because the result of
// a name lookup changes over time and every export must produce the same bytes.
type topicNames map[kafka.TopicID]string

func namesOf(r *rebalance.Rebalance) topicNames {
	n := make(topicNames)
	for i := range r.Causes {
		if c := &r.Causes[i]; c.Topic != "" && !c.TopicID.IsZero() {
			n[c.TopicID] = c.Topic
		}
	}
	return n
}

// texts formats partitions as one string per topic, such as "orders 0,1,2".
func (n topicNames) texts(list []groups.TopicPartitions) (out []string) {
	for i := range list {
		t := &list[i]
		name := t.Topic
		if name == "" {
			name = n[t.TopicID]
		}
		if name == "" {
			name = t.TopicID.String()
		}
		numbers := make([]string, 0, min(len(t.Partitions), maxText))
		for _, p := range t.Partitions[:min(len(t.Partitions), maxText)] {
			numbers = append(numbers, strconv.Itoa(int(p)))
		}
		out = append(out, name+" "+strings.Join(numbers, ","))
	}
	return out
}

// without returns the partitions in list that are not in other.
func without(list, other []groups.TopicPartitions) (out []groups.TopicPartitions) {
	type topic struct {
		id   kafka.TopicID
		name string
	}
	in := make(map[topic][]int32)
	for i := range other {
		t := topic{other[i].TopicID, other[i].Topic}
		in[t] = append(in[t], other[i].Partitions...)
	}
	for _, sorted := range in {
		slices.Sort(sorted)
	}
	for i := range list {
		t := groups.TopicPartitions{TopicID: list[i].TopicID, Topic: list[i].Topic}
		for _, p := range list[i].Partitions {
			if _, found := slices.BinarySearch(in[topic{t.TopicID, t.Topic}], p); !found {
				t.Partitions = append(t.Partitions, p)
			}
		}
		if len(t.Partitions) > 0 {
			out = append(out, t)
		}
	}
	return out
}

// seconds formats d in seconds, for use in a status description.
func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + " s" }
