package lag

import (
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/kafka"
)

// saveEvery is the interval, in milliseconds, at which changed log end offset timelines are written to the store. After
// a crash, timestamp lookups compensate on demand for any lost samples.
const saveEvery = 5 * minute

// Save writes all log end offset timelines and the groups' past lag to the store, for example before shutdown.
func (t *Tracker) Save() {
	t.catchUpAll()
	t.Pipeline.View().LagArchive.EndMinute()
	t.save(true)
}

func (t *Tracker) save(all bool) {
	t.saveRows(func(l *log) bool { return all || l.ends.last().end != l.savedEnd })
	t.savedAt = t.roundAt
	t.catchUpAll()
	t.Pipeline.KeepLag()
}

// saveRows writes the rows of the logs that isDue selects, and of those that have or had losses.
func (t *Tracker) saveRows(isDue func(*log) bool) {
	rows, losses := make(map[string][]byte), t.encodeLosses()
	for _, l := range t.logs {
		if len(l.ends) > 0 && (isDue(l) || losses[l] != nil || l.hasSavedLosses) {
			rows[l.key()], l.savedEnd, l.hasSavedLosses = append(l.row(), losses[l]...), l.ends.last().end, losses[l] != nil
		}
	}
	t.hasUnsavedLoss = false
	t.Pipeline.KeepEnds(rows)
}

// restore decodes the stored log end offset timelines. An unreadable row is simply deleted, because timelines are
// stored only to avoid timestamp lookups, and the losses that follow one cannot be located.
func (t *Tracker) restore(rows map[string][]byte) map[Partition]*log {
	logs, dropped := make(map[Partition]*log), make(map[string][]byte)
	for key, row := range rows {
		if l, ok := readLog(key, row); ok {
			l.readAt, logs[l.Partition] = t.roundAt, l
		} else {
			dropped[key] = nil
		}
	}
	t.Pipeline.KeepEnds(dropped)
	return logs
}

// key returns the key of the partition's storage row. The separator is a slash, which topic names cannot contain.
func (l *log) key() string { return l.Topic + "/" + strconv.Itoa(int(l.Number)) }

// row encodes the partition's log end offset timeline as a storage row, in the format described in
// store/FORMAT.md.
func (l *log) row() []byte {
	b := append(append([]byte(nil), l.id[:]...), byte(len(l.ends)))
	var before point
	for _, p := range l.ends {
		for _, n := range [...]int64{p.at - before.at, p.end - before.end, p.slack} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		before = p
	}
	return b
}

func readLog(key string, row []byte) (*log, bool) {
	topic, digits, _ := strings.Cut(key, "/")
	number, err := strconv.ParseUint(digits, 10, 31)
	l := &log{Partition: Partition{topic, int32(number)}, leader: kafka.NoNode}
	row = row[copy(l.id[:], row):]
	if err != nil || l.key() != key || len(row) == 0 || row[0] == 0 || row[0] > maxPoints {
		return nil, false
	}
	count, row, ok := row[0], row[1:], true
	next := func() int64 {
		n, size := binary.Uvarint(row)
		ok, row = ok && size > 0 && n < 1<<57, row[max(size, 0):] // the limit keeps sums from overflowing
		return int64(n)
	}
	var p point
	for range count {
		passed := next()
		p = point{at: p.at + passed, end: p.end + next(), slack: next()}
		l.ends, ok = append(l.ends, p), ok && passed > 0
	}
	l.savedEnd, l.storedLosses, l.hasSavedLosses = p.end, readLosses(row), len(row) > 0
	return l, ok
}
