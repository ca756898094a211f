package web

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/web/api"
)

// The queried sidecar does not follow the group, so its peers must get the events. None of them keeps any.
func TestPostedBrokerLogReachesPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const path = "/v1/groups/a/rebalances"
		s := replicated(t)
		s.join("a", 1)
		s.each(func(c *sidecar) { c.Wait(time.Minute) })
		s.groups(0, `5 {"groupId":"a","memberId":"m1"} null`, `3 {"groupId":"a"} {"epoch":2}`)
		s.each(func(c *sidecar) { c.Wait(5 * time.Second) })
		s.metadata(`NoOpRecord {}`) // the rebalance settles
		before := decode[api.Rebalances](t, s.sidecars[1].get(path))
		body, err := json.Marshal(api.BrokerLog{Events: []api.LogEvent{
			{Kind: "sessionExpired", At: before.Rebalances[0].StartedAt, MemberID: "m1", Line: "the line"},
		}})
		require.NoError(t, err)

		got := decode[api.Rebalances](t, s.sidecars[1].post(path, string(body)))
		cause := got.Rebalances[0].Causes[0]
		assert.Equal(t, "memberTimedOut certain", cause.Kind+" "+cause.Confidence)
		assert.Len(t, got.BrokerLog.Events, 1)
		assert.True(t, merge.RankOf(&got.Rebalances[0]).Above(merge.RankOf(&before.Rebalances[0])), "a sidecar with the line outranks one without")
		assert.Equal(t, before, decode[api.Rebalances](t, s.sidecars[1].get(path)))
	})
}
