package admin

import (
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// nodeIDs allocates the node ID lists of one response from shared chunks, because a large cluster has hundreds of
// thousands of them.
type nodeIDs struct {
	free []int32
	last int // size of the last chunk
}

// maxChunk is the maximum number of node IDs in one chunk that nodeIDs allocates, unless a single list is longer.
const maxChunk = 4096

// of returns a copy of list that is allocated from a shared chunk.
func (n *nodeIDs) of(list []kafka.NodeID) []int32 {
	if len(n.free) < len(list) {
		n.last = max(len(list), min(2*n.last, maxChunk))
		n.free = make([]int32, n.last)
	}
	out := n.free[:len(list):len(list)]
	n.free = n.free[len(list):]
	for i, id := range list {
		out[i] = int32(id)
	}
	return out
}

// alive returns the IDs in list whose broker is registered and unfenced.
func (c *call) alive(list []kafka.NodeID) (ids []int32) {
	for _, id := range list {
		if b := c.registered(id); b != nil && !b.Fenced {
			ids = append(ids, int32(id))
		}
	}
	return ids
}

// offlineReplicas returns the replicas whose broker is unregistered or fenced, or whose log directory is offline
// (KRaftMetadataCache.isReplicaOffline).
func (c *call) offlineReplicas(p *image.Partition) (offline []int32) {
	for i, id := range p.Replicas {
		b := c.registered(id)
		if b == nil || b.Fenced || i < len(p.Directories) && !onlineDirectory(b, p.Directories[i]) {
			offline = append(offline, int32(id))
		}
	}
	return offline
}

// onlineDirectory reports whether dir is an online log directory of broker b (DirectoryId.isOnline).
func onlineDirectory(b *image.Broker, dir kafka.UUID) bool {
	switch dir {
	case kafka.DirUnassigned, kafka.DirMigrating:
		return true
	case kafka.DirLost:
		return false
	}
	return len(b.LogDirs) == 0 || slices.Contains(b.LogDirs, dir)
}
