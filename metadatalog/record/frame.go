// Package record defines the records of Kafka's metadata log (__cluster_metadata) as Go structs, and encodes and
// decodes every record version used by Kafka 4.0 to 4.4.
//
// The structs are generated from the field tables in internal/protocol/recordgen. Each record type has one struct with the union
// of the fields of all versions. A field that a version lacks decodes to its default, and is omitted when that version
// is written or printed. Unknown tagged fields are preserved and written back. For nullable arrays and bytes, nil means
// null; for non-nullable ones, nil means empty.
//
// The zero value of a struct is not its default. For example, PartitionChangeRecord.Leader defaults to -2. Call Reset
// to set the defaults.
package record

import (
	"errors"
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// frameVersion is the version of the frame around every metadata record
// (Kafka's AbstractApiMessageSerde).
const frameVersion = 1

// ErrUnknownType means that the record type does not exist in Kafka 4.0 to 4.4.
var ErrUnknownType = errors.New("record type is not known")

// ErrUnknownVersion means that the record version or frame version does not exist in Kafka 4.0 to 4.4.
var ErrUnknownVersion = errors.New("record version is not known")

// unknownVersion returns the error that Append reports for an unknown version.
func unknownVersion(name string, version int16) error {
	return fmt.Errorf("append %s version %d: %w", name, version, ErrUnknownVersion)
}

// DecodeError identifies a record that could not be decoded. It never includes the record's bytes, which may contain
// secrets.
type DecodeError struct {
	Type    Type
	Version int16
	Err     error
}

func (e *DecodeError) Error() string {
	return fmt.Sprintf("decode %s version %d: %v", e.Type.RecordName(), e.Version, e.Err)
}

// Unwrap returns the cause: ErrUnknownType, ErrUnknownVersion,
// wire.ErrTruncated or wire.ErrMalformed.
func (e *DecodeError) Unwrap() error { return e.Err }

// Message is a record of the metadata log.
type Message interface {
	Type() Type
	// Decode reads a record body of the given version, reusing the struct's memory. Errors are reported by Reader.Err.
	Decode(r *wire.Reader, version int16)
	// Append appends the encoded record body to b. It fails if the version is unknown or a string is longer than
	// wire.MaxString bytes.
	Append(b []byte, version int16) ([]byte, error)
	// AppendJSON appends the record body in the format of Kafka's dump tool. Hiding secrets redacts only the keys of a
	// UserScramCredentialRecord. Whether a ConfigRecord value is secret depends on its name, so the caller must redact
	// that value beforehand.
	AppendJSON(b []byte, version int16, secrets wire.Secrets) []byte
	// Reset sets every field to its default.
	Reset()
}

// AppendFrame appends a record in its log encoding: frame version, type, version and body.
func AppendFrame(b []byte, msg Message, version int16) ([]byte, error) {
	b = wire.AppendUvarint(b, frameVersion)
	b = wire.AppendUvarint(b, uint32(msg.Type()))
	b = wire.AppendUvarint(b, uint32(version))
	return msg.Append(b, version)
}

// Decoder decodes metadata log records. It reuses one struct per record type, so a returned message is valid only until
// the next record of that type is decoded, and callers must deep-copy a message to retain it. Strings are allocated
// only if they differ from the previous record's, and may be retained. The zero value is ready to use.
//
// After Hold, messages instead remain valid until Release. The number of structs is then bounded by the number of
// records decoded between two calls to Release.
//
// A Decoder is not safe for concurrent use.
type Decoder struct {
	r        wire.Reader
	messages [len(types)]pool
	hold     bool
}

// pool holds the reusable structs for one record type.
type pool struct {
	all  []Message
	used int // number handed out since the last Release
}

// Decode decodes a framed record and returns it with its version. The error is a *DecodeError unless the frame header
// itself is invalid.
func (d *Decoder) Decode(frame []byte) (Message, int16, error) {
	t, version, err := d.header(frame)
	if err != nil {
		return nil, -1, fmt.Errorf("decode record frame: %w", err)
	}
	msg := d.message(t)
	if msg == nil {
		return nil, version, &DecodeError{Type: t, Version: version, Err: ErrUnknownType}
	}
	msg.Decode(&d.r, version)
	d.r.End()
	if err := d.r.Err(); err != nil {
		return nil, version, &DecodeError{Type: t, Version: version, Err: err}
	}
	return msg, version, nil
}

// message returns a struct to decode a record of type t into, or nil if the type is unknown.
func (d *Decoder) message(t Type) Message {
	if !t.Known() {
		return nil
	}
	p := &d.messages[t]
	i := p.used
	if d.hold {
		p.used++
	}
	if i == len(p.all) {
		p.all = append(p.all, newMessage(t))
	}
	return p.all[i]
}

// Hold keeps subsequently decoded records valid until Release is called.
func (d *Decoder) Hold() { d.hold = true }

// Release invalidates all records decoded so far, allowing their structs to be reused.
func (d *Decoder) Release() {
	for i := range d.messages {
		d.messages[i].used = 0
	}
}

// BorrowStrings makes the strings in subsequently decoded records alias the input frame. The caller must clone any
// string that it retains.
func (d *Decoder) BorrowStrings() { d.r.BorrowStrings() }

// UnknownTags returns how many unknown tagged fields have been decoded. A field is unknown if it does not exist in
// Kafka 4.0 to 4.4.
func (d *Decoder) UnknownTags() int { return d.r.UnknownTagsSeen() }

// header reads the frame header, leaving the reader at the start of the body.
func (d *Decoder) header(frame []byte) (Type, int16, error) {
	d.r.Reset(frame)
	fv, t, version := d.r.Uvarint(), d.r.Uvarint(), d.r.Uvarint()
	switch {
	case d.r.Err() != nil:
		return 0, 0, d.r.Err()
	case fv != frameVersion:
		return 0, 0, fmt.Errorf("frame version %d: %w", fv, ErrUnknownVersion)
	case t > maxInt16:
		return 0, 0, fmt.Errorf("%w: record type %d", wire.ErrMalformed, t)
	case version > maxInt16:
		return 0, 0, fmt.Errorf("%w: record version %d", wire.ErrMalformed, version)
	}
	return Type(t), int16(version), nil
}

// maxInt16 is the upper bound on record types and versions, which are int16 values in Kafka.
const maxInt16 = 1<<15 - 1

// New returns a record of the named type, such as "TopicRecord", with every field set to its default. It returns nil if
// the type is unknown.
func New(name string) Message {
	for t := range types {
		if types[t].name == name {
			msg := newMessage(Type(t))
			msg.Reset()
			return msg
		}
	}
	return nil
}
