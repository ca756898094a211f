package api

// GroupEvidence is what a request about one group can add to what the instances know. It is not retained.
type GroupEvidence struct {
	// Events is as in [BrokerLog].
	Events []LogEvent `json:"events,omitzero"`
	// Client holds what the application's logs and thread dumps say.
	Client *ClientFacts `json:"client,omitempty"`
	// Pods holds what Kubernetes says about the consumers.
	Pods *PodFacts `json:"pods,omitempty"`
}

// ClientFacts holds what a consumer application's logs and thread dumps say, without any of their text.
type ClientFacts struct {
	// Events lists the events, the most telling first. Only the first 200 count.
	Events []ClientEvent `json:"events"`
	// HasLog is true if the facts come from a log that may belong to an affected member.
	HasLog bool `json:"hasLog,omitempty"`
	// Library is the library that wrote the log, as [Group.ClientLibraries] names it.
	Library string `json:"library,omitempty"`
	// PollRecords is the max.poll.records that the client logged when it last started.
	PollRecords int64 `json:"maxPollRecords,omitempty"`
	// PollIntervalMs is the max.poll.interval.ms that the client logged when it last started.
	PollIntervalMs int64 `json:"maxPollIntervalMs,omitempty"`
}

// ClientEvent stands for similar entries of one process's log, or for the state of one thread.
type ClientEvent struct {
	// Kind says what the entries report, or what the thread does. docs/client-log.md lists the kinds. An unknown kind is ignored.
	Kind string `json:"kind"`
	// Code is the Kafka error code that the entries name.
	Code int16 `json:"code,omitempty"`
	// Dependency is schemaRegistry or httpService if the kind is dependencyFailed and the entries identify the system. Later releases may
	// add values.
	Dependency string `json:"dependency,omitempty"`
	// Count is the number of entries in their latest run.
	Count int64 `json:"count"`
	// Since is when that run began. It is absent if the entries have no timestamps.
	Since Time `json:"since,omitzero"`
	// Last is the time of the last entry, or a lower bound if the entries have no timestamps.
	Last Time `json:"last,omitzero"`
	// Repeats is true if the entries were still recurring at the end of the log, or if the thread has been in its call for a while.
	Repeats bool `json:"repeats,omitempty"`
	// IsFinal is true if the consumer has neither joined nor resumed since the last entry, or if a thread's state is certain.
	IsFinal bool `json:"final,omitempty"`
	// IsCrash is true if the error ended the process or the consumer's thread.
	IsCrash bool `json:"crash,omitempty"`
	// SparesProcess is true if that error ended only the consumer's thread.
	SparesProcess bool `json:"sparesProcess,omitempty"`
	// IsDeadlocked is true if the JVM reports a deadlock that holds up the thread.
	IsDeadlocked bool `json:"deadlocked,omitempty"`
	// IsAnonymous is true if nothing in the log or the dump identifies the group.
	IsAnonymous bool `json:"anonymous,omitempty"`
	// Topic is present if the entries name one of the group's partitions.
	Topic string `json:"topic,omitempty"`
	// Partition is the number of that partition.
	Partition int32 `json:"partition"`
	// Offset is the uncommitted offset that the entries name there, or -1.
	Offset int64 `json:"offset"`
	// Members lists the IDs of the current members that the process may be. It is absent if that is not known.
	Members []string `json:"members,omitempty"`
}
