package history

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// reset returns the delta that a loader emits when the log no longer contains the records that it has read.
func (c *cluster) reset() *delta.Delta {
	d := delta.NewSnapshot(c.image)
	c.image = d.Apply(image.Empty().Provenance())
	return d
}

// describe formats the entries of l as lines of text.
func describe(l *Log) (lines []string) {
	for e := range l.Entries() {
		for _, c := range e.Changes {
			lines = append(lines, fmt.Sprintf("log %d, offset %d: %s", e.Log, e.Offset, c.Kind))
		}
	}
	return lines
}

// restart restores a new Log from the rows of l.
func restart(t *testing.T, c *cluster, l *Log) *Log {
	again := New(l.limits)
	require.NoError(t, again.Restore(c.image, l.AllRows()))
	return again
}

// Reformatted controllers start a new log. Earlier entries are retained under the previous log number, even across a
// restart in between.
func TestAnotherLog(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		c, l := newCluster(t), New(DefaultLimits)
		l.Follow(c.next(1, topic(1)))
		l.Follow(c.next(2, topic(2)))
		require.Nil(t, l.Follow(c.reset()))
		require.Len(t, describe(l), 2, "the log has not been identified yet")
		if restarts {
			l = restart(t, c, l)
		}
		require.Nil(t, l.Follow(c.next(8, noOp())))
		require.NotNil(t, l.Follow(c.next(9, topic(3))))
		l.Follow(c.next(10, topic(4)))
		want := []string{
			"log 0, offset 0: topicCreated", "log 0, offset 1: topicCreated",
			"log 1, offset 1: logReplaced", "log 1, offset 1: topicCreated", "log 1, offset 2: topicCreated",
		}
		require.Equal(t, want, describe(l))
		l = restart(t, c, l)
		l.Follow(c.next(11, topic(5)))
		require.Equal(t, append(want, "log 1, offset 3: topicCreated"), describe(l))
	}
}

// Re-reading the same log, as after a broker has lost its disk, adds no history entries.
func TestSameLogAgain(t *testing.T) {
	c, l := newCluster(t), New(DefaultLimits)
	writeLog := func() {
		l.Follow(c.next(1, topic(1)))
		l.Follow(c.next(2, topic(2)))
	}
	writeLog()
	l.Follow(c.reset())
	writeLog()
	require.Equal(t, []kafka.Offset{0, 1}, offsets(l))
	l.Follow(c.next(3, topic(3)))
	require.Equal(t, []kafka.Offset{0, 1, 2}, offsets(l))
}

// TestLogFromABackup restores a controller's disk from a backup, so that the new log matches the old one up to the
// backup and then diverges.
func TestLogFromABackup(t *testing.T) {
	c, l := newCluster(t), New(DefaultLimits)
	l.Follow(c.next(1, topic(1)))
	l.Follow(c.next(2, topic(2)))
	l.Follow(c.next(3, topic(3)))
	l.Follow(c.reset())
	l.Follow(c.next(1, topic(1)))
	l.Follow(c.next(60, noOp()))
	l.Note(c.image.Provenance(), []delta.Change{{Kind: delta.ControllerElected}})
	l.Follow(c.next(61, topic(4)))
	l.Follow(c.next(62, topic(5)))
	require.Equal(t, []string{
		"log 0, offset 0: topicCreated", "log 0, offset 1: topicCreated", "log 0, offset 2: topicCreated",
		"log 1, offset 1: logReplaced", "log 1, offset 1: controllerElected", "log 1, offset 2: topicCreated", "log 1, offset 3: topicCreated",
	}, describe(l))
	require.Equal(t, "the metadata log was truncated to offset 1 because the controllers are running with an older copy of their data",
		l.entries[3].Changes[0].Summary())

	before := describe(l)
	l.Follow(c.reset())
	l.Follow(c.next(1, topic(1)))
	require.Equal(t, before, describe(l), "the same log is read again")
	l.entries[3].Epoch = 2
	l.Follow(c.reset())
	l.Follow(c.next(70, topic(6)))
	require.Equal(t, append(before, "log 2, offset 0: logReplaced", "log 2, offset 0: topicCreated"), describe(l), "a new log has a lower epoch")
}

// The topic IDs in a snapshot identify which log it belongs to.
func TestLogThatBeginsWithASnapshot(t *testing.T) {
	same := []record.Message{topic(1), topic(2)}
	for want, content := range map[string][]record.Message{
		"[0 1 31]":    same,
		"[0 1 30 31]": {&record.TopicRecord{Name: "topic-1", TopicID: kafka.NewUUID(7, 7)}},
	} {
		c, l := newCluster(t), New(DefaultLimits)
		l.Follow(c.next(1, topic(1)))
		l.Follow(c.next(2, topic(2)))
		l.Follow(c.reset())
		l.Follow(c.snapshot(30, content...))
		l.Follow(c.next(4, topic(5)))
		require.Equal(t, want, fmt.Sprint(offsets(l)))
	}
}

// A sidecar that polled at first has no entries for the start of the log.
func TestLogAgainAfterPolling(t *testing.T) {
	for start, want := range map[int64][]string{
		1:  nil,
		60: {"log 2, offset 0: logReplaced", "log 2, offset 0: topicCreated", "log 2, offset 1: topicCreated"},
	} {
		c, l := newCluster(t), New(DefaultLimits)
		writeLog := func(start int64) {
			l.Follow(c.reset())
			l.Follow(c.next(start, topic(1)))
			l.Follow(c.next(start+10, topic(2)))
		}
		l.Follow(c.snapshot(kafka.PolledOffset(4000)))
		l.Follow(c.apply(delta.New(c.image), kafka.PolledOffset(5000), 4, []record.Message{topic(1)}))
		writeLog(1)
		before := describe(l)
		require.Equal(t, []string{"log 1, offset 1: sourceChanged", "log 1, offset 1: topicCreated"}, before[1:])
		writeLog(start)
		require.Equal(t, append(before, want...), describe(l))
	}
}
