package logentry

import (
	"bytes"
	"strconv"

	"github.com/kraftside/kraftside/kafka"
)

// This file reads the node IDs in the context that a Kafka server puts before a message, such as [ReplicaManager broker=1].

// Writer returns the node that wrote the entry, or kafka.NoNode if it does not say.
func (e *Entry) Writer() kafka.NodeID {
	return e.nodeAfter("Server id=", "Manager id=", "Controller id=", "Coordinator id=", " broker=", " brokerId=", " replicaId=", " nodeId=")
}

// Leader returns the leader that a follower's entry is about, or kafka.NoNode.
func (e *Entry) Leader() kafka.NodeID { return e.nodeAfter(" leaderId=") }

func (e *Entry) nodeAfter(keys ...string) kafka.NodeID {
	for _, key := range keys {
		_, value, found := bytes.Cut(e.Header, []byte(key))
		if !found { // a JSON layout leaves the context in the message
			context, _, _ := bytes.Cut(e.Line, []byte("]"))
			if _, value, found = bytes.Cut(context, []byte(key)); !found || !StartsWith(context, "[") {
				continue
			}
		}
		if id, err := strconv.ParseUint(string(LeadingName(value)), 10, 31); err == nil {
			return kafka.NodeID(id)
		}
	}
	return kafka.NoNode
}
