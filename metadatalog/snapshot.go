package metadatalog

import (
	"errors"
	"fmt"
	"io"

	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// ErrIncompleteSnapshot means that a snapshot lacks its header or footer. Either the writer did not finish it, or the
// file is not a snapshot.
var ErrIncompleteSnapshot = errors.New("incomplete snapshot")

// SnapshotReader reads a snapshot file. Kafka's RecordsSnapshotWriter places the data batches between a header and a
// footer, both of which are control records. Record offsets start at 0 in each snapshot and are unrelated to log
// offsets.
type SnapshotReader struct {
	id        SnapshotID
	reader    *recordbatch.Reader
	decoder   recordbatch.Decoder
	timestamp int64
	voters    VoterSet
	header    bool
	footer    bool
}

// NewSnapshotReader reads the header of the snapshot in src. The reader reads ahead on a separate goroutine until Close
// is called.
func NewSnapshotReader(id SnapshotID, src io.Reader) (*SnapshotReader, error) {
	s := &SnapshotReader{id: id, reader: recordbatch.ReadAhead(src, 0), voters: NoVoters()}
	b, err := s.reader.Next()
	if err == io.EOF {
		err = fmt.Errorf("%w: it is empty", ErrIncompleteSnapshot)
	}
	if err == nil && !b.IsControl() {
		err = fmt.Errorf("%w: it does not begin with a header", ErrIncompleteSnapshot)
	}
	if err == nil {
		err = s.control(&b)
	}
	if err != nil {
		s.Close()
		return nil, fmt.Errorf("read snapshot %s: %w", id, err)
	}
	return s, nil
}

// ID returns the snapshot's ID.
func (s *SnapshotReader) ID() SnapshotID { return s.id }

// LastContainedLogTimestamp returns the append time of the last log record that the snapshot covers, in Unix
// milliseconds.
func (s *SnapshotReader) LastContainedLogTimestamp() int64 { return s.timestamp }

// Voters returns the voter set stored in the snapshot, which is empty for a static quorum.
func (s *SnapshotReader) Voters() VoterSet { return s.voters }

// Next returns the next data batch, which is valid until the following call. It returns io.EOF only if the file ends
// with a footer.
func (s *SnapshotReader) Next() (recordbatch.Batch, error) {
	for {
		b, err := s.reader.Next()
		switch {
		case err == io.EOF && !s.footer:
			err = fmt.Errorf("%w: no footer after %d bytes", ErrIncompleteSnapshot, s.reader.Position())
		case err == io.EOF:
			return b, io.EOF
		case err == nil && s.footer:
			err = fmt.Errorf("%w: a batch follows the footer", ErrIncompleteSnapshot)
		case err == nil && b.IsControl():
			err = s.control(&b)
		case err == nil:
			return b, nil
		}
		if err != nil {
			return recordbatch.Batch{}, fmt.Errorf("read snapshot %s: %w", s.id, err)
		}
	}
}

// control processes a control batch, such as the header or footer. The header batch may also contain the voters and the
// kraft.version.
func (s *SnapshotReader) control(b *recordbatch.Batch) error {
	if err := s.decoder.Start(b); err != nil {
		return err
	}
	var r recordbatch.Record
	for s.decoder.Next(&r) {
		kind, err := recordbatch.ParseControlKey(r.Key)
		if err != nil {
			return err
		}
		if (kind == recordbatch.SnapshotHeader) == s.header {
			return fmt.Errorf("%w: expected a single header, found a control record of type %d",
				ErrIncompleteSnapshot, kind)
		}
		switch kind {
		case recordbatch.SnapshotHeader:
			err = s.readHeader(r.Value)
		case recordbatch.SnapshotFooter:
			s.footer = true
		default:
			err = s.voters.take(kind, r.Value, b.LeaderEpoch)
		}
		if err != nil {
			return err
		}
	}
	return s.decoder.Err()
}

func (s *SnapshotReader) readHeader(value []byte) error {
	msg, _, err := record.DecodeControl(int16(recordbatch.SnapshotHeader), value)
	if err != nil {
		return err
	}
	s.timestamp = msg.(*record.SnapshotHeaderRecord).LastContainedLogTimestamp
	s.header = true
	return nil
}

// Close stops the read-ahead. The caller may then close the underlying reader.
func (s *SnapshotReader) Close() { s.reader.Close() }

// verifySnapshot reads all of src and returns an error if it is not a complete, valid snapshot.
func verifySnapshot(id SnapshotID, src io.Reader) error {
	s, err := NewSnapshotReader(id, src)
	if err != nil {
		return err
	}
	defer s.Close()
	for {
		if _, err := s.Next(); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}
