package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
)

// replay replays the metadata log and __consumer_offsets through a pipeline.
type replay struct {
	*pipeline.Pipeline
	progress *display.Progress
	newest   int64 // latest record timestamp, in Unix milliseconds
}

// run replays both logs. It replays the groups before the metadata, because the pipeline keeps a topic's earlier states
// only if a group is known to subscribe to the topic. unread holds the errors that did not stop the replay.
func (r *replay) run(ctx context.Context, f *found) (unread []error, err error) {
	if len(f.offsets) > 0 {
		var paths []string
		for _, p := range f.offsets {
			paths = append(paths, p.Dir)
		}
		err := offsetslog.ReadFiles(ctx, paths, offsetsSink{r.GroupsSink(), r})
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		unread = flatten(err)
	}
	if f.metadata != nil {
		err = metadatalog.ReadDir(f.metadata.Dir, kafka.UnknownOffset, metadataSink{r.MetadataSink(), r})
	} else {
		err = r.MetadataSink().Progress(metadatalog.Progress{
			Leader: kafka.NoNode, HighWatermark: kafka.UnknownOffset, Offline: true,
		})
	}
	if err != nil && r.View().Image.Provenance().Offset < 0 {
		return nil, withExitCode(err) // no metadata at all, so no query can succeed
	}
	r.Finish()
	r.Tick(r.now())
	return append(unread, flatten(err)...), nil
}

// now returns the timestamp of the newest record, which queries use as the current time.
func (r *replay) now() time.Time { return time.UnixMilli(r.newest) }

func (r *replay) seen(bytes int, timestamp int64, what string) {
	r.newest = max(r.newest, timestamp)
	r.progress.Add(int64(bytes), what)
}

// metadataSink tracks progress and timestamps for the metadata log.
type metadataSink struct {
	metadatalog.Sink
	replay *replay
}

func (m metadataSink) LoadSnapshot(s *metadatalog.SnapshotReader) error {
	m.replay.seen(0, s.LastContainedLogTimestamp(), kafka.MetadataTopic)
	return m.Sink.LoadSnapshot(s)
}

func (m metadataSink) Append(b *recordbatch.Batch) error {
	m.replay.seen(b.Size, b.MaxTimestamp, kafka.MetadataTopic)
	return m.Sink.Append(b)
}

// offsetsSink tracks progress and timestamps for __consumer_offsets.
type offsetsSink struct {
	offsetslog.Sink
	replay *replay
}

func (o offsetsSink) Append(b *offsetslog.Batch) error {
	o.replay.seen(b.Size(), b.MaxTimestamp(), logdir.PartitionName(kafka.OffsetsTopic, b.Partition))
	return o.Sink.Append(b)
}

// flatten splits a joined error into its parts.
func flatten(err error) (all []error) {
	if err == nil {
		return nil
	}
	several, ok := err.(interface{ Unwrap() []error })
	if !ok || !strings.Contains(err.Error(), "\n") { // a single error that wraps two others
		return []error{err}
	}
	for _, one := range several.Unwrap() {
		all = append(all, flatten(one)...)
	}
	return all
}

// classifyErrors separates the errors from reading the logs into notes and real failures. A log that ends in a partial
// batch, because it was copied or read while Kafka was writing, produces only a note. All other errors get an exit code
// and are joined into the damage result.
func classifyErrors(unread []error) (notes []string, damage error) {
	for _, err := range unread {
		var where *logdir.CorruptError
		if errors.Is(err, logdir.ErrWait) && errors.Is(err, recordbatch.ErrPartial) && errors.As(err, &where) {
			notes = append(notes,
				fmt.Sprintf("%v; this is normal for the active segment while Kafka is writing to it", where))
			continue
		}
		damage = errors.Join(damage, withExitCode(err))
	}
	return notes, damage
}

// withExitCode attaches an exit code to a read or replay error.
func withExitCode(err error) error {
	var refused *loader.ReplayError
	var unreadable *logdir.PermissionError
	switch {
	case errors.Is(err, record.ErrUnknownType), errors.Is(err, record.ErrUnknownVersion):
		return cli.Errorf(cli.Failed,
			"%w; the result covers only the earlier records, and a newer kraftside version may support this record", err)
	case errors.As(err, &refused):
		return cli.Errorf(cli.Corrupt, "%w; the result covers only the earlier records", err)
	case errors.As(err, &unreadable), errors.As(err, new(*os.PathError)):
		return cli.Errorf(cli.Failed, "%w", err)
	}
	return cli.Errorf(cli.Corrupt, "%w; the result covers only the readable records", err)
}
