package pipeline

import (
	"encoding/binary"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// Check is the result of checking a metadata hash that a coordinator stored against the metadata images that may yield
// that hash.
type Check struct {
	Group     string
	Type      groups.Type
	Epoch     int32
	Stored    int64
	Partition int32
	Offset    kafka.Offset
	Timestamp int64 // Unix milliseconds
	Answer    topichash.Answer
}

// checks verifies each group record that stores a metadata hash against the metadata images that may yield that hash.
// The metadata log and __consumer_offsets are not ordered relative to each other, so a group record may be newer than
// the current image.
type checks struct {
	verdicts  *verdicts
	onCheck   func(Check) // nil if checks are disabled
	unsettled []unsettled // checks waiting for the metadata log
}

// maxUnsettled bounds the number of hash checks that are waiting for the metadata log to catch up.
const maxUnsettled = 10_000

// unsettled is a hash check that is waiting for the metadata log, because the group record is newer than the current
// metadata image.
type unsettled struct {
	check    Check
	question topichash.Question
}

// record checks the metadata hash in a group record that has just been replayed, if the record stores a hash. All
// earlier records of the same coordinator operation, including any subscription changes, have already been replayed.
func (c *checks) record(l *groupLog, r *groups.Record, group string, now time.Time) {
	if c.onCheck == nil || r.Offset < l.checked || !storesHash(r) || l.isPolled() {
		return
	}
	g := l.Freeze(group)
	if g == nil || g.Hash == nil || g.Hash.Offset != r.Offset || g.Unreadable.Reason != "" {
		return
	}
	u := unsettled{
		check: Check{
			Group: g.ID, Type: g.Type, Epoch: g.Epoch, Stored: g.Hash.Value,
			Partition: l.Partition(), Offset: r.Offset, Timestamp: r.Timestamp,
		},
		question: c.verdicts.question(l, g, now),
	}
	// The coordinator also compares hashes when the last member leaves. The offsets topic has been read only up to this
	// record.
	u.question.Members, u.question.Now, u.question.Partial = true, r.Timestamp, g.MayLackTopics()
	c.settle(u)
}

// storesHash reports whether r stores a group's metadata hash, that is, whether r is a consumer, share or streams group
// metadata record (type 3, 11 or 17) other than a tombstone.
func storesHash(r *groups.Record) bool {
	if len(r.Key) < 2 || r.Value == nil {
		return false
	}
	switch record.Type(binary.BigEndian.Uint16(r.Key)) {
	case record.TypeConsumerGroupMetadata, record.TypeShareGroupMetadata, record.TypeStreamsGroupMetadata:
		return true
	}
	return false
}

// settle reports the result of a hash check, or defers the check until the metadata log has caught up.
func (c *checks) settle(u unsettled) {
	u.check.Answer = c.verdicts.cache.Assess(u.question)
	if u.check.Answer.Reason == topichash.BehindCoordinator && len(c.unsettled) < maxUnsettled {
		c.unsettled = append(c.unsettled, u)
		return
	}
	c.onCheck(u.check)
}

// settleAll retries the checks that are waiting for the metadata log.
func (c *checks) settleAll() {
	waiting := c.unsettled
	c.unsettled = nil
	for _, u := range waiting {
		c.settle(u)
	}
}
