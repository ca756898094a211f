package recordbatch

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// ControlType is the type of a control record (Kafka's ControlRecordType). Callers must skip types that are not listed
// here.
type ControlType int16

// These are the control record types in Kafka 4.0 to 4.4.
const (
	AbortMarker    ControlType = 0
	CommitMarker   ControlType = 1
	LeaderChange   ControlType = 2
	SnapshotHeader ControlType = 3
	SnapshotFooter ControlType = 4
	KRaftVersion   ControlType = 5
	KRaftVoters    ControlType = 6
)

// ParseControlKey parses the key of a control record: an int16 version and an int16 type. Like Kafka, it ignores any
// fields that later versions append.
func ParseControlKey(key []byte) (ControlType, error) {
	r := wire.NewReader(key)
	version, kind := r.Int16(), r.Int16()
	if err := r.Err(); err != nil {
		return 0, fmt.Errorf("%w: control record key: %w", ErrCorrupt, err)
	}
	if version < 0 {
		return 0, fmt.Errorf("%w: control record key version %d", ErrCorrupt, version)
	}
	return ControlType(kind), nil
}
