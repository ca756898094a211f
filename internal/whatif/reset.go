package whatif

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
)

// ResetKind is a way to say where an offset reset moves a group.
type ResetKind int

// These follow the options of kafka-consumer-groups.sh --reset-offsets.
const (
	ToEarliest ResetKind = iota
	ToLatest
	ToOffset
	ShiftBy
	ToTime
)

// ResetTarget is the parsed form of Change.To in a ResetOffsets change.
type ResetTarget struct {
	Kind ResetKind
	// Value is an offset, a signed number of offsets, or a time in Unix milliseconds.
	Value int64
}

// ParseResetTarget returns an error that wraps ErrInvalid if text is not a target.
func ParseResetTarget(text string) (ResetTarget, error) {
	const offsetBits = 62 // so that adding a shift cannot overflow
	number, numberErr := strconv.ParseInt(text, 10, offsetBits)
	at, timeErr := time.Parse(time.RFC3339, text)
	switch {
	case text == "earliest":
		return ResetTarget{Kind: ToEarliest}, nil
	case text == "latest":
		return ResetTarget{Kind: ToLatest}, nil
	case numberErr == nil && strings.ContainsAny(text, "+-"):
		return ResetTarget{ShiftBy, number}, nil
	case numberErr == nil:
		return ResetTarget{ToOffset, number}, nil
	case timeErr == nil:
		return ResetTarget{ToTime, at.UnixMilli()}, nil
	}
	return ResetTarget{}, invalid("cannot reset offsets to %.40q: expected earliest, latest, an offset, +N, -N or a time", text)
}

// resetOffsets only validates the change, which writes no metadata.
func (b *builder) resetOffsets(c *Change) error {
	if c.Group == "" {
		return invalid("the change must specify a group")
	}
	if slices.Contains(b.resetGroups, c.Group) {
		return invalid("a plan can reset the offsets of a group only once")
	}
	b.resetGroups = append(b.resetGroups, c.Group)
	if _, err := ParseResetTarget(c.To); err != nil || c.Topic == "" && c.Partition == nil {
		return err
	}
	topic, err := b.topic(c.Topic)
	if err == nil && c.Partition != nil && !topic.Partition(*c.Partition, new(image.Partition)) {
		return notFound("topic %s has no partition %d (its partition count is %d)", c.Topic, *c.Partition, topic.NumPartitions())
	}
	return err
}
