package delta

import (
	"fmt"
	"iter"
	"math/bits"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// touch marks a topic as referenced by a record. Records for one topic are usually adjacent, so most duplicates are
// dropped here. Apply removes the rest.
func (d *Delta) touch(ref image.TopicRef) {
	if d.snapshot {
		return // a snapshot touches every topic
	}
	n := len(d.touched)
	if n == 0 {
		d.touched = d.first[:0]
	}
	if n == 0 || d.touched[n-1] != ref {
		d.touched = append(d.touched, ref)
	}
}

func (d *Delta) replayTopic(r *record.TopicRecord) error {
	topics := d.builder.Topics()
	if ref, ok := topics.FindID(r.TopicID); ok {
		return d.replayTopicAgain(ref, r)
	}
	if ref, ok := topics.FindName(r.Name); ok {
		return conflict("topic %s already has ID %s, but the record has ID %s",
			r.Name, topics.Topic(ref).ID(), r.TopicID)
	}
	ref, err := topics.Add(r.TopicID, r.Name)
	if err != nil {
		return conflict("%v", err)
	}
	d.newTopics = true
	d.touch(ref)
	d.addSource(source{ref: ref, number: noPartition, kind: record.TypeTopicRecord})
	return nil
}

// replayTopicAgain handles a repeated TopicRecord for an existing topic. Such a record resets the topic to zero
// partitions.
func (d *Delta) replayTopicAgain(ref image.TopicRef, r *record.TopicRecord) error {
	topics := d.builder.Topics()
	if name := topics.Topic(ref).Name(); name != r.Name {
		return conflict("topic ID %s belongs to %s, but the record names %s", r.TopicID, name, r.Name)
	}
	topics.Clear(ref)
	d.newTopics = true
	d.touch(ref)
	d.addSource(source{ref: ref, number: noPartition, kind: record.TypeTopicRecord})
	return nil
}

func (d *Delta) replayRemoveTopic(r *record.RemoveTopicRecord) error {
	topics := d.builder.Topics()
	ref, ok := topics.FindID(r.TopicID)
	if !ok {
		return fmt.Errorf("%w: no topic has ID %s", ErrUnknownTopic, r.TopicID)
	}
	name := strings.Clone(topics.Topic(ref).Name())
	topics.Remove(ref)
	d.addSource(source{
		removed: &TopicIdentity{r.TopicID, name}, number: noPartition, kind: record.TypeRemoveTopicRecord,
	})
	if _, inBase := d.base.Topics().ByID(r.TopicID); inBase {
		d.deleted = append(d.deleted, TopicIdentity{r.TopicID, name})
		d.removeTopicConfigs(name)
	}
	return nil
}

// removeTopicConfigs removes the configs of a deleted topic. Kafka does this only for topics in the base image, so the
// configs of a topic created in the same delta remain.
func (d *Delta) removeTopicConfigs(name string) {
	resource := image.ConfigResource{Type: image.TopicConfig, Name: name}
	var keys []string
	for c := range d.builder.Configs().Of(resource) {
		keys = append(keys, c.Key)
	}
	for _, key := range keys {
		d.builder.RemoveConfig(resource, key)
		gone := record.ConfigRecord{ResourceType: resource.Type, ResourceName: name, Name: key}
		if part, ok := image.PartOf(&gone); ok && !d.snapshot {
			d.parts = append(d.parts, PartEdit{Key: part})
		}
	}
}

// finishTopics deduplicates the list of topics that the delta's records referred to. For a snapshot, it computes the
// deleted topics instead.
func (d *Delta) finishTopics() {
	if d.snapshot {
		d.deleted = d.missingTopics()
		return
	}
	if len(d.touched) > 1 {
		d.touched = distinct(d.touched)
	}
}

// distinct sorts and deduplicates refs in place. A broker outage affects about one topic in ten, and at that density a
// bitmap is much cheaper than sorting. See TestDistinctIsSorted.
func distinct(refs []image.TopicRef) []image.TopicRef {
	words := int(slices.Max(refs))/64 + 1
	if words > 4*len(refs) {
		slices.Sort(refs)
		return slices.Compact(refs)
	}
	set := make([]uint64, words)
	for _, ref := range refs {
		set[ref/64] |= 1 << (ref % 64)
	}
	refs = refs[:0]
	for i, word := range set {
		for ; word != 0; word &= word - 1 {
			refs = append(refs, image.TopicRef(64*i+bits.TrailingZeros64(word)))
		}
	}
	return refs
}

// missingTopics returns the topics that are in the base image but not in the new image.
func (d *Delta) missingTopics() (missing []TopicIdentity) {
	for t := range d.base.Topics().All() {
		if _, ok := d.next.Topics().ByID(t.ID()); !ok {
			missing = append(missing, TopicIdentity{t.ID(), t.Name()})
		}
	}
	return missing
}

// TouchedTopics yields the new state of every topic that a record referred to, whether or not the topic changed. These
// are the topics whose cached hashes a group coordinator evicts (TopicsDelta.changedTopics). For a snapshot, it yields
// every topic.
func (d *Delta) TouchedTopics() iter.Seq[image.Topic] {
	if d.snapshot {
		return d.next.Topics().All()
	}
	return func(yield func(image.Topic) bool) {
		for _, ref := range d.touched {
			if t, ok := d.next.Topics().At(ref); ok && !yield(t) {
				return
			}
		}
	}
}

// DeletedTopics returns the topics of the base image that no longer exist (TopicsDelta.deletedTopicIds). A topic that
// was re-created with the same name is included with its old ID.
func (d *Delta) DeletedTopics() []TopicIdentity { return d.deleted }

// HasNewTopics reports whether a topic was created.
func (d *Delta) HasNewTopics() bool { return d.newTopics }

// find returns the topic with the given ID, or ErrUnknownTopic.
func (d *Delta) find(id kafka.TopicID) (image.TopicRef, error) {
	ref, ok := d.builder.Topics().FindID(id)
	if !ok {
		return 0, fmt.Errorf("%w: no topic has ID %s", ErrUnknownTopic, id)
	}
	return ref, nil
}
