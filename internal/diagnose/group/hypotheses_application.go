package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
)

const checkConnector = "Request the connector's state with {status}."

var frameworkHypotheses = []hypothesis{{
	// In most of a sink's restarts, or in the restart after which it stalled, its workers rebalanced for a changed config.
	Name: "connectorReconfigured", Title: "a connector config change", Symptoms: symptoms{rebalancing, stalled}, Place: inApplication,
	Only: connectorReconfigured, Event: connectorReconfigured, Check: "Search the workers' logs for \"config updated\".",
}, {
	// Suspected for a sink without members whose status is unknown. Otherwise reported as connectTaskFailed.
	Name: "connectTaskFailed", Title: "a failed connector task", Symptoms: symptoms{cannotJoin}, Place: inApplication, Frequency: infer.Common,
	Only: lacksConnectorStatus, Check: checkConnector,
}, {
	// Several running tasks stopped together. Suspected for any sink that is stalled in all partitions. A task that retries a write
	// stays RUNNING.
	Name: "sinkBlocked", Title: "a sink that cannot write", Symptoms: symptoms{stalled}, Place: inApplication, Frequency: infer.Common,
	Only: isStalledSink, Compared: sinkBlockedEverywhere,
	Check: "Check whether the system that the connector writes to is down or slow. Once it recovers, the tasks " +
		"continue without a restart.",
}, {
	// Suspected for a sink whose status is unknown. Otherwise reported as connectorPaused.
	Name: "connectorPaused", Title: "a paused connector", Symptoms: engine.Stopping, Place: inApplication, Frequency: infer.Occasional,
	Only: lacksConnectorStatus, Requires: questions{isWholeGroup}, Check: checkConnector,
}, {
	// At least twice, a Kafka Streams thread took the place of another with the same process ID, under a new name. A restarted
	// process would lose all of its threads, and reuse their names.
	Name: "threadReplaced", Title: "a failing stream thread", Symptoms: symptoms{stalled, rebalancing}, Place: inApplication,
	Only: usesStreams, Requires: questions{membersLeft}, Event: threadsReplaced, Logs: "\"Replacing thread\"",
	Fix: "Find the exception that precedes \"Replacing thread\" in the application's log, and fix it. Each new thread starts at the " +
		"same offset, so a message that causes the failure causes it again.",
}, {
	// A Kafka Streams task moved to another process and has not committed since, and its changelog's size accounts for the time.
	// Reported as restoringState while that is normal.
	Name: "stateRestore", Title: "a state restoration", Symptoms: symptoms{stalled}, Place: inApplication, HarmedBy: infer.RestartsMembers,
	Only: usesStreams, Requires: questions{uncommittedSinceJoin}, Event: tasksMoved, Logs: "\"Restoration in progress\"", Fix: adviseKeepingState,
	Reported: restorationReported,
}, {
	Name: "subtopologySlow", Title: "a slow subtopology", Symptoms: symptoms{slow}, Place: inApplication, Frequency: infer.Common,
	Only: lagsDownstream, Check: "Compare the process-latency metrics of the tasks. Topology.describe() lists the processors of each subtopology.",
}, {
	// Suspected for a group that commits without joining. Flink commits only when a checkpoint completes.
	Name: "checkpointsStopped", Title: "a stopped job or failing checkpoints", Symptoms: symptoms{cannotJoin}, Place: inApplication,
	Frequency: infer.Common, Only: neverJoins, Check: "Check the job's state, its exceptions and its last completed checkpoint.",
}, {
	// Suspected if the topics are named like retry topics, but their names do not give the delay.
	Name: "retryDelay", Title: "the delay of a retry topic", Symptoms: symptoms{stalled, slow}, Place: inApplication, Frequency: infer.Common,
	Only: isRetryTier, Check: "Compare the time lag with the listener's back-off, and set groups.rules max-lag above it.",
}}

