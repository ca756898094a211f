package api

// Classic holds the fields specific to classic groups. For a group that exists only because offsets were committed, it
// is absent or has an empty protocol type.
type Classic struct {
	// ProtocolType is the protocol type, such as consumer or connect.
	ProtocolType string `json:"protocolType"`
	// Protocol is the selected protocol, which for consumers is the assignor, or null.
	Protocol *string `json:"protocol"`
	// Leader is the member ID of the group leader, or null.
	Leader *string `json:"leader"`
	// GenerationAt is when the last generation completed. The log records nothing after that, so the group may have
	// started rebalancing since.
	GenerationAt *Time `json:"generationAt,omitempty"`
	// Rebalancing is set while the coordinator waits for the next generation. The instance polls the coordinator for it
	// every 2 s.
	Rebalancing *Rebalancing `json:"rebalancing,omitempty"`
}

// ClassicClient describes a Kafka Connect worker or a Kafka Streams thread. A worker's assignment holds tasks, keyed by
// connector.
type ClassicClient struct {
	// Connectors lists the connectors that run on the worker.
	Connectors []string `json:"connectors,omitempty"`
	// StandbyTasks are the thread's standby tasks by subtopology, including warm-up tasks.
	StandbyTasks Assignment `json:"standbyTasks,omitempty"`
	// StreamsVersion is the Kafka Streams protocol version. It differs between the members of a group during an
	// application upgrade.
	StreamsVersion int32 `json:"streamsVersion,omitempty"`
}

// Takeovers counts how often a static member was replaced by another consumer. Consecutive takeovers are at most 5
// minutes apart.
type Takeovers struct {
	// InstanceID is the group.instance.id of the static member.
	InstanceID string `json:"instanceId"`
	// Count is the number of takeovers. A restart counts as one, and a high count means that two consumers share the
	// ID. The member keeps the client ID and host of the first consumer, because Kafka records no others.
	Count int64 `json:"count"`
	// First is the time of the first takeover.
	First Time `json:"first"`
	// Last is the time of the most recent takeover.
	Last Time `json:"last"`
}

// Share lists the partitions of a share group for which share state exists.
type Share struct {
	// Initializing lists the partitions whose share state is being initialized.
	Initializing Assignment `json:"initializing"`
	// Initialized lists the partitions whose share state is initialized.
	Initialized Assignment `json:"initialized"`
	// Deleting lists the topics whose share state is being deleted.
	Deleting []string `json:"deleting"`
}

// Streams holds the fields specific to streams groups.
type Streams struct {
	// TopologyEpoch is the epoch of the group's topology, or null until a topology has been written.
	TopologyEpoch *int32 `json:"topologyEpoch"`
	// ValidatedTopologyEpoch is the epoch of the last validated topology. It is null until a topology has been
	// validated, and always in Kafka 4.1.
	ValidatedTopologyEpoch *int32 `json:"validatedTopologyEpoch"`
	// Subtopologies lists the subtopologies of the group's topology.
	Subtopologies []Subtopology `json:"subtopologies"`
}

// Subtopology lists the topics that a subtopology's tasks read and write.
type Subtopology struct {
	// ID is the subtopology ID.
	ID string `json:"id"`
	// SourceTopics lists the input topics.
	SourceTopics []string `json:"sourceTopics"`
	// RepartitionSourceTopics lists the repartition topics that the tasks consume.
	RepartitionSourceTopics []string `json:"repartitionSourceTopics"`
	// ChangelogTopics lists the changelog topics of the state stores.
	ChangelogTopics []string `json:"changelogTopics"`
}

// StreamsMember holds the fields specific to members of streams groups.
type StreamsMember struct {
	// ProcessID identifies the Kafka Streams process that runs the member.
	ProcessID string `json:"processId"`
	// TopologyEpoch is the epoch of the member's topology.
	TopologyEpoch int32 `json:"topologyEpoch"`
	// UserEndpoint is the HOST:PORT for interactive queries, or null.
	UserEndpoint *string `json:"userEndpoint"`
	// Assigned holds the member's current tasks.
	Assigned Tasks `json:"assigned"`
	// PendingRevocation holds the tasks that the member must still revoke.
	PendingRevocation Tasks `json:"pendingRevocation"`
	// Target holds the member's target tasks.
	Target Tasks `json:"target"`
}

// Tasks holds a member's tasks by role, each as partition numbers keyed by subtopology.
type Tasks struct {
	// Active holds the active tasks.
	Active Assignment `json:"active"`
	// Standby holds the standby tasks.
	Standby Assignment `json:"standby"`
	// Warmup holds the warm-up tasks.
	Warmup Assignment `json:"warmup"`
}
