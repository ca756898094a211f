package image

import "github.com/kraftside/kraftside/kafka"

// Builder builds a new image from a base image, which it does not modify. It is intended only for package delta, which
// implements the replay rules on top of it. A Builder is not safe for concurrent use, but several builders may share a
// base image.
//
// Each part is copied on first write, and only its modified nodes are copied. Builder is a value type so that a
// single-record delta needs no separate allocation for it. It must not be copied after first use.
type Builder struct {
	img    *MetadataImage
	topics TopicsBuilder
	owned  struct{ features, cluster, configs, quotas, acls, scram, tokens bool }
}

// NewBuilder returns a builder that starts from base.
func NewBuilder(base *MetadataImage) Builder {
	// Allocations dominate the cost of a change, and most changes affect topics, so allocate these three together.
	next := new(struct {
		img    MetadataImage
		topics TopicsImage
		root   [14]*vectorUpper // enough for 114,688 topics
	})
	next.img, next.topics.rows.root = *base, next.root[:0]
	return Builder{img: &next.img, topics: TopicsBuilder{img: &next.topics}}
}

// Topics returns the builder for topics.
func (b *Builder) Topics() *TopicsBuilder {
	if !b.topics.inUse() {
		b.topics.start(b.img.topics)
	}
	return &b.topics
}

// Features returns the feature levels, including the changes so far.
func (b *Builder) Features() *FeaturesImage { return b.img.features }

// SetFeature sets a feature level. Level 0 removes the feature.
func (b *Builder) SetFeature(name string, level int16) {
	f := own(&b.img.features, &b.owned.features, (*FeaturesImage).copy)
	if level == 0 {
		f.levels.delete(FeatureLevel{Name: name})
		return
	}
	f.levels.set(FeatureLevel{name, level})
}

// Cluster returns the node registrations, including the changes so far.
func (b *Builder) Cluster() *ClusterImage { return b.img.cluster }

// SetBroker stores a broker registration. The caller must not modify r afterwards.
func (b *Builder) SetBroker(r *Broker) {
	own(&b.img.cluster, &b.owned.cluster, (*ClusterImage).copy).brokers.set(r)
}

// RemoveBroker removes a broker registration and reports whether it existed.
func (b *Builder) RemoveBroker(id kafka.NodeID) bool {
	return own(&b.img.cluster, &b.owned.cluster, (*ClusterImage).copy).brokers.delete(&Broker{ID: id})
}

// SetController stores a controller registration. The caller must not modify r afterwards.
func (b *Builder) SetController(r *Controller) {
	own(&b.img.cluster, &b.owned.cluster, (*ClusterImage).copy).controllers.set(r)
}

// RemoveController removes a controller registration and reports whether it existed.
func (b *Builder) RemoveController(id kafka.NodeID) bool {
	return own(&b.img.cluster, &b.owned.cluster, (*ClusterImage).copy).controllers.delete(&Controller{ID: id})
}

// Configs returns the dynamic configs, including the changes so far.
func (b *Builder) Configs() *ConfigurationsImage { return b.img.configs }

// SetConfig sets a config key.
func (b *Builder) SetConfig(c Config) {
	own(&b.img.configs, &b.owned.configs, (*ConfigurationsImage).copy).entries.set(c)
}

// RemoveConfig removes a config key, if present.
func (b *Builder) RemoveConfig(r ConfigResource, key string) {
	own(&b.img.configs, &b.owned.configs, (*ConfigurationsImage).copy).entries.delete(Config{ConfigResource: r, Key: key})
}

// SetQuota sets a client quota. q.Entity must be sorted by type.
func (b *Builder) SetQuota(q ClientQuota) {
	own(&b.img.quotas, &b.owned.quotas, (*ClientQuotasImage).copy).quotas.set(q)
}

// RemoveQuota removes a client quota, if present.
func (b *Builder) RemoveQuota(entity []QuotaEntity, key string) {
	own(&b.img.quotas, &b.owned.quotas, (*ClientQuotasImage).copy).quotas.delete(ClientQuota{Entity: entity, Key: key})
}

// SetNextProducerID sets the lowest producer ID that has not been allocated to a broker.
func (b *Builder) SetNextProducerID(id int64) { b.img.nextProducerID = id }

// SetAcl stores an ACL.
func (b *Builder) SetAcl(a Acl) { own(&b.img.acls, &b.owned.acls, (*AclsImage).copy).entries.set(a) }

// RemoveAcl removes an ACL and reports whether it existed.
func (b *Builder) RemoveAcl(id kafka.UUID) bool {
	return own(&b.img.acls, &b.owned.acls, (*AclsImage).copy).entries.delete(Acl{ID: id})
}

// SetScram stores a SCRAM credential.
func (b *Builder) SetScram(c ScramCredential) {
	own(&b.img.scram, &b.owned.scram, (*ScramImage).copy).credentials.set(c)
}

// RemoveScram removes a SCRAM credential, if present.
func (b *Builder) RemoveScram(user string, mechanism int8) {
	own(&b.img.scram, &b.owned.scram, (*ScramImage).copy).credentials.delete(ScramCredential{User: user, Mechanism: mechanism})
}

// SetToken stores a delegation token.
func (b *Builder) SetToken(t DelegationToken) {
	own(&b.img.tokens, &b.owned.tokens, (*DelegationTokensImage).copy).tokens.set(t)
}

// RemoveToken removes a delegation token, if present.
func (b *Builder) RemoveToken(id string) {
	own(&b.img.tokens, &b.owned.tokens, (*DelegationTokensImage).copy).tokens.delete(DelegationToken{ID: id})
}

// Build returns the new image. The builder must not be used afterwards.
func (b *Builder) Build(p Provenance) *MetadataImage {
	img := b.img
	img.provenance = p
	if b.topics.inUse() {
		img.topics = b.topics.Build()
	}
	return img
}

// own returns a writable version of one section of the image, such as the ACLs. It copies the section on first use, and
// *owned records whether that has happened.
func own[T any](part *T, owned *bool, copy func(T) T) T {
	if !*owned {
		*part, *owned = copy(*part), true
	}
	return *part
}
