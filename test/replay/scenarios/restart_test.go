//go:build e2e && unix

package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/replay/score"
)

const (
	// pageTime is how long every fault lasts before a rolling restart, which is long enough for a stall to be paged.
	pageTime = 390 * time.Second
	// outageTime is how long the witness is down before the question about its outage is asked.
	outageTime = 15 * time.Second
	// recoveryTime is how long after a rolling restart its findings may persist. Recording continues for as long again.
	recoveryTime = 30 * time.Second
)

// rollingRestart is the schedule of a batch that ends with a rolling restart. Its channels are closed in this order.
type rollingRestart struct {
	lasted    chan struct{} // the faults have lasted for pageTime, less score.Hold
	began     chan struct{} // the witness is about to stop
	outage    chan struct{} // the witness has been down for outageTime, and stays down for score.Hold
	recovered chan struct{} // the groups have had time to recover
}

func newRollingRestart() *rollingRestart {
	return &rollingRestart{make(chan struct{}), make(chan struct{}), make(chan struct{}), make(chan struct{})}
}

// run follows the schedule, starting when all faults have been injected.
func (r *rollingRestart) run(t *testing.T, c *testCluster) (period score.Period, err error) {
	defer close(r.recovered)
	time.Sleep(pageTime - score.Hold)
	close(r.lasted)
	time.Sleep(score.Hold + time.Second)
	period.From = time.Now()
	close(r.began)
	for _, id := range c.BrokerIDs() {
		err = errors.Join(err, c.locked(func() error { return c.StopBroker(id) }))
		if id == witness {
			time.Sleep(outageTime)
			close(r.outage)
			time.Sleep(score.Hold + time.Second)
		}
		err = errors.Join(err, c.locked(func() error { return c.StartBroker(id) }))
		c.awaitInSync(t)
	}
	period.Until = time.Now()
	time.Sleep(2 * recoveryTime)
	return period, err
}

// followTimetable restarts each broker at the time of the timetable, and returns a manifest without runs.
func (c *testCluster) followTimetable(t *testing.T) score.Manifest {
	c.at(brokersRestart)
	from := time.Now()
	for _, id := range c.BrokerIDs() {
		assert.NoError(t, c.locked(func() error { return errors.Join(c.StopBroker(id), c.StartBroker(id)) }))
		c.awaitInSync(t)
	}
	t.Logf("the rolling restart took %v", time.Since(from))
	return score.Manifest{
		Restarts:        []score.Period{{From: from, Until: time.Now()}},
		SidecarRestarts: []score.SidecarRestart{{At: c.timeOf(sidecarRestarts)}, {At: c.timeOf(sidecarIsWiped), Wipes: true}},
	}
}
