package dump

import (
	"errors"
	"fmt"

	groups "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/cli/logfile"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	shares "github.com/kraftside/kraftside/internal/protocol/sharerecord"
	transactions "github.com/kraftside/kraftside/internal/protocol/transactionrecord"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
	metadata "github.com/kraftside/kraftside/metadatalog/record"
)

// entry is a decoded record, ready to print. Its slices are valid until the next record is decoded.
type entry struct {
	batch     *recordbatch.Header
	offset    kafka.Offset
	timestamp int64
	control   bool
	// name is Kafka's name for the record type, or "" if unknown, and number is the type's ID. version is the value's
	// version, or -1 if there is no value.
	name    string
	number  int16
	version int16
	// key and data are JSON. A log without keys has a nil key; a tombstone has
	// nil data.
	key, data []byte
	// err is set if the record could not be fully decoded. In that case, raw is the value and rawKey is the key, unless
	// the key was decoded. withheld is true if the raw bytes must not be shown.
	err         error
	rawKey, raw []byte
	withheld    bool
}

// decoder decodes the records of one log. Only the log field must be set. Secrets are hidden by default.
type decoder struct {
	log     logfile.Log
	secrets wire.Secrets

	metadata     metadata.Decoder
	groups       groups.Decoder
	transactions transactions.Decoder
	shares       shares.Decoder
	subscription groups.ConsumerProtocolSubscription
	assignment   groups.ConsumerProtocolAssignment
	keyText      []byte
	dataText     []byte
}

// decode decodes record r of batch b into e.
func (d *decoder) decode(b *recordbatch.Header, r *recordbatch.Record, e *entry) {
	*e = entry{batch: b, offset: r.Offset, timestamp: r.Timestamp, control: b.IsControl(), version: -1}
	switch {
	case e.control:
		d.decodeControl(r, e)
	case d.log == logfile.Metadata:
		d.decodeMetadata(r, e)
	case d.log == logfile.Offsets:
		decodeKeyed(d, d.groups.Key, d.groups.Value, r, e)
	case d.log == logfile.Transactions:
		decodeKeyed(d, d.transactions.Key, d.transactions.Value, r, e)
	case d.log == logfile.Shares:
		decodeKeyed(d, d.shares.Key, d.shares.Value, r, e)
	}
}

// controlNames maps control record types to their names in Kafka's ControlRecordType.
var controlNames = map[recordbatch.ControlType]string{
	recordbatch.AbortMarker:    "ABORT",
	recordbatch.CommitMarker:   "COMMIT",
	recordbatch.LeaderChange:   "LEADER_CHANGE",
	recordbatch.SnapshotHeader: "SNAPSHOT_HEADER",
	recordbatch.SnapshotFooter: "SNAPSHOT_FOOTER",
	recordbatch.KRaftVersion:   "KRAFT_VERSION",
	recordbatch.KRaftVoters:    "KRAFT_VOTERS",
}

func (d *decoder) decodeControl(r *recordbatch.Record, e *entry) {
	kind, err := recordbatch.ParseControlKey(r.Key)
	if err != nil {
		e.fail(err, r)
		return
	}
	e.number, e.name = int16(kind), controlNames[kind]
	c, version, err := metadata.DecodeControl(int16(kind), r.Value)
	if err != nil {
		e.fail(err, r)
		return
	}
	e.version = version
	d.dataText = c.AppendJSON(d.dataText[:0], version)
	e.data = d.dataText
}

func (d *decoder) decodeMetadata(r *recordbatch.Record, e *entry) {
	m, version, err := d.metadata.Decode(r.Value)
	if err != nil {
		e.fail(err, r)
		e.rawKey = nil // the log has no keys
		var at *metadata.DecodeError
		if errors.As(err, &at) && at.Type.Known() {
			e.name = at.Type.String()
		}
		e.withheld = d.secrets == wire.HideSecrets && mayHoldSecrets(at)
		return
	}
	e.name, e.number, e.version = m.Type().String(), int16(m.Type()), version
	if d.secrets == wire.ShowSecrets {
		d.dataText = m.AppendJSON(d.dataText[:0], version, wire.ShowSecrets)
	} else {
		d.dataText = metadata.AppendJSONRedacted(d.dataText[:0], m, version)
	}
	e.data = d.dataText
}

// mayHoldSecrets reports whether an undecodable metadata record may contain a secret. That is the case if its type
// could not be read (at is nil), is unknown, or carries credentials or configs.
func mayHoldSecrets(at *metadata.DecodeError) bool {
	if at == nil || !at.Type.Known() {
		return true
	}
	switch at.Type {
	case metadata.TypeUserScramCredentialRecord, metadata.TypeConfigRecord, metadata.TypeDelegationTokenRecord:
		return true
	}
	return false
}

// recordType is the type constraint for the record type enums of the coordinator logs.
type recordType interface {
	~int16
	String() string
}

// decodeKeyed decodes a record from a coordinator log. It is generic because the three coordinators' packages have the
// same API with distinct types.
func decodeKeyed[T recordType, K interface {
	Type() T
	AppendJSON([]byte) []byte
}, V interface {
	AppendJSON([]byte, int16) []byte
}](d *decoder, decodeKey func([]byte) (K, error), decodeValue func(T, []byte) (V, int16, error), r *recordbatch.Record,
	e *entry) {
	key, err := decodeKey(r.Key)
	if err != nil {
		e.fail(err, r)
		return
	}
	e.name, e.number = key.Type().String(), int16(key.Type())
	d.keyText = key.AppendJSON(d.keyText[:0])
	e.key = d.keyText
	if r.Value == nil {
		return
	}
	value, version, err := decodeValue(key.Type(), r.Value)
	if err != nil {
		if t, ok := any(key.Type()).(groups.Type); ok && groups.IsEarlyAccess(t, r.Value) {
			err = fmt.Errorf("%w: Kafka 3.7 wrote it in the early access release of KIP-848", groups.ErrUnknownVersion)
		}
		e.fail(err, r)
		e.rawKey = nil
		return
	}
	e.version = version
	if classic, ok := any(value).(*groups.GroupMetadataValue); ok {
		d.dataText = d.appendClassic(d.dataText[:0], classic, version)
	} else {
		d.dataText = value.AppendJSON(d.dataText[:0], version)
	}
	e.data = d.dataText
}

// fail records err in e as the reason that r cannot be decoded.
func (e *entry) fail(err error, r *recordbatch.Record) {
	e.err, e.rawKey, e.raw = err, r.Key, r.Value
}

// unknown reports whether decoding failed because the record comes from a newer Kafka version, rather than because it
// is corrupt.
func (e *entry) unknown() bool {
	for _, known := range []error{
		metadata.ErrUnknownType, metadata.ErrUnknownVersion, groups.ErrUnknownType, groups.ErrUnknownVersion,
		transactions.ErrUnknownType, transactions.ErrUnknownVersion, shares.ErrUnknownType, shares.ErrUnknownVersion,
	} {
		if errors.Is(e.err, known) {
			return true
		}
	}
	return false
}
