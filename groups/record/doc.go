// Package record defines the records of the group coordinator's log (__consumer_offsets) as Go structs, and encodes and
// decodes every record version used by Kafka 4.0 to 4.4. It also defines the subscription and assignment structs that
// classic consumers embed in those records.
//
// The structs are generated from the field tables in internal/protocol/recordgen. Each record type has a key struct and a value
// struct with the union of the fields of all versions. A field that a version lacks decodes to its default, and is
// omitted when that version is written or printed. Unknown tagged fields are preserved and written back. For nullable
// arrays and bytes, nil means null; for non-nullable ones, nil means empty.
//
// The zero value of a struct is not its default. For example, StreamsGroupMetadataValue.ValidatedTopologyEpoch defaults
// to -1. Call Reset to set the defaults.
//
// Kafka added tagged fields to several types without bumping their versions, so the contents of a value depend on the
// release that wrote it. For example, MetadataHash is 0 in every ConsumerGroupMetadata record from Kafka 4.0. Because
// share groups were early access in 4.0, ShareGroupMetadata and ShareGroupStatePartitionMetadata even changed their
// encoding without a version bump. They are decoded in the format of 4.1 and later, falling back to the 4.0 format only
// if that does not match the value exactly (see the Form40 field).
package record
