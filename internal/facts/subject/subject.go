// Package subject identifies what a finding, an incident or an alert is about.
package subject

import (
	"strconv"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/kafka"
)

// Kind is a type of subject. Released names are API.
type Kind string

// These are the kinds. Group is the zero value, because the records of earlier releases are all about groups.
const (
	Group   Kind = ""
	Broker  Kind = "broker"
	Topic   Kind = "topic"
	Cluster Kind = "cluster"
)

// ID identifies a subject. Name is a group ID, a broker ID in decimal or a topic name, and is empty for the cluster.
type ID struct {
	Kind Kind   `cbor:"Kind,omitempty"`
	Name string `cbor:"Name,omitempty"`
}

// OfGroup returns the ID of a group.
func OfGroup(id string) ID { return ID{Group, id} }

// OfBroker returns the ID of a broker.
func OfBroker(id kafka.NodeID) ID { return ID{Broker, strconv.Itoa(int(id))} }

// OfTopic returns the ID of a topic.
func OfTopic(name string) ID { return ID{Topic, name} }

// OfCluster returns the ID of the cluster.
func OfCluster() ID { return ID{Kind: Cluster} }

// IsGroup reports whether the subject is a group.
func (id ID) IsGroup() bool { return id.Kind == Group }

// NodeID returns the broker's ID, or kafka.NoNode if the subject is not a broker.
func (id ID) NodeID() kafka.NodeID {
	n, err := strconv.ParseInt(id.Name, 10, 32)
	if err != nil || id.Kind != Broker {
		return kafka.NoNode
	}
	return kafka.NodeID(n)
}

// String names the subject within a sentence, with its name escaped.
func (id ID) String() string {
	switch id.Kind {
	case Group:
		return humanize.Name(id.Name)
	case Cluster:
		return "the cluster"
	}
	return humanize.Name(string(id.Kind)) + " " + humanize.Name(id.Name)
}

// Title is like String, for the start of a sentence.
func (id ID) Title() string {
	switch id.Kind {
	case Broker:
		return "Broker " + humanize.Name(id.Name)
	case Topic:
		return "Topic " + humanize.Name(id.Name)
	case Cluster:
		return "The cluster"
	}
	return id.String()
}

// Arguments returns the shell words that select the subject in kraftside's commands.
func (id ID) Arguments() string {
	switch id.Kind {
	case Group:
		return humanize.ShellWord(id.Name)
	case Cluster:
		return "--cluster"
	}
	return humanize.ShellWord("--"+string(id.Kind)) + " " + humanize.ShellWord(id.Name)
}

// Parameter returns the query parameter that selects the subject in the HTTP API.
func (id ID) Parameter() (name, value string) {
	switch id.Kind {
	case Group:
		return "group", id.Name
	case Cluster:
		return "cluster", "true"
	}
	return string(id.Kind), id.Name
}

// Finding identifies a current finding about a broker, a topic or the cluster. The zero value means none.
type Finding struct {
	Subject ID     `cbor:"Subject"`
	Kind    string `cbor:"Kind"`
}

// IsZero reports whether f identifies no finding.
func (f Finding) IsZero() bool { return f.Kind == "" }
