package api

import "github.com/kraftside/kraftside/kafka"

// BrokerList is the response of /v1/brokers: the registered brokers, sorted by ID.
type BrokerList struct {
	// Brokers lists the registered brokers, sorted by ID.
	Brokers []Broker `json:"brokers"`
	// NotCurrent is absent if the metadata is current.
	NotCurrent []NotCurrent `json:"notCurrent,omitempty"`
}

// Broker is a registered broker.
type Broker struct {
	// Broker is the broker ID.
	Broker kafka.NodeID `json:"broker"`
	// Rack is the broker's rack, or null if it has none.
	Rack *string `json:"rack"`
	// Fenced is true if the controller has fenced the broker.
	Fenced bool `json:"fenced"`
	// Size is the size of the local logs of its replicas. It is present if the request has the parameter measure, and it is known.
	Size *TopicSize `json:"size,omitempty"`
	// Detail is present only on request.
	Detail *BrokerDetail `json:"detail,omitempty"`
}

// BrokerDetail describes where a broker runs, and what it holds.
type BrokerDetail struct {
	// Hosts lists the host names that the broker advertises.
	Hosts []string `json:"hosts"`
	// Replicas is the number of partitions that have a replica on the broker.
	Replicas int `json:"replicas"`
	// OutOfSync is the number of those replicas that are not in their ISR.
	OutOfSync int `json:"outOfSync"`
	// Leaders is the number of partitions that the broker leads.
	Leaders int `json:"leaders"`
	// PreferredLeaders is the number of partitions whose first replica is on the broker.
	PreferredLeaders int `json:"preferredLeaders"`
	// Disks lists the broker's log directories. It is empty if there is no reading from the last 6 minutes.
	Disks []Disk `json:"disks"`
	// DisksReadAt is the time of that reading, or null.
	DisksReadAt *Time `json:"disksReadAt"`
}

// Disk is a log directory and its file system.
type Disk struct {
	// Dir is the path of the directory.
	Dir string `json:"dir"`
	// TotalBytes is the size of the file system, or 0 if it is unknown.
	TotalBytes int64 `json:"totalBytes"`
	// AvailableBytes is its free space, or 0 if its size is unknown.
	AvailableBytes int64 `json:"availableBytes"`
	// Fault is "missing", "denied", "ioError", "readOnly", "hung" or "offline". It is absent if none is known. Later releases may
	// add faults.
	Fault string `json:"fault,omitempty"`
	// FullAt is when the file system is forecast to run out of space or inodes. It is present only if that is soon enough for a finding.
	FullAt *Time `json:"fullAt,omitempty"`
}
