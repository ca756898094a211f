package record

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// Control is the value of a control record: either a record that the Raft layer writes, or the marker that ends a
// transaction in any log.
type Control interface {
	// ControlType returns the type stored in the record key. For an EndTxnMarker it always returns 0 (abort), although
	// a commit marker's key has type 1.
	ControlType() int16
	// Decode, Append, AppendJSON and Reset behave like the methods of Message.
	Decode(r *wire.Reader, version int16)
	Append(b []byte, version int16) ([]byte, error)
	AppendJSON(b []byte, version int16) []byte
	Reset()
}

// DecodeControl decodes the value of a control record and returns it with its version. controlType comes from the
// record key (Kafka's ControlRecordType).
//
// Every value starts with an int16 version. In Raft records, the version is the message's first field. In an
// EndTxnMarker, as in coordinator record values, it is a prefix to the message.
func DecodeControl(controlType int16, value []byte) (Control, int16, error) {
	r := wire.NewReader(value)
	version := r.Int16()
	if err := r.Err(); err != nil {
		return nil, -1, fmt.Errorf("decode control record of type %d: %w", controlType, err)
	}
	msg, highest := newControl(controlType)
	switch {
	case msg == nil:
		return nil, version, fmt.Errorf("decode control record of type %d: %w", controlType, ErrUnknownType)
	case version < 0 || version > highest:
		return nil, version, fmt.Errorf("decode control record of type %d version %d: %w",
			controlType, version, ErrUnknownVersion)
	}
	if _, marker := msg.(*EndTxnMarker); !marker {
		r.Reset(value)
	}
	msg.Decode(&r, version)
	r.End()
	if err := r.Err(); err != nil {
		return nil, version, fmt.Errorf("decode control record of type %d version %d: %w", controlType, version, err)
	}
	return msg, version, nil
}
