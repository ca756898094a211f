package history

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// Limits bounds what a Log retains. The oldest entries are dropped first, except that bulk changes of topics and replicas never
// displace other entries from their half of a limit.
type Limits struct {
	Entries int
	Changes int // changes per entry
	All     int // total changes in all entries
}

// DefaultLimits holds the default retention limits, which keep a Log's memory use below 40 MB.
var DefaultLimits = Limits{Entries: 10_000, Changes: 100, All: 100_000}

// Log holds the most recent entries of the metadata change history.
type Log struct {
	// Horizon is the time, in Unix milliseconds, before which entries may be missing, because they precede the first
	// snapshot or have been dropped. It is 0 if none is missing. The caller persists it.
	Horizon int64
	// Skipped is the time of the last snapshot that took the place of unread records, or 0. Changes that canceled each
	// other out in those records are missing. It also advances past bulk entries that were dropped before older entries.
	// The caller persists it.
	Skipped int64
	limits  Limits
	entries []*Entry // sorted by Place
	size    int
	// bulkEntries and bulkSize count the entries for which isBulk is true, and their changes.
	bulkEntries, bulkSize int
	replaced
	brokerConfigs *brokerconfig.Told
	fresh         []*Entry       // additions that TakeRows has yet to yield
	gone          []kafka.Offset // deletions that TakeRows has yet to yield
}

// New returns an empty Log.
func New(l Limits) *Log { return &Log{limits: l} }

// Follow consumes the next metadata delta and returns its history entry, or nil if the delta has no reportable changes.
// The first snapshot yields no entry, because the state before that snapshot is unknown.
func (l *Log) Follow(d *delta.Delta) *Entry {
	if l.changesSource(d) {
		return l.changeSource(d)
	}
	from := d.Base().Provenance().Offset + 1
	if l.isOld(d) {
		return nil
	}
	begins := l.begins()
	l.truncate(PlaceOf(l.log, from))
	if d.IsSnapshot() && from == 0 && !begins {
		l.Horizon = max(l.Horizon, d.Image().Provenance().AppendTime)
		return nil
	}
	e := l.entry(d, from)
	if e.Snapshot {
		l.Skipped = e.Time
	} else if d.RestartsHistory() { // the changes in ZooKeeper are missing
		l.Horizon = max(l.Horizon, e.Time)
	}
	if begins {
		e.beginLog(l.diverged)
		l.diverged = false
	}
	if len(e.Changes) == 0 {
		return nil
	}
	return l.keep(e)
}

// SetBrokerConfigs sets the configuration reported by the brokers, which is used to describe subsequent changes.
func (l *Log) SetBrokerConfigs(brokerConfigs *brokerconfig.Told) { l.brokerConfigs = brokerConfigs }

// Note adds and returns an entry for changes that are not reflected in the metadata image, such as changes made by
// control records. The changes must come from the newest record. Note returns nil if there are no changes or they are
// already known.
func (l *Log) Note(at image.Provenance, changes []delta.Change) *Entry {
	if len(changes) == 0 || l.previous != nil || at.Offset < l.rereadEnd || at.Offset < 0 {
		return nil
	}
	e := &Entry{Log: l.log, Offset: at.Offset, From: at.Offset, Epoch: at.Epoch, Time: at.AppendTime, Changes: changes}
	if len(l.entries) > 0 && l.newest().Place() == e.Place() && l.newest().beginsLog() {
		e.Changes = slices.Concat(l.newest().Changes, changes) // a new log often starts with an election
	}
	l.truncate(e.Place())
	return l.keep(e)
}

// keep adds an entry and drops old entries until the limits are met.
func (l *Log) keep(e *Entry) *Entry {
	l.add(e)
	l.fresh = append(l.fresh, e)
	for len(l.entries) > l.limits.Entries || l.size > l.limits.All && len(l.entries) > 1 {
		hasManyBulkEntries := len(l.entries) > l.limits.Entries && l.bulkEntries > max(1, l.limits.Entries/2)
		hasManyBulkChanges := l.size > l.limits.All && l.bulkSize > l.limits.All/2 && l.bulkEntries > 1
		if (hasManyBulkEntries || hasManyBulkChanges) && !l.entries[0].isBulk() {
			l.dropOldestBulk()
		} else {
			l.dropOldest()
		}
	}
	return e
}

