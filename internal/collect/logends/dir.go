package logends

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
)

// Dir is a Reader backed by a broker's log directories. It needs no credentials. The end offsets that it returns are up
// to 5 s old (replica.high.watermark.checkpoint.interval.ms).
type Dir struct {
	mu    sync.Mutex
	disks []disk
	scans scans
}

// disk is a log directory and the high watermarks last read from it.
type disk struct {
	path string
	at   time.Time
	ends map[lag.Partition]int64
}

// NewDir returns a Reader for a broker's log.dirs.
func NewDir(logDirs []string) *Dir {
	d := new(Dir)
	for _, path := range logDirs {
		d.disks = append(d.disks, disk{path: path})
	}
	return d
}

var errNoCheckpoint = errors.New("the partition is not in any replication-offset-checkpoint file; if this persists, " +
	"list all of the broker's log.dirs in offsets.dirs")

// read reloads the high watermarks if the checkpoint has changed.
func (d *disk) read() error {
	at, err := logdir.HighWatermarksAt(d.path)
	if err != nil || at.Equal(d.at) {
		return err
	}
	ends := make(map[lag.Partition]int64, len(d.ends))
	if err := logdir.EachHighWatermark(d.path, into(ends)); err != nil {
		return err
	}
	d.at, d.ends = at, ends
	return nil
}

func into(offsets map[lag.Partition]int64) func(string, int32, kafka.Offset) {
	return func(topic string, partition int32, offset kafka.Offset) {
		offsets[lag.Partition{Topic: topic, Number: partition}] = int64(offset)
	}
}

// disks is a snapshot of a broker's log directories.
type disks struct {
	all []disk
	err error // error to report for a partition that is on no disk
}

// read returns a fresh snapshot of the broker's log directories, skipping failed disks.
func (d *Dir) read() (now disks) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := range d.disks {
		if err := d.disks[i].read(); err != nil {
			now.err = refusal.Also(now.err, err)
		} else {
			now.all = append(now.all, d.disks[i])
		}
	}
	if now.err == nil {
		now.err = errNoCheckpoint
	}
	return now
}

// of returns the disk that holds a partition, or nil. While a partition moves between disks, the high watermark
// checkpoints of both disks list it. If the old disk has no other partition, its checkpoint lists the partition even
// after the move, because the broker stops rewriting that checkpoint.
func (d *disks) of(p lag.Partition) (found *disk) {
	for i := range d.all {
		if _, named := d.all[i].ends[p]; named && (found == nil || !found.holds(p)) {
			found = &d.all[i]
		}
	}
	return found
}

func (d *disk) dir(p lag.Partition) string {
	return filepath.Join(d.path, logdir.PartitionName(p.Topic, p.Number))
}

func (d *disk) holds(p lag.Partition) bool {
	_, err := os.Stat(d.dir(p))
	return err == nil
}

// Ends implements Reader.
func (d *Dir) Ends(_ context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	now, ends := d.read(), make(map[lag.Partition]Offset, len(partitions))
	for _, p := range partitions {
		if on := now.of(p); on != nil {
			ends[p] = Offset{Offset: on.ends[p], At: on.at}
		} else {
			ends[p] = Offset{Err: now.err}
		}
	}
	return ends, nil
}

// Starts implements Reader.
func (d *Dir) Starts(_ context.Context, partitions []lag.Partition) (map[lag.Partition]Offset, error) {
	now, checkpointed := d.read(), make(map[lag.Partition]int64)
	for i := range now.all {
		_ = logdir.EachLogStart(now.all[i].path, into(checkpointed)) // on error, fall back to the segments
	}
	starts, at := make(map[lag.Partition]Offset, len(partitions)), time.Now()
	for _, p := range partitions {
		// The checkpointed start offset applies even if it is below the first local segment, in which case tiered
		// storage holds the rest.
		if start, ok := checkpointed[p]; ok {
			starts[p] = Offset{Offset: start, At: at}
		} else if on := now.of(p); on != nil {
			start, err := uncheckpointedStart(on.dir(p))
			starts[p] = Offset{int64(start), at, err}
		}
	}
	return starts, nil
}

// uncheckpointedStart returns a lower bound on the log start offset of a partition that the start offset checkpoint
// does not list. That is the base offset of the first segment, except in a new replica of a tiered partition. Such a
// replica restores the leader epochs of the remote segments before it fetches (TierStateMachine), so its first epoch
// starts at or before the log start offset.
func uncheckpointedStart(dir string) (kafka.Offset, error) {
	start, err := logdir.Start(dir)
	if err != nil || start == 0 {
		return start, err
	}
	epochs, err := logdir.EpochStarts(dir)
	if err != nil {
		return kafka.UnknownOffset, err
	}
	if len(epochs) > 0 {
		start = min(start, epochs[0].Start)
	}
	return start, nil
}

// Sizes implements Reader. It takes one system call per segment.
func (d *Dir) Sizes(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]int64, error) {
	now, sizes := d.read(), make(map[lag.Partition]int64, len(partitions))
	for i := 0; i < len(partitions) && ctx.Err() == nil; i++ {
		p := partitions[i]
		if on := now.of(p); on != nil {
			if files, err := logdir.List(on.dir(p)); err == nil { // otherwise the partition has just moved
				sizes[p] = size(&files)
			}
		}
	}
	return sizes, ctx.Err()
}

// look implements Reader by running timestamp lookups on disk. For rate limiting, four header scans (passes) count
// as one request. A lookup takes one pass, unless it has to cross a long transaction. Each MiB of a verified batch also counts as a
// request. Like limitInspections, look omits the lookups that would read too much.
func (d *Dir) look(ctx context.Context, lookups []lag.Lookup) (found []lag.Found, cost int) {
	now, passes, verified := d.read(), 0, 0
	for i := range lookups {
		if lookups[i].Batches && verified >= maxInspected*maxVerified {
			continue
		}
		if on := now.of(lookups[i].Partition); on != nil && ctx.Err() == nil {
			w := walk{Lookup: &lookups[i], scans: &d.scans}
			f := w.run(on.dir(w.Partition))
			found, passes = append(found, f), passes+max(1, w.passes)
			if f.Batches != nil {
				verified += min(int(f.Batches.Next.Bytes), maxVerified)
			}
		}
	}
	return found, 1 + passes/4 + verified>>20
}

// timestamps returns bounds on the timestamp of the message at offset in a batch.
func timestamps(h *recordbatch.Header, offset int64) (earliest, latest int64) {
	switch {
	case h.Attributes&(recordbatch.LogAppendTime|recordbatch.HasDeleteHorizon) != 0:
		earliest, latest = h.MaxTimestamp, h.MaxTimestamp
	case offset == int64(h.BaseOffset):
		earliest, latest = h.BaseTimestamp, h.BaseTimestamp
	default:
		earliest, latest = h.BaseTimestamp, h.MaxTimestamp
	}
	if earliest <= 0 {
		return 0, 0
	}
	return earliest, latest
}

func size(files *logdir.Listing) (bytes int64) {
	for _, s := range files.Segments {
		if info, err := os.Stat(s.Path); err == nil { // otherwise retention has just deleted it
			bytes += info.Size()
		}
	}
	return bytes
}
