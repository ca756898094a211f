package turnover

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
)

func member(id, client, host string) Member {
	return Member{
		ID: id, ClientID: client, Host: host,
		Poll: wording.PollLimit{Ms: 300_000, IsPollInterval: true},
	}
}

func leaver(m Member, at int64) *Leaver {
	return &Leaver{Member: m, Departure: departure.Explain(departure.Evidence{At: at, RebalanceTimeout: int64(m.Poll.Ms)})}
}

func TestReplacementThatJoinsFirst(t *testing.T) {
	var all Tracker
	all.Join(1000, member("new", "app", "b"))
	all.Join(1000, member("extra", "other", "c"))
	all.Leave(leaver(member("old", "app", "a"), 2000))
	require.True(t, all.IsNewcomer("new"))
	all.Members.PairReplacements()
	require.Equal(t, Counts{Returned: 1, Replaced: 1, Joined: 1}, all.Members.Count())
}

func TestOutages(t *testing.T) {
	for _, c := range []struct {
		name                string
		back                Member
		classic, mayHaveRun bool
	}{
		{"same member ID", member("1", "app", "a"), false, true},
		{"new member ID", member("2", "app", "a"), false, false},
		{"new member ID in a classic group", member("2", "app", "a"), true, true},
		{"new host in a classic group", member("2", "app", "b"), true, false},
	} {
		var all Tracker
		left := leaver(member("1", "app", "a"), 1000)
		left.Classic = c.classic
		all.Leave(left)
		all.Join(9000, c.back)
		_, mayHaveRun := all.Members.Outages()
		require.Equal(t, c.mayHaveRun, mayHaveRun, c.name)
		require.Equal(t, int64(8000), all.Members[0].Absence().LongestMs, c.name)
	}
}

// A timeout is quoted for several members only if it applies to all of them.
func TestOutagesWithDifferentTimeouts(t *testing.T) {
	describe := func(sessionsMs ...int32) string {
		var all Tracker
		for i, ms := range sessionsMs {
			m := member(strconv.Itoa(i), "app", "a")
			m.SessionMs = ms
			all.Leave(leaver(m, 1000))
			all.Join(9000, m)
		}
		reasons, mayHaveRun := all.Members.Outages()
		require.True(t, mayHaveRun)
		return wording.MembersWereAbsent(reasons)
	}
	require.Contains(t, describe(10_000, 10_000), "the session timeout (10 s)")
	require.Equal(t, "they timed out", describe(10_000, 45_000))
}
