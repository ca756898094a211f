package answer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
	"github.com/kraftside/kraftside/web/api"
)

// TestMeanings checks that every verdict and every reason has a distinct explanation.
func TestMeanings(t *testing.T) {
	seen := make(map[string]bool)
	check := func(v topichash.Verdict, reason *string) {
		means := wording.ExplainVerdict(string(v), *cmp.Or(reason, new("")), "orders").Meaning
		require.NotEmpty(t, means)
		if reason != nil && *reason != "aLaterOne" {
			require.NotContains(t, means, *reason, "package sentence has no text for this reason")
		}
		require.False(t, seen[means], "%s %v: %s", v, reason, means)
		seen[means] = true
	}
	for _, v := range []topichash.Verdict{topichash.Match, topichash.Pending, topichash.Stale, topichash.Drift, topichash.Unknown} {
		check(v, nil)
	}
	for _, reason := range []string{
		topichash.OlderThanHistory, topichash.BehindCoordinator, topichash.NotStoredYet, topichash.NoMembers, topichash.TooManyMixes,
		pipeline.NoMetadata, "aLaterOne",
	} {
		check(topichash.Unknown, &reason)
	}
}

func TestConclusions(t *testing.T) {
	some := NewScope(&api.Completeness{Missing: []api.Missing{{Broker: 2}}}, false)
	group := func(v topichash.Verdict) api.Group {
		return api.Group{MetadataHash: api.MetadataHash{Verdict: string(v)}}
	}
	type counts = map[string]int
	for want, v := range map[string]*Verify{
		"all 21 hashes match": NewVerify(nil, counts{"match": 21}, Scope{}),
		"all 21 hashes in this partial result match; 2 groups have no hash": NewVerify(nil, counts{"match": 21, "none": 2, "drift": 7}, some),
		"the only hash matches; 1 group has no hash":                        NewVerify(nil, counts{"match": 1, "none": 1}, Scope{}),
		"no group has a hash to compare":                                    NewVerify(nil, counts{"none": 4}, Scope{}),
		"no group in this partial result has a hash to compare":             NewVerify(nil, nil, some),
		"0 of 1 hash matches: 1 drift":                                      NewVerify([]api.Group{group("drift")}, nil, Scope{}),
		"1 of 3 hashes matches: 1 drift, 1 stale; 1 group has no hash": NewVerify(
			[]api.Group{group("stale"), group("drift")}, counts{"match": 1, "none": 1}, Scope{}),
	} {
		require.Equal(t, want, v.conclusion(display.NewText(&display.Output{})))
	}
	v := NewVerify([]api.Group{group("stale")}, counts{"drift": 1}, Scope{})
	require.False(t, v.Has([]topichash.Verdict{"drift"}), "the result depends on the groups, not on the counts from the other response")
	require.True(t, v.Has([]topichash.Verdict{"drift", "stale"}))
	require.False(t, v.Has(nil))
}

func TestLacking(t *testing.T) {
	s := NewScope(new(api.Completeness), false)
	require.NoError(t, s.Lacking())
	require.Nil(t, s.Committed)
	s = NewScope(&api.Completeness{
		Missing: []api.Missing{{Broker: 2, Host: "h", Error: "e"}, {Broker: 3, Error: "f"}, {Broker: kafka.NoNode, Error: "ask x: g"}},
		Loading: []api.Loading{{Percent: 10, RemainingMs: new(int64(4000))}, {Percent: 30, RemainingMs: new(int64(61000))}},
	}, true)
	require.False(t, *s.Committed)
	err := s.Lacking()
	require.Equal(t, cli.Incomplete, cli.ExitCode(err))
	var b bytes.Buffer
	cli.Report(&b, err)
	require.Equal(t, `kraftside: incomplete: broker 2 at h: e
kraftside: incomplete: broker 3: f
kraftside: incomplete: ask x: g
kraftside: incomplete: 2 partitions of __consumer_offsets are loading, 20% read, about 1 min 1 s left; some groups may be missing, so try again later
`, b.String())
}

