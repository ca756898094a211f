package wording

import "testing"

func TestClientGolden(t *testing.T) {
	java := SettingName{Name: "group.instance.id", Libraries: []string{"Java", "librdkafka"}}
	franz := SettingName{Name: "kgo.InstanceID", Libraries: []string{"franz-go"}}
	requireGolden(t, "client", samples{
		"PlanLibraryUnconfirmed": {PlanLibraryUnconfirmed},
		"ClientSetting": {
			ClientSetting([]SettingName{java}, nil),
			ClientSetting([]SettingName{java, franz}, []string{"kafka-go", "KafkaJS"}),
		},
		"PartitionDiscovery": {
			PartitionDiscovery(Discovery{Library: "Java", Setting: "metadata.max.age.ms", DefaultMs: 300_000}),
			PartitionDiscovery(Discovery{OptInLibrary: "kafka-go", OptInSetting: "WatchPartitionChanges"}),
			PartitionDiscovery(Discovery{
				Library: "Java", Setting: "metadata.max.age.ms", DefaultMs: 600_000, Several: true,
				OptInLibrary: "kafka-go", OptInSetting: "WatchPartitionChanges",
			}),
		},
		"BrokerChangedVisibleRacks": {BrokerChangedVisibleRacks(2, true, "orders"), BrokerChangedVisibleRacks(2, false, "orders")},
		"PlanClientRejoins": {
			PlanClientRejoins("metadata.max.age.ms", nil), PlanClientRejoins("Metadata.RefreshFrequency", []string{"sarama"}),
		},
		"PlanClientMayNotRejoin": {
			PlanClientMayNotRejoin([]string{"kafka-go"}, true), PlanClientMayNotRejoin([]string{"franz-go", "sarama"}, false),
		},
		"ClientLibrary": {ClientLibrary([]string{"sarama"}), ClientLibrary([]string{"Java", "franz-go"})},
		"StillClassic":  {StillClassic([]GroupMember{sampleMember}, 3), StillClassic(sampleTwins, 3)},
		"MigrationBlocked": {
			MigrationBlocked("assignmentUserData"), MigrationBlocked("malformedProtocolData"),
			MigrationBlocked("migrationPolicy"), MigrationBlocked("futureReason"),
		},
	})
}
