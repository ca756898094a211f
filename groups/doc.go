// Package groups replays the records of the group coordinator. So we hold the
// same state of every group as the broker, and know which record it comes from.
//
// A Shard is the state of one partition of __consumer_offsets. It gets every
// record of that partition in the order of the log, also those of open and of
// aborted transactions, and the end of each transaction. Its rules are those of
// Kafka's GroupMetadataManager, OffsetMetadataManager and group classes, for the
// records of Kafka 4.0 to 4.4. Where Kafka would refuse to load the partition, we
// go on and count an Anomaly. AnomalyKind lists what is done in each case.
//
// The state depends only on the records and on Options. The package has no
// goroutine, clock, log or I/O. A Shard belongs to one goroutine. The shard and
// readers on any goroutine share what Freeze returns, so nobody may change it.
//
// # Rows
//
// A store keeps a shard as a set of Rows. The Outcome of every record tells how
// the set changes. Restore makes a shard from the rows, which is equal to the old
// one and goes on in the same way.
//
// The rows are not quite the log compacted by key:
//
//   - A record can remove others beside its own key, as record 2 does when it
//     replaces a group. The removed records have no rows.
//   - A tombstone that leaves something behind has a row with an empty value.
//   - Some facts are in no record, and have rows of their own: that a group still
//     exists although nothing of it is left, and the anomalies.
//
// So the order of the rows means nothing.
//
// # Non-obvious
//
//   - Offsets belong to a group id, not to a group. They stay when the group is
//     removed, and can exist before the group does.
//   - If a group has no record of its epochs, they depend on the release of the
//     coordinator. They are computed when they are read, not when the group is
//     created. So Options.NewGroupEpoch may change.
//   - A member exists if its metadata (5, 10, 19) or its current assignment
//     (8, 14, 22) was seen. A target assignment (7, 13, 21) alone is not enough.
//   - A change of a member that was shown makes a new Member. That is why Freeze is cheap.
package groups
