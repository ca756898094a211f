package sentence

import "testing"

var (
	findingPartitions = map[string][]int32{"orders": {0, 1}}
	findingMembers    = []GroupMember{{ID: "m1", ClientID: "payments-2", Host: "/10.0.0.2"}}
	findingPositions  = []Position{{"orders", 0, 25}, {"orders", 1, 7}, {"returns", 0, 3}}
)

func TestFindingGolden(t *testing.T) {
	requireGolden(t, "finding", samples{
		"UncheckedNotCurrent":      {UncheckedNotCurrent},
		"UncheckedNoMetadata":      {UncheckedNoMetadata},
		"UncheckedMinISR":          {UncheckedMinISR},
		"UncheckedNewTopics":       {UncheckedNewTopics},
		"UncheckedTopology":        {UncheckedTopology},
		"UncheckedShareAssignment": {UncheckedShareAssignment},
		"UncheckedCommits":         {UncheckedCommits},
		"UncheckedDroppedRecords":  {UncheckedDroppedRecords},
		"LagNotTracked":            {LagNotTracked},
		"LagNoOffsets":             {LagNoOffsets},
		"Healthy":                  {Healthy(false), Healthy(true)},
		"UncheckedLag":             {UncheckedLag(LagNotTracked)},
		"LagNoOffset":              {LagNoOffset},
		"UncheckedLagIn":           {UncheckedLagIn(map[string][]int32{"a": {0}, "b": {0, 1, 2}, "c": {1}, "d": {1}}, LagNoOffset)},
	})
}

func TestFindingMembershipGolden(t *testing.T) {
	const g = "payments"
	p, m := findingPartitions, findingMembers
	three := []GroupMember{m[0], {ID: "m2", InstanceID: "pod-0"}, {ID: "m3"}}
	requireGolden(t, "finding_membership", samples{
		"CoordinatorUnavailable": {CoordinatorUnavailable(g, 7)},
		"PartitionsOffline":      {PartitionsOffline(g, p)},
		"UnderMinISR":            {UnderMinISR(g, p)},
		"BlockedByTransaction": {
			BlockedByTransaction(g, p, 200_000, nil),
			BlockedByTransaction(g, p, 200_000, &Transaction{"billing-1", 204_000, 900_000}),
			BlockedByTransaction(g, p, 200_000, &Transaction{"billing-1", 204_000, 1<<31 - 1}),
		},
		"TopicMissing":         {TopicMissing(g, []string{"ordres"}, true), TopicMissing(g, []string{"a", "b"}, false)},
		"TopologyInvalid":      {TopologyInvalid(g, nil), TopologyInvalid(g, []string{"payments-count-changelog"})},
		"PartitionsUnassigned": {PartitionsUnassigned(g, p)},
		"PartitionsUndiscovered": {
			PartitionsUndiscovered(g, p, "kafka-go discovers new partitions only if WatchPartitionChanges is enabled", true),
			PartitionsUndiscovered(g, p, "the client discovers new partitions when it refreshes its metadata", false),
		},
		"AssignedToNonSubscriber": {AssignedToNonSubscriber(g, p, three)},
		"AssignedTopicDeleted":    {AssignedTopicDeleted(g, m)},
		"TopicRecreated":          {TopicRecreated(g, "orders")},
		"UnevenAssignment":        {UnevenAssignment(g, 2, 3, 6, "range"), UnevenAssignment(g, 1, 3, 2, "custom")},
		"IdleMembers":             {IdleMembers(g, 1, 3, 2)},
		"SubscriptionsDiffer":     {SubscriptionsDiffer(g, map[string][]GroupMember{"orders": m, "returns": three[1:2]})},
		"InstanceIDConflict":      {InstanceIDConflict("pod-0", 8, 13_000, m)},
		"ClassicRebalanceWaiting": {
			ClassicRebalanceWaiting(g, ClassicWait{ElapsedMs: 20_000, ForAssignment: true}),
			ClassicRebalanceWaiting(g, ClassicWait{ElapsedMs: 20_000, Joining: m, WaitedFor: three[1:], TimeoutMs: 300_000}),
		},
		"RevocationPending":         {RevocationPending(g, 40_000, m, 300_000)},
		"UnassignedForMissingTopic": {UnassignedForMissingTopic},
		"MemberTimeouts": {
			MemberTimeouts(g, Evictions{Client: m[0], Departures: 3, Timeouts: 2, Last: 100_000, TimeoutMs: 10_000, SessionSetting: "session_timeout_ms"}),
			MemberTimeouts(g, Evictions{Client: m[0], Departures: 3, Timeouts: 3, Last: 700_000, TimeoutMs: 300_000, Slow: true}),
		},
		"RebalanceStorm": {RebalanceStorm(g, 12, 149_000, "")},
		"CrashLoop": {
			CrashLoop(g, Loop{At: findingPositions[:1], Departures: 6}),
			CrashLoop(g, Loop{At: []Position{{"orders", 0, -1}}, Departures: 3, SlowEvidence: "A member was slow", SlowRemedy: "Poll more often."}),
			CrashLoop(g, Loop{At: findingPositions, Departures: 3, HasBacklog: true}),
			CrashLoop(g, Loop{At: []Position{{"orders", 0, -1}}, Departures: 3, HasMessages: true}),
		},
	})
}

