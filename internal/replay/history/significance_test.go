package history

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/delta"
)

func TestOtherSummaries(t *testing.T) {
	of := func(kind delta.ChangeKind) delta.Change { return delta.Change{Kind: kind, Topic: "orders"} }
	config := func(name string) delta.Change {
		return delta.Change{Kind: delta.ConfigChanged, Topic: "orders", Name: name, New: "1"}
	}
	restart := of(delta.BrokerRestarted)
	for name, test := range map[string]struct {
		changes []delta.Change
		shown   []int
	}{
		"rack move":   {[]delta.Change{restart, of(delta.BrokerRackChanged), of(delta.RacksChanged)}, []int{1}},
		"two configs": {[]delta.Change{config("retention.ms"), config("min.insync.replicas")}, []int{1}},
		"new topic":   {[]delta.Change{of(delta.TopicCreated), config("retention.ms"), of(delta.TopicCreated)}, nil},
		"throttles":   {[]delta.Change{config("leader.replication.throttled.rate"), config("follower.replication.throttled.rate")}, nil},
		"snapshot": {[]delta.Change{restart, restart, of(delta.BrokerUnfenced), of(delta.TopicCreated), of(delta.TopicDeleted),
			of(delta.TopicDeleted), of(delta.LeaderUnclean)}, []int{4, 6}},
	} {
		e := &Entry{Changes: test.changes}
		var want []string
		for _, i := range test.shown {
			want = append(want, e.Summary(i))
		}
		assert.Equal(t, want, e.OtherSummaries(), name)
	}
}
