package lag

import "encoding/binary"

// This file keeps losses across restarts. Once a group has moved past deleted messages, nothing in Kafka shows that it missed them.
// The losses follow the samples in their partition's row, so they are deleted with the topic, and earlier releases ignore them.

// storedFields returns the integers of a loss in their stored order, which must not change.
func (l *loss) storedFields() []*int64 {
	return []*int64{
		&l.messages, &l.until.at, &l.until.offset, &l.suspect.at, &l.suspect.offset, &l.jumped.at, &l.jumped.offset,
		&l.last.Earlier, &l.last.Since, &l.last.DeletedAt, &l.last.Until, &l.last.Age, &l.last.Backdated,
	}
}

// hasExpired reports whether a loss is too old to report, if its group is no longer behind the log start offset.
func (l *loss) hasExpired(now int64) bool { return now-max(l.until.at, l.jumped.at) > lossKept }

// encodeLosses returns the end of the row of each log that has losses.
func (t *Tracker) encodeLosses() map[*log][]byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	encoded := make(map[*log][]byte)
	add := func(in *log, group string, l *loss) {
		if l.count() > 0 && !l.hasExpired(t.roundAt) {
			encoded[in] = l.appendTo(encoded[in], group)
		}
	}
	for _, l := range t.logs {
		for group, stored := range l.storedLosses {
			add(l, group, stored)
		}
	}
	for id, g := range t.groups {
		for i := range g.readStates {
			add(g.readStates[i].log, id, g.readStates[i].loss)
		}
		for _, v := range g.vanished {
			add(v.log, id, v.loss)
		}
	}
	return encoded
}

func (l *loss) appendTo(row []byte, group string) []byte {
	row = append(binary.AppendUvarint(row, uint64(len(group))), group...)
	for _, field := range l.storedFields() {
		row = binary.AppendVarint(row, *field)
	}
	if l.last.KnowsTimestamps {
		return append(row, 1)
	}
	return append(row, 0)
}

// readLosses decodes the end of a row, up to the first loss that is unreadable.
func readLosses(row []byte) (byGroup map[string]*loss) {
	for len(row) > 0 {
		length, size := binary.Uvarint(row)
		if size <= 0 || length > uint64(len(row)-size) {
			return byGroup
		}
		row = row[size:]
		group, l := string(row[:length]), new(loss)
		row = row[length:]
		for _, field := range l.storedFields() {
			// At least the final byte must follow.
			if *field, size = binary.Varint(row); size <= 0 || size == len(row) {
				return byGroup
			}
			row = row[size:]
		}
		l.last.KnowsTimestamps, row = row[0] == 1, row[1:]
		if byGroup == nil {
			byGroup = make(map[string]*loss)
		}
		byGroup[group] = l
	}
	return byGroup
}

// takeStoredLoss returns a group's loss from before a restart, or nil. It returns each loss only once.
func (l *log) takeStoredLoss(group string, now int64) *loss {
	stored := l.storedLosses[group]
	delete(l.storedLosses, group)
	if stored == nil || stored.hasExpired(now) {
		return nil
	}
	return stored
}
