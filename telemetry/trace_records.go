package telemetry

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// maxRecords limits how many of the records that led to an epoch bump are included in a trace.
const maxRecords = 32

// leading is a log record that led to a rebalance's epoch bump.
type leading struct {
	*rebalance.Evidence
	trigger *rebalance.Trigger // nil if the record is evidence for a cause
	causes  []*rebalance.Cause // the causes that cite the record
}

// leading returns the metadata records that the rebalance's causes and their triggers cite, in the order of the causes.
// Several causes may cite the same record.
func (b *builder) leading() (out []leading) {
	add := func(e *rebalance.Evidence, t *rebalance.Trigger, c *rebalance.Cause) {
		same := func(l leading) bool {
			return l.Log == e.Log && l.Offset == e.Offset && (l.trigger == nil) == (t == nil)
		}
		if i := slices.IndexFunc(out, same); i >= 0 {
			out[i].causes = append(out[i].causes, c)
			return
		}
		if len(out) < maxRecords {
			out = append(out, leading{e, t, []*rebalance.Cause{c}})
		}
	}
	for i := range b.r.Causes {
		c := &b.r.Causes[i]
		for j := range c.Evidence {
			if c.Evidence[j].Log == rebalance.MetadataLog {
				add(&c.Evidence[j], nil, c)
			}
		}
		if c.Trigger == nil {
			continue
		}
		for j := range c.Trigger.Evidence {
			add(&c.Trigger.Evidence[j], c.Trigger, c)
		}
	}
	return out
}

// records adds the records that led to the epoch bump. Each becomes a span that ends at the bump, showing how long the
// coordinator took to react. A record that is too old or has no timestamp becomes an event instead.
func (b *builder) records() {
	for _, one := range b.leading() {
		name, role := "metadata change", "change/"
		if one.trigger != nil {
			name, role = "trigger", "trigger/"
		}
		attributes := append(recordAttributes(one.Evidence), b.leadingFacts(&one)...)
		if b.isNear(one.Evidence) {
			if one.Timestamp > b.r.StartedAt { // the record's clock is ahead of the coordinator's
				attributes = append(attributes, clampedKey.Bool(true), clampedStartKey.String(timestamp(one.Timestamp)))
			}
			b.child(role+recordRole(one.Evidence), name, min(one.Timestamp, b.r.StartedAt), b.r.StartedAt, attributes...)
			continue
		}
		if one.Timestamp > 0 {
			attributes = append(attributes, recordAgeKey.Int64(clampMillis(b.r.StartedAt)-clampMillis(one.Timestamp)))
		}
		b.spans[0].event(name, b.spans[0].from, attributes...)
	}
}

func recordRole(e *rebalance.Evidence) string {
	return e.Log + "/" + strconv.FormatInt(int64(e.Offset), 10)
}

func (b *builder) leadingFacts(one *leading) []attribute.KeyValue {
	if one.trigger != nil {
		return []attribute.KeyValue{str(triggerKindKey, string(one.trigger.Kind)), str(summaryKey, one.trigger.Summary)}
	}
	first := one.causes[0]
	out := []attribute.KeyValue{str(causeKindKey, string(first.Kind)), str(summaryKey, first.Summary)}
	var changes []string
	topic := first.Topic
	for _, c := range one.causes {
		if c.Topic != topic {
			topic = ""
		}
		if text := changeText(c); text != "" {
			changes = append(changes, text)
		}
	}
	if topic != "" {
		out = append(out, str(semconv.MessagingDestinationNameKey, topic))
	}
	if len(changes) > 0 {
		out = append(out, strs(changesKey, changes))
	}
	return out
}

// changeText describes the topic change behind c, or returns "" if there is none.
func changeText(c *rebalance.Cause) string {
	if c.Topic == "" {
		return ""
	}
	what := string(c.Field) + " of " + c.Topic
	if c.Partition >= 0 {
		what += fmt.Sprintf("-%d", c.Partition)
	}
	return what + ": " + orNone(c.Before) + " -> " + orNone(c.After)
}

func orNone(list []string) string {
	if len(list) == 0 {
		return "none"
	}
	return strings.Join(list, " ")
}

// bump adds a span for the record that bumped the group epoch, and another span if that record changed the group's
// metadata hash.
func (b *builder) bump() {
	r := b.r
	record := []attribute.KeyValue{
		semconv.MessagingDestinationName(kafka.OffsetsTopic),
		semconv.MessagingDestinationPartitionID(strconv.Itoa(int(r.ID.Partition))),
		semconv.MessagingKafkaOffset(int(kafka.LogOffset(r.ID.Offset))),
	}
	if h := r.Hash; h != nil && (!h.HadBefore || h.Before != h.After) {
		b.child("hash", "hash changed", r.StartedAt, r.StartedAt, append(b.hashFacts(h), record...)...)
	}
	b.child("bump", "epoch bump", r.StartedAt, r.StartedAt, append(record,
		epochKey.Int(int(r.Epoch)), previousEpochKey.Int(int(r.PreviousEpoch)), str(summaryKey, sentence(r)))...)
}

func (b *builder) hashFacts(h *rebalance.Hash) (out []attribute.KeyValue) {
	if h.HadBefore {
		out = append(out, hash(hashBeforeKey, h.Before))
	}
	out = append(out, hash(hashAfterKey, h.After))
	if b.r.Settled {
		out = append(out, hash(hashComputedKey, h.Computed), str(hashVerdictKey, string(h.Verdict)))
	}
	return out
}
