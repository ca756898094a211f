package offsetslog

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/replay/loadorder"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// DirConfig configures a Dir.
type DirConfig struct {
	// LogDirs is the broker's log.dirs.
	LogDirs []string
	// ClusterID is the expected cluster ID. If empty, any cluster is accepted.
	ClusterID string
	// BytesPerSecond and DeleteRetention have the same meaning as in KafkaConfig.
	BytesPerSecond  int
	DeleteRetention func() time.Duration
	// Jitter returns a number in [0, 1) that is used to spread out retries. If nil, a random source is used.
	Jitter func() float64
	// Order is as in KafkaConfig.
	Order *loadorder.Order
}

const (
	// checkpointInterval is how often the high watermark checkpoint is read. The broker writes it every 5 s.
	checkpointInterval = time.Second
	// listInterval is how often log directories are listed when there is no sign of a change.
	listInterval = 30 * time.Second
	// stallTimeout is how long a log may end below its high watermark, or in the middle of a batch, before a problem is
	// reported.
	stallTimeout = 10 * time.Second
	// turnBytes is how much is read from one partition before moving on to the next.
	turnBytes = 1 << 20
)

// Dir is a source that reads a broker's local __consumer_offsets replicas from disk, up to the high watermarks in the
// broker's checkpoint file. It lags by about 5 s, but needs no connection or credentials. The high watermarks do not
// advance while the broker is down.
type Dir struct {
	reader
	config     DirConfig
	logDirs    []logDir
	partitions map[int32]*dirPartition
	assignment Assignment
	notified   bool
}

// dirPartition is a __consumer_offsets partition that a Dir reads, together with its directory.
type dirPartition struct {
	partition
	dir      string
	follower *logdir.Follower
	end      kafka.Offset // latest known high watermark
	stalled  time.Time    // when the log first ended below end
	// lost is true while the log directory is unreadable or belongs to another cluster.
	lost bool
}

// NewDir returns a Dir. It does no I/O, so the directories do not need to exist yet.
func NewDir(c DirConfig) *Dir {
	if c.Jitter == nil {
		c.Jitter = rand.Float64
	}
	d := &Dir{
		deleteRetention: c.DeleteRetention, budget: newBudget(c.BytesPerSecond),
		config:     c,
		partitions: make(map[int32]*dirPartition),
	}
	for _, path := range c.LogDirs {
		d.logDirs = append(d.logDirs, logDir{path: path})
	}
	return d
}

// Run reads the partitions and delivers their batches to sink, until ctx is done or the sink fails. It must be called
// at most once.
func (d *Dir) Run(ctx context.Context, sink Sink) error {
	d.sink = sink
	defer func() {
		for _, p := range d.partitions {
			p.closeFollower()
		}
	}()
	var scannedAt time.Time
	for {
		if time.Since(scannedAt) >= checkpointInterval {
			scannedAt = time.Now()
			if err := d.scan(); err != nil {
				return err
			}
		}
		busy, err := d.readAll(ctx)
		if err != nil {
			return err
		}
		rest := time.Until(scannedAt.Add(checkpointInterval))
		if busy {
			rest = min(rest, time.Until(d.budget.free))
		}
		if err := pause.For(ctx, rest); err != nil {
			return err
		}
	}
}

// readAll reads once from each readable partition. busy is true if any partition has more to read.
func (d *Dir) readAll(ctx context.Context) (busy bool, err error) {
	ids, first, isFirstBusy := slices.Sorted(maps.Keys(d.partitions)), d.config.Order.First(), false
	if i := slices.Index(ids, first); i > 0 {
		ids[0], ids[i] = first, ids[0]
	}
	for _, id := range ids {
		p := d.partitions[id]
		yields := isFirstBusy && p.at.Loading && p.started
		if p.lost || p.notBefore.After(time.Now()) || yields {
			continue
		}
		left, err := d.turn(ctx, p)
		if err != nil {
			return false, err
		}
		busy, isFirstBusy = busy || left, isFirstBusy || id == first && left && p.at.Loading
		if wait := time.Until(d.budget.free); left && wait > 0 {
			if err := pause.For(ctx, wait); err != nil {
				return false, err
			}
		}
	}
	return busy, ctx.Err()
}

