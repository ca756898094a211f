package group

import (
	"testing"
)

func TestTopicMissing(t *testing.T) {
	testRule(t, "topicMissing", cases{
		"one topic is missing": {func(d *diagnosis) { d.subscribe("typo") }, []string{"warning topicMissing"}},
	},
		describeTopicMissing("g", []string{"ordres"}, true),
		describeTopicMissing("g", []string{"a", "b"}, false),
	)
}
