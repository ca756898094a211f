package departure

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/text/wording"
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
		c.e.At, c.e.Session, c.e.RebalanceTimeout = removedAt, wording.SessionTimeout{Ms: session, Known: true}, poll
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
	e := Evidence{At: removedAt, Session: wording.SessionTimeout{Ms: 45_000}, Heartbeat: ago(6000)}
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
			Session:   wording.SessionTimeout{Ms: 10_000, Known: random.IntN(2) == 0},
			Heartbeat: when(), Commit: when(), PolledAfter: when(), RevokingSince: when(), RebalancingSince: when(),
			CoordinatorMoved: when(), Generations: random.Int64N(3), StaticAway: random.IntN(4) == 0,
		}
		d := Explain(e)
		require.NotEqual(t, SessionTimeout|PollTimeout, d.Stall(), "%+v", e)
		require.False(t, d.Tied && d.Stall() != 0, "%+v", e)
		require.LessOrEqual(t, d.StoppedAfter(), d.StoppedBy(d.Stall()), "%+v", e)
		require.LessOrEqual(t, d.StoppedBy(d.Stall()), d.At, "%+v", e)
		e.Heartbeat, e.Commit, e.PolledAfter = 0, 0, 0
		require.Zero(t, d.Possible&^Explain(e).Possible, "less evidence rules nothing out: %+v", d)
	}
}

func TestIdentity(t *testing.T) {
	type member = wording.GroupMember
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

func TestTiedTimeouts(t *testing.T) {
	for name, c := range map[string]struct {
		session, poll, elapsed int64
		noPollInterval, tied   bool
		logged, stall          Reasons
	}{
		"equal":                      {session: 30_000, poll: 30_000, elapsed: 31_000, tied: true},
		"both have passed":           {session: 6000, poll: 5000, elapsed: 6000, tied: true},
		"only one has passed":        {session: 6000, poll: 5000, elapsed: 5050, stall: PollTimeout},
		"far apart":                  {session: 10_000, poll: 18_000, elapsed: 18_050, stall: PollTimeout},
		"no poll interval":           {session: 30_000, poll: 30_000, elapsed: 31_000, noPollInterval: true, stall: SessionTimeout},
		"a leave request is logged":  {session: 30_000, poll: 30_000, elapsed: 31_000, logged: Left | PollTimeout, stall: PollTimeout},
		"an expiry is logged":        {session: 30_000, poll: 30_000, elapsed: 31_000, logged: SessionTimeout, stall: SessionTimeout},
		"a normal close is logged":   {session: 30_000, poll: 30_000, elapsed: 31_000, logged: Left},
		"the log contradicts timing": {session: 30_000, poll: 300_000, elapsed: 31_000, logged: Left | PollTimeout},
	} {
		d := Explain(Evidence{
			At: removedAt, Session: wording.SessionTimeout{Ms: c.session, Known: true}, RebalanceTimeout: c.poll,
			Commit: ago(c.elapsed), NoPollInterval: c.noPollInterval, Logged: c.logged,
		})
		require.Equal(t, c.stall, d.Stall(), name)
		require.Equal(t, c.tied, d.Tied, name)
	}
}

// A static member that exceeds its poll interval stays in the group until its session expires.
func TestStaticMemberPollsTooLate(t *testing.T) {
	const session, poll = 15_000, 30_000
	for name, c := range map[string]struct {
		e       Evidence
		stall   Reasons
		stopped int64
	}{
		"classic":                 {Evidence{Classic: true, Commit: ago(poll + session + 1500)}, PollTimeout, poll + session},
		"in its first poll":       {Evidence{Classic: true, Heartbeat: ago(poll + session + 1500)}, PollTimeout, poll + session},
		"left temporarily":        {Evidence{StaticAway: true, Commit: ago(poll + session + 100)}, PollTimeout, poll + session},
		"died":                    {Evidence{Classic: true, Commit: ago(session + 1500)}, SessionTimeout, session},
		"shut down":               {Evidence{StaticAway: true, Commit: ago(session + 100)}, SessionTimeout, session},
		"shut down while idle":    {Evidence{StaticAway: true, Commit: ago(poll + 100)}, SessionTimeout, session},
		"concluded from a commit": {Evidence{Classic: true, Concluded: PollTimeout}, PollTimeout, poll + session},
	} {
		c.e.At, c.e.Session, c.e.RebalanceTimeout = removedAt, wording.SessionTimeout{Ms: session, Known: true}, poll
		c.e.Member.InstanceID = "billing-1"
		for _, c.e.Logged = range []Reasons{0, SessionTimeout | Failover} {
			d := Explain(c.e)
			require.Equal(t, c.stall, d.Stall(), name)
			require.Equal(t, ago(c.stopped), d.StoppedBy(c.stall), name)
			require.True(t, d.Possible.Has(PollTimeout), name)
		}
	}
}
