package group

import (
	"fmt"
	"github.com/stretchr/testify/require"
	"testing"
	"time"
)

// A consumer commits 10 messages per second every 5 s, hangs for 7 minutes, and then catches up.
func TestStallIsReconstructedFromTheLog(t *testing.T) {
	c := newCluster(t)
	const member = `{"groupId":"g","memberId":"m"}`
	c.Load(0, 0, 1000, `5 `+member+` {"subscribedTopicNames":["orders"]}`)
	offset := 0
	commit := func(times int, interval time.Duration, messages int) {
		for range times {
			c.Wait(interval - time.Second) // a batch takes a second
			offset += messages
			c.LoadMore(0, fmt.Sprintf(`1 {"group":"g","topic":"orders","partition":0} {"offset":%d}`, offset))
		}
	}
	commit(120, 5*time.Second, 50)
	began := c.Now().UnixMilli()
	commit(1, 7*time.Minute, 500)
	commit(8, 5*time.Second, 500)
	commit(10, 5*time.Second, 50)
	c.Groups(0, `3 {"groupId":"g"} {"epoch":1}`)

	for range 2 { // as after a restart
		c.View().Incidents.Watch(nil)
		current := map[int32]bool{0: true}
		newChecker(c.View(), c.Now(), c.AppendOffsets, nil).UpdateIncidents(current, c.View().Incidents.Watch(current), nil)
	}
	all := c.View().Incidents.All()
	require.Len(t, all, 1)
	require.Equal(t, []any{"stuck", "critical", "likely", began, began + 7*minute},
		[]any{all[0].Peak.Kind, all[0].Peak.Severity, all[0].Peak.Confidence, all[0].Start, all[0].End})
}
