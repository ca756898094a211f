package grouppoll

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
)

// unknown is the value of an epoch, generation, timeout or time that the brokers do not report.
const unknown = -1

// maxBatchBytes bounds the keys and values of one batch, which must stay well below recordbatch.MaxSize.
const maxBatchBytes = recordbatch.MaxSize / 4

var errTooLarge = errors.New("the group is too large")

// records collects the records of one batch. err is the first encoding error.
type records struct {
	list []recordbatch.Record
	size int
	err  error
}

// add appends a record. A nil value is a tombstone.
func (r *records) add(key record.Key, value record.Value) {
	var one recordbatch.Record
	var keyErr, valueErr error
	one.Key, keyErr = record.AppendKey(nil, key)
	if value != nil {
		version := int16(0)
		if t := value.Type(); t == record.TypeGroupMetadata || t == record.TypeOffsetCommit {
			version = 3
		}
		one.Value, valueErr = record.AppendValue(nil, value, version)
	}
	r.list, r.err = append(r.list, one), cmp.Or(r.err, keyErr, valueErr)
	if r.size += len(one.Key) + len(one.Value); r.size > maxBatchBytes {
		r.err = errTooLarge
	}
}

// removeGroup appends the tombstone of a classic group, which removes a group of any type but keeps its offsets.
func (r *records) removeGroup(id string) { r.add(&record.GroupMetadataKey{Group: id}, nil) }

// deletion returns the records that delete the group and its offsets.
func (u *update) deletion() *records {
	r := new(records)
	for _, o := range u.Source.offsets {
		r.add(&record.OffsetCommitKey{Group: u.id, Topic: o.Topic, Partition: o.Partition}, nil)
	}
	r.removeGroup(u.id)
	return r
}

// placeholder returns the records of a group of which only the type is known. See groups.Group.Undescribed.
func (u *update) placeholder() *records {
	kind := u.kind
	if u.unlisted && u.before != nil {
		kind = u.before.Type
	}
	if kind == groups.Classic {
		return u.emptyGeneration(unknown)
	}
	r := new(records)
	r.removeGroup(u.id)
	g := modernGroup{kind: kind, epoch: unknown}
	r.add(g.epochRecord(u.id))
	r.add(g.targetEpochRecord(u.id, unknown))
	return r
}

// emptyGeneration returns the record of a classic group without members. since is its state timestamp.
func (u *update) emptyGeneration(since int64) *records {
	protocolType := u.protocolType
	if u.unlisted && u.before != nil && u.before.Classic != nil {
		protocolType = u.before.Classic.ProtocolType
	}
	r := new(records)
	r.add(&record.GroupMetadataKey{Group: u.id},
		&record.GroupMetadataValue{ProtocolType: protocolType, Generation: unknown, CurrentStateTimestamp: since})
	return r
}

// isRebalancing reports whether a classic group is between two generations. The coordinator then reports neither
// subscriptions nor assignments.
func isRebalancing(g *kmsg.DescribeGroupsResponseGroup) bool {
	return g.State == string(groups.PreparingRebalance) || g.State == string(groups.CompletingRebalance)
}

// previousGeneration returns the highest generation that a member of a classic group reported when it last joined, or
// -1 if no member reported one. Java clients report it since Kafka 3.4.
func previousGeneration(g *kmsg.DescribeGroupsResponseGroup) int32 {
	generation := int32(unknown)
	var s record.ConsumerProtocolSubscription
	for i := range g.Members {
		if _, err := s.Parse(g.Members[i].ProtocolMetadata); err == nil && g.ProtocolType == "consumer" {
			generation = max(generation, s.GenerationID)
		}
	}
	return generation
}

