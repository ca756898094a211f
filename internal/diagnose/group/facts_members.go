package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
)

// owners returns the members that are assigned any of the given partitions, which must be sorted.
func (d *diagnosis) owners(p partitions) (owners []*groups.Member) {
	for _, m := range d.Members {
		if slices.ContainsFunc(m.Assigned, func(t groups.TopicPartitions) bool {
			topic := topicName(d.Topics, &t)
			return slices.ContainsFunc(t.Partitions, func(n int32) bool { return p.Contains(topic, n) })
		}) {
			owners = append(owners, m)
		}
	}
	return owners
}

func identity(m *groups.Member) wording.GroupMember {
	return wording.GroupMember{ID: m.ID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// describeMembers returns the IDs of the members, and their identities for use in sentences.
func describeMembers(members []*groups.Member) (ids []string, identities []wording.GroupMember) {
	for _, m := range members {
		ids, identities = append(ids, m.ID), append(identities, identity(m))
	}
	return ids, identities
}

func countPartitions(list []groups.TopicPartitions) (n int) {
	for i := range list {
		n += len(list[i].Partitions)
	}
	return n
}

// bySubscription lists members by the description of their subscription. It omits members whose subscription is unknown.
func bySubscription(members []*groups.Member) map[string][]wording.GroupMember {
	all := make(map[string][]wording.GroupMember)
	for _, m := range members {
		var regex *string
		if m.SubscribedRegex != "" {
			regex = &m.SubscribedRegex
		}
		if regex != nil || len(m.SubscribedTopics) > 0 {
			topics := wording.Subscription(m.SubscribedTopics, regex)
			all[topics] = append(all[topics], identity(m))
		}
	}
	return all
}

// isSimple reports whether the group exists only because offsets were committed for its ID.
func (d *diagnosis) isSimple() bool {
	hasProtocol := d.Classic != nil && d.Classic.ProtocolType != ""
	return d.Type == groups.Classic && len(d.Members) == 0 && !hasProtocol
}

// distributesWork reports whether the members use the group for something other than consuming, as Kafka Connect workers and
// Schema Registry do. Such a group has no lag.
func (d *diagnosis) distributesWork() bool {
	return d.Classic != nil && len(d.Members) > 0 && !d.IsConsumerGroup() && len(d.offsets) == 0
}

func awaitsDepartedWorker(m *groups.Member) bool {
	return m.Classic != nil && m.Classic.Connect != nil && m.Classic.Connect.Delay > 0
}

// balance describes how a group's partitions are divided among its members.
type balance struct {
	idle        []string // the IDs of the members without a current or target assignment
	total, most int      // the partitions of all members, and of the member that has the most
}

// balance returns the zero value unless the group is stable and has both idle and busy members.
func (d *diagnosis) balance() (b balance) {
	if len(d.Members) < 2 || !d.IsConsumerGroup() {
		return b
	}
	for _, m := range d.Members {
		if m.Classic != nil && m.Classic.Streams != nil {
			return balance{} // Kafka Streams assigns tasks, and keeps threads idle as standbys
		}
		count := countPartitions(m.Assigned)
		if count == 0 && countPartitions(m.Target) == 0 {
			b.idle = append(b.idle, m.ID)
		}
		b.total, b.most = b.total+count, max(b.most, count)
	}
	if b.idle == nil || b.total == 0 {
		return balance{}
	}
	mayBeHandingOver := len(d.rebalances) > 0 && d.rebalances[0].Unfinished || d.StandIn.Reason != ""
	if mayBeHandingOver || d.CurrentState() != groups.Stable {
		return balance{}
	}
	return b
}

func namesOf(members []*groups.Member) string {
	_, identities := describeMembers(members)
	return engine.SomeMembers(identities)
}

// sessionOf returns a member's session timeout, or 0 if it is unknown.
func (d *diagnosis) sessionOf(m *groups.Member) int64 { return d.sessionIn(d.Group.Group, m) }

// sessionIn is like sessionOf, for a member of any group that has the same coordinator.
func (d *diagnosis) sessionIn(g *groups.Group, m *groups.Member) int64 {
	if m.SessionTimeoutMs > 0 || g.Type == groups.Classic {
		return int64(m.SessionTimeoutMs)
	}
	timeout, _ := d.Configs.Group(d.Coordinator, g.ID, g.Type.String()+".session.timeout.ms") // 0 means unknown
	return timeout
}

func (d *diagnosis) longestSession() (longest int64) {
	for _, m := range d.Members {
		longest = max(longest, d.sessionOf(m))
	}
	return longest
}

// sessionSetting names the setting for the members' session timeout.
func (d *diagnosis) sessionSetting() string {
	if d.Type == groups.Classic {
		return d.Clients(d.Members...).Identify().Describe(clients.SessionTimeout)
	}
	return wording.SessionSetting(d.Type.String())
}
