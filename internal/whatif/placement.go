package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
)

// placement is the replica assignment of a new partition.
type placement struct {
	replicas []kafka.NodeID // live brokers first
	isr      []kafka.NodeID
	known    bool // the racks are the same whichever brokers the controller picks
}

// place chooses n brokers for a new partition, as the controller does (StripedReplicaPlacer). Fenced brokers are
// eligible as long as one broker is up. Brokers that are shutting down or cordoned are not.
func (b *builder) place(n int) (*placement, error) {
	var up, down []kafka.NodeID
	racks := make(map[string]struct{})
	for broker := range b.image().Cluster().Brokers() {
		switch {
		case IsCordoned(broker) || broker.InControlledShutdown && !broker.Fenced:
			continue
		case broker.Fenced:
			down = append(down, broker.ID)
		default:
			up = append(up, broker.ID)
		}
		rack, _ := b.image().Cluster().Rack(broker.ID)
		racks[rack] = struct{}{}
	}
	all := slices.Concat(up, down)
	switch {
	case len(up) == 0:
		return nil, invalid("every broker is either fenced or has all of its log directories cordoned")
	case len(all) < n:
		return nil, invalid("the replication factor is %d, "+
			"but the number of brokers that accept new replicas is only %d", n, len(all))
	}
	return &placement{all[:n], up[:min(n, len(up))], len(racks) <= 1 || len(all) == n}, nil
}

func (p *placement) partition(topic kafka.TopicID, number int32) *record.PartitionRecord {
	return &record.PartitionRecord{
		TopicID: topic, PartitionID: number, Replicas: numbers(p.replicas),
		Isr: numbers(p.isr), Leader: int32(p.isr[0]),
	}
}

// IsCordoned reports whether a broker accepts no new replicas because all its log directories are cordoned (KIP-1066,
// BrokerRegistration.hasUncordonedDirs).
func IsCordoned(b *image.Broker) bool {
	return len(b.LogDirs) > 0 &&
		!slices.ContainsFunc(b.LogDirs, func(dir kafka.UUID) bool { return !slices.Contains(b.CordonedLogDirs, dir) })
}
