// Package whatif predicts which groups a planned cluster change will rebalance, how often and why, and which partitions
// it will make unavailable.
//
// A Plan is a list of changes validated against an image. Each change is expanded into the steps that the controller
// would take. A reassignment first gives a partition both its old and new replicas, and then only the new ones. A
// restart removes a broker from the ISR, registers it, returns it to the ISR and restores its leadership. A step
// consists of the records that the controller would write. They are replayed through package delta just like real
// records, so predictions match what is later computed (invariant 12).
//
// A prediction models the group's coordinator. The coordinator caches a topic's hash until a record changes the topic
// or the coordinator moves, and compares hashes on the next member heartbeat. Because heartbeat timing is unknown,
// every interleaving of heartbeats and steps is explored, and the result is the range of outcomes.
//
// What a coordinator stores depends on its Kafka release, so a group can be bumped just because its coordinator moves
// to a broker running a different release. See release.go.
//
// For a classic group, the prediction models the group leader, which watches topics in place of the coordinator.
//
// The same images show which partitions lose their leader or fall below min.insync.replicas during the plan, for how
// long, and how to avoid it. Elections and unregistrations that lose messages are recorded as they are simulated. Where a
// step depends on an unknown fact, such as whether a throttled replica catches up, the plan has a worst case too.
//
// A Prober uses the same elections to find the failures that a partition would not survive, for package risks.
//
// # Limits
//
// The package does not guess the controller's choices: the ID of a new topic, and the brokers of new partitions when
// their racks differ. In those cases it predicts that the hash changes, but not the new value. Groups with less
// informative records (Kafka 4.0) are predicted to the extent that their coordinator compares anything. No record shows
// whether a new topic matches a classic client's subscription pattern; see pattern.go. Members that join or leave on
// their own in reaction to a change are not predicted. Neither is the rejoin of a classic librdkafka group when a topic is
// created, if none of the group's topics existed before.
//
// The package starts no goroutines, reads no clock, and does no logging or I/O. A Plan is not safe for concurrent use.
package whatif
