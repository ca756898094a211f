// Package recordtest encodes group coordinator records for tests, from lines such as
//
//	1/3 g orders 0 {"offset": 42}
//	5 g m1 null
//
// A line consists of the record type and value version, the key fields, and the value in the JSON format of Kafka's
// dump tool. The version defaults to the highest. Within a value, "$1" expands to a topic ID, and "$sub a b" and
// "$assign a 0 1" expand to a classic consumer's subscription and assignment.
package recordtest

import (
	"encoding/json"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
)

// New maps each record type to a function that returns an empty key and value of that type.
var New = map[record.Type]func() (record.Key, record.Value){
	0: func() (record.Key, record.Value) {
		return &record.LegacyOffsetCommitKey{}, &record.LegacyOffsetCommitValue{}
	},
	1: func() (record.Key, record.Value) { return &record.OffsetCommitKey{}, &record.OffsetCommitValue{} },
	2: func() (record.Key, record.Value) { return &record.GroupMetadataKey{}, &record.GroupMetadataValue{} },
	3: func() (record.Key, record.Value) {
		return &record.ConsumerGroupMetadataKey{}, &record.ConsumerGroupMetadataValue{}
	},
	4: func() (record.Key, record.Value) {
		return &record.ConsumerGroupPartitionMetadataKey{}, &record.ConsumerGroupPartitionMetadataValue{}
	},
	5: func() (record.Key, record.Value) {
		return &record.ConsumerGroupMemberMetadataKey{}, &record.ConsumerGroupMemberMetadataValue{}
	},
	6: func() (record.Key, record.Value) {
		return &record.ConsumerGroupTargetAssignmentMetadataKey{}, &record.ConsumerGroupTargetAssignmentMetadataValue{}
	},
	7: func() (record.Key, record.Value) {
		return &record.ConsumerGroupTargetAssignmentMemberKey{}, &record.ConsumerGroupTargetAssignmentMemberValue{}
	},
	8: func() (record.Key, record.Value) {
		return &record.ConsumerGroupCurrentMemberAssignmentKey{}, &record.ConsumerGroupCurrentMemberAssignmentValue{}
	},
	9: func() (record.Key, record.Value) {
		return &record.ShareGroupPartitionMetadataKey{}, &record.ShareGroupPartitionMetadataValue{}
	},
	10: func() (record.Key, record.Value) {
		return &record.ShareGroupMemberMetadataKey{}, &record.ShareGroupMemberMetadataValue{}
	},
	11: func() (record.Key, record.Value) {
		return &record.ShareGroupMetadataKey{}, &record.ShareGroupMetadataValue{}
	},
	12: func() (record.Key, record.Value) {
		return &record.ShareGroupTargetAssignmentMetadataKey{}, &record.ShareGroupTargetAssignmentMetadataValue{}
	},
	13: func() (record.Key, record.Value) {
		return &record.ShareGroupTargetAssignmentMemberKey{}, &record.ShareGroupTargetAssignmentMemberValue{}
	},
	14: func() (record.Key, record.Value) {
		return &record.ShareGroupCurrentMemberAssignmentKey{}, &record.ShareGroupCurrentMemberAssignmentValue{}
	},
	15: func() (record.Key, record.Value) {
		return &record.ShareGroupStatePartitionMetadataKey{}, &record.ShareGroupStatePartitionMetadataValue{}
	},
	16: func() (record.Key, record.Value) {
		return &record.ConsumerGroupRegularExpressionKey{}, &record.ConsumerGroupRegularExpressionValue{}
	},
	17: func() (record.Key, record.Value) {
		return &record.StreamsGroupMetadataKey{}, &record.StreamsGroupMetadataValue{}
	},
	19: func() (record.Key, record.Value) {
		return &record.StreamsGroupMemberMetadataKey{}, &record.StreamsGroupMemberMetadataValue{}
	},
	20: func() (record.Key, record.Value) {
		return &record.StreamsGroupTargetAssignmentMetadataKey{}, &record.StreamsGroupTargetAssignmentMetadataValue{}
	},
	21: func() (record.Key, record.Value) {
		return &record.StreamsGroupTargetAssignmentMemberKey{}, &record.StreamsGroupTargetAssignmentMemberValue{}
	},
	22: func() (record.Key, record.Value) {
		return &record.StreamsGroupCurrentMemberAssignmentKey{}, &record.StreamsGroupCurrentMemberAssignmentValue{}
	},
	23: func() (record.Key, record.Value) {
		return &record.StreamsGroupTopologyKey{}, &record.StreamsGroupTopologyValue{}
	},
}

