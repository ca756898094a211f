package api

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
)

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
}

// NewBrokerList lists the brokers registered in m.
func NewBrokerList(m *image.MetadataImage) BrokerList {
	l := BrokerList{Brokers: []Broker{}}
	for b := range m.Cluster().Brokers() {
		rack, _ := m.Cluster().Rack(b.ID)
		l.Brokers = append(l.Brokers, Broker{b.ID, text(rack), b.Fenced})
	}
	return l
}
