package history

import (
	"slices"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// replaced tracks replacements of the metadata log. The log is re-read from the start when it no longer contains the
// records read earlier. The re-read log is either a different log or the same log on a different disk. Only the records
// read next can distinguish the two cases: different logs never share a record, because topic IDs and broker
// incarnation IDs are random.
type replaced struct {
	log int64 // number of the current log
	// previous is the last image before the reset. It is set until the log has been identified.
	previous *image.MetadataImage
	// rereadEnd is the offset below which records are duplicates, when the same log is being re-read.
	rereadEnd kafka.Offset
	// diverged is set if the log matched up to this point and then differed, because its disk was restored from a
	// backup.
	diverged bool
}

// clockStep tolerates a small backward clock adjustment, in milliseconds.
const clockStep = 1000

func (l *Log) newest() *Entry { return l.entries[len(l.entries)-1] }

// resume initializes the log replacement state after Restore. If image m is older than the newest entry, the process
// stopped just after a new metadata log began.
func (l *Log) resume(m *image.MetadataImage) {
	if len(l.entries) == 0 {
		return
	}
	l.log = l.newest().Log
	if m.Provenance().Offset < l.newest().Offset {
		l.previous = image.Empty()
	}
}

// isOld reports whether delta d only repeats known changes, which happens while the metadata log is being re-read.
func (l *Log) isOld(d *delta.Delta) bool {
	at := d.Image().Provenance().Offset
	if at < 0 { // the log was reset
		if l.previous == nil && len(l.entries) > 0 {
			l.previous = d.Base()
		}
		return true
	}
	if l.previous == nil {
		l.diverged = at < l.rereadEnd && l.diverges(d.Image().Provenance())
		return at < l.rereadEnd && !l.diverged
	}
	if d.IsSnapshot() {
		if shareIDs(l.previous, d.Image()) {
			l.previous, l.rereadEnd = nil, l.newest().Offset+1
			return true
		}
		return false
	}
	return l.isKnown(d)
}

// isKnown reports whether a delta read after a log reset can be skipped. That is the case if the delta matches a
// retained entry, which proves that the metadata log is unchanged, or if the delta is inconclusive.
func (l *Log) isKnown(d *delta.Delta) bool {
	e := l.entry(d, d.Base().Provenance().Offset+1)
	i, found := slices.BinarySearchFunc(l.entries, e.Place(), byPlace)
	switch {
	case len(e.Changes) == 0:
		return true
	case found && l.entries[i].Time == e.Time && l.entries[i].Epoch == e.Epoch:
		l.previous, l.rereadEnd = nil, l.newest().Offset+1
		return true
	}
	// The entries of a log begin after its first records if polls covered those, or if it continues a truncated log.
	precedesEntries := !found && (i == 0 || l.entries[i-1].Log != l.log)
	return precedesEntries && (i == len(l.entries) || e.Time <= l.entries[i].Time+clockStep)
}

// diverges reports whether the metadata log being re-read differs from the original at the given position. Within one
// log, epochs increase with offsets, and so do timestamps within an epoch. A record that is newer than an entry at the
// same or a later offset must have been written after the log lost that entry.
func (l *Log) diverges(at image.Provenance) bool {
	i, _ := slices.BinarySearchFunc(l.entries, PlaceOf(l.log, at.Offset), byPlace)
	if i == len(l.entries) {
		return false
	}
	e := l.entries[i]
	return at.Epoch > e.Epoch || at.Epoch == e.Epoch && at.AppendTime > e.Time+clockStep
}

// begins reports whether the current delta starts a new metadata log and, if so, increments the log number. Call it
// only for deltas for which isOld is false.
func (l *Log) begins() bool {
	if l.previous == nil && !l.diverged {
		return false
	}
	l.log, l.previous, l.rereadEnd = l.log+1, nil, 0
	return true
}

// shareIDs reports whether two images have a topic ID or broker incarnation ID in common.
func shareIDs(a, b *image.MetadataImage) bool {
	for t := range a.Topics().All() {
		if _, there := b.Topics().ByID(t.ID()); there {
			return true
		}
	}
	for was := range a.Cluster().Brokers() {
		if is, there := b.Cluster().Broker(was.ID); there &&
			is.IncarnationID == was.IncarnationID && !is.IncarnationID.IsZero() {
			return true
		}
	}
	return false
}