var applicationHypotheses = []hypothesis{{
	Name: "noMatchingTopic", Title: "a subscription that matches no topic", Symptoms: symptoms{stalled}, Place: inApplication,
	Only: subscribesToNothing, Event: subscribesToNothing, Check: "Compare the application's topic pattern with the topic names.",
	Fix: "Correct the application's topic pattern, and check that its principal may describe the topics.",
}, {
	// Several partitions all stop where the codec changes, or one does when compression.type changed. One alone is a suspect,
	// because clients send small batches uncompressed. Needs batch headers.
	Name: "unsupportedCodec", Title: "a missing codec", Symptoms: engine.Stopping, Place: inApplication,
	Only: hasPartitions, Requires: questions{atCodecChange}, Event: codecStopsAll, Logs: "decompression errors",
	Fix:      "Install the codec in the client. Changing the producer's codec back does not convert the batches that are already in the log.",
	Reported: missingCodecReported,
}, {
	// The batch at the stalled offset exceeds 1 MiB, the default fetch size per partition, and the batch before it does not. Needs
	// batch headers.
	Name: "oversizedBatch", Title: "an oversized batch", Symptoms: engine.Stopping, Place: inApplication,
	Only: hasPartitions, Event: atLargeBatch, Logs: "errors about the size of a response",
	Fix: "Raise the client's limits for a fetch response above that size. Check that it has enough memory, and that the handler " +
		"accepts such a message.",
	Reported: oversizedBatchReported,
}, {
	// Proven if a transaction has held an offset commit of a stalled partition for 90 s. No new owner can start until it ends
	// (KIP-447). Either the application or the transaction coordinator may be at fault.
	Name: "pendingCommit", Title: "an offset commit in an open transaction", Symptoms: symptoms{stalled},
	Only: commitIsPending, Proof: commitIsPending, Reported: stuckCoordinatorReported,
	Check: "Find the producer with an open transaction in the group's __consumer_offsets partition.",
}, {
	// The committed offset fell below the log start offset when the stall began, or members have joined since without advancing. A
	// later deletion is a suspect.
	Name: "offsetNotReset", Title: "an out-of-range offset", Symptoms: engine.Stopping, Place: inApplication,
	Only: offsetOutOfRange, Event: offsetOutOfRange, Action: infer.RestartsMembers,
	Check:    "Search the log of {members} for OFFSET_OUT_OF_RANGE.",
	Reported: outOfRangeReported,
}, {
	// Several clients keep dropping out of a classic group whose rebalance timeout is below the default heartbeat interval of 3 s
	// (KIP-62).
	Name: "shortRebalanceTimeout", Title: "a short rebalance timeout", Symptoms: engine.Disrupting, Place: inApplication,
	Only: evictEachOther, Event: evictEachOther, Check: "Compare the client's rebalance timeout with its heartbeat interval.",
	Fix: "Raise the rebalance timeout (max.poll.interval.ms in Java and librdkafka) to several heartbeat intervals.",
}, {
	// The timing of most departures matches max.poll.interval.ms, plus the session timeout for a static member, or each owner of a
	// stalled partition lasts that long. The broker's log proves it, or rules it out. Owners that leave sooner rule it
	// out too.
	Name: "slowProcessing", Title: "processing that outlasts max.poll.interval.ms", Place: inApplication, Frequency: infer.Common,
	Symptoms: symptoms{stalled, cannotJoin, rebalancing, slow}, Only: membersLeft, Requires: questions{mayPollLate, mayOutlastPollInterval},
	Scope: stayFitsPollInterval, Event: pollsLate, Proof: latePollsLogged, Logs: "an exceeded max.poll.interval.ms",
	Reported: latePollsReported, Compared: attemptsReachPollInterval,
}, {
	// A static member stopped committing at about the time when a member with a new group.instance.id arrived, and its session has
	// not expired. In a classic group, its last commit must precede the rebalance by more than 2 s.
	Name: "staleInstance", Title: "a replaced static member", Symptoms: symptoms{stalled, rebalancing}, Place: inApplication,
	Only: instanceReplaced, Event: instanceReplaced, Check: "Check whether a process with the member's group.instance.id is still running.",
	IsVague: true,
}, {
	// The timing of most departures, and at least two, matches the session timeout.
	Name: "sessionTimeout", Title: "a process that is killed or frozen", Symptoms: symptoms{rebalancing}, Place: inApplicationOrNetwork,
	Frequency: infer.Common, Only: membersLeft, Requires: questions{mayExpire}, Event: sessionsExpire, Action: infer.TunesTimeouts,
	Check:    "Check whether the processes are being killed, or are blocked by garbage collection, a busy event loop or the network.",
	Reported: evictionsReported,
	IsVague:  true,
}, {
	Name: "subscriptionsChange", Title: "subscription changes", Symptoms: symptoms{rebalancing},
	Only: rebalancesRecur, Event: subscriptionsChange, Check: "Run kraftside explain with --since to list each rebalance's cause.",
	Fix: "Find what makes these changes, and batch them or narrow the subscription.",
}, {
	// In most of a classic group's rebalances, the members, their subscriptions and the topics stayed the same.
	Name: "membersRejoin", Title: "members that request rebalances", Symptoms: symptoms{rebalancing}, Place: inApplication,
	Only: membersRejoin, Event: membersRejoin, Logs: "the error that precedes each join",
	Fix: "Fix the error that the application logs before each join. With sarama, a handler that returns ends the session.",
}, {
	// Members keep leaving, and the broker's log shows that they left normally.
	Name: "membersRestart", Title: "a crash loop or repeated restarts", Symptoms: symptoms{rebalancing, stalled}, Place: inApplication,
	Frequency: infer.Common, Only: keepLeaving, Scope: saysMoreThanSymptom, Event: normalLeavesLogged,
	Check:   "Check the restart count of the application's processes.",
	Fix:     "Find out what closes the consumers, such as an exception, a liveness probe or an autoscaler.",
	IsVague: true,
}, {
	// The group has fewer members than before the lag began to grow, and consumes less.
	Name: "membersLost", Title: "lost members", Symptoms: symptoms{slow}, Place: inApplicationOrNetwork, Frequency: infer.Occasional,
	Requires: questions{hasShrunk, consumptionFell}, Event: hasShrunk, Check: "Compare the number of running processes with the group's members.",
	Fix:     "Find out why the missing members are not in the group. If their processes are running, their logs show why they cannot join.",
	IsVague: true,
}, {
	// The broker's log shows a refusal since the last join. A refused member leaves no record.
	Name: "joinRefused", Title: "a refused join", Symptoms: symptoms{cannotJoin, slow}, Place: inApplication, Frequency: infer.Occasional,
	Only: lacksMembers, Event: refusalLogged, Logs: "a refused JoinGroup or heartbeat request",
	Reported: refusalReported,
}, {
	// The client has logged that it has no request version or group protocol in common with the cluster.
	Name: "unsupportedVersion", Title: "an unsupported protocol version", Symptoms: engine.Disrupting,
	Only: unsupportedVersionReported, Reported: unsupportedVersionReported, Logs: "UNSUPPORTED_VERSION",
}, {
	// The offsets moved while a group that has members was empty, which is the only time when Kafka accepts a reset.
	Name: "offsetReset", Title: "an offset reset", Symptoms: symptoms{repeating, skipping}, Place: inApplication, Frequency: infer.Common,
	Only: offsetMoved, Requires: questions{movedWhileStopped}, Event: movedWhileStopped,
	Check: "Ask whether anyone has reset the group's offsets.",
}, {
	Name: "deliveryFailures", Title: "failed deliveries", Symptoms: symptoms{skipping}, Place: inApplication,
	Only: recordsArchived, Event: recordsArchived, Logs: "failures at that offset",
}, {
	// All members on one host have stopped, there are at least two, and others advance. Suspected for a rack.
	Name: "hostStopped", Title: "a failed host or rack", Symptoms: symptoms{stalled}, Place: inApplicationOrNetwork,
	Only: onlyOneHost, Compared: hostStoppedAlone, Check: "Check what those members share, such as CPU, memory, disk or network.",
}, {
	// All partitions of a topic are stalled, and the same members advance in other topics.
	Name: "topicStopped", Title: "a paused or blocked topic", Symptoms: symptoms{stalled}, Place: inApplication, Frequency: infer.Common,
	Only: onlySomeTopics, Scope: onlySomeTopics, Compared: topicStoppedAlone,
	Check: "Check the application's listener for that topic, and whatever it writes to.",
}, {
	// All partitions of one member are stalled, and other members advance. Suspected if the last member vanished without leaving.
	// Ruled out if the owners advance elsewhere.
	Name: "memberStopped", Title: "a dead or hung member", Symptoms: engine.Disrupting, Place: inApplicationOrNetwork, Frequency: infer.Common,
	Only: joins, Requires: questions{ownerMayBeDown}, Scope: membersFellSilent, Compared: memberStoppedAlone,
	Check:   "Check whether {members} is running. If it is, take a thread dump, and restart it if it is blocked.",
	IsVague: true,
}, {
	// Suspected if the last member left normally while it was caught up.
	Name: "stopped", Title: "an application that was stopped, scaled down or redeployed", Symptoms: symptoms{cannotJoin},
	Place: inApplication, Frequency: infer.Common, Only: joins, Scope: leftWhileCaughtUp,
	Check:   "Check the application's last deployment and its replica count.",
	IsVague: true,
}, {
	// A poison pill. Another group is stalled at the same readable offset, or the failure follows the partition to new members.
	// Suspected if one partition stalls. Its fix diverts messages, so all support needs other messages of the topic to succeed.
	Name: "badRecord", Title: "a poison pill", Symptoms: engine.Stopping, Place: inApplication, Frequency: infer.Common,
	Only: hasPartitions, Scope: oneMessageFits, Event: othersBlockedThere, Compared: failsAtMessage,
	Logs:     "errors at or just after {offsets}",
	Fix:      "Fix the error that the application logs for that offset. Use a dead letter topic only if the message itself is at fault.",
	Reported: badRecordReported,
}, {
	Name: "application", Title: "a blocked or failing handler", Symptoms: engine.Disrupting, Place: inApplication, Frequency: infer.Common,
	Scope: handlerScope, Compared: sharedFaultFits, Logs: "exceptions",
	Reported: handlerFailureReported,
}, {
	// The application's log has an uncaught error that ended the consumer, its thread dump has no consumer, or its container has ended.
	Name: "crashed", Title: "a crash", Symptoms: engine.Disrupting, Place: inApplication, Frequency: infer.Common,
	Only: crashReported, Reported: crashReported, Logs: "an uncaught error",
	Fix:     fixOrRollBack,
	IsVague: true, InPods: true,
}, {
	// Suspected if the members are alive and commit nothing. Commits in other partitions do not rule it out, because frameworks
	// track each partition's offset separately. A restart would repeat the messages.
	Name: "commitsFail", Title: "processing without committing", Symptoms: symptoms{stalled}, Place: inApplication, Frequency: infer.Common,
	HarmedBy: infer.RestartsMembers, Scope: ownersCommitNothing,
	Check:    "Check whether messages still arrive downstream. If they do, a restart repeats them.",
	Reported: commitFailureReported,
}, {
	Name: "partitionPaused", Title: "a partition that the application has paused", Symptoms: symptoms{stalled}, Place: inApplication,
	Frequency: infer.Occasional, Only: hasOwners, Scope: ownersStay,
	Check:    "Check whether the application has paused the partitions, for example for backpressure.",
	Reported: pauseReported,
}, {
	// All partitions stopped when the members were replaced, and the new ones keep failing. Suspected if all owners of the affected
	// partitions joined an existing group when the problem began.
	Name: "deployment", Title: "a faulty deployment", Symptoms: symptoms{stalled, slow}, Place: inApplication,
	Only: beganWithOwners, Compared: releaseFits, ShowsAs: []string{"crashed", "application"},
	Check: "Check what changed in the application's version or settings.",
}, {
	// Suspected if exactly one message waits in each stalled partition. Reported as commitsOneShort once the commits have followed
	// the log end at that distance.
	Name: "commitsOneShort", Title: "commits that are one offset short", Symptoms: symptoms{stalled}, Place: inApplication, Frequency: infer.Common,
	Only: oneMessageWaits, Check: "Check that the application commits the processed offset plus 1.",
}, {
	// Suspected until the group's commit interval is known.
	Name: "rareCommits", Title: "an application that commits rarely", Symptoms: symptoms{stalled}, Place: inApplication, Frequency: infer.Occasional,
	Only: lacksCommitHabit, Scope: lacksCommitHabit, Check: "Look up the application's commit or flush interval.",
}, {
	// The broker's log shows that the group's principal has been denied a nonexistent group since the members left.
	Name: "groupIdChanged", Title: "a changed group ID", Symptoms: symptoms{cannotJoin}, Place: inApplication,
	Only: joins, Scope: leftWhileCaughtUp, Event: newGroupDenied, Check: "Compare the application's group.id with this group.",
	Fix:      "Restore the application's group.id. A new group has no offsets, so allowing it would skip or repeat messages.",
	Reported: otherGroupReported,
}, {
	Name: "processingSlowed", Title: "slower processing", Symptoms: symptoms{slow}, Place: inApplication, Frequency: infer.Common,
	HarmedBy: infer.AddsMembers,
	Requires: questions{consumptionFell}, Scope: consumptionFell, Check: "Check the handler's latency, and the systems that it calls.",
	Reported: slowHandlerReported,
}, {
	// Looks the same as processingSlowed.
	Name: "slowFetching", Title: "slow fetching in the client", Symptoms: symptoms{slow}, Place: inApplicationOrNetwork, Frequency: infer.Occasional,
	Requires: questions{consumptionFell}, Scope: consumptionFell, Logs: "fetch errors and backoffs",
	Reported: threadPolls,
}, {
	// Suspected if an offset keeps going back in one epoch. A commit does not record its sender.
	Name: "secondCommitter", Title: "a second committer", Symptoms: symptoms{repeating, stalled, slow}, Place: inApplication,
	Frequency: infer.Occasional,
	Only:      mayHaveSecondCommitter, Check: "Search your deployments for a second job with this group.id.",
}, {
	// Suspected if the offset went back within a minute after a rebalance.
	Name: "uncommittedWork", Title: "uncommitted work in a rebalance", Symptoms: symptoms{repeating}, Place: inApplication, Frequency: infer.Common,
	Only: movedByMember, Requires: questions{followsRebalance}, Scope: followsRebalance,
	Check: "Check that the application commits before it revokes partitions.",
}, {
	// Suspected if a member moved the offset. A seek leaves no record.
	Name: "seek", Title: "a seek or a commit that arrived out of order", Symptoms: symptoms{repeating, skipping}, Place: inApplication,
	Frequency: infer.Occasional, Only: movedByMember, Logs: "\"Seeking to offset\" or \"Resetting offset\"",
	Reported: seekReported,
}}
