// Package whatif predicts which groups a planned change of the cluster will
// rebalance, how often, and why, and which partitions it takes out of service.
//
// A Plan is a list of changes, checked against an image. Each becomes the steps
// in which the controller carries it out: a reassignment gives a partition the
// replicas of both sides and then the new ones, a restart takes a broker out of
// the ISR, registers it, brings it back and has it lead again. A step is the records that the
// controller would write, replayed through package delta as they are when it
// writes them, so that what is predicted is what will be computed (invariant
// 12).
//
// A group is predicted by what its coordinator does: it caches the hash of a
// topic until a record names the topic or the coordinator moves, and compares
// when a member heartbeats after that. Where heartbeats fall is not known. So
// every way in which they may fall between the steps is followed, and the
// answer is the range of what comes of them.
//
// What a coordinator remembers depends on its release. So a group may be bumped because its
// coordinator moves to a broker of another one, see release.go.
//
// A classic group is predicted by what the leader of its consumers does, which
// watches the topics in place of the coordinator.
//
// The same images tell which partitions lose their leader or
// min.insync.replicas on the way, for how long, and what avoids it.
//
// # Limits
//
// What the controller chooses is not guessed: the id of a new topic, and the
// brokers of new partitions where their racks differ. What such a hash will be
// is not told, only that it changes. Groups whose records say less (those of
// Kafka 4.0) are predicted as far as their coordinator compares anything.
// Whether a new topic matches the pattern of a classic client is in no record,
// see pattern.go.
// What members do by themselves, joining or leaving because of a
// change, is not predicted.
//
// The package has no goroutine, clock, log or I/O. A Plan belongs to one
// goroutine.
package whatif
