package metadatalog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

// DirConfig configures a Dir.
type DirConfig struct {
	// Dir is the metadata log's partition directory (__cluster_metadata-0), or the log directory that contains it.
	Dir string
	// Others lists the broker's other log directories, which are searched if Dir does not contain the log.
	Others []string
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	Bound     Bound
	// HighWatermark queries the quorum's high watermark (see QuorumBound.HighWatermark). It is called when the local
	// log stops advancing or its records arrive late. If nil, the log is assumed to be up to date.
	HighWatermark func(context.Context) (kafka.Offset, error)
	// StartTime is the append time of the record before Run's start position, in Unix milliseconds, or 0 if unknown. It
	// is used to detect that the log has been replaced by a different one.
	StartTime int64
	// Jitter returns a number in [0, 1) that is used to spread out retries. If nil, a random source is used.
	Jitter func() float64
}

const (
	// boundInterval is how often the Bound is polled. On an idle cluster, brokers apply a record every 500 ms. Some
	// bounds send a DescribeQuorum request that the broker forwards to the active controller, and this interval keeps
	// those at 8 per 5 s, which leaves room for one silence check and one query of the voters (invariant 8).
	boundInterval = 630 * time.Millisecond
	boundTimeout  = 10 * time.Second

	// publishBytes is the number of appended bytes after which Progress is called, even if more batches are available.
	publishBytes = 1 << 20

	// historyBytes is how much history is read per polling round, which limits a replay to 7 MiB per second and keeps
	// the bound up to date meanwhile.
	historyBytes = 4 << 20

	// stallTimeout is how long the log may end below the bound, or in the middle of a batch, before a problem is
	// reported.
	stallTimeout = 10 * time.Second
)

// Unreadable is the ProblemKind for a log directory that is missing or inaccessible, or whose log ends prematurely.
const Unreadable ProblemKind = "unreadable"

// Dir is a read-only source that follows the on-disk metadata log of a local broker or controller, up to the offset
// that a Bound reports as committed. It does not advance past the last known bound while the Bound is unavailable. If it has no
// position, and the broker stays unreachable, it reads only what the files themselves prove to be committed.
//
// Dir resumes from its previous position. Without one, or if the log no longer reaches back that far, it starts at the
// oldest point on disk, to recover as much history as possible. If a record that a snapshot covers is corrupt, or is
// rejected by the sink during the initial replay, Dir continues from that snapshot.
type Dir struct {
	config DirConfig
	sink   Sink

	dir      string // partition directory, once found
	offline  bool   // the directory has no writer, and reading stops at end
	follower *logdir.Follower
	// snapshotDue is true if reading must begin with a snapshot or at the start of the log.
	snapshotDue bool
	replaying   bool // see Progress.Replaying
	delivered   Position
	lastTime    int64        // append time of the record before delivered; 0 if unknown
	end         kafka.Offset // highest bound seen; never decreases
	lastBound   kafka.Offset // most recent bound, which may be lower than end
	silence     silence
	brokerDown  bool // the last bound query failed
	needsVerify bool // the broker was down and may have come back with a different log
	unpublished int  // bytes appended since the last Progress call
	// hasSoughtProof is set once boundByProof has read the files.
	hasSoughtProof bool

	problem  *Problem
	stalled  time.Time // when the log first ended below the bound
	failures int
}

// NewDir returns a Dir. It does no I/O, so the directory does not need to exist yet.
func NewDir(c DirConfig) *Dir {
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}
	return &Dir{config: c, end: kafka.UnknownOffset}
}

