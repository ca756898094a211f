package store

import (
	"encoding/binary"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// ExportKey identifies a rebalance that is waiting to be exported, by the position of its epoch bump.
type ExportKey struct {
	Partition int32
	Offset    kafka.Offset
}

// ExportState is the export progress of a rebalance.
type ExportState uint8

// These are the possible export states. The row is deleted once the export is complete.
const (
	ExportDue        ExportState = 1
	ExportIncomplete ExportState = 2 // the rebalance was exported while still open
	ExportOpen       ExportState = 3 // the rebalance is being exported while still open
)

// ExportRow records the outstanding export work for a rebalance.
type ExportRow struct {
	State ExportState
	// Open is set if State is ExportOpen. It holds the rebalance to export, as encoded by rebalance.Encode, so that
	// every attempt sends the same data.
	Open []byte
}

func exportsKey(partition int32) []byte {
	return binary.BigEndian.AppendUint32([]byte{exportsFamily}, uint32(partition))
}

func exportKey(k ExportKey) []byte {
	return binary.BigEndian.AppendUint64(exportsKey(k.Partition), uint64(k.Offset))
}

// Export stores the outstanding export work for a rebalance. The zero ExportRow deletes the entry.
func (s *Store) Export(k ExportKey, row ExportRow) {
	switch {
	case s.halt != nil:
	case row.State == 0:
		s.set(exportKey(k), nil)
	default:
		s.set(exportKey(k), append([]byte{byte(row.State)}, row.Open...))
	}
}

// LoadExports returns the outstanding exports of a partition.
func (s *Store) LoadExports(partition int32) (map[ExportKey]ExportRow, error) {
	exports := map[ExportKey]ExportRow{}
	if err := s.flushPending(); err != nil {
		return nil, err
	}
	from, to := prefixRange(exportsKey(partition))
	return exports, s.load("exports", func(e *engine) error {
		return e.scan(from, to, func(key, value []byte) error {
			row, ok := readExportRow(value)
			if !ok || len(key) != 13 {
				return damaged("export row has an invalid size: %d-byte key, %d-byte value", len(key), len(value))
			}
			exports[ExportKey{int32(binary.BigEndian.Uint32(key[1:])), kafka.Offset(binary.BigEndian.Uint64(key[5:]))}] = row
			return nil
		})
	})
}

func readExportRow(value []byte) (row ExportRow, ok bool) {
	if len(value) == 0 || value[0] < byte(ExportDue) || value[0] > byte(ExportOpen) {
		return row, false
	}
	row.State = ExportState(value[0])
	if row.State != ExportOpen {
		return row, true
	}
	row.Open = slices.Clone(value[1:]) // the engine reuses value
	return row, len(value) > 1
}
