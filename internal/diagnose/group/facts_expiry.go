package group

import (
	"cmp"
	"github.com/kraftside/kraftside/groups"
	"slices"
)

// This file predicts which offsets the coordinator removes. The rules are in OffsetMetadataManager.cleanupExpiredOffsets
// and, for Kafka 3.x, in GroupMetadata.removeExpiredOffsets.

const (
	// forecastHorizon is how far ahead a loss of messages or offsets is reported.
	forecastHorizon = 24 * hour
	// defaultOffsetsRetention is Kafka's default for offsets.retention.minutes.
	defaultOffsetsRetention = 7 * 24 * hour
	// removalDelay is how long an expired offset may remain. The coordinator removes expired offsets every
	// offsets.retention.check.interval.ms, which is 10 minutes by default.
	removalDelay = hour
)

// expiryBasis identifies the rule by which the coordinator expires an offset.
type expiryBasis uint8

const (
	sinceCommit expiryBasis = iota // offsets.retention.minutes after the partition's last commit
	sinceEmpty                     // offsets.retention.minutes after a classic group became empty
	setByClient                    // at the time that the commit specified
)

// retentionPeriod is the time for which the coordinator keeps one offset that no subscription protects.
type retentionPeriod struct {
	start, length int64 // start is by the local clock
	basis         expiryBasis
}

func (p retentionPeriod) end() int64 { return p.start + p.length }

// reportedFrom returns when the end of the period is near enough to be reported.
func (p retentionPeriod) reportedFrom() int64 { return p.end() - min(forecastHorizon, p.length/2) }

// expiry is a set of offsets that will soon be removed.
type expiry struct {
	partitions partitions
	count      int
	first      retentionPeriod // the period that ends first
	lastIn     int64           // time until the last period ends
	// isIntended is set if the application keeps running. It has then usually stopped consuming the partitions on purpose.
	isIntended bool
}

// expiresOffsets reports whether the group is known to be in a state in which the coordinator expires offsets
// (Group.offsetExpirationCondition).
func (d *diagnosis) expiresOffsets() bool {
	switch {
	case d.Type == groups.Share || d.Rebalancing != nil:
		return false
	case len(d.Members) == 0:
		return true
	case d.Type == groups.Classic:
		// The coordinator keeps all offsets unless it can read every member's subscription.
		isUnreadable := func(m *groups.Member) bool { return len(m.SubscribedTopics) == 0 }
		return d.IsConsumerGroup() && !slices.ContainsFunc(d.Members, isUnreadable)
	}
	return !d.MayLackTopics()
}

// expiring returns the offsets that expire within forecastHorizon, and are in the second half of their retention period.
// It returns none for a polled group, whose commit times are unknown.
func (d *diagnosis) expiring() (e expiry) {
	if d.Polled || !d.expiresOffsets() {
		return e
	}
	isDisproved := d.outlivesAssumedRetention()
	for i := range d.offsets {
		o := &d.offsets[i]
		p := d.retentionOf(o)
		in := p.end() - d.Now
		isNear := d.Now >= p.reportedFrom()
		isRefuted := d.isOverdue(p) || isDisproved && d.isAssumed(p)
		if !isNear || isRefuted || d.isProtected(o) {
			continue
		}
		if e.count == 0 || p.end() < e.first.end() {
			e.first = p
		}
		e.partitions.Add(o.Topic, o.Partition)
		e.count, e.lastIn = e.count+1, max(e.lastIn, in)
	}
	e.isIntended = len(d.Members) > 0 || d.isSimple() && e.count < len(d.offsets)
	return e
}

// retentionOf returns the retention period of an offset (OffsetExpirationConditionImpl).
func (d *diagnosis) retentionOf(o *groups.CommittedOffset) retentionPeriod {
	start, length := o.CommitTimestamp, cmp.Or(d.offsetsRetention, defaultOffsetsRetention)
	basis := sinceCommit
	isEmptyClassic := d.Classic != nil && len(d.Members) == 0 && !d.isSimple()
	switch {
	case o.ExpireTimestamp != 0:
		// Kafka's sum overflows for a huge retention time, which then makes the offset expire immediately.
		length, basis = min(max(o.ExpireTimestamp, start)-start, never/2), setByClient
	case isEmptyClassic && d.Classic.StateTimestamp > 0:
		start, basis = d.Classic.StateTimestamp, sinceEmpty
	}
	return retentionPeriod{start + d.clockBehind, length, basis}
}

// isProtected reports whether the coordinator keeps an offset whatever its age, because a member subscribes to its topic
// or an open transaction has committed to its partition.
func (d *diagnosis) isProtected(o *groups.CommittedOffset) bool {
	if len(d.Members) > 0 && d.subscribes(o.Topic) {
		return true
	}
	return slices.ContainsFunc(d.pending, func(p groups.CommittedOffset) bool {
		return p.Partition == o.Partition && p.Topic == o.Topic
	})
}

// isOverdue reports whether the coordinator should long have removed an unprotected offset with retention period p.
func (d *diagnosis) isOverdue(p retentionPeriod) bool {
	return d.Now-max(p.end(), d.emptySince()) > removalDelay
}

// emptySince returns when the group's last member left, by the local clock. It is 0 if the group has members or never
// had any.
func (d *diagnosis) emptySince() int64 {
	switch {
	case len(d.Members) > 0 || d.isSimple():
	case d.Classic != nil:
		return d.Classic.StateTimestamp + d.clockBehind
	case d.Hash != nil:
		return d.Hash.Timestamp
	}
	return 0
}

// isAssumed reports whether the length of p is Kafka's default, because no broker has reported its setting.
func (d *diagnosis) isAssumed(p retentionPeriod) bool {
	return d.offsetsRetention == 0 && p.basis != setByClient
}

// outlivesAssumedRetention reports whether an overdue offset shows that the retention is longer than Kafka's default.
func (d *diagnosis) outlivesAssumedRetention() bool {
	for i := 0; d.offsetsRetention == 0 && i < len(d.offsets); i++ {
		if p := d.retentionOf(&d.offsets[i]); d.isAssumed(p) && d.isOverdue(p) && !d.isProtected(&d.offsets[i]) {
			return true
		}
	}
	return false
}
