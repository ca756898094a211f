package web

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/facts/authority"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// outcome is the result of a request to the peers.
type outcome struct {
	*authority.Roles
	fanOut  *fanOut
	missing []api.Missing // the peers that did not respond, sorted by broker ID
}

// complete finishes the completeness information of a merged response, has. Unless the request is local-only, it adds
// the sidecars that did not respond, removes the problems of sidecars that the response does not depend on, and adds
// the __consumer_offsets partitions that have no owner.
func (o *outcome) complete(has *api.Completeness) {
	merge.Completeness(has, api.Completeness{Missing: o.missing})
	if o.fanOut.local {
		return
	}
	has.Missing = slices.DeleteFunc(has.Missing, func(m api.Missing) bool { return !o.Needed(m.Broker) })
	has.Loading = slices.DeleteFunc(has.Loading, func(l api.Loading) bool { return o.unneeded(l.Broker) || !o.Concerns(l.Partition) })
	has.NotCurrent = o.relevant(has.NotCurrent)
	has.OffsetsPartitions = slices.DeleteFunc(has.OffsetsPartitions, func(p int32) bool { return !o.Owned(p) })
	// The other partitions hold nothing that was requested, and a client would report them as lacking.
	var unrelated []int32
	for partition := range int32(len(o.Cluster.Leaders)) {
		if !o.Concerns(partition) {
			unrelated = append(unrelated, partition)
		}
	}
	merge.Completeness(has, api.Completeness{OffsetsPartitions: unrelated})
	o.addUncovered(has)
}

func (o *outcome) unneeded(broker *kafka.NodeID) bool { return broker != nil && !o.Needed(*broker) }

// relevant removes the reasons that concern sidecars or partitions on which the response does not depend.
func (o *outcome) relevant(reasons []api.NotCurrent) []api.NotCurrent {
	return slices.DeleteFunc(reasons, func(n api.NotCurrent) bool {
		return o.unneeded(n.Broker) || len(n.Partitions) > 0 && !slices.ContainsFunc(n.Partitions, o.Concerns)
	})
}

// addUncovered lists as missing the sidecars that responded but did not cover every partition that their broker leads
// in the freshest metadata. This happens briefly after a coordinator moves, and no response then includes the groups in
// those partitions.
func (o *outcome) addUncovered(to *api.Completeness) {
	lacking := make(map[kafka.NodeID][]int32)
	for i, leader := range o.Cluster.Leaders {
		listed := slices.ContainsFunc(to.Missing, func(m api.Missing) bool { return m.Broker == leader.Broker })
		if o.Concerns(int32(i)) && !o.Owned(int32(i)) && !listed {
			lacking[leader.Broker] = append(lacking[leader.Broker], int32(i))
		}
	}
	for broker, partitions := range lacking {
		m := api.Missing{Broker: broker}
		if broker == kafka.NoNode {
			m.Error = fmt.Sprintf("partitions %v of %s have no leader, so no instance serves their groups", partitions,
				kafka.OffsetsTopic)
		} else {
			m.Error = fmt.Sprintf("the broker leads partitions %v of %s, but its sidecar does not serve them yet",
				partitions, kafka.OffsetsTopic)
		}
		if b, ok := o.fanOut.view.Image.Cluster().Broker(broker); ok {
			m.Host, _ = o.fanOut.client.hostOf(b) // the message is clear enough without a host
		}
		merge.Completeness(to, api.Completeness{Missing: []api.Missing{m}})
	}
}
