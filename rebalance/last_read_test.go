package rebalance

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// The timings of the first two cases are from an aiokafka consumer on Kafka 4.4.0, which joined twice within 5 ms after
// its event loop had been blocked. The broker logged a heartbeat expiration for the first member ID.
func TestAbandonedMemberID(t *testing.T) {
	const joinedAt = 100_000
	member := func(id, client string) string {
		return fmt.Sprintf(`{"memberId":%q,"clientId":%q,"clientHost":"/h","rebalanceTimeout":10000,`+
			`"sessionTimeout":10000,"subscription":"$sub orders","assignment":"$assign orders 0"}`, id, client)
	}
	for _, c := range []struct {
		name       string
		after      int64
		generation int
		members    string
		want       PauseReason
	}{
		{"the client joins with a new ID", 10_001, 2, member("new", "aiokafka-0.12.0"), PauseSilent},
		{"the new ID expires too", 20_002, 3, "", PauseSilent},
		{"replaced before the timeout", 8_000, 2, member("new", "aiokafka-0.12.0"), PauseLeft},
		{"replaced after further heartbeats", 13_000, 2, member("new", "aiokafka-0.12.0"), PauseLeft},
		{"replaced by another client", 10_001, 2, member("new", "other"), PauseLeft},
		{"the group was not waiting", 10_001, 2, "", PauseLeft},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScenario()
			write := func(at int64, generation int, members string) {
				s.now = at
				s.groups(t, fmt.Sprintf(`2 g {"protocolType":"consumer","generation":%d,"protocol":"roundrobin",`+
					`"currentStateTimestamp":%d,"members":[%s]}`, generation, at, members))
			}
			write(joinedAt-10, 0, "")
			write(joinedAt, 1, member("old", "aiokafka-0.12.0"))
			write(joinedAt+c.after, c.generation, c.members)

			pauses := s.e.Group("g")[0].Pauses
			require.Len(t, pauses, 1)
			require.Equal(t, c.want, pauses[0].Reason)
			if c.want == PauseSilent {
				require.EqualValues(t, joinedAt, pauses[0].From)
			}
		})
	}
}
