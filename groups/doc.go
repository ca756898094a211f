// Package groups replays group coordinator records. It maintains the same state for every group as the broker does, and
// tracks which record each piece of state came from.
//
// A Shard is the state of one __consumer_offsets partition. It must receive every record of that partition in log
// order, including records of open and aborted transactions, as well as each transaction marker. It follows the rules
// of Kafka's GroupMetadataManager, OffsetMetadataManager and group classes for the records of Kafka 4.0 to 4.4. Where
// Kafka would refuse to load the partition, a Shard counts an Anomaly and continues. See AnomalyKind for how each case
// is handled.
//
// The state depends only on the records and the Options. The package starts no goroutines, reads no clock, and does no
// logging or I/O. A Shard is not safe for concurrent use. The result of Freeze is shared between the shard and readers
// on any goroutine, and must not be modified.
//
// # Rows
//
// A store persists a shard as a set of Rows. The Outcome of each record lists the changes to that set. Restore rebuilds
// a shard from its rows. The result is equal to the original and behaves identically from then on.
//
// The rows differ from the log compacted by key in three ways:
//
//   - A record can remove rows for other keys, as record type 2 does when it replaces a group.
//   - A tombstone that leaves state behind has a row with an empty value.
//   - Anomalies, and the existence of a group with no remaining records, have rows of their own.
//
// The order of the rows is therefore not significant.
//
// # Subtleties
//
//   - Offsets belong to a group ID, not to a group. They outlive the group, and can exist before it does.
//   - If no record sets a group's epochs, their values depend on the coordinator's Kafka version. They are computed on
//     read rather than when the group is created, so Options.NewGroupEpoch may be changed later.
//   - A member exists once its metadata (record types 5, 10, 19) or its current assignment (8, 14, 22) has been seen.
//     A target assignment (7, 13, 21) alone is not enough.
//   - A Member that has been exposed to a caller is copied on write, which makes Freeze cheap.
//
// A classic group's record keeps the client ID and host of the first consumer with a group.instance.id, even after that consumer is
// replaced.
package groups
