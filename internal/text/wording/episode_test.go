package wording

import "testing"

func TestEpisodesGolden(t *testing.T) {
	requireGolden(t, "episode", samples{
		"BriefRebalanceRequested": {BriefRebalanceRequested},
		"BriefHandover":           {BriefHandover},
		"BriefDelayedTasks":       {BriefDelayedTasks},
		"BriefLateTopics":         {BriefLateTopics},
		"BriefWritesFailed":       {BriefWritesFailed},
		"MemberWasStopped":        {MemberWasStopped(sampleWho)},
		"ThreadsReplaced":         {ThreadsReplaced(8)},
		"BriefStreamsUpgraded":    {BriefStreamsUpgraded(sampleWho)},
		"BriefWorkerLeft":         {BriefWorkerLeft(sampleWho)},
		"BlockedJoin":             {BlockedJoin(findingMembers, GroupMember{InstanceID: "pod-0"}, 60_000), BlockedJoin(nil, findingMembers[0], 60_000)},
		"AdviseLeavingOnShutdown": {AdviseLeavingOnShutdown},
		"Took":                    {Took(520, false), Took(520, true)},
		"JoinedAndLeft": {
			JoinedAndLeft(sampleTwins, nil),
			JoinedAndLeft(nil, sampleTwins),
			JoinedAndLeft(make([]GroupMember, 4), []GroupMember{sampleStatic}),
		},
		"MemberWasAbsent": {
			MemberWasAbsent("app", Absence{Returns: 1, ExpiredSessionMs: 30_000, Reasons: AbsenceReasons{Restarted: true}}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, Gone: true}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, LongestMs: 8000, Replaced: true}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, ExpiredSessionMs: 30_000, Replaced: true}),
			MemberWasAbsent(sampleWho, Absence{Returns: 2, LongestMs: 8000, Replaced: true}),
			MemberWasAbsent(sampleWho, Absence{Returns: 3, LongestMs: 8000}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, Reasons: AbsenceReasons{Restarted: true}}),
			MemberWasAbsent(sampleWho, Absence{Returns: 3, LongestMs: 8000, Reasons: AbsenceReasons{Restarted: true}}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, LongestMs: 8000, Reasons: AbsenceReasons{Held: true, Limit: samplePoll}}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, LongestMs: 8000, KeptRunning: true, Reasons: AbsenceReasons{
				Slow: true, Silent: true, Limit: samplePoll,
			}}),
			MemberWasAbsent(sampleWho, Absence{Returns: 1, LongestMs: 8000, Reasons: AbsenceReasons{
				Restarted: true, Slow: true, Silent: true, Limit: samplePoll, SessionMs: 45_000, AnyClient: true,
			}}),
		},
		"MembersWereAbsent": {
			MembersWereAbsent(AbsenceReasons{CoordinatorChange: CoordinatorElected(2, 1)}),
			MembersWereAbsent(AbsenceReasons{Restarted: true, Late: true, Limit: PollLimit{Ms: 60_000}}),
			MembersWereAbsent(AbsenceReasons{Slow: true, Silent: true, Limit: PollLimit{Ms: 10_000, Setting: "max_poll_interval_ms"}}),
			MembersWereAbsent(AbsenceReasons{Held: true, Limit: samplePoll}),
			MembersWereAbsent(AbsenceReasons{Restarted: true, Silent: true, SessionMs: 45_000}),
		},
		"SlowToRevoke":   {SlowToRevoke(MemberJoined(sampleWho), MemberInBrief(sampleStatic), 17_494)},
		"TopologyBroken": {TopologyBroken(""), TopologyBroken(TopicGrew("orders", 3, 4))},
	})
}
