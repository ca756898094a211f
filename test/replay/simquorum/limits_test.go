package simquorum_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

// These are the limits on the traffic that an observer may send to one controller in any 5 s window.
const (
	span           = 5 * time.Second
	maxRequests    = 10
	maxConnections = 5
)

// TestLimits injects every failure, first into controller 1 and then into all three. The observer must stay within the
// rate limits and recover on its own afterward. The golden file holds the measured peaks.
func TestLimits(t *testing.T) {
	sampling.Skip(t)
	datadriven.RunTest(t, "testdata/limits/failures", func(t *testing.T, _ *datadriven.TestData) string {
		var out strings.Builder
		fmt.Fprintf(&out, "%-54s %13s %13s\n", "", "one controller", "all")
		fmt.Fprintf(&out, "%-54s %7s %6s %7s %6s\n", "failure", "req", "conn", "req", "conn")
		for _, f := range failures() {
			one, all := measure(t, f, 1), measure(t, f, 3)
			fmt.Fprintf(&out, "%-54s %7d %6d %7d %6d\n", f.name, one.requests, one.connections, all.requests, all.connections)
		}
		rest := measureOtherCodes(t)
		fmt.Fprintf(&out, "%-54s %7d %6d\n", "the worst of all other error codes", rest.requests, rest.connections)
		return out.String()
	})
}

// Before Kafka 3.9, the observer has to search for the leader. The same limits apply.
func TestLimitsWithoutLeaderAddresses(t *testing.T) {
	sampling.Skip(t)
	for _, f := range failures() {
		f.fetchVersion = 13
		measure(t, f, 1)
		measure(t, f, 3)
	}
}

// tick is the interval between the repeated actions of an injected failure. It is not a multiple or a divisor of any
// observer backoff, so no two events coincide and the result is deterministic.
const tick = 97100 * time.Microsecond

// failure is either a controller fault or an action that runs on every tick.
type failure struct {
	name  string
	fault simquorum.Fault
	tick  func(q *simquorum.Quorum, n int)
	// fetchVersion is the controllers' highest Fetch version. Zero means the newest.
	fetchVersion int16
}

func failures() []failure {
	all := []failure{
		{name: "none: an idle cluster"},
		{name: "no leader", tick: func(q *simquorum.Quorum, n int) {
			if n == 0 {
				q.Elect(kafka.NoNode, 0)
			}
		}},
		{name: "an election every 0.1 s", tick: func(q *simquorum.Quorum, n int) { q.Elect(kafka.NodeID(1+n%3), 0) }},
		{name: "the high watermark stays unknown", tick: func(q *simquorum.Quorum, n int) {
			if n == 0 {
				q.Elect(1, 0)
			}
			q.Append([]byte("uncommitted"))
		}},
		{name: "the log is rewritten every second", tick: func(q *simquorum.Quorum, n int) {
			if n%10 == 0 {
				q.Rewrite(3, kafka.Epoch(10+n))
			}
		}},
		{name: "every connection is lost after 0.1 s", tick: func(q *simquorum.Quorum, _ int) {
			for id := kafka.NodeID(1); id <= 3; id++ {
				q.Disconnect(id)
			}
		}},
		{name: "the snapshot is named and not there", tick: func(q *simquorum.Quorum, n int) {
			if n == 0 {
				q.LoseSnapshot()
			}
		}},
	}
	for _, k := range []string{"refuse", "drop-packets", "close-on-accept"} {
		all = append(all, failure{name: k, fault: simquorum.Fault{Kind: faultKinds[k]}})
	}
	for _, api := range []simquorum.API{simquorum.FetchOnly, simquorum.FetchSnapshotOnly} {
		name := map[simquorum.API]string{simquorum.FetchOnly: "Fetch: ", simquorum.FetchSnapshotOnly: "FetchSnapshot: "}[api]
		for _, k := range []string{"close-on-request", "stall", "empty-answer", "no-progress", "corrupt-records",
			"cut-records", "foreign-records", "names-itself", "garbage", "answer-as-broker", "always-diverging"} {
			if api == simquorum.FetchSnapshotOnly && onlyFetch[k] {
				continue
			}
			all = append(all, failure{name: name + k, fault: simquorum.Fault{Kind: faultKinds[k], API: api}})
		}
		for _, code := range raftCodes {
			f := simquorum.Fault{Kind: simquorum.PartitionError, API: api, Code: code.Code}
			all = append(all, failure{name: name + code.Message, fault: f})
		}
		for _, code := range topLevelCodes {
			f := simquorum.Fault{Kind: simquorum.TopLevelError, API: api, Code: code.Code}
			all = append(all, failure{name: name + "top-level " + code.Message, fault: f})
		}
	}
	return all
}

// onlyFetch lists the faults that do not apply to FetchSnapshot. A short snapshot chunk is not a fault, because it
// still makes progress.
var onlyFetch = map[string]bool{"always-diverging": true, "answer-as-broker": true, "cut-records": true}

// raftCodes are the partition-level error codes that the Raft layer returns. topLevelCodes are its top-level codes.
var (
	raftCodes = []*kerr.Error{kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.BrokerNotAvailable,
		kerr.InvalidRequest, kerr.UnknownTopicID, kerr.UnknownTopicOrPartition, kerr.OffsetOutOfRange, kerr.SnapshotNotFound,
		kerr.PositionOutOfRange, kerr.KafkaStorageError}
	topLevelCodes = []*kerr.Error{kerr.UnknownServerError, kerr.InvalidRequest, kerr.InconsistentClusterID,
		kerr.ClusterAuthorizationFailed, kerr.UnsupportedVersion, kerr.RequestTimedOut}
)

