package diagnose

import (
	"cmp"
	"strings"
)

// pastTense holds the predicate with which a resolution or a report describes each kind, after the group's name. {for} stands for the
// duration. It is absent if the kind reports events, because an incident's duration then says little.
var pastTense = map[Kind]string{
	"aheadOfLog":              "had committed offsets beyond the end of the log{for}",
	"assignedToNonSubscriber": "had partitions assigned to a member that did not subscribe to them{for}",
	"assignedTopicDeleted":    "was assigned a deleted topic{for}",
	"behind":                  "was lagging{for}",
	"brokerInterruption":      "was interrupted by a broker outage",
	"commitsEveryMessage":     "committed after every message",
	"commitsOneShort":         "stayed one message behind{for}",
	"commitsStopped":          "committed no new offset{for}",
	"commitsWithoutMembers":   "committed offsets without members",
	"connectConfigMismatch":   "kept rebalancing its workers{for}",
	"connectTaskFailed":       "had connector tasks that were not running{for}",
	"connectorPaused":         "had a paused connector{for}",
	"coordinatorCannotWrite":  "had a coordinator that could not write{for}",
	"coordinatorUnavailable":  "had no coordinator{for}",
	"crashLoop":               "kept losing members without progress{for}",
	"fallingBehind":           "was lagging{for}",
	"fetchesFail":             "could not fetch messages{for}",
	"hotPartition":            "was lagging in a hot partition{for}",
	"idleMembers":             "had idle members",
	"instanceIdConflict":      "kept replacing a static member{for}",
	"memberTimeouts":          "kept losing members{for}",
	"messagesLost":            "had messages deleted before it committed them",
	"messagesUnfinished":      "left messages unfinished{for}",
	"neverCommitted":          "had partitions without a committed offset{for}",
	"noConsumers":             "had no consumers, and was stalled{for}",
	"offsetOutOfRange":        "discarded a committed offset",
	"offsetResetApplied":      "fell back to auto.offset.reset",
	"offsetsExpiring":         "had offsets that were about to expire",
	"offsetsJumped":           "advanced suddenly, and may have skipped messages",
	"offsetsOscillate":        "had an offset that kept going backward{for}",
	"offsetsRemoved":          "lost committed offsets",
	"offsetsRewound":          "had its offsets rewound",
	"offsetsSkipped":          "may have skipped messages",
	"openTransaction":         "was probably blocked by an open transaction{for}",
	"partitionsOffline":       "could not consume partitions without a leader{for}",
	"partitionsUnassigned":    "had unassigned partitions{for}",
	"rebalanceStorm":          "was in a rebalance storm{for}",
	"rebalanceWaiting":        "could not finish rebalancing{for}",
	"recordsDropped":          "dropped records after repeated deliveries",
	"restoringState":          "was restoring state{for}",
	"retentionRisk":           "was at risk of losing messages to retention{for}",
	"stuck":                   "was stalled{for}",
	"subscriptionsDiffer":     "had members with different subscriptions",
	"topicMissing":            "subscribed to a topic that did not exist{for}",
	"topicUnsubscribed":       "had no subscriber for one of its topics{for}",
	"topologyInvalid":         "could not run its topology{for}",
	"underMinIsr":             "had partitions below min.insync.replicas{for}",
	"unevenAssignment":        "had an uneven assignment",
}

// Was returns the predicate for a past finding of this kind. lasted is its duration as text, or "" if that is unknown.
func (k Kind) Was(lasted string) string {
	if lasted != "" {
		lasted = " for " + lasted
	}
	return strings.Replace(cmp.Or(pastTense[k], k.definition().Was, "had a problem{for}"), "{for}", lasted, 1)
}
