package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/sentence"
)

func TestSubscriptionsDiffer(t *testing.T) {
	testRule(t, "subscriptionsDiffer", cases{
		"different subscriptions": {
			func(d *diagnosis) { d.Members[1].SubscribedRegex = "x.*" }, []string{"info subscriptionsDiffer"},
		},
	},
		describeSubscriptionsDiffer("g", map[string][]sentence.GroupMember{"orders": sampleMembers[:1], "returns": sampleMembers[1:2]}),
	)
}
