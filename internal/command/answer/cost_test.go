package answer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

func TestStandstill(t *testing.T) {
	const first = "payments stood still for 48 s at 00:00 UTC because b left; 12 of 24 partitions were not read, and "
	after := new(int64(180_000))
	for rest, r := range map[string]*api.Recovery{
		"it works again":                         nil,
		"the last of them caught up after 3 min": {State: "caughtUp", AfterMs: after},
		"the last of them has not caught up yet": {State: "catchingUp"},
		"the last of them had not caught up when it was last watched, after 3 min": {State: "unwatched", AfterMs: after},
	} {
		e := Explanation{Group: "payments", Now: &api.Group{Members: make([]api.Member, 1)}, Episodes: []api.Episode{{
			Why: new("b left"), CompletedAt: new(api.Time(1)), Steps: make([]api.Step, 1),
			Cost: &api.Cost{Unread: api.Unread{Partitions: 12, LongestMs: 48_000}, Assigned: 24, Recovery: r},
		}}}
		require.Equal(t, first+rest, e.newest(&cli.Text{Clock: cli.Clock{Now: time.UnixMilli(0), Zone: time.UTC}}, false))
	}
}
