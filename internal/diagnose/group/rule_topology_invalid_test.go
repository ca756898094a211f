package group

import (
	"github.com/kraftside/kraftside/groups"
	"testing"
)

func TestTopologyInvalid(t *testing.T) {
	testRule(t, "topologyInvalid", cases{
		"invalid topology": {func(d *diagnosis) {
			d.Type, d.Classic, d.State, d.Streams = groups.Streams, nil, groups.NotReady, &groups.StreamsGroup{ValidatedTopologyEpoch: -1}
		}, []string{"critical topologyInvalid"}},
		"internal topics are being created": {func(d *diagnosis) { d.awaitValidation(5 * second) }, nil},
		"internal topic does not exist yet": {func(d *diagnosis) {
			d.awaitValidation(5 * second)
			d.SubscribedTopics = []string{"orders", "repartition"}
		}, nil},
		"source topic of a new application is missing": {func(d *diagnosis) {
			d.awaitValidation(5 * second)
			d.SubscribedTopics = []string{"orders", "repartition", "typo"}
		}, []string{"warning topicMissing"}},
		"internal topic is never created": {func(d *diagnosis) {
			d.awaitValidation(2 * minute)
			d.SubscribedTopics = []string{"orders", "repartition"}
		}, []string{"critical topologyInvalid"}},
		"internal topics never match": {func(d *diagnosis) { d.awaitValidation(2 * minute) }, []string{"critical topologyInvalid"}},
	},
		describeTopologyInvalid("g", nil),
		describeTopologyInvalid("g", []string{"payments-count-changelog"}),
	)
}
