package api

// TopicProducers is what Kafka records about the producers of a topic. A log has no client ID, principal, address or acks setting.
type TopicProducers struct {
	// ACLs is "some" if ACLs apply to the topic, "none" if none does, and "unknown" if the metadata is polled.
	ACLs string `json:"acls"`
	// Principals lists the principals that an ACL allows to write from at least one host, sorted. Super users need no ACL.
	Principals []string `json:"principals"`
	// DeniedPrincipals lists the principals that an ACL denies it from all hosts, if another ACL allows it to all users.
	DeniedPrincipals []string `json:"deniedPrincipals,omitempty"`
	// Sample describes the newest record batches. It is absent if the instance cannot read batch headers at all.
	Sample *BatchSample `json:"sample,omitempty"`
	// TransactionalIDs lists the transactional IDs of the sample's producers on which kraftside has DESCRIBE, sorted.
	TransactionalIDs []string `json:"transactionalIds,omitempty"`
}

// BatchSample describes up to 200 of the newest record batches in some of a topic's partitions, without transaction markers. It is up to
// a minute old.
type BatchSample struct {
	// Partitions is the number of partitions in which batches were found.
	Partitions int `json:"partitions"`
	// Batches is the number of batches.
	Batches int `json:"batches"`
	// Messages is the number of messages in them.
	Messages int64 `json:"messages"`
	// Bytes is their size in the log.
	Bytes int64 `json:"bytes"`
	// Oldest is the lowest timestamp of a batch, which its producer may have set. It is null if no batch has one.
	Oldest *Time `json:"oldest"`
	// Newest is the highest timestamp of a batch, or null.
	Newest *Time `json:"newest"`
	// Compression counts the batches by the codec with which they are stored.
	Compression map[string]int `json:"compression,omitempty"`
	// ProducerIDs lists the distinct producer IDs, sorted.
	ProducerIDs []int64 `json:"producerIds,omitempty"`
	// TransactionalProducerIDs lists the producer IDs of the transactional batches, sorted.
	TransactionalProducerIDs []int64 `json:"transactionalProducerIds,omitempty"`
	// WithoutIdempotence is the number of batches that have no producer ID.
	WithoutIdempotence int `json:"withoutIdempotence"`
	// Problem says why a partition could not be sampled, if that is known. Its wording may change.
	Problem string `json:"problem,omitempty"`
}
