package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
	"github.com/stretchr/testify/assert"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func oomKilled(c *clustertest.Cluster, id kafka.NodeID, times ...int64) {
	c.Readings.Update(id, func(n *readings.Node) { n.OOMKills = &readings.OOMKills{Times: times} })
}

func TestBrokerLogCauses(t *testing.T) {
	// dies makes broker 2 log a failure, and be fenced 9 s later.
	dies := func(f readings.Failure, then ...func(*clustertest.Cluster, *readings.Log)) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			log := readings.Log{StartedAt: c.In(-time.Hour), Failure: f}
			log.Failure.At = c.In(0)
			c.Pass(9 * time.Second)
			c.Crash(2)
			for _, change := range then {
				change(c, &log)
			}
			c.Logged(2, log)
		}
	}
	recovers := func(c *clustertest.Cluster, log *readings.Log) {
		c.Pass(10 * time.Second)
		c.Restart(2)
		log.StartedAt = c.In(0)
		log.Recovery = readings.Recovery{Since: c.In(time.Second), At: c.In(50 * time.Second), Done: 120, Total: 900}
	}
	isInterrupted := func(_ *clustertest.Cluster, log *readings.Log) {
		log.Failure = readings.Failure{}
		log.InterruptedRecoveries = 2
	}
	restarts := func(c *clustertest.Cluster, log *readings.Log) {
		c.Pass(time.Minute)
		c.Restart(2)
		log.StartedAt = c.In(0)
		log.Recovery = readings.Recovery{}
	}
	heap := readings.Failure{Kind: readings.OutOfMemory, Exception: "OutOfMemoryError: Java heap space"}
	noSpace := readings.Failure{Kind: readings.NoSpace, IsFatal: true, Exception: "IOException: No space left on device"}
	ioError := readings.Failure{Kind: readings.DiskError, IsFatal: true, Exception: "IOException: Input/output error"}
	cases := map[string]struct {
		change func(*clustertest.Cluster)
		cause  string
	}{
		"the heap is full":           {dies(heap), "outOfMemory"},
		"no space":                   {dies(noSpace), "diskFull"},
		"an I/O error":               {dies(ioError), "diskFailed"},
		"it outlived an I/O error":   {dies(readings.Failure{Kind: readings.DiskError, Exception: "IOException"}), "brokerFailed"},
		"descriptors":                {dies(readings.Failure{Kind: readings.OpenFiles, Exception: "IOException: Too many open files"}), "fatalError"},
		"a halt with the old layout": {dies(readings.Failure{Kind: readings.OtherError, IsFatal: true}), "fatalError"},
		"it recovers after a crash":  {dies(noSpace, recovers), "logRecovery"},
		"it was killed in recovery": {dies(heap, recovers, func(c *clustertest.Cluster, _ *readings.Log) {
			oomKilled(c, 2, c.In(55*time.Second))
		}), "brokerStarting"},
		"it keeps being stopped in recovery": {dies(readings.Failure{}, recovers, isInterrupted, restarts, restarts), "logRecovery"},
		"it keeps being killed in recovery": {dies(readings.Failure{}, recovers, isInterrupted, func(c *clustertest.Cluster, _ *readings.Log) {
			oomKilled(c, 2, c.In(-5*time.Second), c.In(55*time.Second))
		}), "outOfMemory"},
		"it recovers after several kills": {dies(readings.Failure{}, recovers, isInterrupted, func(c *clustertest.Cluster, _ *readings.Log) {
			oomKilled(c, 2, c.In(-8*time.Second), c.In(-5*time.Second))
		}), "logRecovery"},
		"an error of an earlier outage": {dies(heap, func(c *clustertest.Cluster, _ *readings.Log) {
			c.Pass(10 * time.Second)
			c.ComeBack(2, 50)
			c.SetISR("orders", 1, 2, 3)
			c.Pass(10 * time.Second)
			c.Crash(2)
		}), "brokerFailed"},
		"an error an hour earlier": {func(c *clustertest.Cluster) {
			c.Logged(2, readings.Log{Failure: readings.Failure{Kind: readings.OutOfMemory, At: c.In(-time.Hour)}})
			c.Crash(2)
		}, "brokerFailed"},
		"it does not start after a shutdown": {func(c *clustertest.Cluster) {
			c.ShutDown(2)
			c.Logged(2, readings.Log{Failure: readings.Failure{
				Kind: readings.OtherError, At: c.In(20 * time.Second), IsFatal: true, IsAtStartup: true, Exception: "ConfigException: Invalid value \x1b[2J",
			}})
		}, "startupFailed"},
		"an OOM kill": {func(c *clustertest.Cluster) {
			oomKilled(c, 2, c.In(-8*time.Second))
			c.Crash(2)
		}, "outOfMemory"},
		"a loop of OOM kills": {func(c *clustertest.Cluster) {
			var kills []int64
			for i := range 3 {
				kills = append(kills, c.In(-8*time.Second))
				c.Crash(2)
				c.Pass(20 * time.Second)
				c.ComeBack(2, 50+i)
				c.SetISR("orders", 1, 2, 3)
				c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
				c.Pass(30 * time.Second)
			}
			c.Crash(2)
			oomKilled(c, 2, kills...)
		}, "outOfMemory"},
		"it is killed at each start after a shutdown": {func(c *clustertest.Cluster) {
			c.ShutDown(2)
			c.Logged(2, readings.Log{StartedAt: c.In(30 * time.Second)})
			oomKilled(c, 2, c.In(15*time.Second), c.In(35*time.Second))
		}, "outOfMemory"},
		"other processes were killed while it was stopped": {func(c *clustertest.Cluster) {
			c.Logged(2, readings.Log{StartedAt: c.In(-time.Hour)})
			c.ShutDown(2)
			oomKilled(c, 2, c.In(15*time.Second), c.In(35*time.Second))
		}, "brokerShutdown"},
		"a loop of OOM kills that began before its sidecar": {func(c *clustertest.Cluster) {
			for i := range 3 {
				c.Crash(2)
				c.Pass(20 * time.Second)
				c.ComeBack(2, 50+i)
				c.SetISR("orders", 1, 2, 3)
				c.SetISR(kafka.OffsetsTopic, 1, 2, 3)
				c.Pass(30 * time.Second)
			}
			kills := &readings.OOMKills{Times: []int64{c.In(-8 * time.Second)}, Since: c.In(-40 * time.Second)}
			c.Readings.Update(2, func(n *readings.Node) { n.OOMKills = kills })
			c.Crash(2)
		}, "outOfMemory"},
		"another process was killed earlier": {func(c *clustertest.Cluster) {
			oomKilled(c, 2, c.In(-time.Minute))
			c.Crash(2)
		}, "brokerFailed"},
		"another process was killed at a shutdown": {func(c *clustertest.Cluster) {
			oomKilled(c, 2, c.In(-time.Second))
			c.ShutDown(2)
		}, "brokerShutdown"},
	}
	var golden strings.Builder
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := clustertest.New(t)
		cases[name].change(c)
		c.Pass(time.Minute)
		report, _ := c.Checker().CheckSubject(subject.OfBroker(2))
		f := &report.Findings[0]
		assert.Equal(t, cases[name].cause, f.Differential.Leading().Cause, name)
		assert.Equal(t, engine.Warning, f.Severity, "%s: a line must not raise the severity", name)
		fmt.Fprintf(&golden, "# %s\n  %s\n  %s\n", name, f.Answer().Why, f.Answer().Next)
	}
	ruletest.RequireFile(t, "testdata/broker-log-causes.txt", golden.String())
}
