package image

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// AclsImage holds the access control entries. It is immutable once published.
type AclsImage struct {
	entries table[Acl]
}

// Acl is an access control entry. The int8 fields hold the codes of Kafka's ResourceType, PatternType, AclOperation and
// AclPermissionType.
type Acl struct {
	ID             kafka.UUID `cbor:"ID"`
	ResourceType   int8       `cbor:"ResourceType"`
	ResourceName   string     `cbor:"ResourceName"`
	PatternType    int8       `cbor:"PatternType"`
	Principal      string     `cbor:"Principal"`
	Host           string     `cbor:"Host"`
	Operation      int8       `cbor:"Operation"`
	PermissionType int8       `cbor:"PermissionType"`
}

func newAcls() *AclsImage {
	return &AclsImage{newTable(func(a, b Acl) bool { return bytes.Compare(a.ID[:], b.ID[:]) < 0 })}
}

func (a *AclsImage) copy() *AclsImage { return &AclsImage{a.entries.copy()} }

// All yields the entries, sorted by ID.
func (a *AclsImage) All() iter.Seq[Acl] { return a.entries.all() }

// ByID looks up an entry by ID.
func (a *AclsImage) ByID(id kafka.UUID) (Acl, bool) { return a.entries.get(Acl{ID: id}) }

// Equal reports whether a and b hold the same entries.
func (a *AclsImage) Equal(b *AclsImage) bool {
	return a.entries.equal(b.entries, func(x, y Acl) bool { return x == y })
}

// ScramImage holds the users' SCRAM credentials. It is immutable once published. The keys are secrets and must never
// appear in output.
type ScramImage struct {
	credentials table[ScramCredential]
}

// ScramCredential is a user's credential for one mechanism (1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512). The byte slices
// are shared and must not be modified.
type ScramCredential struct {
	User                       string
	Mechanism                  int8
	Salt, StoredKey, ServerKey []byte
	Iterations                 int32
}

func newScram() *ScramImage {
	return &ScramImage{newBoxedTable(func(a, b ScramCredential) bool {
		return cmp.Or(cmp.Compare(a.Mechanism, b.Mechanism), cmp.Compare(a.User, b.User)) < 0
	})}
}

func (s *ScramImage) copy() *ScramImage { return &ScramImage{s.credentials.copy()} }

// All yields the credentials, sorted by mechanism and user.
func (s *ScramImage) All() iter.Seq[ScramCredential] { return s.credentials.all() }

// Get looks up a user's credential for a mechanism.
func (s *ScramImage) Get(mechanism int8, user string) (ScramCredential, bool) {
	return s.credentials.get(ScramCredential{Mechanism: mechanism, User: user})
}

// Equal reports whether s and t hold the same credentials.
func (s *ScramImage) Equal(t *ScramImage) bool {
	return s.credentials.equal(t.credentials, func(a, b ScramCredential) bool {
		return a.User == b.User && a.Mechanism == b.Mechanism && a.Iterations == b.Iterations &&
			bytes.Equal(a.Salt, b.Salt) && bytes.Equal(a.StoredKey, b.StoredKey) &&
			bytes.Equal(a.ServerKey, b.ServerKey)
	})
}

// DelegationTokensImage holds the delegation tokens. It is immutable once published.
type DelegationTokensImage struct {
	tokens table[DelegationToken]
}

// DelegationToken describes a delegation token. Times are in Unix milliseconds. The log does not contain the token's
// HMAC.
type DelegationToken struct {
	ID               string
	Owner, Requester string
	Renewers         []string
	IssuedAt         int64
	MaxAt            int64
	ExpiresAt        int64
}

func newTokens() *DelegationTokensImage {
	return &DelegationTokensImage{newBoxedTable(func(a, b DelegationToken) bool { return a.ID < b.ID })}
}

func (d *DelegationTokensImage) copy() *DelegationTokensImage {
	return &DelegationTokensImage{d.tokens.copy()}
}

// All yields the tokens, sorted by ID.
func (d *DelegationTokensImage) All() iter.Seq[DelegationToken] { return d.tokens.all() }

// Equal reports whether d and e hold the same tokens.
func (d *DelegationTokensImage) Equal(e *DelegationTokensImage) bool {
	return d.tokens.equal(e.tokens, func(a, b DelegationToken) bool {
		return a.ID == b.ID && a.Owner == b.Owner && a.Requester == b.Requester &&
			slices.Equal(a.Renewers, b.Renewers) &&
			a.IssuedAt == b.IssuedAt && a.MaxAt == b.MaxAt && a.ExpiresAt == b.ExpiresAt
	})
}