// troubled returns a status in which every section reports a problem.
func troubled() *Status {
	problem := &api.GroupsProblem{Message: "m"}
	return NewStatus(&api.Status{
		ClusterID: new("c"), NodeID: new(kafka.NodeID(1)), Version: "v\x1b[2J",
		Reasons: []api.Reason{{What: "it is\x1b[2J", Do: "do"}},
		Metadata: api.MetadataStatus{
			Source: new("dir"), Offset: new(kafka.Offset(4)), BrokerAppliedOffset: new(kafka.Offset(3)),
			Snapshot: &api.SnapshotProgress{ID: "4-1", Bytes: 1 << 20, Size: 1 << 21},
		},
		Groups: api.GroupsStatus{Scope: string(pipeline.Local), Partitions: []api.OffsetsPartition{
			{Role: api.RoleAnswers, Loading: true, Percent: new(40), RemainingMs: new(int64(1000)), Problem: problem},
			{Role: api.RoleFollows, Loading: true},
		}, Counts: api.Counts{States: map[string]int{"Odd\x1b": 1, "Stable": 2}, Verdicts: map[string]int{"drift": 1}}},
		Store: &api.StoreStatus{Reason: new("the disk is full")},
		Kafka: api.KafkaStatus{Brokers: 3},
		Peers: []api.PeerStatus{{Broker: kafka.NoNode, Host: "h", Ready: true}, {Broker: 2, Ready: false, Loading: []int32{1}, Answers: []int32{1, 2}}},
		OpenRebalances: []api.OpenRebalance{
			{Group: "g\x1b", Epoch: 12, Members: 6, Done: 5, WaitedFor: []api.WaitedFor{
				{MemberID: "m\x1b", ClientHost: "/10.2.3.4", Partitions: &api.Assignment{"orders": {3}}}, {MemberID: "n"},
			}},
			{Group: "late", Epoch: 3, Members: 2, Done: 1, WaitedFor: []api.WaitedFor{{MemberID: "m"}}},
			{Group: "new", Epoch: 2, Members: 1},
		},
		Missing: []api.Missing{{Broker: 3, Error: "e"}},
	}, false)
}

func TestStatusOfUnhealthyCluster(t *testing.T) {
	s := troubled()
	text := display.NewText(&display.Output{})
	text.Now = time.UnixMilli(252_000)
	s.Text(text)
	require.Equal(t, `it is\u001B[2J
  do

3 rebalances in progress
  "g\u001B"   for 4 min 12 s   waiting for "m\u001B" (host 10.2.3.4) to revoke
                               orders-3 and for 1 other; 5 of 6 members have
                               finished
  late        for 4 min 12 s   waiting for m; 1 of 2 members have finished
  new         for 4 min 12 s   waiting for a target assignment

cluster c   metadata version -   3 brokers
groups          3: 1 "Odd\u001B", 2 Stable; others may exist
hashes          1 drift
sidecars        3 of 3 responding
metadata log    offset 4, lag unknown, from dir, the local broker has applied
                offset 3
offsets topic   2 partitions followed, 1 served, 2 partitions of
                __consumer_offsets are loading, 20% read, about 1 s left
                snapshot 4-1: 1.0 MiB of 2.0 MiB downloaded
store           not persisting: the disk is full

SIDECAR          HOST  READY  METADATA  LAG  PARTITIONS    GROUPS  VERSION
broker 1 (self)  -     no     4         -    1, 1 loading  0       "v\u001B[2J"
-                h     yes    -         -    0             0       ""
broker 2         -     no     -         -    2, 1 loading  0       ""
`, string(text.Bytes()))

	s.Groups.Partitions = []api.OffsetsPartition{
		{Role: api.RoleAnswers, Offset: new(kafka.Offset(3)), EndOffset: new(kafka.Offset(9))}, {Role: api.RoleAnswers, EndOffset: new(kafka.Offset(2))},
	}
	require.Equal(t, "2 partitions, 7 records behind", s.groupsTail(text))
	s.Groups.Partitions[0].EndOffset = nil
	require.Equal(t, "2 partitions, lag unknown", s.groupsTail(text))
	s.Groups.Partitions = nil
	require.Equal(t, "0 partitions", s.groupsTail(text))
	require.Equal(t, "none: history is lost on restart", storeText(text, nil))
}

func TestColors(t *testing.T) {
	text := display.NewText(&display.Output{Color: true})
	troubled().Text(text)
	require.Contains(t, string(text.Bytes()), "\x1b[31mdrift\x1b[0m")
	require.Contains(t, string(text.Bytes()), "\x1b[33mno\x1b[0m")
	require.NotContains(t, string(text.Bytes()), "\x1b[2J")
}

// watchFor runs Watch for the given number of polls and then cancels it. The second poll fails.
func watchFor(t *testing.T, out *display.Output, answers int) error {
	ctx, cancel := context.WithCancel(t.Context())
	asked := 0
	return Watch(ctx, out, 2*time.Second, func(context.Context) (Answer, error) {
		if asked++; asked > answers {
			cancel()
		}
		if asked == 2 {
			return nil, errors.New("no server responded")
		}
		return troubled(), nil
	})
}

func TestWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		var stdout, stderr bytes.Buffer
		out := &display.Output{Out: &stdout, Err: &stderr, Format: display.TextFormat, Now: time.Now}
		require.NoError(t, watchFor(t, out, 3))
		require.Equal(t, 6*time.Second, time.Since(start))
		require.Equal(t, 1, bytes.Count(stdout.Bytes(), []byte("00:00:00.000 UTC\n\nit is")))
		require.Equal(t, 1, bytes.Count(stdout.Bytes(), []byte("\n\n00:00:04.000 UTC\n\nit is")),
			"consecutive results are separated by a blank line")
		require.Equal(t, 2, bytes.Count(stdout.Bytes(), []byte("cluster c")))
		require.NotContains(t, stdout.String(), "\x1b", "no escape codes in a pipe")
		require.Equal(t, "kraftside: incomplete: broker 3: e\nkraftside: no server responded\nkraftside: incomplete: broker 3: e\n", stderr.String())

		stdout.Reset()
		stderr.Reset()
		out.Terminal = true
		require.NoError(t, watchFor(t, out, 3))
		require.Empty(t, stderr.String(), "all output goes to the screen")
		require.Equal(t, 1, bytes.Count(stdout.Bytes(), []byte(clearScreen)))
		require.Equal(t, 3, bytes.Count(stdout.Bytes(), []byte(home)))
		require.Contains(t, stdout.String(), home+"kraftside: no server responded"+clearLine+"\n"+clearRest)

		stdout.Reset()
		out.Format = display.JSONFormat
		require.NoError(t, watchFor(t, out, 1))
		require.NotContains(t, stdout.String(), clearScreen)
		require.Contains(t, stdout.String(), `"clusterId": "c"`)
	})
}

func TestWatchNobody(t *testing.T) {
	unreachable := errors.New("no server responded")
	err := Watch(t.Context(), &display.Output{}, time.Second, func(context.Context) (Answer, error) { return nil, unreachable })
	require.ErrorIs(t, err, unreachable)
	broken := &display.Output{Out: brokenPipe{}, Now: time.Now, Terminal: true, Format: display.TextFormat}
	require.ErrorIs(t, watchFor(t, broken, 1), errBroken)
}

// TestWatchChanges checks that unchanged output is not repeated in a pipe, and that ages keep updating on a terminal.
func TestWatchChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := api.Time(time.Now().UnixMilli())
		watched := func(out *display.Output) {
			ctx, cancel := context.WithCancel(t.Context())
			asked := 0
			require.NoError(t, WatchChanges(ctx, out, 2*time.Second, func(context.Context) (Answer, error) {
				e := &Explanation{Group: "g", Rebalances: []api.Rebalance{{Group: "g", Epoch: 3, StartedAt: begun}}, Scope: NewScope(new(api.Completeness), false)}
				switch asked++; asked {
				case 4, 5:
					return nil, errors.New("no server responded")
				case 7:
					e.Missing = []api.Missing{{Broker: 2, Error: "e"}}
				case 8, 9:
					e.Rebalances[0].SupersededBy = new(int32(4))
				case 10:
					cancel()
				}
				return e, nil
			}))
		}
		var stdout, stderr bytes.Buffer
		out := &display.Output{Out: &stdout, Err: &stderr, Format: display.TextFormat, Now: time.Now}
		watched(out)
		require.Equal(t, 4, bytes.Count(stdout.Bytes(), []byte("g   the group no longer exists")),
			"printed initially, after reconnecting, with less data, and when superseded")
		require.Equal(t, 1, bytes.Count(stdout.Bytes(), []byte("superseded by epoch 4")))
		require.Equal(t, "kraftside: no server responded\nkraftside: incomplete: broker 2: e\n", stderr.String())

		stdout.Reset()
		out.Format = display.JSONFormat
		watched(out)
		require.Equal(t, 4, bytes.Count(stdout.Bytes(), []byte(`"group": "g",
  "rebalances"`)))

		stdout.Reset()
		out.Format, out.Terminal = display.TextFormat, true
		begun = api.Time(time.Now().UnixMilli())
		watched(out)
		require.Equal(t, 9, bytes.Count(stdout.Bytes(), []byte(home)))
		require.Contains(t, stdout.String(), "in progress for 4 s")
	})
}

var errBroken = errors.New("broken pipe")

type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, errBroken }

// TestCommonDomain covers broker host names that share a long domain suffix, as they do in Kubernetes.
func TestCommonDomain(t *testing.T) {
	peers := func(hosts ...string) (all []api.PeerStatus) {
		for _, h := range hosts {
			all = append(all, api.PeerStatus{Host: h})
		}
		return all
	}
	require.Equal(t, ".kafka.svc", commonDomain(peers("a-0.kafka.svc", "a-1.kafka.svc")))
	require.Equal(t, ".svc", commonDomain(peers("a-0.x.svc", "a-1.kafka.svc")))
	for _, none := range [][]string{{"a.b"}, {"a.b", "c"}, {"a", "a"}, {"10.0.0.1", "10.1.0.1"}, {"a.b", ""}} {
		require.Empty(t, commonDomain(peers(none...)), none)
	}
}
