// Package sharerecord defines the records of the share coordinator's log, __share_group_state, as Go structs with
// codecs for every version in Kafka 4.0 to 4.4. It has the same API and contract as groups/record.
//
// Share groups were early access in Kafka 4.0, and 4.1 changed the encoding of both record types without bumping their
// version. A value is first decoded in the format of 4.1 and later. If that does not match exactly, it is decoded in
// the 4.0 format.
package sharerecord
