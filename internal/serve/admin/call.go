package admin

import (
	"context"
	"maps"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/acl"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// call is the state of one in-flight request. It is not safe for concurrent use.
type call struct {
	*Server
	ctx     context.Context
	view    *pipeline.View
	fresh   freshness
	version int16
	// broker is the broker that the connection represents, or kafka.NoNode if it represents the whole cluster.
	broker kafka.NodeID
	// local is the address that the client connected to.
	local   net.Addr
	session *authn.Session
	access  acl.Access
	ids     nodeIDs      // allocator for the response's node ID lists
	brokers *brokerTable // set on first use
	named   struct {     // the most recently looked up topic
		id   kafka.TopicID
		name string
	}
	// offsetsPartitions is the partition count of __consumer_offsets, or 0 until first use.
	offsetsPartitions int32
}

// newCall returns the state for a new request on a connection that represents the given broker, which may be
// kafka.NoNode. In sidecar mode, every connection represents the local broker.
func (s *Server) newCall(
	ctx context.Context, version int16, broker kafka.NodeID, local, remote net.Addr, session *authn.Session,
) *call {
	fresh := s.tracker.observe(s.o.View, s.o.Now())
	v := fresh.view
	if s.o.Peer != nil {
		broker = v.NodeID
	}
	return &call{
		Server: s, ctx: ctx, view: v, fresh: fresh,
		version: version, broker: broker, local: local, session: session,
		access: s.accessFor(v.Image, session.Principal(), remote),
	}
}

// registered returns the registration of a broker, or nil.
func (c *call) registered(id kafka.NodeID) *image.Broker {
	if c.brokers == nil {
		c.brokers = newBrokerTable(c.view.Image.Cluster())
	}
	return c.brokers.registered(id)
}

// cacheKey returns the response cache key for a request on this connection.
func (c *call) cacheKey(q kmsg.Request) cacheKey {
	return cacheKey{version: c.version, broker: c.broker, request: string(q.AppendTo(nil))}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
