//go:build e2e && unix

package browser

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

const (
	fleetBrokers, fleetGroups = 50, 5000
	// The brokers 1 to fleetCoordinators lead one partition of __consumer_offsets each. The last one's sidecar is down.
	fleetCoordinators = 3
	slowBroker        = 37
)

// TestFleet shows a large cluster through one of its sidecars, which queries the others.
func TestFleet(t *testing.T) {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	o := web.Options{ClusterName: "prod", Access: web.Access{AllowAnonymous: true}, Peers: web.Peers{Port: ports[0]}}
	for id := 2; id <= fleetBrokers; id++ {
		if id != fleetCoordinators {
			servePeer(t, fleetSidecar(t, id, nil), net.JoinHostPort(fleetHost(id), strconv.Itoa(ports[0])), o)
		}
	}
	measured := readings.NewRegistry(1)
	own := fleetSidecar(t, 1, measured)
	measureFleet(own, measured)
	play(t, "fleet", behindProxy(t, own, o), nil)
}

func fleetHost(broker int) string { return fmt.Sprint("127.0.1.", broker) }

func servePeer(t *testing.T, c *webtest.Cluster, address string, o web.Options) {
	o.View, o.Commits, o.Now = c.View, c.AppendOffsets, c.Now
	handler, err := web.New(o)
	require.NoError(t, err)
	listener, err := net.Listen("tcp", address)
	require.NoError(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
	server.Start()
	t.Cleanup(server.Close)
}

// fleetSidecar returns the state of one broker's sidecar. measured may be nil.
func fleetSidecar(t *testing.T, id int, measured *readings.Registry) *webtest.Cluster {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NodeID(id), Scope: pipeline.Local, Readings: measured})
	records := []string{`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, `TopicRecord {"name":"orders","topicId":"$1"}`}
	for broker := 1; broker <= fleetBrokers; broker++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false,"rack":"eu-central-1-zone-%d",`+
			`"endPoints":[{"name":"PLAINTEXT","host":%q,"port":9092}]}`, broker, broker%3, fleetHost(broker)))
	}
	for p := range fleetCoordinators {
		records = append(records, fmt.Sprintf(`PartitionRecord {"topicId":"$9","partitionId":%d,"replicas":[%d],"isr":[%[2]d],"leader":%[2]d}`, p, p+1))
	}
	c.Metadata(append(records, `PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[4,5,6],"isr":[4,5,6],"leader":4}`)...)
	var lines []string
	for _, name := range fleetGroupNames() {
		if groups.PartitionFor(name, fleetCoordinators) == int32(id-1) {
			lines = append(lines, joins(name)...)
		}
	}
	for batch := range slices.Chunk(lines, 500) { // each takes a second
		c.Groups(int32(id-1), batch...)
	}
	return c
}

// fleetGroupNames returns long names whose coordinators have a sidecar.
func fleetGroupNames() (names []string) {
	for variant := 0; len(names) < fleetGroups; variant++ {
		name := fmt.Sprintf("com.example.fulfillment.warehouse.inventory_reservation_projector.eu_central_1.production.%c-%04d", 'a'+variant%26, len(names))
		if groups.PartitionFor(name, fleetCoordinators) != fleetCoordinators-1 {
			names = append(names, name)
		}
	}
	return names
}

// measureFleet simulates 20 minutes. In the last 3, one broker's disk is slow. At the end, broker 5 has lost some writes.
func measureFleet(c *webtest.Cluster, measured *readings.Registry) {
	const rounds, slowRounds = 80, 12
	for left := rounds; left > 0; left-- {
		c.Wait(15 * time.Second)
		for id := kafka.NodeID(1); id <= fleetBrokers; id++ {
			latency := 0.001 * float64(1+(id+4)%5)
			if id == slowBroker && left <= slowRounds {
				latency = 0.4
			}
			measured.Publish(id, signals.Reading{At: c.Now().UnixMilli(), Values: []signals.Value{
				{Kind: signals.DiskLatency, Value: latency}, {Kind: signals.Connections, Value: float64(200 + id)},
			}})
		}
	}
	now := c.Now().UnixMilli()
	measured.Update(5, func(n *readings.Node) {
		lost := readings.DiscardedRange{Topic: "orders", First: 1200, Last: 1249, Messages: 50}
		n.Discarded = &readings.Discarded{Since: now, At: now, Messages: 50, Partitions: 1, Ranges: []readings.DiscardedRange{lost}}
	})
}
