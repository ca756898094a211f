package image

import (
	"cmp"
	"iter"
	"slices"
)

// ClientQuotasImage holds the client quotas. It is immutable once published.
type ClientQuotasImage struct {
	quotas table[ClientQuota]
}

// ClientQuota is one quota value of an entity.
type ClientQuota struct {
	Entity []QuotaEntity // sorted by type; shared, so it must not be modified
	Key    string
	Value  float64
}

// QuotaEntity is one component of a quota's entity. Type is "user", "client-id" or "ip". A nil Name denotes the default
// for that type.
type QuotaEntity struct {
	Type string
	Name *string
}

func newQuotas() *ClientQuotasImage {
	return &ClientQuotasImage{newBoxedTable(func(a, b ClientQuota) bool {
		return cmp.Or(slices.CompareFunc(a.Entity, b.Entity, compareEntities), cmp.Compare(a.Key, b.Key)) < 0
	})}
}

func compareEntities(a, b QuotaEntity) int {
	if c := cmp.Compare(a.Type, b.Type); c != 0 {
		return c
	}
	switch {
	case a.Name == nil && b.Name == nil:
		return 0
	case a.Name == nil:
		return -1
	case b.Name == nil:
		return 1
	}
	return cmp.Compare(*a.Name, *b.Name)
}

func (q *ClientQuotasImage) copy() *ClientQuotasImage { return &ClientQuotasImage{q.quotas.copy()} }

// All yields the quotas, sorted by entity and key.
func (q *ClientQuotasImage) All() iter.Seq[ClientQuota] { return q.quotas.all() }

// Get looks up a quota. entity must be sorted by type.
func (q *ClientQuotasImage) Get(entity []QuotaEntity, key string) (ClientQuota, bool) {
	return q.quotas.get(ClientQuota{Entity: entity, Key: key})
}

// Equal reports whether q and r hold the same quotas.
func (q *ClientQuotasImage) Equal(r *ClientQuotasImage) bool {
	return q.quotas.equal(r.quotas, func(a, b ClientQuota) bool {
		return a.Key == b.Key && a.Value == b.Value && slices.CompareFunc(a.Entity, b.Entity, compareEntities) == 0
	})
}
