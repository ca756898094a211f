package departure

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/sentence"
)

const removedAt = 1_000_000

func ago(ms int64) int64 { return removedAt - ms }

func TestExplain(t *testing.T) {
	const session, poll = 45_000, 300_000
	for _, c := range []struct {
		name             string
		e                Evidence
		likely, ruledOut Reasons
	}{
		{"no record", Evidence{}, 0, 0},
		{"recently alive", Evidence{Heartbeat: ago(session - 501)}, 0, SessionTimeout | Failover},
		{"the heartbeat was recorded after its timer started", Evidence{Heartbeat: ago(session - 25)}, SessionTimeout, 0},
		{"silent for the session", Evidence{Heartbeat: ago(session)}, SessionTimeout, 0},
		{"silent for much longer", Evidence{Heartbeat: ago(session + 10_000)}, 0, 0},
		{"a commit follows the last heartbeat", Evidence{Commit: ago(session - 4000)}, SessionTimeout, 0},
		{"a later generation disproves the commit's timing",
			Evidence{Classic: true, Heartbeat: ago(session - 3000), Commit: ago(session - 4000)}, 0, SessionTimeout},
		{"no poll since the commit", Evidence{Commit: ago(poll + 1000)}, PollTimeout, 0},
		{"no poll since the generation", Evidence{Classic: true, Heartbeat: ago(poll + 60)}, PollTimeout, 0},
		{"left some time after the generation", Evidence{Classic: true, Heartbeat: ago(poll + 5000)}, 0, 0},
		{"polled recently", Evidence{PolledAfter: ago(poll - 1)}, 0, PollTimeout},
		{"shorter poll interval possible", Evidence{PolledAfter: ago(1000), HiddenPollInterval: true}, 0, 0},
		{"hung while revoking", Evidence{RevokingSince: ago(poll), Commit: ago(poll)}, RevokeTimeout | PollTimeout, 0},
		{"the bump was recorded after its timer started", Evidence{RevokingSince: ago(poll - 25)}, RevokeTimeout, 0},
		{"left while revoking", Evidence{RevokingSince: ago(1000)}, 0, 0},
		{"blocked a classic rebalance", Evidence{Classic: true, RebalancingSince: ago(poll - 2000)}, JoinTimeout, 0},
		{"missed the new coordinator", Evidence{Commit: ago(poll), CoordinatorMoved: ago(session)}, SessionTimeout | Failover, 0},
		{"reached the new coordinator", Evidence{Heartbeat: ago(1000), CoordinatorMoved: ago(session)}, 0, SessionTimeout | Failover},
		{"abandoned its ID", Evidence{Classic: true, Heartbeat: ago(2 * session), Generations: 2}, SessionTimeout, 0},
		{"a classic group did not wait", Evidence{Classic: true, Heartbeat: ago(session), Generations: 1}, 0, 0},
		{"static member did not return", Evidence{StaticAway: true, Heartbeat: ago(1000)}, SessionTimeout, 0},
		{"removed with others", Evidence{WithOthers: true, Commit: ago(session)}, 0, SessionTimeout | PollTimeout},
		{"concluded earlier", Evidence{Concluded: PollTimeout, PolledAfter: ago(1000)}, PollTimeout, 0},
	} {
		c.e.At, c.e.Session, c.e.RebalanceTimeout = removedAt, sentence.SessionTimeout{Ms: session, Known: true}, poll
		d := Explain(c.e)
		require.Equal(t, c.likely, d.Likely, c.name)
		require.False(t, d.Possible.Has(c.ruledOut), c.name)
		for _, stall := range []Reasons{SessionTimeout, PollTimeout} {
			require.Equal(t, !c.ruledOut.Has(stall), d.Possible.Has(stall), c.name)
		}
	}
}

// Kafka's default session timeout cannot rule out a shorter one in server.properties.
func TestUnknownSessionTimeout(t *testing.T) {
	e := Evidence{At: removedAt, Session: sentence.SessionTimeout{Ms: 45_000}, Heartbeat: ago(6000)}
	require.True(t, Explain(e).Possible.Has(SessionTimeout))
	e.Heartbeat = ago(500)
	require.Equal(t, Left, Explain(e).Possible)
}

func TestInvariants(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	when := func() int64 { return random.Int64N(2) * ago(random.Int64N(40_000)) }
	for range 20_000 {
		e := Evidence{
			At: removedAt, Classic: random.IntN(2) == 0, RebalanceTimeout: random.Int64N(4) * 8000,
			Session:   sentence.SessionTimeout{Ms: 10_000, Known: random.IntN(2) == 0},
			Heartbeat: when(), Commit: when(), PolledAfter: when(), RevokingSince: when(), RebalancingSince: when(),
			CoordinatorMoved: when(), Generations: random.Int64N(3),
		}
		d := Explain(e)
		require.NotEqual(t, SessionTimeout|PollTimeout, d.Stall(), "%+v", e)
		require.LessOrEqual(t, d.StoppedAfter(), d.StoppedBy(d.Stall()), "%+v", e)
		require.LessOrEqual(t, d.StoppedBy(d.Stall()), d.At, "%+v", e)
		e.Heartbeat, e.Commit, e.PolledAfter = 0, 0, 0
		require.Zero(t, d.Possible&^Explain(e).Possible, "less evidence rules nothing out: %+v", d)
	}
}

func TestIdentity(t *testing.T) {
	type member = sentence.GroupMember
	static := member{ID: "1", InstanceID: "app-0", ClientID: "app", Host: "a"}
	for want, other := range map[Match]member{
		SameMember:       {ID: "1"},
		SameInstance:     {ID: "2", InstanceID: "app-0", Host: "b"},
		SameClientOnHost: {ID: "2", ClientID: "app", Host: "a"},
		SameClientID:     {ID: "2", ClientID: "app", Host: "b"},
		Unrelated:        {ID: "2", ClientID: "other", Host: "a"},
	} {
		require.Equal(t, want, Compare(static, other))
		require.Equal(t, want, Compare(other, static))
	}
	require.Equal(t, Client(static), Client(member{ID: "2", InstanceID: "app-0", Host: "a"}))
	require.NotEqual(t, Client(static), Client(member{ID: "2", InstanceID: "app-0", Host: "b"}), "a deployment moved it")
	require.NotEqual(t, Client(member{ID: "1", Host: "a"}), Client(member{ID: "2", Host: "a"}))
}

func TestLogDecidesBetweenEqualTimeouts(t *testing.T) {
	e := Evidence{At: removedAt, Session: sentence.SessionTimeout{Ms: 30_000, Known: true}, RebalanceTimeout: 30_000, Commit: ago(31_000)}
	e.Logged = Left | PollTimeout // a leave request without a reason
	require.Equal(t, PollTimeout, Explain(e).Likely)
	e.RebalanceTimeout = 300_000
	require.Zero(t, Explain(e).Likely)
}
