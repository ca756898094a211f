package clustertest

import (
	"fmt"
	"time"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
)

func (c *Cluster) In(d time.Duration) int64 { return c.Now().Add(d).UnixMilli() }

// ReadDisks records a reading that is current when CheckRule checks.
func (c *Cluster) ReadDisks(id kafka.NodeID, dirs ...readings.Disk) {
	c.ReadDisksAt(c.In(5*time.Minute), id, dirs...)
}

func (c *Cluster) ReadDisksAt(at int64, id kafka.NodeID, dirs ...readings.Disk) {
	c.Readings.Update(id, func(n *readings.Node) { n.Disks = &readings.Disks{At: at, Dirs: dirs} })
}

func (c *Cluster) LoseDisk(broker int) {
	c.Metadata(fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,"logDirs":["$200"]}`, broker))
}

func (c *Cluster) Logged(id kafka.NodeID, log readings.Log) {
	c.Readings.Update(id, func(n *readings.Node) { n.Log = &log })
}
