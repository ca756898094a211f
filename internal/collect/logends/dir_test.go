package logends

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/protocol/logdir/logdirtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
)

var orders = lag.Partition{Topic: "orders"}

// partitionDir is a partition directory and the Dir that reads it.
type partitionDir struct {
	*logdirtest.Log
	t      *testing.T
	reader *Dir
}

func newPartitionDir(t *testing.T, start kafka.Offset) partitionDir {
	disk := t.TempDir()
	logdirtest.WriteHighWatermarks(t, disk, "orders", map[int32]kafka.Offset{0: start})
	return partitionDir{logdirtest.New(t, filepath.Join(disk, "orders-0"), start), t, NewDir([]string{disk})}
}

// write appends batches of one record each. Segments stay short, because they have no offset index.
func (d partitionDir) write(producer int64, attributes recordbatch.Attributes, batches int) {
	for range batches {
		if d.End()%200 == 0 {
			d.Roll()
		}
		d.AppendBatch(recordbatch.Header{ProducerID: producer, Attributes: attributes, BaseTimestamp: 1000, MaxTimestamp: 1000},
			[]recordbatch.Record{{Timestamp: 1000, Value: []byte("v")}})
	}
}

func (d partitionDir) commit(producer int64) {
	d.write(producer, recordbatch.Transactional|recordbatch.Control, 1)
}

// abort ends a transaction that began at offset first, and returns the path of the transaction index.
func (d partitionDir) abort(producer, first int64) string {
	d.commit(producer)
	path := strings.TrimSuffix(d.Path(d.Segments()-1), ".log") + ".txnindex"
	index, _ := os.ReadFile(path) // the first abort creates the file
	index = append(index, 0, 0)
	for _, n := range []int64{producer, first, int64(d.End()) - 1, int64(d.End())} {
		index = binary.BigEndian.AppendUint64(index, uint64(n))
	}
	require.NoError(d.t, os.WriteFile(path, index, 0o600))
	return path
}

// look runs the lookup for a stuck consumer, and repeats it while it is unfinished, as a Tracker does.
func (d partitionDir) look(offset int64) (f lag.Found, attempts int) {
	for f = (lag.Found{Offset: offset, Unfinished: true}); f.Unfinished; attempts++ {
		require.Less(d.t, attempts, 10)
		found, _ := d.reader.look(d.t.Context(), []lag.Lookup{{Partition: orders, Offset: f.Offset, End: int64(d.End()), Stuck: true}})
		f = found[0]
	}
	return f, attempts
}

func (d partitionDir) requireFound(from, offset int64, note lag.Note) {
	d.t.Helper()
	f, _ := d.look(from)
	require.Equal(d.t, []any{offset, note}, []any{f.Offset, f.Note})
}

func TestAbortedOnDisk(t *testing.T) {
	for _, batches := range []int{20, 9000} {
		d := newPartitionDir(t, 0)
		d.write(7, recordbatch.Transactional, 5)
		d.commit(7)
		d.write(7, recordbatch.Transactional, batches)
		d.abort(7, 6)
		end := int64(d.End())
		d.requireFound(5, end, "")
		d.requireFound(4, 4, "")

		d.write(7, recordbatch.Transactional, 1)
		d.write(8, recordbatch.Transactional, 1)
		d.commit(8)
		index := d.abort(7, end)
		d.requireFound(5, end+1, "")

		require.NoError(t, os.WriteFile(index, []byte(strings.Repeat("corrupt", 10)), 0o600))
		d.requireFound(end, end, lag.MayBeAborted)
	}
}

// An open transaction is reported however many batches follow it, and each batch is read only once.
func TestLongOpenTransaction(t *testing.T) {
	d := newPartitionDir(t, 0)
	d.write(7, recordbatch.Transactional, 1)
	for _, batches := range []int{600, 9000} {
		d.write(-1, 0, batches)
		d.requireFound(0, 0, lag.OpenTransaction)
	}
	_, attempts := d.look(0)
	require.Equal(t, 1, attempts)
	d.commit(7)
	d.requireFound(0, 0, "")
}

// An unfinished lookup on disk has made progress, so it does not back off.
func TestLongWalkContinuesInEachRound(t *testing.T) {
	d := newPartitionDir(t, 0)
	d.write(7, recordbatch.Transactional, 1)
	d.write(-1, 0, 18_000)
	leader := NewLeader(d.reader, time.Second, 1)
	for _, isUnfinished := range []bool{true, true, false} {
		found := leader.look(t.Context(), []lag.Lookup{{Partition: orders, End: int64(d.End()), Stuck: true}})
		require.Len(t, found, 1)
		require.Equal(t, isUnfinished, found[0].Unfinished)
	}
}

// A new replica of a tiered partition has only the newest segments, and no start offset checkpoint for up to a minute.
func TestNewTieredReplica(t *testing.T) {
	d := newPartitionDir(t, 5000)
	d.Append(3, "local")
	logdirtest.Replace(t, filepath.Join(d.Dir, "leader-epoch-checkpoint"), "0\n2\n0 100\n3 4000\n")
	starts, err := d.reader.Starts(t.Context(), []lag.Partition{orders})
	require.NoError(t, err)
	require.EqualValues(t, 100, starts[orders].Offset)
}

func TestLogEndAndLocalStartOnDisk(t *testing.T) {
	d := newPartitionDir(t, 5000)
	d.write(-1, 0, 3) // the checkpointed high watermark stays at 5000
	leader := NewLeader(d.reader, time.Second, 1)

	found := leader.look(t.Context(), []lag.Lookup{{Partition: orders, Offset: 5000, End: 5000, LogEnd: true}})
	require.Equal(t, []lag.Found{{Partition: orders, Offset: 5000, LogEnd: new(int64(5003))}}, found)

	found = leader.look(t.Context(), []lag.Lookup{{Partition: orders, Offset: 5002, End: 5003, Size: true, Tiered: true}})
	require.Equal(t, new(int64(5000)), found[0].LocalStart)
}

func TestSizesOnDisk(t *testing.T) {
	d := newPartitionDir(t, 0)
	d.write(-1, 0, 300)
	var want int64
	for i := range d.Segments() {
		info, err := os.Stat(d.Path(i))
		require.NoError(t, err)
		want += info.Size()
	}
	sizes, err := d.reader.Sizes(t.Context(), []lag.Partition{{Topic: "lost"}, orders})
	require.NoError(t, err)
	require.Equal(t, map[lag.Partition]int64{orders: want}, sizes)
}