// turn reads about turnBytes bytes from a partition and delivers them to the sink. left is true if there is more to
// read.
func (d *Dir) turn(ctx context.Context, p *dirPartition) (left bool, err error) {
	if err := d.open(p); err != nil {
		return false, d.handleReadError(p, err)
	}
	for bytes := 0; bytes < turnBytes && ctx.Err() == nil; {
		b, err := p.follower.Next(p.end)
		if errors.Is(err, logdir.ErrWait) && p.end < p.next {
			err = p.follower.Verify() // the high watermark regressed, so the log may have been replaced
		}
		if err != nil {
			return false, d.handleReadError(p, err)
		}
		if err := d.ensureStarted(p); err != nil {
			return false, err
		}
		if err := d.deliver(&p.partition, &b); err != nil {
			return false, err
		}
		bytes += b.Size
		d.budget.spend(b.Size, time.Now())
	}
	p.stalled = time.Time{}
	return p.next < p.end, d.settle(&p.partition, p.end)
}

// ensureStarted calls Sink.Start if it has not been called yet. That call is deferred until the log is known to exist.
func (d *Dir) ensureStarted(p *dirPartition) error {
	if p.started {
		return nil
	}
	return d.begin(&p.partition, p.end)
}

// open creates the reader that tails the partition's log files, and looks up the log start offset if necessary.
func (d *Dir) open(p *dirPartition) error {
	if p.follower != nil {
		return nil
	}
	topic := topicID(p.dir)
	if !p.topic.IsZero() && !topic.IsZero() && p.topic != topic {
		p.startOver(Recreated)
	}
	p.topic = topic
	if p.startDue {
		start, err := logdir.Start(p.dir)
		if err != nil {
			return err
		}
		p.startsAt(start)
	}
	p.follower = logdir.Follow(p.dir, p.next, p.epoch, logdir.Options{Compacted: true})
	return nil
}

// topicID returns the topic ID of a partition directory, or zero if it cannot be read.
func topicID(dir string) kafka.TopicID {
	id, err := logdir.ReadTopicID(dir)
	if err != nil {
		return kafka.TopicID{} // the ID is optional
	}
	return id
}

// handleReadError handles an error from opening or reading a partition.
func (d *Dir) handleReadError(p *dirPartition, err error) error {
	var passed *logdir.LogStartError
	var diverged *logdir.DivergedError
	switch {
	case errors.Is(err, logdir.ErrWait):
		return d.handleLogEnd(p, err)
	case errors.As(err, &passed):
		p.closeFollower()
		p.startOver(LogStartPassed)
		return d.report(&p.partition)
	case errors.As(err, &diverged):
		p.closeFollower()
		p.startOver(Diverged)
		return d.report(&p.partition)
	}
	p.closeFollower() // the partition may have moved to another log directory
	p.fail(problemOfDir(err), d.config.Jitter)
	return d.report(&p.partition)
}

// handleLogEnd handles reaching the end of the log, which should coincide with the high watermark.
func (d *Dir) handleLogEnd(p *dirPartition, cause error) error {
	reached := p.next
	if p.follower != nil {
		reached = p.follower.Offset() // beyond next if compaction removed the last batches
	}
	switch {
	case reached >= p.end:
		p.stalled = time.Time{}
		if err := d.ensureStarted(p); err != nil {
			return err
		}
		if reached > p.next {
			p.next, p.epoch = reached, p.follower.Epoch()
		}
		return d.settle(&p.partition, p.end)
	case p.stalled.IsZero():
		p.stalled = time.Now()
	case time.Since(p.stalled) >= stallTimeout:
		p.fail(problemOfDir(fmt.Errorf("the log ends at offset %d, but its high watermark is %d: %w",
			reached, p.end, cause)), d.config.Jitter)
		return d.report(&p.partition)
	}
	return nil
}

func (p *dirPartition) closeFollower() {
	if p.follower != nil {
		p.follower.Close()
		p.follower = nil
	}
}

// logDir is the cached listing of a log directory.
type logDir struct {
	path    string
	broker  kafka.NodeID // from meta.properties
	listed  time.Time
	dirs    map[int32]string // partition directories of the offsets topic
	cleaner cleanerProgress
}

