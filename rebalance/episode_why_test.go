package rebalance

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
)

// Episode.Why is built from structured fields, so it does not depend on the wording that an earlier kraftside version
// stored.
func TestWhyIgnoresStoredWording(t *testing.T) {
	m := Member{MemberID: "n3VVHJ9Z", ClientID: "app", ClientHost: "/10.0.0.1"}
	for want, c := range map[string]Cause{
		"app (10.0.0.1) joined":                         {Kind: MemberJoined},
		"app (10.0.0.1) left or timed out":              {Kind: MemberLeft},
		"app (10.0.0.1) timed out":                      {Kind: MemberTimedOut},
		"app (10.0.0.1) changed its topic subscription": {Kind: SubscriptionChanged},
		"app (10.0.0.1) changed its subscription regex": {Kind: RegexChanged},
		"a member requested a rebalance":                {Kind: ClassicRebalance},
		"topic b was created and matched the subscription pattern of app (10.0.0.1)": {
			Kind: SubscriptionChanged, Before: []string{"a"}, After: []string{"a", "b"}, Evidence: []Evidence{{Log: MetadataLog}},
		},
	} {
		c.Member, c.Summary = m.MemberID, "stored text"
		r := &Rebalance{Type: groups.Classic, Epoch: 2, Settled: true, Members: []Member{m}, Causes: []Cause{c}}
		require.Equal(t, want, Episodes([]*Rebalance{r})[0].Why)
	}
}

func TestWhyDistinguishesMembersWithTheSameName(t *testing.T) {
	r := &Rebalance{Type: groups.Classic, Epoch: 2, Settled: true, Causes: []Cause{{Kind: MemberJoined}}}
	for _, id := range []string{"kafkajs-3f9c2a71", "kafkajs-b85e10d2"} {
		r.Members = append(r.Members, Member{MemberID: id, ClientID: "kafkajs", ClientHost: "/127.0.0.1", Joined: true})
	}
	require.Equal(t, "kafkajs (127.0.0.1, id 3f9c2a) and kafkajs (127.0.0.1, id b85e10) joined", Episodes([]*Rebalance{r})[0].Why)
}

func TestWhyMentionsADepartureInAnEarlierEpisode(t *testing.T) {
	left := &Rebalance{
		Type: groups.Consumer, Epoch: 2, StartedAt: 1000, Settled: true,
		Members: []Member{{MemberID: "m", ClientID: "app", Left: true}}, Causes: []Cause{{Kind: MemberTimedOut, Member: "m"}},
	}
	back := &Rebalance{
		Type: groups.Consumer, Epoch: 3, StartedAt: 201_000, Settled: true,
		Members: []Member{{MemberID: "m", ClientID: "app", Joined: true}}, Causes: []Cause{{Kind: MemberJoined, Member: "m"}},
	}
	require.Equal(t, "app rejoined 3 min 20 s after it left or was removed", Episodes([]*Rebalance{back, left})[0].Why)
}

func TestWhyMentionsHeldConnectTasks(t *testing.T) {
	tasks := []groups.TopicPartitions{{Topic: "sink", Partitions: []int32{0}}}
	r := &Rebalance{
		Type: groups.Classic, ProtocolType: "connect", Epoch: 2, Settled: true, Unfinished: true,
		Members: []Member{{MemberID: "a"}, {MemberID: "b", ClientID: "worker", Left: true, Before: tasks}},
		Causes:  []Cause{{Kind: MemberLeft, Member: "b"}},
	}
	require.Contains(t, Episodes([]*Rebalance{r})[0].Why, "scheduled.rebalance.max.delay.ms")
	r.Members[0].After = tasks
	require.Equal(t, "worker left or timed out", Episodes([]*Rebalance{r})[0].Why)
}

// A member is charged only for the time between the request to revoke and its acknowledgment.
func TestWhyTimesOnlyTheRevocation(t *testing.T) {
	const start = 100_000
	type holder struct {
		id           string
		asked, acked int64 // milliseconds after the start
		waitsItself  bool
	}
	for name, c := range map[string]struct {
		holders []holder
		want    string
	}{
		"the new owner heartbeats late":   {[]holder{{"a", 10, 2000, false}}, "new joined"},
		"the old owner heartbeats late":   {[]holder{{"a", 4900, 6900, false}}, "new joined"},
		"the old owner waits for another": {[]holder{{"a", 10, 9000, true}}, "new joined"},
		"the old owner is slow":           {[]holder{{"a", 3000, 10_000, false}}, "new joined, and a took 7 s to revoke its partitions"},
		"the second old owner is slow": {
			[]holder{{"a", 1000, 1100, false}, {"b", 2000, 10_000, false}},
			"new joined, and b took 8 s to revoke its partitions",
		},
	} {
		r := &Rebalance{
			Type: groups.Consumer, Epoch: 2, StartedAt: start, Settled: true, Causes: []Cause{{Kind: MemberJoined, Member: "new"}},
		}
		joiner := Member{MemberID: "new", ClientID: "new", Joined: true, ReconciledAt: start + 14_000}
		for i, h := range c.holders {
			partitions := []groups.TopicPartitions{{Topic: "orders", Partitions: []int32{int32(i)}}}
			m := Member{MemberID: h.id, ClientID: h.id, ReconciledAt: start + h.acked}
			if h.waitsItself {
				m.WaitedFor = []Wait{{MemberID: "other"}}
			}
			r.Members, r.Pauses = append(r.Members, m), append(r.Pauses, r.revocation(partitions, start+h.asked))
			joiner.WaitedFor = append(joiner.WaitedFor, Wait{h.id, partitions})
		}
		r.Members = append(r.Members, joiner)
		require.Equal(t, c.want, Episodes([]*Rebalance{r})[0].Why, name)
	}
}
