package wording

import "testing"

var sampleMove = RackMove{Broker: 2, Before: new("rack-2"), After: new("rack-9")}

func TestTopicCausesGolden(t *testing.T) {
	requireGolden(t, "cause_topic", samples{
		"TopicWasCreated":   {TopicWasCreated("orders")},
		"TopicWasDeleted":   {TopicWasDeleted("orders")},
		"TopicWasRecreated": {TopicWasRecreated("orders")},
		"TopicGrew":         {TopicGrew("orders", 3, 4), TopicGrew("orders", 4, 1)},
		"StreamsSourceGrew": {StreamsSourceGrew("orders", 3, 4)},
		"BrokerRackMoved": {
			BrokerRackMoved(sampleMove),
			BrokerRackMoved(RackMove{Broker: 2, After: new("rack-9")}),
			BrokerRackMoved(RackMove{Broker: 2, Before: new("rack-2")}),
			BrokerRackMoved(RackMove{Broker: 2, Before: new("rack-2"), Unregistered: true}),
		},
		"ReplicaRacksChanged": {
			ReplicaRacksChanged("orders", false, nil),
			ReplicaRacksChanged("orders", true, nil),
			ReplicaRacksChanged("orders", false, []RackMove{sampleMove}),
			ReplicaRacksChanged("orders", true, []RackMove{sampleMove}),
		},
		"SeenByPolling":      {SeenByPolling},
		"OriginNotRetained":  {OriginNotRetained},
		"RegexFirstResolved": {RegexFirstResolved("ord.*")},
		"RegexMatches":       {RegexMatches("ord.*", "orders", false), RegexMatches("ord.*", "orders", true)},
		"RegexStoppedMatching": {
			RegexStoppedMatching("ord.*", "orders", false),
			RegexStoppedMatching("ord.*", "orders", true),
		},
		"RegexRefreshed":        {RegexRefreshed},
		"RegexRefreshedByTopic": {RegexRefreshedByTopic("orders")},
		"TopicMetadataChanged": {
			TopicMetadataChanged("orders", ""),
			TopicMetadataChanged("orders", LeftISR(2, 0)),
		},
		"LeftISR":            {LeftISR(2, 0)},
		"RejoinedISR":        {RejoinedISR(2, 0)},
		"BecameLeader":       {BecameLeader(2, 0)},
		"CoordinatorElected": {CoordinatorElected(1, 2), CoordinatorElected(-1, 2)},
	})
}