// measureOtherCodes returns the highest peak traffic across error codes, including unexpected codes.
func measureOtherCodes(t *testing.T) most {
	var worst most
	for code := int16(-1); code < 150; code++ {
		if code == 0 {
			continue
		}
		kind := simquorum.PartitionError
		if code%2 == 0 {
			kind = simquorum.TopLevelError
		}
		m := measure(t, failure{name: fmt.Sprint(code), fault: simquorum.Fault{Kind: kind, Code: code}}, 3)
		worst.requests, worst.connections = max(worst.requests, m.requests), max(worst.connections, m.connections)
	}
	return worst
}

type most struct{ requests, connections int }

// measure runs a failure twice: once starting while the observer is healthy, and once already in effect when the
// observer starts. It returns the peak traffic to one controller in any 5 s of the failure, and checks that the limits
// also hold before and after it.
func measure(t *testing.T, f failure, controllers kafka.NodeID) (m most) {
	for _, early := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := &failureRun{t: t, failure: f, controllers: controllers}
			s.run(early)
			for id := kafka.NodeID(1); id <= 3; id++ {
				seen := s.quorum.Seen(id)
				require.LessOrEqual(t, simquorum.MostIn(seen.Requests, span), maxRequests, f.name)
				require.LessOrEqual(t, simquorum.MostIn(seen.Connections, span), maxConnections, f.name)
				require.Empty(t, seen.Foreign, "%s: API keys that controllers do not serve", f.name)
				m.requests = max(m.requests, simquorum.MostIn(s.during(seen.Requests), span))
				m.connections = max(m.connections, simquorum.MostIn(s.during(seen.Connections), span))
			}
		})
	}
	return m
}

// failureRun runs an observer through one failure.
type failureRun struct {
	t           *testing.T
	failure     failure
	controllers kafka.NodeID
	quorum      *simquorum.Quorum
	sink        *recorder
	from, to    time.Time // start and end of the failure
}

// during returns the timestamps that fall within the period of the injected failure.
func (s *failureRun) during(times []time.Time) (in []time.Time) {
	for _, t := range times {
		if !t.Before(s.from) && t.Before(s.to) {
			in = append(in, t)
		}
	}
	return in
}

// run simulates 30 s of normal operation (unless early is set), a minute of failure, and 30 s of recovery, after which
// the observer must be caught up.
func (s *failureRun) run(early bool) {
	s.quorum = simquorum.New(simquorum.Config{
		Controllers: 3, ClusterID: "simulated", FetchVersion: cmp.Or(s.failure.fetchVersion, 18),
	})
	defer s.quorum.Close()
	s.quorum.Elect(1, 0)
	s.quorum.Append(values(3)...)
	s.quorum.Commit()
	if s.failure.fault.API == simquorum.FetchSnapshotOnly || early {
		s.quorum.TakeSnapshot(values(3)...)
	} else {
		s.quorum.Append(values(3)...)
		s.quorum.TakeSnapshot(values(1)...)
	}
	ctx, cancel := context.WithCancel(s.t.Context())
	if early {
		s.begin()
	}
	ended := s.observe(ctx)
	time.Sleep(tick)
	if !early {
		s.idle(30 * time.Second)
		s.begin()
	}
	s.fail(time.Minute)
	s.end()
	s.idle(30 * time.Second)
	cancel()
	<-ended
	p := s.sink.progress()
	require.Nil(s.t, p.Problem, "%s: a problem is still reported after the failure ended", s.failure.name)
	require.LessOrEqual(s.t, p.Lag(), int64(2), "%s: not caught up after the failure ended", s.failure.name)
	require.Positive(s.t, p.Delivered.Offset)
}

// observe starts the observer. It reaches controller 1 through a second address, so per-address rate limiting would
// fail the test.
func (s *failureRun) observe(ctx context.Context) chan error {
	s.quorum.Forward("localhost:19093", 1)
	source, err := metadatalog.NewQuorum(metadatalog.QuorumConfig{
		Controllers: []string{"localhost:19093", simquorum.Address(2), simquorum.Address(3)},
		Dir:         s.t.TempDir(), Dial: s.quorum.Dial, ClusterID: "simulated",
		Jitter: func() float64 { return 0 }, // the shortest backoffs
	})
	require.NoError(s.t, err)
	s.sink = &recorder{begin: time.Now()}
	ended := make(chan error, 1)
	go func() { ended <- source.Run(ctx, metadatalog.Position{}, s.sink) }()
	return ended
}

func (s *failureRun) begin() {
	s.from = time.Now()
	for id := kafka.NodeID(1); id <= s.controllers; id++ {
		s.quorum.Inject(id, s.failure.fault)
	}
}

// idle simulates an idle cluster, which appends a record about every half second and commits it promptly.
func (s *failureRun) idle(d time.Duration) {
	for range d / (5 * tick) {
		s.quorum.Append([]byte("no-op"))
		time.Sleep(tick / 20)
		s.quorum.Commit()
		time.Sleep(5*tick - tick/20)
	}
}

func (s *failureRun) fail(d time.Duration) {
	if s.failure.tick == nil {
		s.idle(d)
		return
	}
	for n := range int(d / tick) {
		s.failure.tick(s.quorum, n)
		time.Sleep(tick)
	}
}

// end clears the faults, elects a leader and takes a new snapshot.
func (s *failureRun) end() {
	s.to = time.Now()
	for id := kafka.NodeID(1); id <= 3; id++ {
		s.quorum.Inject(id, simquorum.Fault{})
	}
	s.quorum.Elect(2, 0)
	s.quorum.Commit()
	s.quorum.TakeSnapshot(values(2)...)
}
