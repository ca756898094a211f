package sidecar

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/telemetry"
)

// clients holds this process's means of connecting to Kafka: the clients for brokers, and the settings with which a log
// source opens its own connections to controllers.
//
// A broker handles the requests of one connection in order, so a request that hangs delays those behind it. Each client
// therefore serves one purpose. A client connects only when it is used, and all are nil without bootstrap brokers.
type clients struct {
	brokers *kgo.Client // reads the two logs
	queries *kgo.Client // sends optional requests that a broker answers by itself
	shares  *kgo.Client // sends the requests about share groups, for which a broker waits on other brokers
	quorum  *kgo.Client // queries the voters, for which a broker waits on the active controller

	// forwards sends the first requests that a broker forwards to the active controller. It is one of the other clients.
	forwards *kgo.Client

	budget *kafkaclient.Budget // nil unless the process may poll

	brokerAccess      *kafkaclient.Access
	controllerAccess  *kafkaclient.Access
	controllerOptions []kgo.Opt
}

func newClients(c *config.Config, version string, meter *telemetry.Meter) (*clients, error) {
	made := &clients{
		brokerAccess:     kafkaclient.New("kafka", c.Kafka.Security, version),
		controllerAccess: kafkaclient.New("controllers", c.Controllers, version),
	}
	if c.Network != nil {
		made.brokerAccess.Connect, made.controllerAccess.Connect = c.Network.DialContext, c.Network.DialContext
	}
	made.controllerOptions = append(made.controllerAccess.Options(), kgo.WithHooks(meter.Requests(telemetry.Controllers)))
	if len(c.Kafka.Bootstrap) == 0 {
		return made, nil
	}
	options := []kgo.Opt{kgo.WithHooks(meter.Requests(telemetry.Brokers))}
	if c.MayPoll() {
		made.budget = kafkaclient.NewBudget(c.Poll.MaxRequestsPerSecond, c.Poll.MaxConnections)
		options = append(options, kgo.Dialer(made.budget.Limit(made.brokerAccess.Dial)))
	}
	var pacing backpressure.Brokers
	for _, client := range made.all() {
		var err error
		*client, err = made.brokerAccess.NewClient(c.Kafka.Bootstrap, append(pacing.ClientOptions(), options...)...)
		if err != nil {
			return made, err
		}
	}
	made.forwards = made.quorum
	return made, nil
}

// excuseDelays returns a context whose request timeouts exclude the time spent waiting for the budget.
func (c *clients) excuseDelays(ctx context.Context) context.Context {
	if c.budget == nil {
		return ctx
	}
	return c.budget.Delays.Excuse(ctx)
}

// growBudget sizes the automatic limits for a number of brokers.
func (c *clients) growBudget(brokers int) {
	if c.budget != nil {
		c.budget.Grow(brokers)
	}
}

// shareConnections sends the optional requests through the client that reads the logs. That saves a one-shot query several round
// trips per broker, and Fetch requests still have their own connections.
func (c *clients) shareConnections() {
	if c.queries != nil {
		c.queries.Close()
		c.shares.Close()
		c.queries, c.shares, c.forwards = c.brokers, c.brokers, c.brokers
	}
}

func (c *clients) all() []**kgo.Client {
	return []**kgo.Client{&c.brokers, &c.queries, &c.shares, &c.quorum}
}

// setSeeds replaces the bootstrap addresses of all clients.
func (c *clients) setSeeds(addresses []string) (err error) {
	for _, client := range c.all() {
		err = cmp.Or(err, (*client).UpdateSeedBrokers(addresses...))
	}
	return err
}

func (c *clients) close() {
	for _, client := range slices.CompactFunc(c.all(), func(a, b **kgo.Client) bool { return *a == *b }) {
		if *client != nil {
			(*client).Close()
		}
	}
}

// quorumConfig returns the settings for fetching the metadata log from the given controllers. dir holds downloads.
func (c *clients) quorumConfig(controllers []string, dir string) *metadatalog.QuorumConfig {
	return &metadatalog.QuorumConfig{
		Controllers: controllers, Dir: dir, Dial: c.controllerAccess.Dial, Client: c.controllerOptions,
	}
}

// bound returns a Bound that reports how much of the local broker's copy of the metadata log is committed.
func (c *clients) bound(node kafka.NodeID, at metadatalog.Location) metadatalog.Bound {
	return metadatalog.FirstBound{
		&metadatalog.AppliedBound{Client: c.brokers, Node: node, ClusterID: at.ClusterID},
		&metadatalog.QuorumBound{Client: c.brokers, Node: node, Directory: at.DirectoryID},
	}
}

const identifyTimeout = 10 * time.Second

// clusterID fetches the cluster ID from any broker.
func (c *clients) clusterID(ctx context.Context) (string, error) {
	ctx, cancel := inflight.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	return kafkaclient.ClusterID(ctx, c.brokers)
}
