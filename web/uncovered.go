package web

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// complete adds the gaps in a merged response to that response's completeness information, has. The gaps are the
// sidecars that did not respond and, unless the request is local-only, the __consumer_offsets partitions that no
// sidecar covered.
func (c *client) complete(r *http.Request, v *pipeline.View, has *api.Completeness, missing []api.Missing) {
	has.Add(api.Completeness{Missing: missing})
	if !isLocal(r) {
		c.addUncovered(v, has)
	}
}

// addUncovered lists as missing the sidecars that responded but did not cover every partition that their broker leads
// in v's image. This happens briefly after a coordinator moves, and no response then includes the groups in those
// partitions.
func (c *client) addUncovered(v *pipeline.View, to *api.Completeness) {
	for broker, partitions := range uncovered(v, to) {
		m := api.Missing{Broker: broker}
		if broker == kafka.NoNode {
			m.Error = fmt.Sprintf("partitions %v of %s have no leader, so no sidecar serves their groups", partitions,
				kafka.OffsetsTopic)
		} else {
			m.Error = fmt.Sprintf("the broker leads partitions %v of %s, but its sidecar does not serve them yet",
				partitions, kafka.OffsetsTopic)
		}
		if b, ok := v.Image.Cluster().Broker(broker); ok {
			m.Host, _ = c.hostOf(b) // the message is clear enough without a host
		}
		to.Add(api.Completeness{Missing: []api.Missing{m}})
	}
}

// uncovered returns the partitions of __consumer_offsets that a response does not cover, keyed by leader. It skips
// leaders whose sidecar is already listed as missing.
func uncovered(v *pipeline.View, response *api.Completeness) map[kafka.NodeID][]int32 {
	topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic)
	if !ok {
		return nil
	}
	silent := make(map[kafka.NodeID]bool)
	for _, m := range response.Missing {
		silent[m.Broker] = true
	}
	lacking := make(map[kafka.NodeID][]int32)
	for number, p := range topic.Partitions() {
		if _, covered := slices.BinarySearch(response.OffsetsPartitions, number); !covered && !silent[p.Leader] {
			lacking[p.Leader] = append(lacking[p.Leader], number)
		}
	}
	return lacking
}
