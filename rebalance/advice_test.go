package rebalance

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
)

// generation is a classic generation at a time in seconds. Its members are written as CLIENT/ID@HOST.
type generation struct {
	at      int64
	members string
}

// classicHistory returns the rebalances of a classic group, newest first. edit may change each member.
func classicHistory(generations []generation, edit func(*Member)) (list []*Rebalance) {
	var before []string
	for i, g := range generations {
		r := &Rebalance{
			Type: groups.Classic, ProtocolType: "consumer", Epoch: int32(i + 1), PreviousEpoch: int32(i), Settled: true,
			StartedAt: g.at * 1000, CompletedAt: g.at * 1000,
		}
		after := strings.Fields(g.members)
		for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(before, after)))) {
			id, host, _ := strings.Cut(name, "@")
			client, _, _ := strings.Cut(id, "/")
			m := Member{
				MemberID: id, ClientID: client, ClientHost: cmp.Or(host, "h"), SessionTimeoutMs: 45_000, RebalanceTimeoutMs: 300_000,
				Joined: !slices.Contains(before, name), Left: !slices.Contains(after, name),
			}
			if edit != nil {
				edit(&m)
			}
			if r.Members = append(r.Members, m); m.Joined {
				r.Causes = append(r.Causes, Cause{Kind: MemberJoined, Member: id})
			} else if m.Left {
				r.Causes = append(r.Causes, Cause{Kind: MemberLeft, Member: id})
			}
		}
		list, before = slices.Insert(list, 0, r), after
	}
	return list
}

// Static membership is advised only for processes that restart in place, once, and within the session timeout.
func TestAdviceNeedsARestart(t *testing.T) {
	rolling := []generation{{1, "a/1 b/1"}, {1000, "b/1"}, {1010, "a/2 b/1"}, {1020, "a/2"}, {1030, "a/2 b/2"}}
	left := func(at int64, member, reason string) brokerlog.Event {
		return brokerlog.Event{Kind: brokerlog.MemberLeft, At: at * 1000, Member: member, Reason: reason}
	}
	const slow = "consumer poll timeout has expired"
	threads := func(m *Member) { m.ProcessID = "p" }
	for name, c := range map[string]struct {
		generations []generation
		edit        func(*Member)
		lines       []brokerlog.Event
		want        string // the restarted and replaced members, and whether they may have kept running
		why         string
		isStatic    bool
	}{
		"a rolling restart":          {generations: rolling, want: "2 0 false", isStatic: true},
		"a restart of Kafka Streams": {generations: rolling, edit: threads, want: "2 0 false", isStatic: true},
		"longer than the session":    {generations: rolling, edit: func(m *Member) { m.SessionTimeoutMs = 10_000 }, want: "2 0 true"},
		"new addresses": {
			generations: []generation{{1, "a/1 b/1"}, {1000, "b/1"}, {1010, "a/2@x b/1"}, {1020, "a/2@x"}, {1030, "a/2@x b/2@y"}},
			want:        "2 2 false",
		},
		"a crash loop": {
			generations: append(slices.Clip(rolling), generation{1040, "a/2"}, generation{1050, "a/2 b/3"}), want: "2 0 false",
		},
		"logged poll timeouts": {
			generations: []generation{{1, "a/1 b/1"}, {1000, ""}, {1030, "a/2 b/2"}},
			lines:       []brokerlog.Event{left(1000, "a/1", slow), left(1000, "b/1", slow)},
			want:        "2 0 true", why: "they exceeded max.poll.interval.ms (5 min in Java and librdkafka)",
		},
		"a normal shutdown": {
			generations: rolling[:2], lines: []brokerlog.Event{left(1000, "a/1", "the consumer is being closed")},
			want: "0 0 false", why: "a (h) left the group, for example in a redeployment or after an error",
		},
		"replaced stream threads": {
			generations: []generation{{1, "t1/1"}, {1000, "t2/1"}, {1048, "t1/2"}, {1096, "t2/2"}}, edit: threads,
			want: "0 0 true", why: "Kafka Streams replaced 3 stream threads without a process restart",
		},
		"failed writes": {
			generations: rolling, lines: []brokerlog.Event{{Kind: brokerlog.WriteFailed, At: 990_000}}, want: "2 0 false",
		},
	} {
		list := WithLog(classicHistory(c.generations, c.edit), c.lines)
		e := Episodes(list)[0]
		assert.Equal(t, c.want, fmt.Sprint(e.Restarted, e.Replaced, e.MayHaveRun), name)
		assert.Equal(t, cmp.Or(c.why, e.Why), e.Why, name)
		assert.Equal(t, c.isStatic, strings.Contains(e.Advice, "static membership"), name)
		remedies := Remedies(&groups.Group{ID: "g", Type: groups.Classic}, list, 0)
		assert.Equal(t, c.isStatic, slices.ContainsFunc(remedies, func(r Remedy) bool { return r.Kind == "restarts" }), name)
	}
}

// When a coordinator stalls, librdkafka joins with a new member ID before the old one expires. That looks like a crash and a
// quick restart, but a shorter session timeout would make it worse.
func TestNoShorterSessionForAMemberThatMayHaveRun(t *testing.T) {
	for client, want := range map[string]int{"rdkafka": 0, "kgo": 1} {
		list := classicHistory([]generation{{1, client + "/1"}, {1000, client + "/2"}}, nil)
		list[0].Pauses = []Pause{{Reason: PauseSilent, Member: client + "/1", Epoch: 2, Timeout: 45_000, From: 955_000, Until: 1_000_000}}
		assert.Len(t, Remedies(&groups.Group{ID: "g", Type: groups.Classic}, list, 0), want, client)
	}
}
