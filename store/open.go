package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// Warning reports that a database was set aside, and why. It implements error, for callers that cannot do without the
// database's state.
type Warning struct {
	Cause error
	// SetAside is the database's new path. The next database to be set aside overwrites it.
	SetAside string
}

func (w *Warning) Error() string {
	return fmt.Sprintf("%v; the store was set aside as %s, "+
		"so its history is lost and the state is rebuilt from the logs", w.Cause, w.SetAside)
}

// Unwrap returns the cause.
func (w *Warning) Unwrap() error { return w.Cause }

// Open opens the store in dir, creating the directory if necessary.
//
// If the store belongs to another cluster or has a newer format, Options.OnMismatch decides whether it is set aside or
// Open fails with a *MismatchError. A corrupt store is always set aside. In both cases, the Warning reports that the
// store was set aside. If the disk is failing or full, Open succeeds with a store that persists nothing; see Status.
// ErrLocked means that another process has the store open.
func Open(dir string, o Options) (*Store, *Warning, error) {
	if err := o.Validate(); err != nil {
		return nil, nil, err
	}
	s := &Store{o: o.withDefaults(), wanted: o.ClusterID, now: o.Now}
	s.directory = &directory{fs: s.o.FS, path: dir}
	unusable := s.directory.claim()
	if unusable != nil && !isUnwritable(unusable) { // the operator must fix a bad path or missing permissions
		return nil, nil, unusable
	}
	s.cache = pebble.NewCache(blockCacheBytes)
	s.forget()
	s.status.Store(&Status{Persisting: true})
	if unusable != nil {
		s.stop(diskError("access the store", unusable)) // same wording as a later attempt
		return s, nil, nil
	}
	warning, err := s.open(nil)
	if err != nil {
		s.cache.Unref()
		return nil, nil, errors.Join(err, s.directory.unlock())
	}
	return s, warning, nil
}

// open opens the database, or sets it aside and creates a new database. damage is a corruption error that is already
// known, or nil. open returns only the errors that should fail Open; any other error stops persistence.
//
// A bad store may cost a sidecar its history, but must never prevent startup, because everything else can be reread
// from the logs. A disk failure is no reason to set the database aside: the data may be intact, and the disk may
// recover.
func (s *Store) open(damage error) (warning *Warning, err error) {
	cause := damage
	if cause == nil {
		cause = s.openDatabase()
	}
	mismatch := errors.Is(cause, ErrMismatch)
	switch {
	case cause == nil:
		return nil, nil
	case mismatch && s.o.OnMismatch == Fail:
		return nil, cause
	case !mismatch && isDisk(cause):
		s.stop(cause)
		return nil, nil
	case !mismatch:
		cause = asDamage(cause)
	}
	aside, err := s.setAsideAndRecreate()
	if aside {
		warning = &Warning{cause, s.directory.setAside()}
	}
	if err != nil {
		s.stop(err)
	}
	return warning, nil
}

// setAsideAndRecreate sets the database aside by renaming it, and creates a new database for the same cluster. aside
// reports whether the old database was moved.
func (s *Store) setAsideAndRecreate() (aside bool, err error) {
	// A failed Pebble instance may still be writing to the files, so wait before moving them.
	if !s.waitDeadEngine() {
		return false, errDiskTimeout
	}
	aside, err = s.directory.moveAside()
	if aside {
		if s.wanted == "" {
			// The new database belongs to the same cluster as the old one.
			s.wanted = s.cluster
		}
		s.forget()
	}
	if err == nil {
		err = s.openDatabase()
	}
	return aside, err
}

// openDatabase opens the database and reads the state that is needed immediately. On error, the store has no engine.
func (s *Store) openDatabase() error {
	if err := s.directory.prepare(1 + len(s.o.migrations)); err != nil {
		return err
	}
	e, err := openEngine(&s.o, s.directory.db(), s.cache)
	if err != nil {
		s.dead = e
		return err
	}
	var c contents
	err = c.read(e, &s.o)
	if err == nil && c.cluster != "" && s.wanted != "" && c.cluster != s.wanted {
		err = &MismatchError{Dir: s.directory.path, Cluster: c.cluster, WantCluster: s.wanted}
	}
	if err != nil {
		s.dead = e
		return errors.Join(err, e.close())
	}
	s.engine = e
	s.cluster, s.metadata, s.stored, s.partitions = c.cluster, c.metadata, c.metadata, c.partitions
	s.generation, s.batches = c.generation, c.batches
	s.durable.Store(s.offsets())
	s.pending = s.newPending()
	if s.wanted != "" {
		return s.SetClusterID(s.wanted)
	}
	return nil
}

