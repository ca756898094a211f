package record

import "github.com/kraftside/kraftside/internal/protocol/wire"

// IsEarlyAccess reports whether value has the format that Kafka 3.7 wrote for record type t in the early access release
// of KIP-848. Kafka 3.8 changed four consumer group records without a new version, and no later release reads the old
// format. Call it for a value that Decoder.Value has rejected, to distinguish such a record from a corrupt one.
func IsEarlyAccess(t Type, value []byte) bool {
	r := earlyAccessReader{wire.NewReader(value)}
	if r.Int16() != 0 {
		return false
	}
	switch t {
	case TypeConsumerGroupPartitionMetadata:
		r.Int32() // Epoch
		r.array(func() {
			r.UUID()
			r.text()  // TopicName
			r.Int32() // NumPartitions
			r.array(func() {
				r.Int32() // Partition
				r.texts() // Racks
			})
		})
	case TypeConsumerGroupMemberMetadata:
		for range 4 { // InstanceId, RackId, ClientId, ClientHost
			r.text()
		}
		r.texts() // SubscribedTopicNames
		r.text()  // SubscribedTopicRegex
		r.Int32() // RebalanceTimeoutMs
		r.text()  // ServerAssignor
		r.array(func() {
			r.text() // Name
			r.Raw(7) // MinimumVersion, MaximumVersion, Reason, Version
			r.text() // Metadata
		})
	case TypeConsumerGroupTargetAssignmentMember:
		r.Int8() // Error
		r.partitions()
		r.Int16() // MetadataVersion
		r.text()  // MetadataBytes
	case TypeConsumerGroupCurrentMemberAssignment:
		r.Raw(12)     // MemberEpoch, PreviousMemberEpoch, TargetMemberEpoch
		for range 3 { // assigned, pending revocation, pending assignment
			r.partitions()
		}
		r.Raw(3) // Error, MetadataVersion
		r.text() // MetadataBytes
	default:
		return false
	}
	r.UnknownTags(nil)
	r.End()
	return r.OK()
}

// earlyAccessReader skips the fields of a flexible record.
type earlyAccessReader struct{ wire.Reader }

// text skips a string or a byte array, which may be null.
func (r *earlyAccessReader) text() { r.Raw(max(0, r.CompactLen())) }

func (r *earlyAccessReader) texts() {
	for n := r.CompactCount(1); n > 0 && r.OK(); n-- {
		r.text()
	}
}

// array skips an array of structs. fields skips the fields of one element.
func (r *earlyAccessReader) array(fields func()) {
	for n := r.CompactCount(1); n > 0 && r.OK(); n-- {
		fields()
		r.UnknownTags(nil)
	}
}

func (r *earlyAccessReader) partitions() {
	r.array(func() {
		r.UUID()
		r.CompactInt32s(nil)
	})
}
