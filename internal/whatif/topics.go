package whatif

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/nearest"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// topic looks up a topic by name.
func (b *builder) topic(name string) (image.Topic, error) {
	if name == "" {
		return image.Topic{}, invalid("the change must specify a topic")
	}
	if t, ok := b.image().Topics().ByName(name); ok {
		return t, nil
	}
	like := nearest.Of(name, func(yield func(string) bool) {
		for t := range b.image().Topics().All() {
			if !yield(t.Name()) {
				return
			}
		}
	})
	if b.plan.Start().Provenance().Polled() {
		return image.Topic{}, notFound("topic %.300q does not exist, or ACLs hide it%s", name, meant(like))
	}
	return image.Topic{}, notFound("topic %.300q does not exist%s", name, meant(like))
}

// meant returns an error message suffix ("did you mean") that suggests the name in similar, or "" if similar is empty.
func meant(similar string) string {
	if similar == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %s?", similar)
}

func didYouMean(name string, choices []string) string {
	if like := nearest.Of(name, slices.Values(choices)); like != "" {
		return meant(like)
	}
	return "; expected " + humanize.Or(choices)
}

// addPartitions appends partitions to a topic, using the replication factor of its first partition.
func (b *builder) addPartitions(c *Change) error {
	t, err := b.topic(c.Topic)
	if err != nil {
		return err
	}
	count := int32(t.NumPartitions())
	var first image.Partition
	switch {
	case c.Topic == kafka.OffsetsTopic:
		return invalid("cannot predict the effect of adding partitions to %s, "+
			"because its partition count determines every group's coordinator", c.Topic)
	case c.Partitions <= count:
		return invalid("topic %s has a partition count of %d; the new count must be higher, got %d",
			c.Topic, count, c.Partitions)
	case c.Partitions-count > maxNewPartitions:
		return invalid("cannot add %d partitions: the controller adds at most %d per request",
			c.Partitions-count, maxNewPartitions)
	case !t.Partition(0, &first):
		return invalid("topic %s has no partition 0", c.Topic)
	}
	s := step{
		after: wording.PlanTopicGrown(c.Topic, c.Partitions),
		grown: map[string]struct{}{c.Topic: {}},
		why:   map[string][]string{c.Topic: {wording.PlanTopicGrows(c.Topic, count, c.Partitions)}},
	}
	placed, err := b.place(len(first.Replicas))
	if err != nil {
		return fmt.Errorf("cannot add partitions to topic %s: %w", c.Topic, err)
	}
	if !placed.known {
		b.leaveOpen(c.Topic, wording.PlanHashNeedsRacks(c.Topic))
	}
	return b.step(s, func(r *recorder) {
		for number := count; number < c.Partitions; number++ {
			r.add(placed.partition(t.ID(), number))
		}
	})
}

// createTopic creates a topic with an unused ID. The real ID and replica placement are up to the controller.
func (b *builder) createTopic(c *Change) error {
	_, exists := b.image().Topics().ByName(c.Topic)
	switch {
	case !isTopicName(c.Topic):
		return invalid("invalid topic name %.300q: a name must have 1 to 249 letters, digits, dots, "+
			"underscores or hyphens, and must not be \".\" or \"..\"", c.Topic)
	case exists:
		return invalid("topic %s already exists", c.Topic)
	case kafka.IsStateTopic(c.Topic):
		return invalid("%s is an internal topic that Kafka creates itself", c.Topic)
	case c.Partitions < 1 || c.Partitions > maxNewPartitions:
		return invalid("cannot create topic %s with %d partitions: the count must be between 1 and %d",
			c.Topic, c.Partitions, maxNewPartitions)
	}
	placed, err := b.place(1)
	if err != nil {
		return fmt.Errorf("cannot create topic %s: %w", c.Topic, err)
	}
	s := step{
		after:   wording.PlanTopicCreated(c.Topic),
		created: []string{c.Topic}, grown: map[string]struct{}{c.Topic: {}},
		why: map[string][]string{c.Topic: {wording.PlanTopicCreated(c.Topic)}},
	}
	b.leaveOpen(c.Topic, wording.PlanHashNeedsTopicID(c.Topic))
	id := b.unusedID()
	return b.step(s, func(r *recorder) {
		r.add(&record.TopicRecord{Name: c.Topic, TopicID: id})
		for number := range c.Partitions {
			r.add(placed.partition(id, number))
		}
	})
}

func (b *builder) deleteTopic(c *Change) error {
	t, err := b.topic(c.Topic)
	if err != nil {
		return err
	}
	if c.Topic == kafka.OffsetsTopic {
		return invalid("cannot predict the effect of deleting %s, because it stores all groups", c.Topic)
	}
	s := step{
		after:   wording.PlanTopicDeleted(c.Topic),
		why:     map[string][]string{c.Topic: {wording.PlanTopicDeleted(c.Topic)}},
		deleted: c.Topic,
	}
	return b.step(s, func(r *recorder) { r.add(&record.RemoveTopicRecord{TopicID: t.ID()}) })
}

// leaveOpen marks a topic's hash as unpredictable from the plan's next metadata image onward, for the given reason.
func (b *builder) leaveOpen(topic, reason string) {
	if _, already := b.plan.open[topic]; !already {
		b.plan.open[topic] = opening{from: len(b.plan.images), reason: reason}
	}
}

// unusedID invents a topic ID that is not in use.
func (b *builder) unusedID() kafka.TopicID {
	for n := uint64(1); ; n++ {
		id := kafka.NewUUID(inventedIDPrefix, n)
		if _, used := b.image().Topics().ByID(id); !used {
			return id
		}
	}
}

// inventedIDPrefix is the upper half of the placeholder topic IDs that a plan generates. It cannot occur in real topic
// IDs, which are random UUIDs with some fixed bits.
const inventedIDPrefix = 0x7768_6174_6966_0000

// isTopicName reports whether Kafka accepts a topic name (Topic.validate).
func isTopicName(name string) bool {
	return name != "" && len(name) <= 249 && name != "." && name != ".." && strings.IndexFunc(name, func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("._-", r))
	}) < 0
}
