package sidecar

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/telemetry"
)

// clients holds this process's means of connecting to Kafka: one client for brokers, and the settings with which a log
// source opens its own connections to controllers.
type clients struct {
	brokers           *kgo.Client // nil if no bootstrap brokers are configured
	brokerAccess      *kafkaclient.Access
	controllerAccess  *kafkaclient.Access
	controllerOptions []kgo.Opt
}

func newClients(c *config.Config, version string, meter *telemetry.Meter) (*clients, error) {
	made := &clients{
		brokerAccess:     kafkaclient.New("kafka", c.Kafka.Security, version),
		controllerAccess: kafkaclient.New("controllers", c.Controllers, version),
	}
	made.controllerOptions = append(made.controllerAccess.Options(), kgo.WithHooks(meter.Requests(telemetry.Controllers)))
	if len(c.Kafka.Bootstrap) == 0 {
		return made, nil
	}
	var err error
	made.brokers, err = made.brokerAccess.NewClient(c.Kafka.Bootstrap, kgo.WithHooks(meter.Requests(telemetry.Brokers)))
	return made, err
}

func (c *clients) close() {
	if c.brokers != nil {
		c.brokers.Close()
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
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	return kafkaclient.ClusterID(ctx, c.brokers)
}
