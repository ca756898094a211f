package admin

import (
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// brokerTable indexes broker registrations by ID for faster lookups than the metadata image offers. A response needs
// one lookup for every replica of every partition.
type brokerTable struct {
	low     []*image.Broker // indexed by broker ID
	cluster *image.ClusterImage
}

// lowIDs is the exclusive upper bound on the broker IDs that a brokerTable indexes. Other IDs are looked up in the
// metadata image.
const lowIDs = 4096

func newBrokerTable(cluster *image.ClusterImage) *brokerTable {
	t := &brokerTable{cluster: cluster}
	for b := range cluster.Brokers() { // in ascending ID order
		if b.ID >= lowIDs {
			break
		}
		for len(t.low) <= int(b.ID) {
			t.low = append(t.low, nil)
		}
		t.low[b.ID] = b
	}
	return t
}

// registered returns the registration of a broker, or nil.
func (t *brokerTable) registered(id kafka.NodeID) *image.Broker {
	if uint32(id) < lowIDs {
		if int(id) < len(t.low) {
			return t.low[id]
		}
		return nil
	}
	b, _ := t.cluster.Broker(id)
	return b
}
