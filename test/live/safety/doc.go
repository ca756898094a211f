// Package safety checks the verdicts of whatif by applying plans to real Kafka while clients run (make live SUITE=safety). The tests
// need the e2e build tag, Linux and root. test/live/e2e/WHATIF.md describes the method and the results.
//
// # Harm
//
// Only the clients and Kafka determine whether a plan was harmful. A plan is harmful if any of these happens between its
// start and its end:
//
//   - An acks=all write fails.
//   - For more than 8 s, a partition acknowledges no write, a partition has no leader, a consumer cannot commit, or the
//     controller quorum has no leader.
//   - The topic's consumer never receives an acknowledged message.
//   - A log directory fails, which stops its broker.
//
// A function that was already failing before the plan does not count. A restarted broker stays down long enough for an outage
// to exceed the limit. A retired broker returns without its copy of the plan's topic, or is missing during the next restart of a voter.
//
// # Risk
//
// A plan is risky by design, and so neither harmful nor harmless, if Kafka shows any of these and no client has noticed:
//
//   - A partition loses a replica, and is left with one in sync, or with fewer than min.insync.replicas.
//   - A voter is unregistered.
//   - A reassignment waits for a broker that is down.
//   - A partition with fewer replicas than min.insync.replicas is copied. Writes fail until the copy is complete.
package safety
