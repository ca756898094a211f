package wording

import "testing"

func TestPolledMetadataGolden(t *testing.T) {
	requireGolden(t, "polled_metadata", samples{
		"ChangeSource":            {ChangeSource(true), ChangeSource(false)},
		"PolledTopicAppeared":     {PolledTopicAppeared("orders", 3)},
		"PolledTopicDisappeared":  {PolledTopicDisappeared("orders")},
		"PolledBrokerAppeared":    {PolledBrokerAppeared(2, nil), PolledBrokerAppeared(2, []string{"rack-2"})},
		"PolledBrokerDisappeared": {PolledBrokerDisappeared(2)},
		"PolledBrokerDown":        {PolledBrokerDown(2, ReplicaLoss{}), PolledBrokerDown(2, ReplicaLoss{12, 1, 3})},
		"PolledBrokerUp":          {PolledBrokerUp(2, 0), PolledBrokerUp(2, 3)},
		"ListingsMayBeIncomplete": {ListingsMayBeIncomplete(true, true), ListingsMayBeIncomplete(true, false), ListingsMayBeIncomplete(false, true)},
		"PartitionCountsPartial":  {PartitionCountsPartial(false), PartitionCountsPartial(true)},
		"HashMatchesNoPoll":       {HashMatchesNoPoll},
		"ChangedAroundGeneration": {ChangedAroundGeneration},
		"LagTopicHidden":          {LagTopicHidden("orders")},
		"TopicsMayBeHidden":       {TopicsMayBeHidden([]string{"orders", "refunds"})},
	})
}
