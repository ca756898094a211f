package image

import (
	"iter"
	"slices"

	"github.com/kraftside/kraftside/kafka"
)

// ClusterImage holds the broker and controller registrations. It is immutable once published.
type ClusterImage struct {
	brokers     table[*Broker]
	controllers table[*Controller]
}

// Broker is a broker registration (Kafka's BrokerRegistration). It is shared between images and must not be modified.
type Broker struct {
	ID                   kafka.NodeID
	IncarnationID        kafka.UUID
	Epoch                int64
	EndPoints            []EndPoint         // sorted by name
	Features             []SupportedFeature // sorted by name
	Rack                 *string            // nil if no rack is configured
	Fenced               bool
	InControlledShutdown bool
	IsMigratingZkBroker  bool
	LogDirs              []kafka.UUID
	CordonedLogDirs      []kafka.UUID // nil if the record version lacks this field
}

// Controller is a controller registration. It is shared between images and must not be modified.
type Controller struct {
	ID               kafka.NodeID
	IncarnationID    kafka.UUID
	ZkMigrationReady bool
	EndPoints        []EndPoint         // sorted by name
	Features         []SupportedFeature // sorted by name
}

// EndPoint is an advertised listener. SecurityProtocol is the ID of Kafka's SecurityProtocol: 0 PLAINTEXT, 1 SSL, 2
// SASL_PLAINTEXT, 3 SASL_SSL.
type EndPoint struct {
	Name, Host       string
	Port             uint16
	SecurityProtocol int16
}

// SupportedFeature is a range of feature levels that a node supports.
type SupportedFeature struct {
	Name     string
	Min, Max int16
}

func newCluster() *ClusterImage {
	return &ClusterImage{
		brokers:     newTable(func(a, b *Broker) bool { return a.ID < b.ID }),
		controllers: newTable(func(a, b *Controller) bool { return a.ID < b.ID }),
	}
}

func (c *ClusterImage) copy() *ClusterImage {
	return &ClusterImage{brokers: c.brokers.copy(), controllers: c.controllers.copy()}
}

// NumBrokers returns the number of registered brokers, including fenced brokers.
func (c *ClusterImage) NumBrokers() int { return c.brokers.len() }

// Broker looks up a broker by ID.
func (c *ClusterImage) Broker(id kafka.NodeID) (*Broker, bool) { return c.brokers.get(&Broker{ID: id}) }

// Controller looks up a controller by ID.
func (c *ClusterImage) Controller(id kafka.NodeID) (*Controller, bool) {
	return c.controllers.get(&Controller{ID: id})
}

// Brokers yields the brokers in ascending ID order.
func (c *ClusterImage) Brokers() iter.Seq[*Broker] { return c.brokers.all() }

// Controllers yields the controllers in ascending ID order.
func (c *ClusterImage) Controllers() iter.Seq[*Controller] { return c.controllers.all() }

// Rack returns a broker's rack, even if the broker is fenced. It returns false if the broker is not registered or has
// no rack.
func (c *ClusterImage) Rack(id kafka.NodeID) (string, bool) {
	b, ok := c.Broker(id)
	if !ok || b.Rack == nil {
		return "", false
	}
	return *b.Rack, true
}

// Equal reports whether c and d hold the same registrations.
func (c *ClusterImage) Equal(d *ClusterImage) bool {
	return c.brokers.equal(d.brokers, (*Broker).Equal) && c.controllers.equal(d.controllers, (*Controller).Equal)
}

// HasLost reports whether the given replica log directory is no longer available on the broker.
func (b *Broker) HasLost(directory kafka.UUID) bool {
	const reserved = 100 // Kafka reserves lower IDs for replicas whose directory is unknown
	if high, low := directory.Halves(); high == 0 && low < reserved {
		return directory == kafka.DirLost
	}
	return len(b.LogDirs) > 0 && !slices.Contains(b.LogDirs, directory)
}

// Equal reports whether all fields of b and o are equal.
func (b *Broker) Equal(o *Broker) bool {
	return b.ID == o.ID && b.IncarnationID == o.IncarnationID && b.Epoch == o.Epoch &&
		b.Fenced == o.Fenced && b.InControlledShutdown == o.InControlledShutdown &&
		b.IsMigratingZkBroker == o.IsMigratingZkBroker &&
		equalStrings(b.Rack, o.Rack) &&
		slices.Equal(b.EndPoints, o.EndPoints) && slices.Equal(b.Features, o.Features) &&
		slices.Equal(b.LogDirs, o.LogDirs) &&
		slices.Equal(b.CordonedLogDirs, o.CordonedLogDirs) && (b.CordonedLogDirs == nil) == (o.CordonedLogDirs == nil)
}

// Equal reports whether all fields of c and o are equal.
func (c *Controller) Equal(o *Controller) bool {
	return c.ID == o.ID && c.IncarnationID == o.IncarnationID && c.ZkMigrationReady == o.ZkMigrationReady &&
		slices.Equal(c.EndPoints, o.EndPoints) && slices.Equal(c.Features, o.Features)
}

func equalStrings(a, b *string) bool {
	if a == nil || b == nil {
		return a == b
	}
	return *a == *b
}
