// Package expect holds the findings that each group of TestFindings must get, and checks them. The live test and the
// replay of its recording share it.
package expect

import (
	"slices"
	"strings"
)

// Group describes the findings of one group, before the rolling restart and at the end. The zero value describes a
// healthy group.
type Group struct {
	// want is the group's most severe finding, as "severity kind". says is part of that finding's text.
	want, says string
	// info is a kind that must be reported with the severity info.
	info string
	// also lists other kinds that are true of the group. Any further warning or critical finding fails the test.
	also []string
	// duringRestart is a kind that must be reported during the rolling restart.
	duringRestart string
	// resolves is set if the rolling restart fixes the problem. late is set if the problem may arise only after the
	// restart has begun.
	resolves, late bool
	// UnknownLag is set for a healthy group whose lag cannot always be determined (see docs/lag.md, Transactions).
	UnknownLag bool
}

// Groups has an entry for each group in the recording, by group ID. A group without an entry must be healthy.
var Groups = map[string]Group{
	// The partition is available.
	"one-coordinator":  {duringRestart: "coordinatorUnavailable"},
	"one-replica":      {duringRestart: "partitionsOffline"},
	"min-isr-3":        {duringRestart: "underMinIsr"},
	"open-transaction": {want: "warning openTransaction", says: "checkout-writer", also: []string{"openTransaction"}},

	// It has an owner that wants it.
	"topic-typo":     {want: "critical topicMissing", says: "staedy"},
	"no-changelog":   {want: "critical topologyInvalid"},
	"new-partitions": {want: "warning partitionsUnassigned", says: "new-partitions 2-3", resolves: true},
	"shared-group-id": {
		want: "critical assignedToNonSubscriber", also: []string{"partitionsUnassigned", "neverCommitted", "offsetResetApplied"},
	},
	"recreated-topic":  {want: "warning assignedTopicDeleted", also: []string{"partitionsUnassigned", "topicMissing"}},
	"two-applications": {info: "subscriptionsDiffer"},

	// The group is stable.
	"never-rejoins": {want: "critical rebalanceWaiting", also: []string{"rebalanceWaiting"}},
	"never-revokes": {want: "warning rebalanceWaiting"},
	"same-instance": {want: "warning instanceIdConflict", says: "pod-0"},
	"flapping":      {want: "warning rebalanceStorm"},
	"long-batches":  {want: "warning memberTimeouts", says: "max.poll.interval.ms", also: []string{"rebalanceStorm"}},
	"poison-pill":   {want: "critical crashLoop", says: "at offset", also: []string{"rebalanceStorm", "rebalanceWaiting"}},

	// The owner commits.
	"never-commits": {want: "warning neverCommitted"},
	"late-commit":   {want: "warning offsetResetApplied", says: "auto.offset.reset"},
	"one-short":     {want: "warning commitsOneShort"},
	"assign":        {info: "commitsWithoutMembers"},

	// Commits advance.
	"hung-handler": {want: "warning stuck", also: []string{"stuck"}},
	"share-hung":   {want: "warning stuck", says: "acknowledge", also: []string{"stuck"}},
	"stopped":      {want: "warning noConsumers", also: []string{"offsetsExpiring"}},

	// They advance fast enough.
	"slow-java":       {want: "warning fallingBehind"},
	"slow-librdkafka": {want: "warning fallingBehind"},
	"slow-franz-go":   {want: "warning fallingBehind"},
	"hot-partition":   {want: "warning hotPartition", says: "hot-partition 0"},
	"backfill":        {info: "behind"},
	"small-topics":    {info: "unevenAssignment"},
	"spare-member":    {info: "idleMembers"},

	// They move only forward, without gaps.
	"reset-backward": {want: "warning offsetsRewound"},
	// The first two rewinds are not an oscillation yet.
	"two-writers":     {want: "warning offsetsOscillate", also: []string{"offsetsRewound"}},
	"reset-forward":   {want: "warning offsetsSkipped", says: "20 messages"},
	"deleted-offsets": {want: "warning offsetsRemoved"},
	"deleted-records": {want: "critical messagesLost", says: "20 messages", also: []string{"offsetsExpiring"}},
	"mirrored":        {want: "warning aheadOfLog"},
	"share-drops":     {want: "warning recordsDropped"},

	// It will stay that way.
	"short-retention": {want: "warning retentionRisk", also: []string{"fallingBehind"}},
	"abandoned":       {want: "warning offsetsExpiring", late: true},

	// Healthy groups.
	"steady-java":              {},
	"bursty-librdkafka":        {},
	"idle-franz-go":            {},
	"rare-franz-go":            {},
	"transactional-librdkafka": {},
	"transactional-franz-go":   {UnknownLag: true},
	"streams-count":            {},
	"steady-share":             {},
}

// Kinds returns the kinds of findings that some group must get. It may contain duplicates.
func Kinds() (all []string) {
	for _, e := range Groups {
		_, kind, _ := strings.Cut(e.want, " ")
		all = append(all, kind, e.info, e.duringRestart)
	}
	return slices.DeleteFunc(all, func(kind string) bool { return kind == "" })
}
