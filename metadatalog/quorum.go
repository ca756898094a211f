package metadatalog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
)

// DialFunc opens a connection, like net.Dialer.DialContext or tls.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// QuorumConfig configures a Quorum.
type QuorumConfig struct {
	// Controllers lists the bootstrap controller listeners as [ID@]HOST:PORT. Since Kafka 3.9, one reachable
	// controller is enough; before that, the list must include the leader. An entry with an ID overrides the address
	// that the controller advertises.
	Controllers []string
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	// Dir is the directory for partial snapshot downloads, which are named NAME.part. An interrupted download resumes
	// from there, even after a restart. The directory is created on demand.
	Dir string
	// Dial opens connections, including any TLS handshake. If nil, plain TCP is used.
	Dial DialFunc
	// Client holds additional kgo options, such as SASL and client names. The source sets the seeds, dialer, retries
	// and timeouts itself.
	Client []kgo.Opt
	// Jitter returns a number in [0, 1) that is used to spread out retries. If nil, a random source is used.
	Jitter func() float64
	// StartTime has the same meaning as DirConfig.StartTime.
	StartTime int64
}

// leaderTimeout is how long the source may go without a response from a leader before its data counts as stale. It is
// longer than an election.
const leaderTimeout = 10 * time.Second

// rereadInterval is the minimum time between full-speed rereads of a log or snapshot that has been replaced.
const rereadInterval = time.Hour

// Quorum is an observer of a live controller quorum. It fetches from the active controller like a broker, but with
// replica ID -1, so it does not participate in the quorum and is not listed as a replica.
//
// Regardless of their responses, the controllers receive at most 10 requests and 5 connections in any 5 s period. The
// only exempt requests are those that read further than ever before, which are followed up immediately.
type Quorum struct {
	config QuorumConfig
	view   *view
	pace   *pace
	dials  *dialLimit

	controllers  map[string]*controller // by address
	tail         tail
	last         lastRecord
	lastResponse time.Time // when the leader last responded
	fetchBytes   int32
	download     *download
	// lostAt is the byte position at which the last download failed, or -1. See snapshotLost.
	lostAt int64
	// downloaded holds the snapshot ID and node of the most recently started download.
	downloaded download
	reached    readMark
	rereadAt   time.Time
	progress   Progress
	sink       Sink
}

// NewQuorum validates the configuration and returns a Quorum. It does not connect.
func NewQuorum(c QuorumConfig) (*Quorum, error) {
	v, err := newView(c.Controllers)
	if err != nil {
		return nil, err
	}
	if c.Dir == "" {
		return nil, errors.New("quorum source: no snapshot directory is configured")
	}
	if c.Dial == nil {
		c.Dial = (&net.Dialer{}).DialContext
	}
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}
	// Clients connect lazily, so this only validates the options.
	probe, err := newController(v.bootstrap[0].address, c.Dial, nil, c.Client)
	if err != nil {
		return nil, err
	}
	probe.close()
	return &Quorum{
		config: c, view: v, pace: newPace(c.Jitter),
		dials:       &dialLimit{window: window{n: maxConnections}},
		controllers: map[string]*controller{},
		fetchBytes:  minFetchBytes,
		lostAt:      -1,
	}, nil
}

// Run reads the log from position start until ctx is done or the sink fails. start must be the zero Position or a
// position that was previously delivered. Run must be called at most once.
func (q *Quorum) Run(ctx context.Context, start Position, sink Sink) error {
	defer q.close()
	q.sink = sink
	q.tail.restart(start)
	q.progress.Replaying = start == Position{}
	q.last, q.lastResponse = lastRecord{time: q.config.StartTime, needsVerify: start.Offset > 0}, time.Now()
	for {
		target := q.target()
		if err := q.pace.wait(ctx); err != nil {
			return err
		}
		v, err := q.sendNext(ctx, target)
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		q.settle(target, v)
		if err := sink.Progress(q.report(target)); err != nil {
			return err
		}
	}
}

// target returns the controller to query next. While the connection rate limit is exhausted, it skips controllers that
// need a new connection, except for the last candidate in the current round.
func (q *Quorum) target() endpoint {
	for {
		t := q.view.target()
		c := q.controllers[t.address]
		if c != nil && c.connected || !q.dials.exhausted() || q.view.last() {
			return t
		}
		q.view.skip()
	}
}

// settle uses the outcome of a request to choose the target and timing of the next request.
func (q *Quorum) settle(target endpoint, v outcome) {
	free, pause := q.reached.advance(q.readMark()), false
	switch v {
	case fetchMore, caughtUp:
		if free || v == caughtUp {
			q.progress.Problem = nil
		}
		q.progress.Address, q.lastResponse = target.address, time.Now()
		q.view.leaderResponded(target)
		q.keepOnly(target.address)
	case stuck:
		q.view.stay()
	case tryNext:
		pause = q.view.skip()
	}
	q.pace.settle(v, free, pause)
	if c := q.controllers[target.address]; c != nil {
		q.pace.notBefore = q.pace.notBefore.Add(c.rest)
	}
}

