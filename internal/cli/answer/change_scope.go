package answer

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// ChangeScope selects the metadata changes that may concern a group. A change to anything else is no suspect.
type ChangeScope struct {
	// Topics lists the group's topics.
	Topics []string
	// Brokers lists the replicas of their partitions and of the group's offsets. It is nil if they are not known.
	Brokers []kafka.NodeID

	group *api.Group
	// causes holds the verdicts on the group's problem. It may be nil.
	causes *api.Differential
}

// NewChangeScope returns the scope of group g, whose leading problem is f.
func NewChangeScope(g *api.Group, f *api.Finding) *ChangeScope {
	topics := slices.Clone(g.SubscribedTopics)
	for i := 0; g.Lag != nil && i < len(g.Lag.Partitions); i++ {
		topics = append(topics, g.Lag.Partitions[i].Topic)
	}
	slices.Sort(topics)
	return &ChangeScope{Topics: slices.Compact(topics), group: g, causes: f.Differential}
}

func (s *ChangeScope) includes(c *api.MetadataChange) bool {
	switch {
	case c.Topic != nil && *c.Topic == kafka.OffsetsTopic:
		isOfAnotherPartition := c.Partition != nil && c.Partitions <= 1 && *c.Partition != s.group.OffsetsPartition
		return !isOfAnotherPartition
	case c.Topic != nil:
		return slices.Contains(s.Topics, *c.Topic)
	case c.Broker != nil:
		return s.Brokers == nil || slices.Contains(s.Brokers, *c.Broker)
	case c.Kind == "aclCreated" || c.Kind == "aclDeleted":
		return slices.ContainsFunc(slices.Concat(c.Before, c.After), s.includesACL)
	case c.Kind == "configChanged":
		group, isOfGroup := strings.CutPrefix(c.Resource, "group ")
		return !isOfGroup || group == s.group.Group
	case c.Kind == "quotaChanged":
		return s.includesQuota(c.Resource)
	case c.Kind == "credentialChanged":
		return s.isPossible("credentialChanged")
	}
	return true
}

// aclResource matches the resource in the text of an ACL, as in "allow User:alice READ on topic prefix orders from host *".
var aclResource = regexp.MustCompile(`(?s) on (topic|group)( prefix)? (.*) from host \S*$`)

func (s *ChangeScope) includesACL(acl string) bool {
	match := aclResource.FindStringSubmatch(acl)
	if match == nil {
		return false
	}
	names, isPrefix, pattern := s.Topics, match[2] != "", match[3]
	if match[1] == "group" {
		names = []string{s.group.Group}
	}
	return pattern == "*" || slices.ContainsFunc(names, func(name string) bool {
		return name == pattern || isPrefix && strings.HasPrefix(name, pattern)
	})
}

func (s *ChangeScope) includesQuota(entity string) bool {
	if !strings.Contains(entity, `client-id "`) || len(s.group.Members) == 0 {
		return s.isPossible("quota")
	}
	return slices.ContainsFunc(s.group.Members, func(m api.Member) bool {
		return strings.Contains(entity, "client-id "+strconv.Quote(m.ClientID))
	})
}

// isPossible reports whether the diagnosis has considered a cause, and not ruled it out. That decides on changes to a user, because
// a group's state does not name its principal.
func (s *ChangeScope) isPossible(cause string) bool {
	return s.causes != nil && slices.ContainsFunc(s.causes.Candidates, func(c api.Candidate) bool {
		return c.Cause == cause && c.Verdict != string(rootcause.RuledOut)
	})
}

// isOfSetup reports whether a change happens only once, in a batch that gives a new cluster its initial settings.
func isOfSetup(c api.MetadataChange) bool {
	createsOffsetsTopic := c.Kind == "topicCreated" && c.Topic != nil && *c.Topic == kafka.OffsetsTopic
	isAlwaysSet := c.Kind == "votersChanged" || c.Kind == "featureChanged" && c.Name == "metadata.version"
	return createsOffsetsTopic || isAlwaysSet && len(c.Before) == 0
}