// Run reads the log from position start until ctx is done or the sink fails. start must be the zero Position or a
// position that was previously delivered. Run must be called at most once.
func (d *Dir) Run(ctx context.Context, start Position, sink Sink) error {
	defer d.closeFollower()
	d.sink, d.delivered, d.lastTime, d.snapshotDue = sink, start, d.config.StartTime, start == Position{}
	d.replaying = d.snapshotDue
	for {
		before := d.failures
		if err := d.round(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if d.failures == before {
			d.problem, d.failures = nil, 0
		}
		if err := d.publish(); err != nil {
			return err
		}
		if err := pause.For(ctx, d.pause()); err != nil {
			return err
		}
	}
}

// pause returns the delay before the next polling round. The delay grows with the number of consecutive failures.
func (d *Dir) pause() time.Duration {
	nominal := boundInterval
	for range d.failures {
		nominal = min(nominal*3/2, maxBackoff)
	}
	return time.Duration(float64(nominal) * (1 + 0.2*d.config.Jitter()))
}

// round queries the Bound for the committed offset and reads the batches below it. It returns only errors from the
// sink.
func (d *Dir) round(ctx context.Context) error {
	if d.dir == "" && !d.locate() {
		return nil
	}
	queryCtx, cancel := inflight.WithTimeout(ctx, boundTimeout)
	end, err := d.config.Bound.CommittedEnd(queryCtx)
	cancel()
	if err != nil {
		kind, advice := classifyBound(err)
		d.setProblem(kind, briefDialError(kind, err), "reading is paused until the log's committed offset is known: "+advice)
	}
	d.needsVerify, d.brokerDown = d.needsVerify || d.brokerDown && err == nil, err != nil
	// Committed records stay committed, so keep reading up to the last known bound.
	d.trackSilence(ctx, end, err)
	d.end, d.lastBound = max(d.end, end), end
	d.boundByProof(ctx)
	if d.end < 0 {
		return nil
	}
	previous := d.lastTime
	err = d.read(ctx)
	if d.lastTime != previous && d.lastTime > 0 {
		d.silence.observeDelay(d.lastTime)
	}
	return err
}

// locate finds the metadata log directory, or records a problem and returns false. Until the directory is found, there
// is no way to know whether the log is advancing.
func (d *Dir) locate() bool {
	err := d.find()
	if err == nil {
		return true
	}
	d.dir = ""
	d.fail(err)
	if s := &d.silence; s.since.IsZero() {
		s.since = s.advancedAt // zero if nothing has been read yet
	}
	return false
}

// find looks for the metadata log directory and checks its cluster ID.
func (d *Dir) find() error {
	at, err := FindDirIn(d.config.Dir, d.config.Others...)
	if err != nil {
		return err
	}
	if want := d.config.ClusterID; want != "" && at.ClusterID != "" && at.ClusterID != want {
		return wrongCluster{at.Dir + " belongs", at.ClusterID, want}
	}
	d.dir = at.Dir
	return nil
}

// read delivers to the sink the batches below the committed offset that the Bound last reported.
func (d *Dir) read(ctx context.Context) error {
	for budget := historyBytes; ctx.Err() == nil; {
		if budget <= 0 {
			if budget = historyBytes; d.inHistory() {
				return nil
			}
		}
		if d.follower == nil {
			if ok, err := d.begin(); !ok || err != nil {
				return err
			}
		}
		b, err := d.next()
		if err != nil {
			if again, err := d.handleReadError(err); !again || err != nil {
				return err
			}
			continue
		}
		if err := d.deliver(&b); err != nil && !(d.replaying && d.skipHistory()) {
			return err
		}
		budget -= b.Size
	}
	return nil
}

// next returns the next batch. If the broker was down or the committed offset has regressed, it also verifies that the
// log has not been replaced.
func (d *Dir) next() (b recordbatch.Batch, err error) {
	if d.needsVerify {
		// A wrapped ErrWait means suspected divergence, which takes several checks to confirm.
		if err := d.follower.Verify(); err != logdir.ErrWait {
			return b, err
		}
		d.needsVerify = false
	}
	b, err = d.follower.Next(d.end)
	if errors.Is(err, logdir.ErrWait) && d.lastBound < d.delivered.Offset {
		err = d.follower.Verify()
	}
	return b, err
}

func (d *Dir) deliver(b *recordbatch.Batch) error {
	if err := d.sink.Append(b); err != nil {
		return err
	}
	d.delivered, d.lastTime, d.stalled = after(b), b.MaxTimestamp, time.Time{}
	if d.unpublished += b.Size; d.unpublished >= publishBytes {
		return d.publish()
	}
	return nil
}

// begin loads a snapshot if one is needed, and creates the log follower. It returns false if reading cannot start yet.
func (d *Dir) begin() (ok bool, err error) {
	if d.snapshotDue {
		// The sink must know that a replay has begun before it has an old image to serve.
		if err := d.publish(); err != nil {
			return false, err
		}
		if ok, err := d.loadSnapshot(); !ok || err != nil {
			return false, err
		}
		d.snapshotDue = false
	}
	d.follow()
	return true, nil
}

// follow creates a log follower that starts after the last data delivered to the sink.
func (d *Dir) follow() {
	epoch := d.delivered.Epoch
	if d.delivered.Offset == 0 {
		epoch = kafka.UnknownEpoch // there is no preceding record
	}
	d.closeFollower()
	d.follower = logdir.Follow(d.dir, d.delivered.Offset, epoch, logdir.Options{Static: d.offline, LastTime: d.lastTime})
}

// handleReadError handles an error from next and reports whether to continue reading immediately.
func (d *Dir) handleReadError(err error) (again bool, _ error) {
	var passed *logdir.LogStartError
	var diverged *logdir.DivergedError
	switch {
	case errors.Is(err, logdir.ErrWait):
		d.checkStall(err)
		return false, nil
	case errors.As(err, &passed):
		d.closeFollower()
		d.snapshotDue = true
		return true, nil
	case errors.As(err, &diverged) && isEmpty(d.dir):
		// A broker on a full disk can lose its log and never fetch it again. The last image is then all that shows the other brokers.
		d.needsVerify = true
		d.setProblem(Diverged, err, "the log is empty, so kraftside keeps its last metadata until the broker has fetched it again")
		return false, nil
	case errors.As(err, &diverged):
		d.closeFollower()
		if !d.locate() { // another cluster's log is not a replacement for ours
			return false, nil
		}
		d.delivered, d.lastTime, d.snapshotDue, d.replaying = Position{}, 0, true, true
		d.end = kafka.UnknownOffset // the bound belonged to the previous log
		d.setProblem(Diverged, err,
			"kraftside is reading the log again from the start; this is expected if the broker lost its disk")
		return false, d.sink.Reset(err)
	case d.skipHistory():
		return true, nil
	}
	d.fail(err)
	return false, nil
}

// isEmpty reports whether a log has neither a snapshot nor a batch.
func isEmpty(dir string) bool {
	l, err := logdir.List(dir)
	if err != nil || len(l.Snapshots) > 0 {
		return false
	}
	return !slices.ContainsFunc(l.Segments, func(s logdir.Segment) bool {
		info, err := os.Stat(s.Path)
		return err != nil || info.Size() > 0
	})
}

// checkStall reports a problem if the on-disk log has ended below the committed offset for too long. A brief stall is
// normal, because committed records may not have reached this replica yet.
func (d *Dir) checkStall(cause error) {
	switch {
	case d.delivered.Offset >= d.end:
		d.stalled = time.Time{}
	case d.stalled.IsZero():
		d.stalled = time.Now()
	case time.Since(d.stalled) >= stallTimeout:
		d.setProblem(Unreadable, fmt.Errorf("the log ends at offset %d, but offset %d is committed: %w",
			d.delivered.Offset, d.end-1, cause),
			"check the broker's log for metadata log errors")
	}
}

func (d *Dir) closeFollower() {
	if d.follower != nil {
		d.follower.Close()
		d.follower = nil
	}
}

func (d *Dir) publish() error {
	d.unpublished = 0
	p := offlineProgress(d.delivered)
	if p.Offline = d.offline; !d.offline {
		p.HighWatermark, p.LeaderEpoch, p.Problem = max(d.end, d.silence.highWatermark), d.delivered.Epoch, d.problem
		p.SilentSince, p.Replaying = d.silentSince(), d.replaying
		p.Replaying = p.stillReplaying()
		d.replaying = p.Replaying
	}
	return d.sink.Progress(p)
}

// fail records an error from reading the directory as the current problem.
func (d *Dir) fail(err error) {
	kind, advice := classifyDir(err)
	d.setProblem(kind, err, advice)
}

// setProblem records a problem. The problem is cleared by the first round that has no failure.
func (d *Dir) setProblem(kind ProblemKind, err error, advice string) {
	d.failures++
	d.problem = (&Problem{Kind: kind, Node: kafka.NoNode, Err: err, Advice: advice}).after(d.problem)
}

// Location identifies the directory of a metadata log and the node that owns it.
type Location struct {
	Dir string // partition directory
	// NodeID and ClusterID come from meta.properties. They are kafka.NoNode and "" if that file is missing, as in a
	// copy of only the partition directory.
	NodeID    kafka.NodeID
	ClusterID string
	// DirectoryID is the ID of the log directory, or zero if unknown.
	DirectoryID kafka.UUID
}

// FindDirIn is like FindDir, but for a broker with several log directories. Kafka keeps the metadata log in one of
// them, not necessarily the first, and refuses to start if it finds a second copy. If the log is not found, FindDirIn
// returns the error for dir, unless dir merely has no log and another directory is unreadable.
func FindDirIn(dir string, others ...string) (Location, error) {
	at, err := FindDir(dir)
	for _, other := range others {
		if err == nil {
			break
		}
		found, otherErr := FindDir(other)
		if otherErr == nil || errors.Is(err, errNoLog) && !errors.Is(otherErr, errNoLog) {
			at, err = found, otherErr
		}
	}
	return at, err
}

// FindDir locates the metadata log. dir is either the partition directory or the log directory that contains it.
func FindDir(dir string) (Location, error) {
	at := Location{NodeID: kafka.NoNode}
	name := logdir.PartitionName(kafka.MetadataTopic, 0)
	for _, candidate := range []string{filepath.Join(dir, name), dir} {
		l, err := logdir.List(candidate)
		if err != nil && !isMissing(err) {
			return at, err
		}
		// A copy of the partition directory may have any name, so recognize it by its files.
		if err == nil && (filepath.Base(candidate) == name || len(l.Segments)+len(l.Snapshots) > 0) {
			at.Dir = candidate
			break
		}
	}
	if at.Dir == "" {
		if meta, err := logdir.ReadMeta(dir); err == nil && meta.FromZooKeeper {
			return at, fmt.Errorf("%s: %w", dir, logdir.ErrZooKeeper)
		}
		return at, fmt.Errorf("%s: %w", dir, errNoLog)
	}
	meta, err := logdir.ReadMeta(filepath.Dir(at.Dir))
	switch {
	case err == nil:
		at.NodeID, at.ClusterID, at.DirectoryID = meta.NodeID, meta.ClusterID, meta.DirectoryID
	case !isMissing(err):
		return at, err
	}
	return at, nil
}
