package wording

import "testing"

func TestRemediesGolden(t *testing.T) {
	classic, consumer := Session{GroupType: "classic", ClientSetting: "session.timeout.ms"}, Session{GroupType: "consumer"}
	polls := PollSettings{Interval: "max.poll.interval.ms", Records: "max.poll.records", RecordsLibrary: "Java"}
	requireGolden(t, "remedy", samples{
		"DurationRoundedUp": {
			DurationRoundedUp(1),
			DurationRoundedUp(17_494),
			DurationRoundedUp(300_000),
			DurationRoundedUp(3_600_001),
			DurationRoundedUp(86_400_001),
		},
		"AdviseLongerPolls": {
			AdviseLongerPolls(polls, 308_000),
			AdviseLongerPolls(PollSettings{Interval: "max_poll_interval_ms", Records: "max_poll_records"}, 308_000),
		},
		"AdviseLongerSession": {
			AdviseLongerSession(consumer, 45_000, 8000), AdviseLongerSession(consumer, 45_000, 20_000),
			AdviseLongerSession(classic, 45_000, 20_000),
			AdviseLongerSession(Session{GroupType: "classic", ClientSetting: "session.timeout.ms", LibrdkafkaPollMs: 60_000}, 45_000, 20_000),
		},
		"SessionBoundSetting":    {SessionBoundSetting("classic", "min"), SessionBoundSetting("consumer", "max")},
		"SessionBounds":          {SessionBounds(45_000, 60_000)},
		"AdviseShorterDelay":     {AdviseShorterDelay("5 min")},
		"AdviseStaticMembership": {AdviseStaticMembership("group.instance.id", 8000)},
		"AdviseStreamsReset":     {AdviseStreamsReset},
		"SessionSetting":         {SessionSetting("classic"), SessionSetting("consumer")},
		"RemedyEvidence":         {RemedyEvidence("payments", 2, 5, RemedyForRacks().Finding)},
		"RemedyForRestarts": {
			RemedyForRestarts(Restarts{
				Members: 3, WithinMs: 90_000, LongestMs: 8000, InstanceSetting: "kgo.InstanceID", Session: sampleSession,
			}),
		},
		"RemedyForSlowMembers": {RemedyForSlowMembers([]GroupMember{sampleMember}, samplePoll, polls, 308_000)},
		"RemedyForSlowHandlers": {
			RemedyForSlowHandlers(sampleTwins, Session{GroupType: "classic", ClientSetting: "sessionTimeout"}, sampleSession, 70_000),
		},
		"RemedyForChangingInstanceIDs": {RemedyForChangingInstanceIDs([]GroupMember{sampleStatic}, 180_000, "group.instance.id")},
		"RemedyForLateStaticMembers":   {RemedyForLateStaticMembers([]GroupMember{sampleStatic}, 7500, consumer, sampleSession)},
		"RemedyForDeadMembers": {
			RemedyForDeadMembers(sampleTwins, "", classic, sampleSession, true),
			RemedyForDeadMembers(sampleTwins, "", consumer, sampleSession, true),
			RemedyForDeadMembers(sampleTwins, "", classic, sampleSession, false),
		},
		"RemedyForEagerAssignor": {
			RemedyForEagerAssignor("range", "partition.assignment.strategy=cooperative-sticky",
				AssignorMigration{MustStop: []string{"librdkafka"}, Librdkafka: true}),
			RemedyForEagerAssignor("range", "SETTING", AssignorMigration{MustStop: []string{"kafka-python"}, MayRoll: true}),
			RemedyForEagerAssignor("range", "SETTING", AssignorMigration{MayRoll: true}),
		},
		"RemedyForRacks":        {RemedyForRacks()},
		"RemedyForConnectDelay": {RemedyForConnectDelay(AdviseShorterDelay("5 min"))},
	})
}
