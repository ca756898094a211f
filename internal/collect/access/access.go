// Package access finds out what a cluster lets kraftside read, and from that the best access level. It decides by the
// cluster's responses alone, because hosted services refuse requests in many ways and change what they offer.
package access

import (
	"fmt"

	"github.com/kraftside/kraftside/kafka"
)

// Level says where the metadata and the groups come from.
type Level string

// These are the access levels, from the least to the most exact.
const (
	Polling      Level = "polling"      // metadata and groups are polled
	OffsetsTopic Level = "offsetsTopic" // metadata is polled, and groups are read from __consumer_offsets
	Full         Level = "full"         // both logs are read
)

// LevelOf returns the level that results from what is polled.
func LevelOf(pollsMetadata, pollsGroups bool) Level {
	switch {
	case pollsGroups:
		return Polling
	case pollsMetadata:
		return OffsetsTopic
	}
	return Full
}

// Report describes what a cluster allows.
type Report struct {
	Broker    kafka.NodeID // the broker that was checked
	Address   string       // of that broker
	ClusterID string
	Brokers   int
	// ZooKeeper is set if the brokers run in ZooKeeper mode, and so have no metadata log.
	ZooKeeper bool
	// Controllers holds the addresses from which the metadata log can be fetched. It is empty if it cannot.
	Controllers []string
	// ReadsOffsets is set if __consumer_offsets can be read. Provisional is set if that is only assumed, because the
	// cluster has not created the topic yet.
	ReadsOffsets, Provisional bool
	// Checks holds the result for each kind of data, most important first.
	Checks []Check
}

// Data identifies something that kraftside reads from a cluster.
type Data string

// These are the kinds of data that Probe checks.
const (
	Topics        Data = "all topics"
	Groups        Data = "all groups"
	Offsets       Data = "__consumer_offsets"
	MetadataLog   Data = "the metadata log"
	TopicConfigs  Data = "topic settings"
	BrokerConfigs Data = "broker settings"
	Reassignments Data = "reassignments"
)

// UsedTopics are the topics that groups use. The metadata poller checks them by name, because Probe's made-up name is
// allowed if resources without ACLs are open to everyone.
const UsedTopics Data = "the topics of some groups"

// Check is the result of requesting one kind of data.
type Check struct {
	Data Data
	// Problem says why the data is not available, or is empty if it is.
	Problem string
	// ACL holds the kafka-acls.sh options that grant access, if a missing ACL is the problem. Otherwise Advice may
	// say what to do.
	ACL, Advice string
}

// consequences says what is lost without each kind of data.
var consequences = map[Data]string{
	Topics:        "topics without an ACL are missing if polled, and their consumer lag is unknown",
	UsedTopics:    "partition counts omit them, and their consumer lag is unknown",
	Groups:        "groups without an ACL are missing",
	Offsets:       "groups are polled, so brief rebalances can be missed and no hash is verified",
	MetadataLog:   "metadata is polled, so brief changes can be missed and metadata causes are at most likely",
	TopicConfigs:  "retention and min.insync.replicas are unknown",
	BrokerConfigs: "group timeouts and offset retention are assumed to be Kafka's defaults, and message loss may not be predicted",
	Reassignments: "a partition that is being reassigned counts as under-replicated",
}

// What describes a failed check and its consequence.
func (c *Check) What() string {
	text := fmt.Sprintf("cannot read %s: %s; %s", c.Data, c.Problem, consequences[c.Data])
	if c.ACL == metadataLogACL || c.ACL == controllerFetchACL {
		text += ". ClusterAction gives full control of the cluster, so prefer a sidecar that reads the broker's disk"
	}
	if c.ACL == metadataLogACL {
		text += ", or a separate principal (see kraftside help permissions)"
	}
	return text
}
