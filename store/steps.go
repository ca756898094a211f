package store

import (
	"encoding/binary"
	"errors"

	"github.com/cockroachdb/pebble/v2"
)

// migration converts the rows from one format to the next. It reads from db and writes the changed rows to b.
type migration func(db *pebble.DB, b *pebble.Batch) error

// migrations has one entry for each format after the first. migrations[0] converts format 1 to format 2.
var migrations []migration

// migrate applies the outstanding migrations and returns the number of the last batch. Each migration is one synced
// batch that also records the new format, so it is atomic even if the process crashes. The FORMAT file is updated
// beforehand, so that an older binary never reads migrated rows.
func (e *engine) migrate(migrations []migration, number uint64) (uint64, error) {
	if len(migrations) == 0 {
		return number, nil
	}
	err := e.do(func(db *pebble.DB) error {
		format, err := rowsFormat(db)
		if err != nil {
			return err
		}
		for ; format <= len(migrations); format++ {
			b := batch{db.NewBatch()}
			if err := migrations[format-1](db, b.Batch); err != nil {
				return err
			}
			number++ // migration batches are numbered in the chain too
			b.put(chainKey(nil, number), binary.AppendUvarint(nil, number))
			b.put(formatKey, binary.AppendUvarint(nil, uint64(format+1)))
			if err := errors.Join(b.Commit(pebble.Sync), b.Close()); err != nil {
				return err
			}
		}
		return nil
	})
	return number, err // a separate statement, because Go does not specify whether number is read before the call
}

// rowsFormat returns the format of the rows. Format 1 has no format row.
func rowsFormat(db *pebble.DB) (int, error) {
	value, closer, err := db.Get(formatKey)
	if errors.Is(err, pebble.ErrNotFound) {
		return 1, nil
	}
	if err != nil {
		return 0, err
	}
	r := rowReader{rest: value}
	format := int(r.uint32())
	return format, errors.Join(r.end("format"), closer.Close())
}
