package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"unsafe"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// LoadImage returns the image at Durable().Metadata, or an empty image if none is stored. As with all Load methods, an
// error stops persistence, and the caller must rebuild the state from the log.
func (s *Store) LoadImage() (*image.MetadataImage, error) {
	m := image.Empty()
	if s.metadata.generation == 0 {
		return m, nil
	}
	r := delta.NewRestore()
	err := s.load("image", func(e *engine) error {
		from, to := imageRange(s.metadata.generation)
		return e.scan(from, to, func(key, value []byte) error { return restoreRow(r, key[len(from):], value) })
	})
	if err != nil {
		return m, err
	}
	return r.Apply(s.metadata.at), nil
}

// restoreRow restores one metadata image row. key is the part of the row key after the generation number. A row of an
// unknown kind must have been written by a newer version before a downgrade. It is skipped, because this version's
// images would not contain that data either.
func restoreRow(r *delta.Restore, key, value []byte) error {
	if len(key) == 0 {
		return damaged("image row without a key")
	}
	kind, key := key[0], key[1:]
	switch {
	case kind == directoriesRow && len(key) == 4:
		list, err := readDirectories(value)
		if err != nil {
			return err
		}
		broker := kafka.NodeID(binary.BigEndian.Uint32(key))
		return r.Directories([]image.BrokerDirectories{{Broker: broker, Directories: list}})
	case kind == partRow:
		return r.Part(value)
	case kind == topicRow && len(key) == 16:
		name, rows, err := readTopicHead(value)
		if err != nil {
			return err
		}
		return r.Topic(kafka.TopicID(key), text(name), text(rows))
	// Partitions 256 and above are in additional rows, whose keys end with the chunk number.
	case kind == topicRow && len(key) == 20:
		return r.Chunk(binary.BigEndian.Uint32(key[16:]), text(value))
	case kind != directoriesRow && kind != topicRow:
		return nil // written by a newer version
	}
	return damaged("image row %q has an invalid %d-byte key", kind, len(key))
}

// text returns b as a string without copying. The string is valid only as long as b is, so functions that receive the
// string must copy it.
func text(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// LoadGroups passes a __consumer_offsets partition's rows to restore, and returns the offset from which to resume
// reading. Each row is valid only until the next iteration. After the call, changes to the partition are persisted. If
// the store has nothing for the partition, LoadGroups returns false without calling restore, and the caller must use
// GroupsStart.
func (s *Store) LoadGroups(partition int32, restore func(iter.Seq[groups.Row]) error) (PartitionOffset, bool, error) {
	if s.Live(partition) { // pending effects are reflected in the offset, but not yet in the rows
		if err := s.Flush(); err != nil {
			return PartitionOffset{}, false, err
		}
	}
	p := s.partitions[partition]
	if p == nil || !p.known {
		return PartitionOffset{}, false, nil
	}
	err := s.load(fmt.Sprintf("partition %d of %s", partition, kafka.OffsetsTopic), func(e *engine) error {
		var failed error
		err := restore(func(yield func(groups.Row) bool) { failed = e.scanGroups(partition, yield) })
		if failed != nil {
			return failed
		}
		return err
	})
	if err != nil {
		return PartitionOffset{}, false, err
	}
	p.live = s.halt == nil
	return p.at, true, nil
}

// scanGroups yields a partition's rows until yield returns false.
func (e *engine) scanGroups(partition int32, yield func(groups.Row) bool) error {
	from, to := groupsRange(partition)
	err := e.scan(from, to, func(key, value []byte) error {
		row, err := readGroupRow(key[len(from):], value)
		if err == nil && !yield(row) {
			return errStopScan
		}
		return err
	})
	if errors.Is(err, errStopScan) {
		return nil
	}
	return err
}

var errStopScan = errors.New("enough rows") // ends a scan early

// LoadModel returns the rows that Model stored, keyed by name. They record which topic hashes the group coordinators
// may have cached.
func (s *Store) LoadModel() (map[string][]byte, error) {
	model := map[string][]byte{}
	from, to := family(modelFamily)
	return model, s.load("hash model", func(e *engine) error {
		return e.scan(from, to, func(key, value []byte) error {
			model[string(key[1:])] = bytes.Clone(value)
			return nil
		})
	})
}

// load runs the read function against the engine, without a timeout. The what argument describes the data being loaded,
// for error messages.
func (s *Store) load(what string, read func(*engine) error) error {
	s.await()
	if s.engine == nil {
		return fmt.Errorf("load the %s: %w: %w", what, ErrStopped, s.halt)
	}
	if err := read(s.engine); err != nil {
		return s.Condemn(fmt.Errorf("load the %s: %w", what, err))
	}
	return nil
}

// Condemn notifies the store that the caller cannot decode data returned by a Load method. The store treats this like
// corruption that it detected itself: persistence stops, and Rebuild moves the database aside. The caller should
// propagate the returned error.
func (s *Store) Condemn(cause error) error {
	cause = asDamage(cause)
	s.stop(cause)
	return cause
}
