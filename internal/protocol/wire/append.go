package wire

import (
	"encoding/binary"
	"math"

	"github.com/kraftside/kraftside/kafka"
)

// The Append functions append one value to b in Kafka's encoding, and return the extended slice.

// AppendInt8 appends v to b as a signed byte.
func AppendInt8(b []byte, v int8) []byte { return append(b, byte(v)) }

// AppendBool appends v to b as one byte, 1 or 0.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// AppendInt16 appends v to b in big-endian order.
func AppendInt16(b []byte, v int16) []byte { return binary.BigEndian.AppendUint16(b, uint16(v)) }

// AppendUint16 appends v to b in big-endian order.
func AppendUint16(b []byte, v uint16) []byte { return binary.BigEndian.AppendUint16(b, v) }

// AppendInt32 appends v to b in big-endian order.
func AppendInt32(b []byte, v int32) []byte { return binary.BigEndian.AppendUint32(b, uint32(v)) }

// AppendUint32 appends v to b in big-endian order.
func AppendUint32(b []byte, v uint32) []byte { return binary.BigEndian.AppendUint32(b, v) }

// AppendInt64 appends v to b in big-endian order.
func AppendInt64(b []byte, v int64) []byte { return binary.BigEndian.AppendUint64(b, uint64(v)) }

// AppendFloat64 appends v to b as a big-endian IEEE 754 double.
func AppendFloat64(b []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(b, math.Float64bits(v))
}

// AppendUUID appends the 16 bytes of u to b.
func AppendUUID(b []byte, u kafka.UUID) []byte { return append(b, u[:]...) }

// AppendUvarint appends v to b as an unsigned varint.
func AppendUvarint(b []byte, v uint32) []byte { return binary.AppendUvarint(b, uint64(v)) }

// AppendVarint appends v to b as a zigzag varint.
func AppendVarint(b []byte, v int32) []byte { return binary.AppendVarint(b, int64(v)) }

// AppendVarlong appends v to b as a zigzag varint of up to 64 bits.
func AppendVarlong(b []byte, v int64) []byte { return binary.AppendVarint(b, v) }

// AppendCompactLen appends n to b as the length of a compact string, byte string or array. A length of -1 means null.
func AppendCompactLen(b []byte, n int) []byte { return AppendUvarint(b, uint32(n+1)) }
