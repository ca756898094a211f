package wording

import "testing"

var (
	sampleMember = GroupMember{ID: "n3VVHJ9Z0pJX3843X1q8BQ", ClientID: "payments-2", Host: "/10.0.0.2"}
	sampleStatic = GroupMember{ID: "pod-0-5b1e77c0", InstanceID: "pod-0", ClientID: "payments", Host: "/10.0.0.3"}
	sampleTwins  = []GroupMember{
		{ID: "kafkajs-3f9c2a71-0d4e", ClientID: "kafkajs", Host: "/127.0.0.1"},
		{ID: "kafkajs-b85e10d2-77aa", ClientID: "kafkajs", Host: "/127.0.0.1"},
	}
	sampleWho     = MemberInBrief(sampleMember)
	samplePoll    = PollLimit{Ms: 300_000, IsPollInterval: true}
	sampleSession = SessionTimeout{Ms: 45_000, Known: true}
	sampleTasks   = []ConnectTask{{"sink", 0}, {"sink", 1}}
)

func TestMemberNamesGolden(t *testing.T) {
	requireGolden(t, "member", samples{
		"MemberInFull": {
			MemberInFull(sampleMember),
			MemberInFull(sampleStatic),
			MemberInFull(sampleTwins[0]),
			MemberInFull(GroupMember{ID: "m1", ClientID: "m"}),
			MemberInFull(GroupMember{ID: "m1", ClientID: "a\nb"}),
		},
		"MemberInBrief": {
			MemberInBrief(sampleMember),
			MemberInBrief(sampleStatic),
			MemberInBrief(GroupMember{ID: "m1"}),
			MemberInBrief(GroupMember{ID: "m1", ClientID: "my app"}),
		},
		"MembersInBrief": {
			MembersInBrief(sampleMember, sampleTwins[0]),
			MembersInBrief(sampleTwins[0], sampleMember, sampleTwins[1]),
			MembersInBrief(sampleTwins[0], sampleTwins[0]),
			MembersInBrief(GroupMember{ID: "consumer1x", ClientID: "c"}, GroupMember{ID: "consumer2x", ClientID: "c"}),
		},
	})
}
