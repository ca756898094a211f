package group

import (
	"github.com/kraftside/kraftside/groups"
	"testing"
)

func TestIdleMembers(t *testing.T) {
	testRule(t, "idleMembers", cases{
		"more members than partitions": {func(d *diagnosis) {
			d.Members = append(d.Members, &groups.Member{ID: "c", SubscribedTopics: []string{"orders"}})
		}, []string{"info idleMembers"}},
	},
		describeIdleMembers("g", 1, 3, 2),
	)
}
