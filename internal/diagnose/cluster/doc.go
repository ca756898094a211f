// Package cluster holds the rules about brokers, controllers and the cluster as a whole, and their causes.
//
// The metadata shows that a broker is fenced, but not why, and the worst outages stop the metadata log altogether. The rules therefore
// also examine the sidecars' own readings of each broker's disks, log, listeners and lagging replicas. A rule that needs engine.Probes
// rests on those alone, so it keeps its incidents and alerts while the metadata is outdated.
//
// For partitions that lack a running replica, the rules blame the leader or the follower that the broken links have in common
// (facts_replication.go).
package cluster
