// Package logdir tails a partition's log directory while a broker or controller writes to it, without any coordination
// with that process.
//
// A Follower returns the log's batches in order, exactly once, and never past the committed end offset that its caller
// supplies. The caller must supply it because a log directory does not record what is committed, and a later leader may
// truncate and overwrite the uncommitted tail in place. The Follower verifies CRCs, that no offsets are missing, that
// leader epochs never decrease, and that the last batch it returned is still in place. Files are opened read-only and
// never locked. If the broker renames or deletes a file, reading continues through the open descriptor.
//
// Comments describe Kafka's handling of the directory where it matters. The relevant classes are
// org.apache.kafka.storage.internals.log.UnifiedLog, LocalLog, LogCleaner and
// org.apache.kafka.raft.internals.KafkaRaftLog.
package logdir
