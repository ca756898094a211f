package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
)

var clusterHypotheses = []hypothesis{{
	// When the problem began, the group's principal lost READ on the group or an affected topic, or WRITE on an internal topic of
	// Kafka Streams. A loss of DESCRIBE may be 5 min older (metadata.max.age.ms). Kafka checks every request, so members that
	// outlive their session may still read the group. If access has been restored, the members must have left. Any other loss of
	// WRITE is a suspect.
	Name: "accessRevoked", Title: "an ACL change", Symptoms: engine.Disrupting, Place: inCluster, Frequency: infer.Occasional,
	Requires: questions{accessLost}, Event: accessLost, Logs: "authorization errors", Reported: denialConfirmed, Blocks: true,
}, {
	// Since the problem began, the broker's log shows a denied request for the group, or for an affected topic from a member's
	// host, and the group has not advanced there since.
	Name: "accessDenied", Title: "denied requests", Symptoms: engine.Disrupting, Place: inCluster,
	Only: denialLogged, Event: denialLogged, Logs: "authorization errors",
	Reported: denialReported,
}, {
	// Shortly before the offset moved, a replica outside the ISR or with an empty disk became a leader of the topic.
	Name: "logTruncated", Title: "an unclean leader election", Symptoms: symptoms{repeating, skipping}, Place: inCluster,
	Only: movedByMember, Requires: questions{logTruncated}, Event: logTruncated, Logs: "a log truncation",
	Fix: "Recover the truncated messages from their source, and keep unclean.leader.election.enable off.",
}, {
	// The last SCRAM credential of the group's only user was deleted, or it changed and the broker logs failed authentications,
	// and no member has joined since. A change alone is a suspect, because operators rewrite the same password with a new salt.
	// With failures from an address that other groups share, it is the first suspect. Open connections keep working, so it may be days old.
	Name: "credentialChanged", Title: "a SCRAM credential change", Symptoms: engine.Stopping, Place: inCluster,
	Requires: questions{mayBeDisconnected, credentialChanged}, Event: credentialInvalid, Logs: "authentication errors", Blocks: true,
	Fix: "Give the application valid credentials, or restore the user's SCRAM credential.",
}, {
	// When the problem began, the members' effective consumer_byte_rate or request_percentage fell, by Kafka's precedence of
	// users, client IDs and defaults, to a value that can explain the symptom. Any other quota that may apply, or a quota plugin,
	// keeps it undecided.
	Name: "quota", Title: "a client quota", Symptoms: symptoms{stalled, slow, cannotJoin, rebalancing}, Place: inCluster,
	Requires: questions{mayBeDisconnected, quotaApplies}, Event: quotaTightened,
	Check:    "Check the client's fetch-throttle-time-max metric.",
	Fix:      "Raise or remove the quota. More members do not help if they share it.",
	Reported: throttlingReported,
}, {
	// A classic group's record holds every member's subscription and assignment. Its estimated size exceeds max.message.bytes of
	// __consumer_offsets. The broker's log proves it.
	Name: "groupRecordTooLarge", Title: "an oversized group record", Symptoms: symptoms{rebalancing}, Place: inCluster,
	Only: isClassic, Event: recordTooLarge, Proof: largeRecordLogged, Check: "Search the coordinator's log for RecordTooLargeException.",
	Fix: "Raise max.message.bytes of __consumer_offsets, or use fewer members or topics in the group.",
}, {
	// A leader or the coordinator restarted with another advertised address or security protocol, and the group does not advance
	// on that broker. It stopped with the restart, or the broker is the common factor, or only the old address responded.
	Name: "listenerChanged", Title: "a listener change", Symptoms: engine.Stopping, Place: inCluster,
	Requires: questions{mayBeDisconnected, listenerChanged}, Event: listenerChanged, Logs: "connection errors",
	Fix: correctListener,
}, {
	// A listener of a leader or the coordinator has shown an expired certificate, and the group does not advance on that broker.
	// It stopped soon after the expiry, or the broker is the common factor.
	Name: "certificateExpired", Title: "an expired certificate on a broker", Symptoms: engine.Stopping, Place: inCluster,
	Only: certificateHasExpired, Requires: questions{mayBeDisconnected}, Event: certificateHasExpired, Logs: "SSL errors",
}, {
	// The broker that is the common factor has a connection limit of its own, or has logged that it rejects a member's host.
	Name: "connectionLimit", Title: "a connection limit on a broker", Symptoms: engine.Stopping, Place: inCluster,
	Only: connectionsAreLimited, Requires: questions{mayBeDisconnected}, Event: connectionsAreLimited, Logs: "connection errors",
}, {
	// The broker that is the common factor has a listener that used to respond to kraftside, and no longer does.
	Name: "listenerFailed", Title: "a failed listener", Symptoms: engine.Stopping, Place: inCluster,
	Only: listenerHasFailed, Requires: questions{mayBeDisconnected}, Event: listenerHasFailed, Logs: "connection errors",
}, {
	// Most of the symptoms coincide with a running follower leaving the ISR of the group's __consumer_offsets partition, or with
	// logged write timeouts. Or two other groups on the coordinator stopped within a minute, while groups on other coordinators
	// advance, and no single host accounts for that. A group does not count if it keeps a member while others lose theirs. A logged
	// load failure proves it. Records that become visible late make it a suspect.
	Name: "coordinatorFault", Title: "a coordinator fault", Place: inCluster, Frequency: infer.Occasional,
	Symptoms: symptoms{stalled, slow, cannotJoin, rebalancing, repeating}, HarmedBy: infer.RestartsMembers | infer.TunesTimeouts,
	Requires: questions{coordinatorFails}, Event: coordinatorFails, Proof: loadFailureLogged, Logs: "coordinator errors",
	Reported: coordinatorErrorsReported,
}, {
	// The leader logs Error processing fetch for a stalled partition, or the batch at the stalled offset fails its checksum.
	// Otherwise ruled out if other groups have read past the offset, and this group reads it from the leader's disk.
	Name: "fetchErrors", Title: "an unreadable batch on the broker", Symptoms: engine.Stopping, Place: inCluster,
	Only: hasPartitions, Requires: questions{unreadByOthers}, Scope: onlySomePartitions, Event: isUnreadable,
	Check: "Search the leader's log for \"Error processing fetch\".",
	Fix: "Read the exception in that broker's log. If another replica is in sync, make it the partition's leader. " +
		"The consumers need no change.",
	Reported: corruptionReported,
}, {
	// Suspected if the topic has remote.storage.enable, and the waiting messages may have left the brokers' disks. Groups at the log
	// end never read the remote tier (KIP-405).
	Name: "remoteStorage", Title: "failing or slow reads from tiered storage", Symptoms: symptoms{stalled, slow}, Place: inCluster,
	Frequency: infer.Occasional, Only: needsRemoteTier, Scope: needsRemoteTier,
	Check: "Check the leader's RemoteFetchErrorsPerSec metric, and search its log for errors from the remote storage plugin.",
}, {
	// The effective value of a limit fell: retention, a group's session timeout, a share group's lock duration, delivery limit or
	// isolation level, or the connection limit of a member's host. Other connection and security settings are suspects.
	Name: "settingChanged", Title: "a config change", Symptoms: symptoms{stalled, cannotJoin, rebalancing, skipping}, Place: inCluster,
	Requires: questions{limitLowered}, Event: limitLowered, Check: "Run kraftside history to see which settings changed.",
}, {
	// The group is stalled in all partitions of one leader and advances elsewhere, no owner or topic accounts for that, and the
	// same holds for two other groups.
	Name: "brokerUnreachable", Title: "a network fault", Symptoms: engine.Stopping, Frequency: infer.Occasional,
	Requires: questions{mayMissLeaders}, Scope: onlyOneLeader, Event: othersCutOff, Logs: "connection errors",
	Reported: connectionFailureReported,
}, {
	// The broker logs Failed authentication for a member's host. Suspected if other groups use that address too. An expired
	// certificate or token leaves no record.
	Name: "securityFailure", Title: "a TLS or authentication failure", Symptoms: engine.Stopping,
	Requires: questions{mayBeDisconnected}, Event: authenticationFailureLogged, Logs: "SSL or SASL errors",
	Fix:      "Check the certificates and credentials of the client, and the certificate of the listener.",
	Reported: handshakeFailureReported,
}, {
	Name: "brokerSlow", Title: "a slow broker", Symptoms: symptoms{slow}, Place: inCluster, Frequency: infer.Occasional,
	Requires: questions{mayBeDisconnected, consumptionFell}, Scope: onlyOneLeader,
	Check: "Compare the fetch latency of the partitions' leaders with its usual value.",
}, {
	// Suspected if the group has as many members as group.max.size, or the setting for its type, allows.
	Name: "groupFull", Title: "the group size limit", Symptoms: symptoms{slow}, Place: inCluster,
	Only: isFull, Logs: "GROUP_MAX_SIZE_REACHED",
}, {
	// Suspected if a current or preferred leader, or the coordinator, restarted when the problem began. Clients normally recover
	// from that. Supported if the client has logged that it gave up then.
	Name: "brokerRestart", Title: "a client that did not recover from a broker restart", Symptoms: engine.Disrupting,
	Requires: questions{brokerRestarted}, Logs: "errors since the broker's restart", Reported: gaveUpInOutage,
}, {
	// Reported as partitionsOffline, underMinIsr, coordinatorUnavailable or coordinatorCannotWrite.
	Name: "partitionUnavailable", Title: "an unavailable partition", Symptoms: engine.Disrupting, Place: inCluster,
	Requires: questions{lacksReplicas}, Check: "Check whether the partitions are below min.insync.replicas.",
}, {
	// The lost messages were older than retention.ms. If only their timestamps were, the event has another fix.
	Name: "retention", Title: "retention", Symptoms: symptoms{skipping}, Frequency: infer.Common,
	Only: wasDeleted, Event: outlivedRetention, Check: "Compare the topic's retention with the timestamps that its producers set.",
	Fix: "Increase retention.ms to stop further loss, and recover the messages from their source.",
}, {
	// Suspected if the timestamps of the lost messages were within retention.ms, and the topic has no retention.bytes.
	Name: "recordsDeleted", Title: "a DeleteRecords request", Symptoms: symptoms{skipping}, Place: inCluster, Frequency: infer.Occasional,
	Only: wasDeleted, Scope: deletedEarly, Check: "Search the leader's log for the reason why the log start offset was incremented.",
}}

