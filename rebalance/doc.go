// Package rebalance explains why a group's epoch was bumped, using the metadata log and __consumer_offsets, and tracks
// each rebalance until every member has reached its target assignment.
//
// An Explainer consumes metadata images and the records of each __consumer_offsets partition. Records with the same
// group, the same timestamp and consecutive offsets form one coordinator operation, and prove what that operation did
// besides bumping the epoch.
//
// A changed MetadataHash is explained from the images. The Explainer finds the earliest image since the group's
// previous evaluation that reproduces the stored hash, either alone or mixed with older hashes of individual topics,
// because the coordinator caches hashes per topic. The difference between the two images is the cause. If a different
// event made the coordinator recompute the hash, that event is the trigger. A record written after the bump is reported
// as the trigger only if the logs prove that their clocks differ. A broker applies a metadata batch atomically, so a trigger
// can have a lower offset than its cause.
//
// # The two logs
//
// The logs are not ordered relative to each other. An explanation depends only on their contents, not on which log is
// read first: it stays open until the image that explains it has been read, or until the metadata log is more than Skew
// past the bump. Records read later cannot change a settled explanation.
//
// # Certain and likely
//
// A cause is certain if records prove it. Any other cause is likely and comes with a reason. Kafka records neither
// heartbeats nor why a member was removed, so leaving and timing out can be distinguished only by timing, and never
// with certainty. Package departure holds those rules.
//
// # Compacted logs
//
// __consumer_offsets retains only the last record of each key. An explanation from a compacted log is either the same
// as from the full log or less specific. A record counts as a bump only if the previous epoch is known or it is the
// group's first epoch, and the cause is Unknown if epochs are missing.
//
// # Not reproduced on real Kafka
//
// The tests in test/live/e2e and test/replay/scenarios reproduce the known causes with real brokers and clients, except for these:
//
//   - warmupRefined, memberRackChanged and shareOffsetsReset, which nothing can cause on Kafka 4.4.0
//   - changes to rack-aware assignment tags
//   - members that an administrator removes, and classic members that time out in a consumer group
//   - the periodic regex refresh, every 10 minutes
//   - share groups on Kafka 4.0, which were early access
//
// The package starts no goroutines, reads no clock, and does no logging or I/O. An Explainer is not safe for concurrent
// use. A Rebalance that it has returned is immutable.
package rebalance