// dropOldestBulk drops the oldest bulk entry, which must exist, so that a loop that creates topics cannot evict a deleted ACL.
func (l *Log) dropOldestBulk() {
	i := slices.IndexFunc(l.entries, (*Entry).isBulk)
	l.Skipped = max(l.Skipped, l.entries[i].Time+1)
	l.remove(l.entries[i])
	copy(l.entries[1:], l.entries[:i])
	l.entries = l.entries[1:]
}

func (l *Log) entry(d *delta.Delta, from kafka.Offset) *Entry {
	at := d.Image().Provenance()
	e := &Entry{
		Log: l.log, Offset: at.Offset, From: from, Epoch: at.Epoch, Time: at.AppendTime, Snapshot: d.IsSnapshot(),
	}
	for c := range d.Events(l.brokerConfigs) {
		if at.Polled() && isPollArtifact(d, &c) {
			continue
		}
		if len(e.Changes) == l.limits.Changes {
			e.More++
			if isBulk(&c) || c.Kind == delta.ConfigChanged && isNewOrDeleted(d, c.Topic) || !e.dropLastBulkChange() {
				continue
			}
		}
		e.Changes = append(e.Changes, c)
	}
	return e
}

// isNewOrDeleted reports whether a topic exists in only one of a delta's images.
func isNewOrDeleted(d *delta.Delta, topic string) bool {
	_, existed := d.Base().Topics().ByName(topic)
	_, exists := d.Image().Topics().ByName(topic)
	return existed != exists
}

func (l *Log) add(e *Entry) {
	l.entries = append(l.entries, e)
	l.count(e, 1)
}

// count adds an entry to the totals if sign is 1, and subtracts it if sign is -1.
func (l *Log) count(e *Entry, sign int) {
	l.size += sign * len(e.Changes)
	if e.isBulk() {
		l.bulkEntries += sign
		l.bulkSize += sign * len(e.Changes)
	}
}

// truncate drops the entries whose Place is at least from, because that part of the metadata log has been rewritten.
func (l *Log) truncate(from kafka.Offset) {
	for n := len(l.entries) - 1; n >= 0 && l.entries[n].Place() >= from; n-- {
		l.remove(l.entries[n])
		l.entries = l.entries[:n]
	}
}

func (l *Log) dropOldest() {
	l.Horizon = max(l.Horizon, l.entries[0].Time+1)
	l.remove(l.entries[0])
	l.entries = l.entries[1:]
}

func (l *Log) remove(e *Entry) {
	l.count(e, -1)
	l.gone = append(l.gone, e.Place())
}

// Expire drops the entries older than the given time, in Unix milliseconds.
func (l *Log) Expire(before int64) {
	for len(l.entries) > 0 && l.entries[0].Time < before {
		l.dropOldest()
	}
}

// Holds reports whether an entry is still retained.
func (l *Log) Holds(e *Entry) bool {
	i, found := slices.BinarySearchFunc(l.entries, e.Place(), byPlace)
	return found && l.entries[i] == e
}

func byPlace(e *Entry, place kafka.Offset) int { return cmp.Compare(e.Place(), place) }

// Entries yields the retained entries, oldest first.
func (l *Log) Entries() iter.Seq[*Entry] { return slices.Values(l.entries) }

// TakeRows yields the storage rows that changed since the last call, keyed by Entry.Place. A nil value deletes the row.
func (l *Log) TakeRows(yield func(kafka.Offset, []byte)) {
	for _, place := range l.gone {
		yield(place, nil)
	}
	for _, e := range l.fresh {
		if l.Holds(e) {
			yield(e.Place(), e.row())
		}
	}
	l.gone, l.fresh = nil, nil
}

// AllRows yields the storage row of every retained entry. The caller must first delete any rows that the store already
// has.
func (l *Log) AllRows() iter.Seq2[kafka.Offset, []byte] {
	return func(yield func(kafka.Offset, []byte) bool) {
		for _, e := range l.entries {
			if !yield(e.Place(), e.row()) {
				return
			}
		}
	}
}

// Restore loads stored rows, which must be sorted by Entry.Place, into a new Log. m is the metadata image committed
// with those rows. After an error, the Log is empty.
func (l *Log) Restore(m *image.MetadataImage, rows iter.Seq2[kafka.Offset, []byte]) error {
	for place, row := range rows {
		e, err := parse(place, row)
		if err == nil && len(l.entries) > 0 && place <= l.newest().Place() {
			err = fmt.Errorf("%w: offsets are out of order", ErrRow)
		}
		if err != nil {
			*l = *New(l.limits)
			return fmt.Errorf("restore the changes at offset %d: %w", place, err)
		}
		l.add(e)
	}
	l.resume(m)
	return nil
}
