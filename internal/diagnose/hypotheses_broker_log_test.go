package diagnose

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
)

func (c *testCluster) logged(id kafka.NodeID, log readings.Log) {
	c.Readings.Update(id, func(n *readings.Node) { n.Log = &log })
}

func (c *testCluster) oomKilled(id kafka.NodeID, times ...int64) {
	c.Readings.Update(id, func(n *readings.Node) { n.OOMKills = &readings.OOMKills{Times: times} })
}

func TestBrokerLogCauses(t *testing.T) {
	// dies makes broker 2 log a failure, and be fenced 9 s later.
	dies := func(f readings.Failure, then ...func(*testCluster, *readings.Log)) func(*testCluster) {
		return func(c *testCluster) {
			log := readings.Log{StartedAt: c.in(-time.Hour), Failure: f}
			log.Failure.At = c.in(0)
			c.pass(9 * time.Second)
			c.crash(2)
			for _, change := range then {
				change(c, &log)
			}
			c.logged(2, log)
		}
	}
	recovers := func(c *testCluster, log *readings.Log) {
		c.pass(10 * time.Second)
		c.restart(2)
		log.StartedAt = c.in(0)
		log.Recovery = readings.Recovery{Since: c.in(time.Second), At: c.in(50 * time.Second), Done: 120, Total: 900}
	}
	isInterrupted := func(_ *testCluster, log *readings.Log) {
		log.Failure = readings.Failure{}
		log.InterruptedRecoveries = 2
	}
	restarts := func(c *testCluster, log *readings.Log) {
		c.pass(time.Minute)
		c.restart(2)
		log.StartedAt = c.in(0)
		log.Recovery = readings.Recovery{}
	}
	heap := readings.Failure{Kind: readings.OutOfMemory, Exception: "OutOfMemoryError: Java heap space"}
	noSpace := readings.Failure{Kind: readings.NoSpace, IsFatal: true, Exception: "IOException: No space left on device"}
	ioError := readings.Failure{Kind: readings.DiskError, IsFatal: true, Exception: "IOException: Input/output error"}
	cases := map[string]struct {
		change func(*testCluster)
		cause  string
	}{
		"the heap is full":           {dies(heap), "outOfMemory"},
		"no space":                   {dies(noSpace), "diskFull"},
		"an I/O error":               {dies(ioError), "diskFailed"},
		"it outlived an I/O error":   {dies(readings.Failure{Kind: readings.DiskError, Exception: "IOException"}), "brokerFailed"},
		"descriptors":                {dies(readings.Failure{Kind: readings.OpenFiles, Exception: "IOException: Too many open files"}), "fatalError"},
		"a halt with the old layout": {dies(readings.Failure{Kind: readings.OtherError, IsFatal: true}), "fatalError"},
		"it recovers after a crash":  {dies(noSpace, recovers), "logRecovery"},
		"it was killed in recovery": {dies(heap, recovers, func(c *testCluster, _ *readings.Log) {
			c.oomKilled(2, c.in(55*time.Second))
		}), "brokerStarting"},
		"it keeps being stopped in recovery": {dies(readings.Failure{}, recovers, isInterrupted, restarts, restarts), "logRecovery"},
		"it keeps being killed in recovery": {dies(readings.Failure{}, recovers, isInterrupted, func(c *testCluster, _ *readings.Log) {
			c.oomKilled(2, c.in(-5*time.Second), c.in(55*time.Second))
		}), "outOfMemory"},
		"it recovers after several kills": {dies(readings.Failure{}, recovers, isInterrupted, func(c *testCluster, _ *readings.Log) {
			c.oomKilled(2, c.in(-8*time.Second), c.in(-5*time.Second))
		}), "logRecovery"},
		"an error of an earlier outage": {dies(heap, func(c *testCluster, _ *readings.Log) {
			c.pass(10 * time.Second)
			c.comeBack(2, 50)
			c.setISR("orders", 1, 2, 3)
			c.pass(10 * time.Second)
			c.crash(2)
		}), "brokerFailed"},
		"an error an hour earlier": {func(c *testCluster) {
			c.logged(2, readings.Log{Failure: readings.Failure{Kind: readings.OutOfMemory, At: c.in(-time.Hour)}})
			c.crash(2)
		}, "brokerFailed"},
		"it does not start after a shutdown": {func(c *testCluster) {
			c.shutDown(2)
			c.logged(2, readings.Log{Failure: readings.Failure{
				Kind: readings.OtherError, At: c.in(20 * time.Second), IsFatal: true, IsAtStartup: true, Exception: "ConfigException: Invalid value \x1b[2J",
			}})
		}, "startupFailed"},
		"an OOM kill": {func(c *testCluster) {
			c.oomKilled(2, c.in(-8*time.Second))
			c.crash(2)
		}, "outOfMemory"},
		"a loop of OOM kills": {func(c *testCluster) {
			var kills []int64
			for i := range 3 {
				kills = append(kills, c.in(-8*time.Second))
				c.crash(2)
				c.pass(20 * time.Second)
				c.comeBack(2, 50+i)
				c.setISR("orders", 1, 2, 3)
				c.setISR(kafka.OffsetsTopic, 1, 2, 3)
				c.pass(30 * time.Second)
			}
			c.crash(2)
			c.oomKilled(2, kills...)
		}, "outOfMemory"},
		"it is killed at each start after a shutdown": {func(c *testCluster) {
			c.shutDown(2)
			c.logged(2, readings.Log{StartedAt: c.in(30 * time.Second)})
			c.oomKilled(2, c.in(15*time.Second), c.in(35*time.Second))
		}, "outOfMemory"},
		"other processes were killed while it was stopped": {func(c *testCluster) {
			c.logged(2, readings.Log{StartedAt: c.in(-time.Hour)})
			c.shutDown(2)
			c.oomKilled(2, c.in(15*time.Second), c.in(35*time.Second))
		}, "brokerShutdown"},
		"a loop of OOM kills that began before its sidecar": {func(c *testCluster) {
			for i := range 3 {
				c.crash(2)
				c.pass(20 * time.Second)
				c.comeBack(2, 50+i)
				c.setISR("orders", 1, 2, 3)
				c.setISR(kafka.OffsetsTopic, 1, 2, 3)
				c.pass(30 * time.Second)
			}
			kills := &readings.OOMKills{Times: []int64{c.in(-8 * time.Second)}, Since: c.in(-40 * time.Second)}
			c.Readings.Update(2, func(n *readings.Node) { n.OOMKills = kills })
			c.crash(2)
		}, "outOfMemory"},
		"another process was killed earlier": {func(c *testCluster) {
			c.oomKilled(2, c.in(-time.Minute))
			c.crash(2)
		}, "brokerFailed"},
		"another process was killed at a shutdown": {func(c *testCluster) {
			c.oomKilled(2, c.in(-time.Second))
			c.shutDown(2)
		}, "brokerShutdown"},
	}
	var golden strings.Builder
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := newTestCluster(t)
		cases[name].change(c)
		c.pass(time.Minute)
		report, _ := c.checker().CheckSubject(subject.OfBroker(2))
		f := &report.Findings[0]
		assert.Equal(t, cases[name].cause, f.Differential.Leading().Cause, name)
		assert.Equal(t, Warning, f.Severity, "%s: a line must not raise the severity", name)
		fmt.Fprintf(&golden, "# %s\n  %s\n  %s\n", name, f.Answer.Why, f.Answer.Next)
	}
	requireFile(t, "testdata/broker-log-causes.txt", golden.String())
}