// generation returns the record of a classic group that is not rebalancing, or no record if nothing has changed. The
// generation number is not reported, so a new state timestamp is what marks a new generation.
func (u *update) generation(g *kmsg.DescribeGroupsResponseGroup) *records {
	r := new(records)
	value := &record.GroupMetadataValue{ProtocolType: g.ProtocolType, Generation: unknown, CurrentStateTimestamp: u.until}
	if before := u.before; before != nil && before.Classic != nil && !before.Undescribed() {
		rebalanced, replaced := compareGenerations(before, g)
		switch {
		case rebalanced || u.wasRebalancing() && len(g.Members) > 0:
			value.CurrentStateTimestamp = max(u.until, before.Classic.StateTimestamp+1)
		case replaced || before.Classic.ProtocolType != g.ProtocolType:
			value.CurrentStateTimestamp = before.Classic.StateTimestamp
		default:
			return r
		}
	}
	if g.Protocol != "" {
		value.Protocol = &g.Protocol
	}
	for _, m := range g.Members {
		value.Members = append(value.Members, record.MemberMetadata{
			MemberID: m.MemberID, GroupInstanceID: m.InstanceID, ClientID: m.ClientID, ClientHost: m.ClientHost,
			Subscription: m.ProtocolMetadata, Assignment: m.MemberAssignment,
		})
	}
	r.add(&record.GroupMetadataKey{Group: u.id}, value)
	return r
}

// compareGenerations reports whether a classic group must have rebalanced since the state before, and whether a static
// member was replaced, which takes no rebalance.
func compareGenerations(before *groups.Group, g *kmsg.DescribeGroupsResponseGroup) (rebalanced, replaced bool) {
	if len(before.Members) != len(g.Members) || len(g.Members) > 0 && before.Assignor != g.Protocol {
		return true, false
	}
	for _, m := range g.Members {
		i, same := findMember(before, m.MemberID)
		if !same {
			i = slices.IndexFunc(before.Members, func(old *groups.Member) bool {
				return old.InstanceID != "" && m.InstanceID != nil && old.InstanceID == *m.InstanceID
			})
		}
		if i < 0 {
			return true, false
		}
		// A member sends its subscription only when it joins, so even a change of its user data shows a rebalance.
		old := before.Members[i].Classic
		if !bytes.Equal(old.Assignment, m.MemberAssignment) || same && !bytes.Equal(old.Subscription, m.ProtocolMetadata) {
			return true, false
		}
		replaced = replaced || !same
	}
	return false, replaced
}

func findMember(g *groups.Group, id string) (int, bool) {
	return slices.BinarySearchFunc(g.Members, id, func(m *groups.Member, id string) int { return strings.Compare(m.ID, id) })
}

// commits returns the records for the offsets that differ from the sink's. If dated is true, they were committed since
// the previous poll, and the time of the response stands in for the commit time. Otherwise the commit time is 0.
func (u *update) commits(dated bool) *records {
	r, changed := new(records), maps.Clone(u.result.offsets)
	for _, o := range u.Source.offsets {
		key := topicPartition{o.Topic, o.Partition}
		switch now, found := changed[key]; {
		case found && now.offset < 0:
			r.add(&record.OffsetCommitKey{Group: u.id, Topic: o.Topic, Partition: o.Partition}, nil)
		case now == committed{o.Offset, o.LeaderEpoch, o.Metadata}:
			delete(changed, key)
		}
	}
	for _, key := range sorting.Collect(maps.Keys(changed), func(a, b topicPartition) int {
		return cmp.Or(strings.Compare(a.topic, b.topic), cmp.Compare(a.partition, b.partition))
	}) {
		c := changed[key]
		if c.offset < 0 {
			continue
		}
		value := &record.OffsetCommitValue{
			Offset: c.offset, LeaderEpoch: c.leaderEpoch, Metadata: c.metadata, ExpireTimestamp: unknown,
		}
		if dated {
			value.CommitTimestamp = u.until
		}
		r.add(&record.OffsetCommitKey{Group: u.id, Topic: key.topic, Partition: key.partition}, value)
	}
	return r
}
