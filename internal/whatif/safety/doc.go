// Package safety decides whether a planned change is safe. The server decides, so that every output has the same verdict.
//
// A safe change preserves four invariants:
//
//   - Availability: no step makes a partition unavailable, or removes the last means of repairing one that already is.
//   - Messages: every message that someone may need survives.
//   - Keys: keys keep their partitions where state depends on that.
//   - Quorum: the controllers keep their majority in each step, and their tolerance at the end.
//
// A change is safe only if each invariant that it puts at stake is shown to hold. A proven violation is unsafe, and a missing fact gives
// unknown. Damage that the change does not add to, and does not rely on, counts for nothing, so that it cannot block a repair.
//
// Package whatif simulates the controller, and its steps are the evidence. The other checks guard what the simulation cannot see: disks,
// applications, brokers that may fail at any time, the redundancy for the next failure, and the age of the data.
package safety