// contents is the state that Open reads from a database.
type contents struct {
	cluster    string
	metadata   metadataRow
	partitions map[int32]*partition
	generation uint32
	batches    uint64
}

// read migrates the rows to the newest format, reads the database's contents, and deletes the rows that no commit
// references. The order matters. The contents can be read only in the newest format, and the stored offsets are needed
// to identify the rows left behind by a process that exited while writing a new image.
func (c *contents) read(e *engine, o *Options) error {
	c.partitions = map[int32]*partition{}
	fresh, err := e.isFresh()
	if err != nil {
		return err
	}
	if fresh {
		return e.do(func(db *pebble.DB) error {
			b := batch{db.NewBatch()}
			b.put(createdKey, binary.AppendVarint(nil, o.Now.UnixMilli()))
			if len(o.migrations) > 0 {
				b.put(formatKey, binary.AppendUvarint(nil, uint64(1+len(o.migrations))))
			}
			return errors.Join(b.Commit(pebble.Sync), b.Close())
		})
	}
	numbers := newChain()
	from, to := family(chainFamily)
	if err := errors.Join(e.scan(from, to, numbers.add), numbers.check()); err != nil {
		return err
	}
	if c.batches, err = e.migrate(o.migrations, numbers.last); err != nil {
		return err
	}
	from, to = family(metaFamily)
	if err := e.scan(from, to, c.meta); err != nil {
		return err
	}
	from, to = family(offsetsFamily)
	if err := e.scan(from, to, c.offset); err != nil {
		return err
	}
	last, err := e.lastGeneration()
	if err != nil {
		return err
	}
	// An unfinished image may have left rows with a higher generation.
	c.generation = max(last, c.metadata.generation)
	return e.clean(c.metadata.generation, c.partitions)
}

// isFresh reports whether the database has never been written to. An initialized database has a row with its creation
// time.
func (e *engine) isFresh() (bool, error) {
	var created, any bool
	err := e.do(func(db *pebble.DB) error {
		_, closer, err := db.Get(createdKey)
		if created = err == nil; created {
			return closer.Close()
		}
		if !errors.Is(err, pebble.ErrNotFound) {
			return err
		}
		it, err := db.NewIter(nil)
		if err != nil {
			return err
		}
		any = it.First()
		return it.Close()
	})
	switch {
	case err != nil:
		return false, err
	case any:
		return false, damaged("the store has rows, but its first row is missing")
	}
	return !created, nil
}

func (c *contents) meta(key, value []byte) error {
	switch string(key) {
	case string(clusterKey):
		c.cluster = string(value)
	case string(createdKey):
		r := rowReader{rest: value}
		r.int64()
		return r.end("creation time")
	}
	return nil
}

func (c *contents) offset(key, value []byte) (err error) {
	if string(key) == string(metadataKey) {
		c.metadata, err = readMetadataRow(value)
		return err
	}
	r := rowReader{rest: key[1:]}
	if r.byte() != partitionOffsets {
		return nil // written by a newer version
	}
	number := int32(r.fixed32())
	if r.bad || len(r.rest) > 0 {
		return damaged("row %q", key)
	}
	p := &partition{known: true}
	c.partitions[number] = p
	p.at, err = readPartitionOffset(value)
	return err
}

// lastGeneration returns the highest image generation that has rows.
func (e *engine) lastGeneration() (uint32, error) {
	var last uint32
	err := e.do(func(db *pebble.DB) error {
		from, to := family(imageFamily)
		it, err := db.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
		if err != nil {
			return err
		}
		if it.Last() {
			r := rowReader{rest: it.Key()[1:]}
			last = r.fixed32()
		}
		return it.Close()
	})
	if err != nil {
		return 0, err
	}
	return last, nil
}
