package pipeline

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
)

// Topics retained with hold stay subscribed in the hash cache until every assigned partition is loaded.
func TestFollowedHoldsTopics(t *testing.T) {
	f := followed{logs: map[int32]*groupLog{}}
	f.hold("orders", "payments", "orders")
	require.Empty(t, f.release(), "the assigned partitions are not known yet")
	f.assignment = offsetslog.Assignment{Known: true, Partitions: []int32{3}}
	require.Empty(t, f.release(), "partition 3 has not been started yet")
	f.logs[3] = emptyLog(3)
	require.Empty(t, f.release(), "partition 3 is loading")
	f.logs[3].phase = loaded
	require.Equal(t, []string{"orders", "payments", "orders"}, f.release())
	require.Empty(t, f.release(), "topics are released only once")
}