// scan rescans the log directories to refresh the set of partitions and their high watermarks.
func (d *Dir) scan() error {
	var failed error
	seen := make(map[int32]bool)
	for i := range d.logDirs {
		l := &d.logDirs[i]
		marks, err := d.highWatermarks(l)
		if err != nil {
			failed = refusal.Also(failed, err)
			continue
		}
		l.cleaner.raise(l.path, marks)
		for id, end := range marks {
			if dir, ok := l.dirs[id]; ok {
				seen[id] = true
				d.updatePartition(id, dir, l.broker, end)
			}
		}
	}
	for id, p := range d.partitions {
		if seen[id] {
			continue
		}
		p.closeFollower()
		// The partition may be in the log directory that could not be read.
		if failed != nil {
			p.lost = true
			p.fail(problemOfDir(failed), d.config.Jitter)
			if err := d.report(&p.partition); err != nil {
				return err
			}
			continue
		}
		delete(d.partitions, id)
		if err := d.sink.Stop(id); err != nil {
			return err
		}
	}
	return d.assign(failed)
}

// highWatermarks reads the checkpointed high watermarks of one log directory. Only partitions with a checkpoint entry
// are followed; any others are still being created or moved. The directory is listed again periodically, and whenever
// the checkpoint has an unknown partition.
func (d *Dir) highWatermarks(l *logDir) (map[int32]kafka.Offset, error) {
	if err := d.identify(l); err != nil {
		return nil, err
	}
	marks, err := logdir.HighWatermarks(l.path, kafka.OffsetsTopic)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	now := time.Now()
	stale := l.listed.IsZero() || now.Sub(l.listed) >= listInterval
	for id := range marks {
		stale = stale || l.dirs[id] == ""
	}
	if !stale {
		return marks, nil
	}
	dirs, err := logdir.Partitions(l.path, kafka.OffsetsTopic)
	if err == nil {
		l.dirs, l.listed = dirs, now
	}
	return marks, err
}

// identify reads a log directory's broker ID and checks its cluster ID.
func (d *Dir) identify(l *logDir) error {
	meta, err := logdir.ReadMeta(l.path)
	if err != nil {
		return err
	}
	if want := d.config.ClusterID; want != "" && meta.ClusterID != want {
		return fmt.Errorf("%w: %s belongs to cluster %s, not %s", errWrongDir, l.path, meta.ClusterID, want)
	}
	l.broker = meta.NodeID
	return nil
}

// updatePartition records a partition's directory and high watermark. A lower high watermark is accepted, because it
// can regress when an out-of-sync replica is elected leader.
func (d *Dir) updatePartition(id int32, dir string, broker kafka.NodeID, end kafka.Offset) {
	p := d.partitions[id]
	if p == nil {
		p = &dirPartition{partition: *d.follow(id, topicID(dir))}
		d.partitions[id] = p
	}
	topic := topicID(dir)
	if p.dir != dir || !topic.IsZero() && topic != p.topic {
		p.closeFollower() // the partition moved to another log directory, or the topic was re-created
		p.dir = dir
	}
	if p.lost {
		p.lost, p.notBefore = false, time.Time{}
	}
	p.end, p.at.OnDisk, p.at.Replica = end, true, broker
}

// assign notifies the sink if the set of followed partitions has changed or there is a problem to report or clear.
// scanErr is the error from scanning the log directories, if any.
func (d *Dir) assign(scanErr error) error {
	var problem *Problem
	if scanErr != nil {
		problem = problemOfDir(scanErr).after(d.assignment.Problem)
	}
	ids := slices.Sorted(maps.Keys(d.partitions))
	if d.notified && problem == nil && d.assignment.Problem == nil && slices.Equal(ids, d.assignment.Partitions) {
		return nil
	}
	d.assignment = Assignment{Known: scanErr == nil || d.assignment.Known, Partitions: ids, Problem: problem}
	d.notified = true
	return d.sink.Assigned(d.assignment)
}

// errWrongDir means that a log directory belongs to another cluster.
var errWrongDir = errors.New("wrong log directory")

// problemOfDir converts a log directory error to a Problem that includes advice for the operator.
func problemOfDir(err error) *Problem {
	p := &Problem{Kind: Unreadable, Node: kafka.NoNode, Err: err, Advice: "check the path, the disk and the mount"}
	switch {
	case errors.Is(err, errWrongDir):
		p.Kind, p.Advice = WrongCluster, "set offsets.dirs to the log directories of a broker in this cluster"
	case errors.Is(err, fs.ErrPermission):
		p.Kind, p.Advice = NotAuthorized,
			"run kraftside as the same user as Kafka, or read the offsets topic from the brokers"
	case errors.Is(err, logdir.ErrFormat), recordbatch.IsDamage(err):
		p.Kind, p.Advice = Corrupt, "check the broker's disk, or read the offsets topic from the brokers"
	}
	return p
}
