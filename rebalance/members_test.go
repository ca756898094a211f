package rebalance

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
)

// goneAt runs a scenario in which a member joins at 3 s and is removed at the given time, in milliseconds. It returns
// the cause of the resulting rebalance. The session timeout of 10 s is set only in the coordinator's server.properties.
func goneAt(t *testing.T, at int64) Cause {
	const name = "group.consumer.session.timeout.ms"
	s := newScenario()
	s.e.SetBrokerConfigs(new(brokerconfig.Told).
		With(1, []brokerconfig.Config{{Name: name, Value: "45000", Default: true}}).
		With(2, []brokerconfig.Config{{Name: name, Value: "10000"}}))
	s.now = 1_000
	s.metadata(t, false, `TopicRecord {"name":"__consumer_offsets","topicId":"$9"}
PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2],"isr":[1,2],"leader":1}`)
	s.now = 2_000
	s.metadata(t, false, `PartitionChangeRecord {"topicId":"$9","partitionId":0,"leader":2}`)
	s.now = 3_000
	s.groups(t, `5 g m1 {}
3 g {"epoch":2}`)
	s.now = at
	s.groups(t, `5 g m1 null
3 g {"epoch":3}`)
	s.now = at + 6_000
	s.metadata(t, false, `NoOpRecord {}`)

	last := s.e.Group("g")[0]
	require.Len(t, last.Causes, 1)
	return last.Causes[0]
}

// A session timeout from server.properties is used to distinguish timing out from leaving.
func TestSessionTimeoutFromStaticConfig(t *testing.T) {
	c := goneAt(t, 14_000)
	require.Equal(t, MemberTimedOut, c.Kind)
	require.Contains(t, c.Reason, "it was last seen 11 s earlier, and the session timeout is 10 s")
	require.NotContains(t, c.Reason, "default")
}

// An old record of member activity does not determine why the member was removed. A member that is killed long after
// its last record is indistinguishable from one that shuts down cleanly.
func TestOldActivityIsInconclusive(t *testing.T) {
	require.Equal(t, "member m1 left", goneAt(t, 8_000).Summary)
	require.Equal(t, "member m1 left or timed out", goneAt(t, 60_000).Summary)
}
