package safety

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

func TestShorterRetention(t *testing.T) {
	const minute, hour = 60_000, 3_600_000
	backlog := func(messages, age int64, isAdvancing bool) api.Backlog {
		return api.Backlog{
			Topic: "orders", Group: "billing", Messages: &messages, AgeMs: age, MaxAgeMs: age, IsAdvancing: isAdvancing,
			MostMessages: messages, LagShare: float64(messages) / 10_000, WriteShare: 0.001, LogMessages: 10_000,
		}
	}
	nightly := backlog(0, 0, true)
	nightly.PauseMs = 23 * hour
	for name, c := range map[string]struct {
		ms, bytes int64
		backlog   api.Backlog
		verdict   string
		most      int64
	}{
		"older messages are waiting":     {minute, -1, backlog(6650, hour, false), Unsafe, 6650},
		"a stopped group has hours left": {3 * hour, -1, backlog(6650, hour, false), Unknown, 6650},
		"a stopped group has days left":  {72 * hour, -1, backlog(6650, hour, false), Safe, 0},
		"a group keeps up":               {hour, -1, backlog(20, 2000, true), Safe, 0},
		"a rebalance would outlast it":   {minute, -1, backlog(20, 2000, true), Unknown, 20},
		"a daily job":                    {24 * hour, -1, nightly, Unknown, 0},
		"the backlog is larger":          {-1, 100_000, backlog(6650, hour, false), Unsafe, 6650},
		"the backlog is far smaller":     {-1, 1 << 30, backlog(20, 2000, true), Safe, 0},
	} {
		f := Facts{
			Shortenings: []whatif.Shortening{{Topic: "orders", Ms: c.ms, Bytes: c.bytes}}, Backlogs: []api.Backlog{c.backlog},
			Sizes: api.LeaderSizes{"orders": {Bytes: 10_000_000}},
		}
		s := Decide(&f)
		assert.Equal(t, c.verdict, s.Verdict, name)
		assert.Equal(t, &c.most, s.MaxLostMessages, name)

		f.Missing = []api.Missing{{Broker: 2}}
		assert.NotEqual(t, Safe, Decide(&f).Verdict, name)
		assert.Nil(t, Decide(&f).MaxLostMessages, "%s: another group may lose more", name)
	}
}

func TestResetEffects(t *testing.T) {
	p := &lag.PartitionLag{Start: 100, Committed: 150, End: 180, Messages: 30, Age: lag.Age{Likely: 5000, Most: 6000}}
	for to, want := range map[string]api.ResetEffect{
		"earliest": {Repeated: 50}, "latest": {Skipped: 30}, "160": {Skipped: 10}, "0": {Repeated: 50}, "+99": {Skipped: 30}, "-5": {Repeated: 5},
		"1970-01-01T00:00:01Z": {Repeated: 50, IsBound: true}, "1970-01-01T00:00:09Z": {Skipped: 30, IsBound: true},
	} {
		var got api.ResetEffect
		AddReset(&got, &whatif.Change{To: to}, p, 10_000)
		assert.Equal(t, want, got, to)
	}
}
