package main

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
)

// kind holds an empty key and value of one group record type.
type kind struct {
	key   record.Key
	value record.Value
}

func newKind(number string) (k kind, ok bool) {
	k, ok = map[string]kind{
		"1":  {&record.OffsetCommitKey{}, &record.OffsetCommitValue{}},
		"2":  {&record.GroupMetadataKey{}, &record.GroupMetadataValue{}},
		"3":  {&record.ConsumerGroupMetadataKey{}, &record.ConsumerGroupMetadataValue{}},
		"4":  {&record.ConsumerGroupPartitionMetadataKey{}, &record.ConsumerGroupPartitionMetadataValue{}},
		"5":  {&record.ConsumerGroupMemberMetadataKey{}, &record.ConsumerGroupMemberMetadataValue{}},
		"6":  {&record.ConsumerGroupTargetAssignmentMetadataKey{}, &record.ConsumerGroupTargetAssignmentMetadataValue{}},
		"7":  {&record.ConsumerGroupTargetAssignmentMemberKey{}, &record.ConsumerGroupTargetAssignmentMemberValue{}},
		"8":  {&record.ConsumerGroupCurrentMemberAssignmentKey{}, &record.ConsumerGroupCurrentMemberAssignmentValue{}},
		"10": {&record.ShareGroupMemberMetadataKey{}, &record.ShareGroupMemberMetadataValue{}},
		"11": {&record.ShareGroupMetadataKey{}, &record.ShareGroupMetadataValue{}},
		"12": {&record.ShareGroupTargetAssignmentMetadataKey{}, &record.ShareGroupTargetAssignmentMetadataValue{}},
		"13": {&record.ShareGroupTargetAssignmentMemberKey{}, &record.ShareGroupTargetAssignmentMemberValue{}},
		"14": {&record.ShareGroupCurrentMemberAssignmentKey{}, &record.ShareGroupCurrentMemberAssignmentValue{}},
		"15": {&record.ShareGroupStatePartitionMetadataKey{}, &record.ShareGroupStatePartitionMetadataValue{}},
		"16": {&record.ConsumerGroupRegularExpressionKey{}, &record.ConsumerGroupRegularExpressionValue{}},
		"17": {&record.StreamsGroupMetadataKey{}, &record.StreamsGroupMetadataValue{}},
		"19": {&record.StreamsGroupMemberMetadataKey{}, &record.StreamsGroupMemberMetadataValue{}},
		"20": {&record.StreamsGroupTargetAssignmentMetadataKey{}, &record.StreamsGroupTargetAssignmentMetadataValue{}},
		"21": {&record.StreamsGroupTargetAssignmentMemberKey{}, &record.StreamsGroupTargetAssignmentMemberValue{}},
		"22": {&record.StreamsGroupCurrentMemberAssignmentKey{}, &record.StreamsGroupCurrentMemberAssignmentValue{}},
		"23": {&record.StreamsGroupTopologyKey{}, &record.StreamsGroupTopologyValue{}},
	}[number]
	return k, ok
}

// parse converts a line such as `3 {"groupId":"g"} {"epoch":3}` to a record. A null value is a tombstone.
func parse(line string) (*kgo.Record, error) {
	number, fields, _ := strings.Cut(line, " ")
	k, known := newKind(number)
	if !known {
		return nil, fmt.Errorf("unknown record type %q", number)
	}
	in := json.NewDecoder(strings.NewReader(fields))
	in.DisallowUnknownFields()
	if err := in.Decode(k.key); err != nil {
		return nil, err
	}
	r := &kgo.Record{Topic: kafka.OffsetsTopic, Partition: partitionOf(k.key.Owner())}
	var err error
	if r.Key, err = record.AppendKey(nil, k.key); err != nil || strings.HasSuffix(line, " null") {
		return r, err
	}
	k.value.Reset()
	if err := in.Decode(k.value); err != nil {
		return nil, err
	}
	r.Value, err = record.AppendValue(nil, k.value, k.value.Type().HighestVersion())
	return r, err
}