func TestFindingOffsetsGolden(t *testing.T) {
	const g = "payments"
	p, rates := findingPartitions, Rates{Consumed: 50, Produced: 100, AgeMs: 122_000}
	change := func(to int64) OffsetChange {
		return OffsetChange{From: Position{"orders", 1, 666}, To: to, Changes: 2, Distance: 1052, RecordOffset: 31}
	}
	polled := func(c OffsetChange) OffsetChange {
		c.Polled = true
		return c
	}
	requireGolden(t, "finding_offsets", samples{
		"CommitsWithoutMembers": {CommitsWithoutMembers(g, 41_000)},
		"NeverCommitted":        {NeverCommitted(g, 56_000)},
		"NothingToConsume":      {NothingToConsume(g, []string{"orders"})},
		"BacklogWithoutCommit":  {BacklogWithoutCommit(g, p, 40, 45_000)},
		"ReceivedWithoutCommit": {
			ReceivedWithoutCommit(g, p, 95_000, findingMembers, false), ReceivedWithoutCommit(g, p, 95_000, findingMembers, true),
		},
		"OffsetResetApplied": {OffsetResetApplied(g, p, 3, 40, false), OffsetResetApplied(g, p, 1, 40, true)},
		"RecordsDropped":     {RecordsDropped(g, 2, p, findingPositions[0], 5)},
		"CommitOutOfOrder":   {CommitOutOfOrder(g, OffsetChange{From: findingPositions[0], To: 23, Changes: 1, Distance: 2})},
		"CommitsOneShort":    {CommitsOneShort(g, 3)},
		"Stuck": {
			Stuck(g, Stall{At: findingPositions[:1], Messages: 1, LastedMs: 95_000, Owners: findingMembers, Recommits: true}),
			Stuck(g, Stall{At: findingPositions[:1], Messages: 9, LastedMs: 95_000, Owners: findingMembers, AdvancesElsewhere: true}),
			Stuck(g, Stall{At: findingPositions[:1], Messages: 90, LastedMs: 120_000, Owners: findingMembers}),
			Stuck(g, Stall{At: findingPositions, Messages: 1, LastedMs: 120_000, Share: true}),
			Stuck(g, Stall{At: findingPositions[:1], Messages: 90, LastedMs: 55_000, Owners: findingMembers, Brief: true}),
		},
		"BetweenCommits": {BetweenCommits(g, 222, 112_000)},
		"NoConsumers":    {NoConsumers(g, 90, 120_000, false, true), NoConsumers(g, 1, 700_000, true, false)},
		"Rate":           {Rate(0.25), Rate(1234.5)},
		"FallingBehind": {
			FallingBehind(g, p, rates, true), FallingBehind(g, p, rates, false),
			FallingBehind(g, p, Rates{1, 2, 90_000, map[string][]int32{"orders": {0}}}, true),
		},
		"Behind":        {Behind(g, p, Rates{100, 100, 600_000, nil}, false), Behind(g, p, Rates{200, 100, 60_000, nil}, true)},
		"HotPartition":  {HotPartition(g, map[string][]int32{"orders": {3}}, rates)},
		"MessagesLost":  {MessagesLost(g, 1200, p)},
		"AheadOfLog":    {AheadOfLog(g, 975, p)},
		"RetentionRisk": {RetentionRisk(g, p, 3_600_000)},
		"OffsetsExpiring": {
			OffsetsExpiring(g, Expiry{InMs: 3_600_000, RetentionMs: 86_400_000, Basis: SinceEmpty}),
			OffsetsExpiring(g, Expiry{Partitions: p, RetentionMs: 604_800_000, Assumed: true, Gradual: true}),
			OffsetsExpiring(g, Expiry{Partitions: p, InMs: 3_600_000, RetentionMs: 86_400_000, HasMembers: true}),
			OffsetsExpiring(g, Expiry{InMs: 3_600_000, RetentionMs: 86_400_000, Basis: SetByClient, Simple: true}),
		},
		"OffsetsRewound": {
			OffsetsRewound(g, change(130), false, false), OffsetsRewound(g, change(130), true, true),
			OffsetsRewound(g, change(130), true, false),
			OffsetsRewound(g, polled(change(130)), false, false), OffsetsRewound(g, polled(change(130)), true, false),
		},
		"OffsetsOscillate": {OffsetsOscillate(g, change(130), 5)},
		"OffsetsSkipped":   {OffsetsSkipped(g, change(1200)), OffsetsSkipped(g, polled(change(1200)))},
		"OffsetsRemoved":   {OffsetsRemoved(g, change(-1))},
	})
}
