package topichash

import (
	"cmp"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// Java strings are UTF-16, so both their sort order and Kafka's hash of them are based on code units. Strings here are
// UTF-8, as in the log.

// compareUTF16 orders a and b by UTF-16 code unit, like java.lang.String.compareTo. This matches UTF-8 byte order
// except for characters above U+FFFF, whose surrogates sort before U+E000.
func compareUTF16(a, b string) int {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			return cmp.Compare(utf16Order(a[i]), utf16Order(b[i]))
		}
	}
	return cmp.Compare(len(a), len(b))
}

// utf16Order moves the lead bytes of U+E000 to U+FFFF (EE, EF) after the higher lead bytes (F0 to F4). It is a
// permutation of the byte values, so compareUTF16 is a total order even on invalid UTF-8.
func utf16Order(lead byte) byte {
	switch {
	case lead < 0xEE:
		return lead
	case lead < 0xF0:
		return lead + 0x10
	default:
		return lead - 2
	}
}

// putRune writes the one or two UTF-16 code units of r into b, which must have room for four bytes. It returns the
// number of bytes written.
func putRune(b []byte, r rune) int {
	if r <= 0xFFFF {
		binary.LittleEndian.PutUint16(b, uint16(r))
		return 2
	}
	high, low := utf16.EncodeRune(r)
	binary.LittleEndian.PutUint16(b, uint16(high))
	binary.LittleEndian.PutUint16(b[2:], uint16(low))
	return 4
}

// putASCII writes the UTF-16 code units of s into b, which must have room for 2*len(s) bytes. It reports whether s is
// ASCII. If s is not ASCII, the output is invalid.
func putASCII(b []byte, s string) bool {
	var all uint64
	i := 0
	for ; i+4 <= len(s); i += 4 {
		four := s[i : i+4]
		x := uint64(four[0]) | uint64(four[1])<<16 | uint64(four[2])<<32 | uint64(four[3])<<48
		binary.LittleEndian.PutUint64(b[2*i:2*i+8], x)
		all |= x
	}
	for ; i < len(s); i++ {
		b[2*i], b[2*i+1] = s[i], 0
		all |= uint64(s[i])
	}
	return all&0x0080008000800080 == 0
}

// appendKafkaRack appends a rack as Kafka encodes it for hashing: its length in UTF-16 code units, the code units, and
// the length again.
func appendKafkaRack(b []byte, rack string) []byte {
	units := uint32(0)
	for _, r := range rack {
		units += uint32(utf16.RuneLen(r))
	}
	b = binary.LittleEndian.AppendUint32(b, units)
	for _, r := range rack {
		var unit [utf8.UTFMax]byte
		b = append(b, unit[:putRune(unit[:], r)]...)
	}
	return binary.LittleEndian.AppendUint32(b, units)
}

// appendKIPRack appends a rack as KIP-1101 specifies it: its UTF-8 bytes.
func appendKIPRack(b []byte, rack string) []byte { return append(b, rack...) }
