//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/topichash"
)

// TestWithoutHashes covers Kafka 4.0, which stores no hashes. Groups must report that there is nothing to compare, and
// a rack change must not cause a rebalance. The image must be as accurate as on any other Kafka version.
func TestWithoutHashes(t *testing.T) {
	for _, version := range versions(t) {
		if strings.HasPrefix(version, "4.0.") {
			t.Run(version, func(t *testing.T) { withoutHashes(t, version) })
		}
	}
}

func withoutHashes(t *testing.T, version string) {
	c := &fixture{world: newWorld(t, realkafka.Config{Version: version}).recordAs("hashes")}
	play(t, []scenario{
		{"groups join", c.joinWithout},
		{"partitions added", c.partitionsAddedWithout},
		{"broker back in another rack", c.rackChangedWithout},
		{"the same image from every source", c.sameImages},
		{"every record in Kafka's own dump", c.sameDump},
	})
}

func (c *fixture) joinWithout(t *testing.T) {
	c.create(t, "orders", []int32{1, 2}, []int32{2, 3}, []int32{3, 1})
	c.consumer = c.consumers(idIn(0, "consumer"), []string{"orders"})
	c.static = c.consumers(idIn(1, "static"), []string{"orders"}, kgo.InstanceID("instance"))
	c.requireNone(t, 1)
}

// requireNone waits until both groups reach the given epoch, and checks that they have no hash.
func (c *fixture) requireNone(t *testing.T, epoch int32) {
	t.Helper()
	for _, g := range []*group{c.consumer, c.static} {
		eventually(t, fmt.Sprintf("group %s has epoch %d and no hash", g.id, epoch), func() error {
			stored, ok := c.log.newest(g.id)
			if !ok || stored.Epoch != epoch || stored.Hash != 0 {
				return fmt.Errorf("the broker stored %s", stored)
			}
			if err := c.try(t, stored.check(0, topichash.None)); err != nil {
				return err
			}
			return g.quiescent(t)
		})
		c.require(t, check{Verdicts: &verdictsCheck{Group: g.id, Allowed: []topichash.Verdict{topichash.None}}})
	}
}

func (c *fixture) partitionsAddedWithout(t *testing.T) {
	c.addPartition(t, "orders", 2, 1)
	c.requireNone(t, 2)
}

func (c *fixture) rackChangedWithout(t *testing.T) {
	before := []storedHash{c.log.mustNewest(t, c.consumer.id), c.log.mustNewest(t, c.static.id)}
	require.NoError(t, c.StopBroker(2))
	require.NoError(t, c.StartBroker(2, realkafka.WithRack("rack-9")))
	eventually(t, "the image shows the new rack, and the broker is in the ISR", func() error {
		image := c.all.View().Image
		if rack, ok := image.Cluster().Rack(kafka.NodeID(2)); !ok || rack != "rack-9" {
			return fmt.Errorf("the rack is %q", rack)
		}
		orders, ok := image.Topics().ByName("orders")
		if !ok {
			return errors.New("the topic does not exist")
		}
		for number, p := range orders.Partitions() {
			if len(p.Isr) != 2 {
				return fmt.Errorf("the ISR of partition %d is %v", number, p.Isr)
			}
		}
		return nil
	})
	throughout(t, 3*heartbeat, "no group epoch is bumped", func() error { return unmoved([]*group{c.consumer, c.static}, before) })
	c.requireNone(t, 2)
}
