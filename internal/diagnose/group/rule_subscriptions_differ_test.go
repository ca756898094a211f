package group

import (
	"github.com/kraftside/kraftside/internal/text/wording"
	"testing"
)

func TestSubscriptionsDiffer(t *testing.T) {
	testRule(t, "subscriptionsDiffer", cases{
		"different subscriptions": {
			func(d *diagnosis) { d.Members[1].SubscribedRegex = "x.*" }, []string{"info subscriptionsDiffer"},
		},
	},
		describeSubscriptionsDiffer("g", map[string][]wording.GroupMember{"orders": sampleMembers[:1], "returns": sampleMembers[1:2]}),
	)
}
