package wording

import "testing"

func TestBrokerLogGolden(t *testing.T) {
	var departures []any
	for how := SentLeave; how <= MissedRevocation; how++ {
		departures = append(departures, MemberDeparted(sampleWho, how))
	}
	requireGolden(t, "broker_log", samples{
		"AfterLoggedStart": {AfterLoggedStart}, "LoggedOnly": {LoggedOnly}, "LoggedRejoin": {LoggedRejoin},
		"SuggestBrokerLog": {SuggestBrokerLog}, "MemberDeparted": departures,
		"MemberRequestedRebalance": {MemberRequestedRebalance(sampleWho, ""), MemberRequestedRebalance(sampleWho, "new\nconfig")},
	})
}
