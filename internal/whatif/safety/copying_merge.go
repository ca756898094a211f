package safety

import (
	"cmp"

	"github.com/kraftside/kraftside/web/api"
)

// AddCopying merges in what another instance has measured for the same plan, which may be nil. Each measures the partitions that its broker
// leads, and its broker's volumes.
func AddCopying(c *api.Copying, other *api.Copying) {
	if other == nil {
		return
	}
	c.Measured += other.Measured
	c.Bytes += other.Bytes
	c.Problem = cmp.Or(c.Problem, other.Problem)
	for _, theirs := range other.Brokers {
		b := c.Broker(theirs.Broker)
		b.IsDestination = b.IsDestination || theirs.IsDestination
		b.ReceivedBytes += theirs.ReceivedBytes
		b.CompetingReplicas = max(b.CompetingReplicas, theirs.CompetingReplicas)
		b.CompetingMeasured += theirs.CompetingMeasured
		b.CompetingBytes += theirs.CompetingBytes
		b.ReceivingSeconds += theirs.ReceivingSeconds
		b.SendingSeconds += theirs.SendingSeconds
		if b.Volumes == nil {
			b.Volumes = theirs.Volumes
		}
		c.Seconds = max(c.Seconds, b.ReceivingSeconds, b.SendingSeconds)
	}
}
