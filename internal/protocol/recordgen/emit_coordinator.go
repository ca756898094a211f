package main

// coordinatorTemplate generates the decoder for a coordinator's log. All three logs share it, but each numbers its
// record types independently.
var coordinatorTemplate = parse("coordinator", `
// ErrUnknownType means that the record type does not exist in Kafka 4.0 to 4.4.
var ErrUnknownType = errors.New("record type is not known")

// ErrUnknownVersion means that the record version does not exist in Kafka 4.0 to 4.4.
var ErrUnknownVersion = errors.New("record version is not known")

// unknownVersion returns the error that Append reports for an unknown version.
func unknownVersion(name string, version int16) error {
	return fmt.Errorf("append %s version %d: %w", name, version, ErrUnknownVersion)
}

// DecodeError identifies a record that could not be decoded. It never includes
// the record's bytes.
type DecodeError struct {
	Type    Type
	Version int16 // the value's version, or -1 if the key failed to decode
	Err     error
}

func (e *DecodeError) Error() string {
	if e.Version < 0 {
		return fmt.Sprintf("decode key of %s: %v", e.Type.RecordName(), e.Err)
	}
	return fmt.Sprintf("decode %s version %d: %v", e.Type.RecordName(), e.Version, e.Err)
}

// Unwrap returns the cause: ErrUnknownType, ErrUnknownVersion,
// wire.ErrTruncated or wire.ErrMalformed.
func (e *DecodeError) Unwrap() error { return e.Err }

// Key is the key of a record of {{.Log}}.
type Key interface {
	Type() Type
	// Owner returns {{.Owner}}.
	Owner() string
	// Decode reads the key that follows the type. Check Reader.Err for errors.
	Decode(r *wire.Reader)
	// Append appends the key without its type.
	Append(b []byte) ([]byte, error)
	// AppendJSON appends the key as Kafka's dump tool prints it.
	AppendJSON(b []byte) []byte
}

// Value is the value of a record of {{.Log}}.
//
// A field that a version lacks has its default after decoding, and is
// omitted when that version is written or printed.
type Value interface {
	Type() Type
	// Decode reads the value that follows the version, reusing the struct's
	// memory. Check Reader.Err for errors.
	Decode(r *wire.Reader, version int16)
	// Append appends the value without its version. It fails if the version
	// is unknown or a string is longer than wire.MaxString bytes.
	Append(b []byte, version int16) ([]byte, error)
	// AppendJSON appends the value as Kafka's dump tool prints it.
	AppendJSON(b []byte, version int16) []byte
	// Reset sets every field to its default, which is not always zero.
	Reset()
}

// AppendKey appends the encoding of a record's key.
func AppendKey(b []byte, key Key) ([]byte, error) {
	return key.Append(wire.AppendInt16(b, int16(key.Type())))
}

// AppendValue appends the encoding of a record's value.
func AppendValue(b []byte, value Value, version int16) ([]byte, error) {
	return value.Append(wire.AppendInt16(b, version), version)
}

// Decoder decodes the records of {{.Log}}. It reuses one key struct
// and one value struct per type, so a result is valid only until the next
// record of that type is decoded. Callers must deep-copy it to retain it.
// Strings are allocated only if they differ from the previous record's, and
// may be retained. The zero value is ready for use.
//
// A Decoder is not safe for concurrent use.
type Decoder struct {
	r      wire.Reader
	keys   keys
	values values
}

// Key decodes the key of a record. Any error is a *DecodeError, unless
// the key is too short to have a type.
func (d *Decoder) Key(b []byte) (Key, error) {
	d.r.Reset(b)
	t := Type(d.r.Int16())
	if err := d.r.Err(); err != nil {
		return nil, fmt.Errorf("decode type of a key: %w", err)
	}
	key := d.keys.of(t)
	if key == nil {
		return nil, &DecodeError{Type: t, Version: -1, Err: ErrUnknownType}
	}
	key.Decode(&d.r)
	d.r.End()
	if err := d.r.Err(); err != nil {
		return nil, &DecodeError{Type: t, Version: -1, Err: err}
	}
	return key, nil
}

// Value decodes the value of a record whose key has type t, and returns its
// version. Any error is a *DecodeError, unless the value is too short
// to have a version. Do not call Value for a tombstone (a null value).
func (d *Decoder) Value(t Type, b []byte) (Value, int16, error) {
	d.r.Reset(b)
	version := d.r.Int16()
	if err := d.r.Err(); err != nil {
		return nil, -1, fmt.Errorf("decode version of a value of %s: %w", t.RecordName(), err)
	}
	value := d.values.of(t)
	if value == nil {
		return nil, version, &DecodeError{Type: t, Version: version, Err: ErrUnknownType}
	}
	value.Decode(&d.r, version)
	d.r.End()
	if err := d.r.Err(); err != nil {
		return nil, version, &DecodeError{Type: t, Version: version, Err: err}
	}
	return value, version, nil
}

// keys holds one reusable struct per record type.
type keys struct {
{{- range .Records}}
	{{private .Name}} {{.Name}}Key
{{- end}}
}

// of returns the struct for type t, or nil if t is unknown.
func (k *keys) of(t Type) Key {
	switch t {
{{- range .Records}}
	case Type{{.Name}}:
		return &k.{{private .Name}}
{{- end}}
	}
	return nil
}

// values holds one reusable struct per record type.
type values struct {
{{- range .Records}}
	{{private .Name}} {{.Name}}Value
{{- end}}
}

// of returns the struct for type t, or nil if t is unknown.
func (v *values) of(t Type) Value {
	switch t {
{{- range .Records}}
	case Type{{.Name}}:
		return &v.{{private .Name}}
{{- end}}
	}
	return nil
}
`)