// Key encodes a key.
func Key(tb testing.TB, key record.Key) []byte {
	b, err := record.AppendKey(nil, key)
	require.NoError(tb, err)
	return b
}

// Value encodes a value.
func Value(tb testing.TB, value record.Value, version int16) []byte {
	b, err := record.AppendValue(nil, value, version)
	require.NoError(tb, err)
	return b
}

// Parse encodes the record that line describes. The value is nil for a tombstone.
func Parse(tb testing.TB, line string) (key, value []byte) {
	words := strings.Fields(line)
	number, version, _ := strings.Cut(words[0], "/")
	n, err := strconv.Atoi(number)
	require.NoError(tb, err, line)
	require.Contains(tb, New, record.Type(n), line)
	k, v := New[record.Type(n)]()
	fields := reflect.ValueOf(k).Elem()
	for i := range fields.NumField() {
		if f := fields.Field(i); f.Kind() == reflect.String {
			f.SetString(words[1+i])
		} else {
			p, err := strconv.ParseInt(words[1+i], 10, 32)
			require.NoError(tb, err, line)
			f.SetInt(p)
		}
	}
	rest := strings.Join(words[1+fields.NumField():], " ")
	if rest == "null" {
		return Key(tb, k), nil
	}
	v.Reset()
	if member, ok := v.(*record.ConsumerGroupMemberMetadataValue); ok {
		member.ClassicMemberMetadata = nil // Kafka writes null, which is not the default
	}
	in := json.NewDecoder(strings.NewReader(Expand(tb, rest)))
	in.DisallowUnknownFields()
	require.NoError(tb, in.Decode(v), line)
	at := v.Type().HighestVersion()
	if version != "" {
		parsed, err := strconv.ParseInt(version, 10, 16)
		require.NoError(tb, err, line)
		at = int16(parsed)
	}
	return Key(tb, k), Value(tb, v, at)
}

var macro = regexp.MustCompile(`"\$[^"]*"`)

// Expand expands the "$..." macros in text, as Parse does for values.
func Expand(tb testing.TB, text string) string {
	return macro.ReplaceAllStringFunc(text, func(m string) string {
		words := strings.Fields(strings.Trim(m, `"$`))
		var v any
		switch words[0] {
		case "sub":
			v = Subscription(tb, words[1:]...)
		case "assign":
			v = Assignment(tb, words[1:]...)
		default:
			n, err := strconv.Atoi(words[0])
			require.NoError(tb, err, m)
			v = TopicID(n)
		}
		b, err := json.Marshal(v)
		require.NoError(tb, err)
		return string(b)
	})
}

// TopicID returns the topic ID that "$n" expands to.
func TopicID(n int) kafka.TopicID { return kafka.NewUUID(0, uint64(n)) }

// Subscription encodes a classic consumer's subscription in version 3. Each word is a topic name, a rack such as
// rack=a, or owned partitions such as orders:0:1.
func Subscription(tb testing.TB, words ...string) []byte {
	var v record.ConsumerProtocolSubscription
	v.GenerationID = -1
	for _, w := range words {
		if rack, ok := strings.CutPrefix(w, "rack="); ok {
			v.RackID = &rack
		} else if topic, partitions, kept := strings.Cut(w, ":"); kept {
			owned := record.ProtocolTopicPartitions{Topic: topic}
			for number := range strings.SplitSeq(partitions, ":") {
				p, err := strconv.Atoi(number)
				require.NoError(tb, err, w)
				owned.Partitions = append(owned.Partitions, int32(p))
			}
			v.OwnedPartitions = append(v.OwnedPartitions, owned)
		} else {
			v.Topics = append(v.Topics, w)
		}
	}
	b, err := v.Append(wire.AppendInt16(nil, 3), 3)
	require.NoError(tb, err)
	return b
}

// Assignment encodes a classic consumer's assignment. words lists topic names, each followed by its partition numbers.
func Assignment(tb testing.TB, words ...string) []byte {
	var v record.ConsumerProtocolAssignment
	for _, w := range words {
		if p, err := strconv.Atoi(w); err == nil {
			last := &v.AssignedPartitions[len(v.AssignedPartitions)-1]
			last.Partitions = append(last.Partitions, int32(p))
		} else {
			v.AssignedPartitions = append(v.AssignedPartitions, record.ProtocolTopicPartitions{Topic: w})
		}
	}
	b, err := v.Append(wire.AppendInt16(nil, 1), 1)
	require.NoError(tb, err)
	return b
}
