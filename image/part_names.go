package image

import (
	"encoding/binary"

	"github.com/kraftside/kraftside/kafka"
)

// Config returns the config that k identifies, without its value. It returns false if k is not a config key.
func (k PartKey) Config() (Config, bool) {
	f, ok := k.fields(configPart, 3)
	if !ok || len(f) != 3 || len(f[0]) != 1 {
		return Config{}, false
	}
	return Config{Type: int8(f[0][0]), Name: f[1], Key: f[2]}, true
}

// Feature returns the name of the feature that k identifies.
func (k PartKey) Feature() (string, bool) {
	f, ok := k.fields(featurePart, 1)
	if !ok || len(f) != 1 {
		return "", false
	}
	return f[0], true
}

// Quota returns the client quota that k identifies, without its value.
func (k PartKey) Quota() (q ClientQuota, ok bool) {
	f, ok := k.fields(quotaPart, 1)
	if !ok || len(f)%2 == 0 {
		return q, false
	}
	q.Key = f[0]
	for i := 1; i < len(f); i += 2 {
		e := QuotaEntity{Type: f[i]}
		if name := f[i+1]; name != "" {
			name = name[1:] // strip the "=" that distinguishes a name from the default
			e.Name = &name
		}
		q.Entity = append(q.Entity, e)
	}
	return q, true
}

// Acl returns the ID of the access control entry that k identifies.
func (k PartKey) Acl() (id kafka.UUID, ok bool) {
	f, ok := k.fields(aclPart, 1)
	if !ok || len(f) != 1 || len(f[0]) != len(id) {
		return id, false
	}
	copy(id[:], f[0])
	return id, true
}

// Scram returns the mechanism and user of the credential that k identifies.
func (k PartKey) Scram() (mechanism int8, user string, ok bool) {
	f, ok := k.fields(scramPart, 2)
	if !ok || len(f) != 2 || len(f[0]) != 1 {
		return 0, "", false
	}
	return int8(f[0][0]), f[1], true
}

// fields splits k into its fields. It returns false if k is of another kind, is malformed, or has fewer than minFields
// fields.
func (k PartKey) fields(kind byte, minFields int) (list []string, ok bool) {
	if k == "" || k[0] != kind {
		return nil, false
	}
	for rest := []byte(k[1:]); len(rest) > 0; {
		n, size := binary.Uvarint(rest)
		if size <= 0 || n > uint64(len(rest)-size) {
			return nil, false
		}
		list, rest = append(list, string(rest[size:size+int(n)])), rest[size+int(n):]
	}
	return list, len(list) >= minFields
}
