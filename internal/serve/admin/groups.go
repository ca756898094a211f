package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Helpers shared by the APIs that describe groups.

// find looks up a group by ID. A nil group with codeNone means that the group does not exist. Any other code means that
// the client is not authorized, or should retry later or at another broker.
func (c *call) find(id string) (g *pipeline.Group, code int16) {
	if !c.access.May(acl.OpDescribe, acl.Group, id) {
		return nil, codeGroupAuthorizationFailed
	}
	if code := c.checkCoordinator(id); code != codeNone {
		return nil, code
	}
	if g, _ = c.view.Group(id); g != nil && (g.MembersProblem() != "" || g.OffsetsProblem() != "") {
		return nil, codeLoadInProgress // the last poll failed for this group
	}
	return g, codeNone
}

// findNamed is like find, but rejects an empty ID.
func (c *call) findNamed(id string) (g *pipeline.Group, code int16) {
	if g, code = c.find(id); id == "" && code != codeGroupAuthorizationFailed {
		return nil, codeInvalidGroupID
	}
	return g, code
}

// findOfType is like findNamed, but requires a group of type t. The client learns nothing about the group unless it may
// describe the group's topics. why is Kafka's error message, or nil if the code is sufficient.
func (c *call) findOfType(id string, t groups.Type) (g *pipeline.Group, code int16, why *string) {
	g, code = c.findNamed(id)
	switch {
	case code != codeNone:
		return nil, code, nil
	case g == nil || g.Type != t:
		return nil, codeGroupIDNotFound, notFound(id, g, t)
	case !c.access.MayDescribeTopicsOf(g.Group):
		return nil, codeTopicAuthorizationFailed, new(hiddenTopics)
	}
	return g, codeNone, nil
}

// hiddenTopics is the error message for a group with topics that the client may not describe.
const hiddenTopics = "The group has described topic(s) that the client is not authorized to describe."

// checkCoordinator returns a Kafka error code unless this connection serves the __consumer_offsets partition that group
// id maps to, and that partition is loaded and fresh.
func (c *call) checkCoordinator(id string) (code int16) {
	if c.offsetsPartitions == 0 {
		topic, ok := c.view.Image.Topics().ByName(kafka.OffsetsTopic)
		if !ok || topic.NumPartitions() == 0 {
			return codeNotCoordinator
		}
		c.offsetsPartitions = int32(topic.NumPartitions())
	}
	p, ok := c.view.Partition(groups.PartitionFor(id, c.offsetsPartitions))
	switch {
	case !ok, !p.Answers, c.broker != kafka.NoNode && p.Coordinator != c.broker:
		return codeNotCoordinator
	case !c.fresh.metadata, !c.fresh.partition(&p):
		return codeLoadInProgress
	}
	return codeNone
}

// notFound returns Kafka's message for a group that does not exist or is not of the requested type.
func notFound(id string, g *pipeline.Group, t groups.Type) *string {
	if g == nil {
		return new(fmt.Sprintf("Group %s not found.", id))
	}
	return new(fmt.Sprintf("Group %s is not a %s group.", id, t))
}

func optional(s string) *string {
	if s == "" {
		return nil
	}
	return new(s) // &s would make s escape, and allocate even when it is empty
}

// appendAssignment appends assigned partitions to a response list, resolving topic IDs to names and skipping deleted
// topics.
func (c *call) appendAssignment(
	to []kmsg.AssignmentTopicPartition, list []groups.TopicPartitions,
) []kmsg.AssignmentTopicPartition {
	for i := range list {
		if name, ok := c.topicName(list[i].TopicID); ok {
			to = append(to, kmsg.AssignmentTopicPartition{
				TopicID: list[i].TopicID, Topic: name, Partitions: list[i].Partitions,
			})
		}
	}
	return to
}

// topicName returns the name of the topic with the given ID. It caches the last result, because consecutive members of
// a group usually consume the same topics.
func (c *call) topicName(id kafka.TopicID) (name string, ok bool) {
	if id == c.named.id && c.named.name != "" {
		return c.named.name, true
	}
	t, ok := c.view.Image.Topics().ByID(id)
	if !ok {
		return "", false
	}
	c.named.id, c.named.name = id, t.Name()
	return c.named.name, true
}