var trafficHypotheses = []hypothesis{{
	// Reported as openTransaction. Undecided while aborted records may hide one.
	Name: "openTransaction", Title: "an open transaction", Symptoms: symptoms{stalled}, Place: inTraffic,
	Requires: questions{mayAwaitTransaction}, Check: "Check whether a producer has an open transaction in a stalled partition.",
}, {
	// A lagging partition has at least twice the traffic of any other partition of its topic, only its owner lags, and the traffic
	// grew or the group never kept up.
	Name: "hotPartition", Title: "a hot partition", Symptoms: symptoms{slow}, Place: inTraffic, Frequency: infer.Common,
	Only: hasHotPartition, Event: hotPartitionOverloads,
	Check: "Check whether a few message keys account for most of the traffic.",
	Fix:   "Spread the message keys more evenly, or speed up processing. More members cannot share one partition.",
}, {
	// The rise in traffic accounts for most of the lag's growth, and exceeds the error of its measurement.
	Name: "trafficGrew", Title: "more traffic", Symptoms: symptoms{slow}, Place: inTraffic, Frequency: infer.Common,
	Requires: questions{trafficRose}, Event: trafficRose, Check: "Compare the topic's MessagesInPerSec metric with its usual value.",
	Fix: "Unless the traffic is a brief peak, {scaling}", Action: infer.AddsMembers,
}}
