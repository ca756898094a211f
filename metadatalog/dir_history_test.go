package metadatalog

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/protocol/logdir"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
)

// fourSegments writes one record per segment, and snapshots that end at offsets 1, 2 and 3. It returns their paths.
func fourSegments(t *testing.T, log *logdirtest.Log, value string) (snapshots []string) {
	log.Append(1, value)
	for range 3 {
		snapshots = append(snapshots, log.Snapshot(log.End(), 1, readKafkaFile(t, kafkaSnapshotName)))
		log.Roll()
		log.Append(1, value)
	}
	return snapshots
}

func TestDirReplaysHistory(t *testing.T) {
	corrupt := func(t *testing.T, path string) { logdirtest.Replace(t, path, strings.Repeat("x", 100)) }
	for name, c := range map[string]struct {
		prepare func(t *testing.T, log *logdirtest.Log, snapshots []string)
		want    []string
	}{
		"from offset 0": {
			func(*testing.T, *logdirtest.Log, []string) {},
			[]string{"0..0 epoch 1", "1..1 epoch 1", "2..2 epoch 1", "3..3 epoch 1"},
		},
		"from the oldest snapshot that the log continues from": {
			func(_ *testing.T, log *logdirtest.Log, _ []string) { log.DeleteBelow(2) },
			[]string{"snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"},
		},
		"past a corrupt snapshot": {
			func(t *testing.T, log *logdirtest.Log, snapshots []string) {
				log.DeleteBelow(1)
				corrupt(t, snapshots[0])
			},
			[]string{"snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"},
		},
		"past a corrupt segment": {
			func(t *testing.T, log *logdirtest.Log, _ []string) { corrupt(t, log.Path(1)) },
			[]string{"0..0 epoch 1", "snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"},
		},
		"past a missing segment": {
			func(t *testing.T, log *logdirtest.Log, _ []string) { require.NoError(t, os.Remove(log.Path(1))) },
			[]string{"0..0 epoch 1", "snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, log *logdirtest.Log) {
				c.prepare(t, log, fourSegments(t, log, "a"))
				d := startDir(t, log, Position{}, 4)
				require.Equal(t, c.want, d.after(10*tick))
				require.Nil(t, d.sink.progress().Problem)
				require.False(t, d.sink.progress().Replaying)
			})
		})
	}
}

func TestDirPacesHistoryThatKafkaDeletes(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		fourSegments(t, log, strings.Repeat("x", historyBytes))
		d := startDir(t, log, Position{}, 4)
		require.Equal(t, []string{"0..0 epoch 1"}, d.after(0))
		require.True(t, d.sink.progress().Replaying)
		log.DeleteBelow(2)
		log.RemoveDeleted()
		require.Equal(t, []string{"snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"}, d.after(tick),
			"records after the newest snapshot are not delayed")
		require.False(t, d.sink.progress().Replaying)
	})
}

func TestDirBoundsHistory(t *testing.T) {
	l := &logdir.Listing{
		Segments:  []logdir.Segment{{Base: 0}},
		Snapshots: []logdir.Snapshot{{EndOffset: maxReplay + 20}, {EndOffset: 20}, {EndOffset: 19}, {EndOffset: 10}},
	}
	d := &Dir{end: 2 * maxReplay}
	require.Equal(t, []logdir.Snapshot{l.Snapshots[1], l.Snapshots[0], l.Snapshots[2], l.Snapshots[3]},
		d.startingPoints(l, d.historyStart(l)))
}

// pickySink rejects the batch at offset 1, and stops the source after the batch at offset 3.
type pickySink struct {
	recorder
	stop func()
}

func (s *pickySink) Append(b *Batch) error {
	switch {
	case !s.progress().Replaying:
		return errors.New("the replay was not announced")
	case b.BaseOffset == 1:
		return errors.New("unknown record type")
	case b.BaseOffset == 3:
		s.stop()
	}
	return s.recorder.Append(b)
}

func TestDirSkipsRejectedHistory(t *testing.T) {
	bubble(t, func(t *testing.T, log *logdirtest.Log) {
		fourSegments(t, log, "a")
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		sink, bound := &pickySink{stop: stop}, new(fakeBound)
		bound.end.Store(4)
		require.ErrorIs(t, NewDir(DirConfig{Dir: log.Dir, Bound: bound}).Run(ctx, Position{}, sink), context.Canceled)
		require.Equal(t, []string{"0..0 epoch 1", "snapshot 2-1", "2..2 epoch 1", "3..3 epoch 1"}, sink.take())
	})
}