// readMark returns the current read position.
func (q *Quorum) readMark() readMark {
	if d := q.download; d != nil {
		return readMark{d.id.EndOffset, d.position}
	}
	return readMark{offset: q.tail.end().Offset}
}

// sendNext sends the next Fetch or FetchSnapshot request. It returns only errors from the sink.
func (q *Quorum) sendNext(ctx context.Context, target endpoint) (outcome, error) {
	c, err := q.controller(target.address)
	if err != nil {
		return q.problem(target, BadAnswer, err, "configure a different address for the controller as "+
			"ID@HOST:PORT"), nil
	}
	if q.download != nil && target.address == q.view.leaderAt {
		return q.fetchSnapshot(ctx, c, target)
	}
	return q.fetch(ctx, c, target)
}

func (q *Quorum) controller(address string) (*controller, error) {
	if c := q.controllers[address]; c != nil {
		return c, nil
	}
	c, err := newController(address, q.config.Dial, q.dials, q.config.Client)
	if err == nil {
		q.controllers[address] = c
	}
	return c, err
}

// keepOnly closes all controller connections except the connection to the given address. The others are not needed
// while the quorum leader is responding.
func (q *Quorum) keepOnly(address string) {
	for a, c := range q.controllers {
		if a != address {
			c.close()
			delete(q.controllers, a)
		}
	}
}

func (q *Quorum) close() {
	q.keepOnly("")
	q.closeDownload()
}

// report returns the current Progress.
func (q *Quorum) report(target endpoint) Progress {
	p := &q.progress
	p.Leader, p.LeaderEpoch = q.view.leader, q.view.epoch
	p.HighWatermark, p.Delivered, p.EndOffset = q.tail.highWatermark, q.tail.delivered, q.tail.end().Offset
	p.Snapshot, p.SilentSince, p.Replaying = nil, time.Time{}, p.stillReplaying()
	if time.Since(q.lastResponse) > leaderTimeout {
		p.SilentSince = q.lastResponse
	}
	if d := q.download; d != nil {
		p.Snapshot = &SnapshotProgress{ID: d.id, Position: d.position, Size: d.size}
	}
	return *p
}

// problem records a failure at the target controller and returns the outcome tryNext. Callers may substitute a more
// specific outcome.
//
// Several controllers can fail at the same time, but only one problem is reported. The most actionable problem is kept,
// so that the report does not change with every controller that is tried.
func (q *Quorum) problem(target endpoint, kind ProblemKind, err error, advice string) outcome {
	if kind == Unreachable || kind == NoLeader {
		q.scheduleVerify()
	}
	old := q.progress.Problem
	p := (&Problem{Kind: kind, Node: q.view.node(target), Address: target.address, Err: err, Advice: advice}).after(old)
	if old != nil && old.Address != p.Address &&
		(old.Kind == p.Kind && p.Address != q.view.leaderAt || q.outranks(old, p)) {
		return tryNext // the existing problem represents all failing candidates
	}
	q.progress.Problem = p
	return tryNext
}

// outranks reports whether old should be reported in preference to p. A problem with the leader ranks highest, followed
// by problems that require operator action.
func (q *Quorum) outranks(old, p *Problem) bool {
	rank := func(p *Problem) int {
		switch {
		case p.Address == q.view.leaderAt:
			return 3
		case p.Kind == NoLeader:
			return 1
		case p.Kind == Unreachable:
			return 0
		}
		return 2
	}
	return rank(old) > rank(p)
}

// reset notifies the sink that the log no longer contains the delivered data, and restarts from the beginning.
func (q *Quorum) reset(target endpoint, reason error) (outcome, error) {
	q.problem(target, Diverged, reason,
		"kraftside is reading the log again from the start; if the controllers lost data, compare their logs")
	q.tail.restart(Position{})
	q.last.time, q.progress.Replaying = 0, true
	q.dropDownload()
	q.reread()
	return stuck, q.sink.Reset(reason)
}

// reread resets the read mark, so that reading the same offsets again counts as progress and runs at full speed. It
// takes effect at most once per rereadInterval.
func (q *Quorum) reread() {
	if now := time.Now(); now.Sub(q.rereadAt) > rereadInterval {
		q.reached, q.rereadAt = readMark{}, now
	}
}

// clusterID returns the cluster ID to send in requests, or nil if none is configured.
func (q *Quorum) clusterID() *string {
	if q.config.ClusterID == "" {
		return nil
	}
	return &q.config.ClusterID
}

// newLeader handles the discovery of a new leader, which makes the current problem obsolete.
func (q *Quorum) newLeader() outcome {
	q.progress.Problem = nil
	return redirected
}

func nodeID(id int32) kafka.NodeID {
	if id < 0 {
		return kafka.NoNode
	}
	return kafka.NodeID(id)
}

func hostPort(host string, port int32) string {
	if host == "" || port <= 0 {
		return ""
	}
	return net.JoinHostPort(host, fmt.Sprint(port))
}
