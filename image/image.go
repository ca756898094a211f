// Package image represents the metadata of a Kafka cluster as immutable values. An image is a broker's state after
// applying the metadata log up to some offset (org.apache.kafka.image). Any number of readers can query one consistent
// image while the next one is being built.
//
// Successive images share all unchanged data, so the cost of an update is proportional to what it modifies. Topics are
// packed into about 20 bytes per partition; see TopicsImage.
package image

import (
	"fmt"

	"github.com/kraftside/kraftside/kafka"
)

// Provenance is the log position that an image corresponds to.
type Provenance struct {
	// Offset and Epoch identify the last record in the image. For a snapshot, Offset is the end offset minus one. For
	// the empty image, it is kafka.UnknownOffset.
	Offset kafka.Offset
	Epoch  kafka.Epoch
	// AppendTime is when the controller appended that record, in Unix milliseconds, or 0 if unknown.
	AppendTime int64
}

// Polled reports whether the image was built by polling the brokers rather than from the metadata log. Offset then only
// orders the images, and AppendTime is the earliest time at which the image's changes can have happened.
func (p Provenance) Polled() bool { return kafka.IsPolled(p.Offset) }

// String formats p as "offset 42, epoch 3".
func (p Provenance) String() string { return fmt.Sprintf("offset %d, epoch %d", p.Offset, p.Epoch) }

// MetadataImage is the complete metadata of a cluster. It is immutable once published and safe for concurrent use.
type MetadataImage struct {
	provenance     Provenance
	features       *FeaturesImage
	cluster        *ClusterImage
	topics         *TopicsImage
	configs        *ConfigurationsImage
	quotas         *ClientQuotasImage
	nextProducerID int64 // -1 until the first ProducerIdsRecord
	acls           *AclsImage
	scram          *ScramImage
	tokens         *DelegationTokensImage
}

// Empty returns an image that contains no records.
func Empty() *MetadataImage {
	return &MetadataImage{
		provenance:     Provenance{Offset: kafka.UnknownOffset, Epoch: kafka.UnknownEpoch},
		features:       newFeatures(),
		cluster:        newCluster(),
		topics:         emptyTopics,
		configs:        newConfigs(),
		quotas:         newQuotas(),
		nextProducerID: -1,
		acls:           newAcls(),
		scram:          newScram(),
		tokens:         newTokens(),
	}
}

// Provenance returns the log position that the image corresponds to.
func (m *MetadataImage) Provenance() Provenance { return m.provenance }

// Features returns the finalized feature levels.
func (m *MetadataImage) Features() *FeaturesImage { return m.features }

// Cluster returns the broker and controller registrations.
func (m *MetadataImage) Cluster() *ClusterImage { return m.cluster }

// Topics returns the topics and their partitions.
func (m *MetadataImage) Topics() *TopicsImage { return m.topics }

// Configs returns the dynamic configs.
func (m *MetadataImage) Configs() *ConfigurationsImage { return m.configs }

// ClientQuotas returns the client quotas.
func (m *MetadataImage) ClientQuotas() *ClientQuotasImage { return m.quotas }

// NextProducerID returns the lowest producer ID that has not been allocated to a broker, or -1 before the first
// allocation.
func (m *MetadataImage) NextProducerID() int64 { return m.nextProducerID }

// Acls returns the access control entries.
func (m *MetadataImage) Acls() *AclsImage { return m.acls }

// Scram returns the SCRAM credentials.
func (m *MetadataImage) Scram() *ScramImage { return m.scram }

// DelegationTokens returns the delegation tokens.
func (m *MetadataImage) DelegationTokens() *DelegationTokensImage { return m.tokens }

// Equal reports whether two images have the same contents. It ignores provenance, so a snapshot and the log that it
// replaces produce equal images.
func (m *MetadataImage) Equal(n *MetadataImage) bool {
	return m.features.Equal(n.features) &&
		m.cluster.Equal(n.cluster) &&
		m.topics.Equal(n.topics) &&
		m.configs.Equal(n.configs) &&
		m.quotas.Equal(n.quotas) &&
		m.nextProducerID == n.nextProducerID &&
		m.acls.Equal(n.acls) &&
		m.scram.Equal(n.scram) &&
		m.tokens.Equal(n.tokens)
}
