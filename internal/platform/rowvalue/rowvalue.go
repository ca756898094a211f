// Package rowvalue encodes structs for the store as CBOR (RFC 8949) maps, keyed by the names in the field tags.
// Decoding treats its input as untrusted.
package rowvalue

import (
	"reflect"

	"github.com/fxamacker/cbor/v2"
)

// These are the CBOR encoding and decoding modes for rows. Strings are encoded as byte strings, because Kafka's strings
// need not be valid UTF-8. Fields added by a newer kraftside version are ignored.
var (
	encoding, _ = cbor.EncOptions{String: cbor.StringToByteString}.EncMode()
	decoding, _ = cbor.DecOptions{
		ByteStringToString: cbor.ByteStringToStringAllowed,
		DupMapKey:          cbor.DupMapKeyEnforcedAPF,
		IndefLength:        cbor.IndefLengthForbidden,
		TagsMd:             cbor.TagsForbidden,
		MaxArrayElements:   1 << 24,
	}.DecMode()
)

// Encode returns the CBOR encoding of v as a row value. v's type must contain only plain data.
func Encode(v any) []byte {
	b, _ := encoding.Marshal(v) // cannot fail for plain data
	return b
}

// Decode decodes a row into the value that v points to. It returns an error if the row is not valid CBOR, a value has
// the wrong type, or a field is duplicated.
func Decode(row []byte, v any) error { return decoding.Unmarshal(row, v) }

// DecodeList decodes a CBOR array into the struct that v points to. The struct's first field must be blank and have the
// tag `cbor:",toarray"`. The CBOR library requires exactly one element per field, but DecodeList also accepts extra
// trailing elements from a newer version and fewer elements from an older one. The type must not implement
// UnmarshalCBOR, which would call this function recursively forever.
func DecodeList(row []byte, v any) error {
	if decoding.Unmarshal(row, v) == nil {
		return nil // the common case, and several times faster
	}
	var list []cbor.RawMessage
	if err := decoding.Unmarshal(row, &list); err != nil {
		return err
	}
	fields := reflect.ValueOf(v).Elem()
	for i := range min(len(list), fields.NumField()-1) {
		if err := decoding.Unmarshal(list[i], fields.Field(i+1).Addr().Interface()); err != nil {
			return err
		}
	}
	return nil
}
