package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/kraftside/kraftside/test/harness/ruletest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestDiskCauses(t *testing.T) {
	failed := func(c *clustertest.Cluster, dir string, hasMetadata bool, since time.Duration) readings.Disk {
		return readings.Disk{Dir: dir, HasMetadata: hasMetadata, Fault: readings.DiskIOError, FaultSince: c.In(since)}
	}
	cases := map[string]struct {
		change func(*clustertest.Cluster)
		cause  string
		// mustNotStart is set if starting the broker would fail.
		mustNotStart bool
	}{
		"full":                 {func(c *clustertest.Cluster) { c.Crash(3); c.ReadDisks(3, fullDisk(c)) }, "diskFull", true},
		"full, and restarting": {func(c *clustertest.Cluster) { c.Crash(3); c.Restart(3); c.ReadDisks(3, fullDisk(c)) }, "diskFull", true},
		"full, but shut down":  {func(c *clustertest.Cluster) { c.ShutDown(3); c.ReadDisks(3, fullDisk(c)) }, "brokerShutdown", true},
		"out of inodes": {func(c *clustertest.Cluster) {
			disk := diskWith(40, nil)
			disk.FreeInodes = 0
			c.Crash(3)
			c.ReadDisks(3, disk)
		}, "diskFull", true},
		"last read through the broker": {func(c *clustertest.Cluster) {
			disk := diskWith(99, nil)
			disk.Rate = 400 << 20
			c.ReadDisksAt(c.In(-20*time.Second), 3, disk)
			c.Crash(3)
			c.Pass(time.Hour)
		}, "diskFull", true},
		"last read through the broker, with room": {func(c *clustertest.Cluster) {
			disk := diskWith(80, nil)
			disk.Rate = 400 << 20
			c.ReadDisksAt(c.In(-20*time.Second), 3, disk)
			c.Crash(3)
		}, "brokerFailed", false},
		"enlarged since": {func(c *clustertest.Cluster) {
			disk := diskWith(50, nil)
			disk.LastFull = c.In(time.Minute)
			c.Crash(3)
			c.ReadDisks(3, disk)
		}, "diskFull", false},
		"the only disk fails": {func(c *clustertest.Cluster) { c.Crash(3); c.ReadDisks(3, failed(c, "/data", true, 0)) }, "diskFailed", true},
		"another disk failed earlier": {func(c *clustertest.Cluster) {
			first := diskWith(50, nil)
			first.HasMetadata = true
			c.Crash(3)
			c.ReadDisks(3, first, failed(c, "/data-1", false, -time.Hour))
		}, "brokerFailed", false},
	}
	var golden strings.Builder
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := clustertest.New(t)
		cases[name].change(c)
		c.Pass(5 * time.Minute)
		found := c.Checker().CheckCluster().Findings
		if !assert.Len(t, found, 1, name) || !assert.NotNil(t, found[0].Differential.Leading(), name) {
			continue
		}
		f := &found[0]
		assert.Equal(t, cases[name].cause, f.Differential.Leading().Cause, name)
		assert.Equal(t, cases[name].mustNotStart, !strings.Contains(strings.ToLower(" "+f.Answer().Next), " start "), "%s: %s", name, f.Answer().Next)
		fmt.Fprintf(&golden, "# %s\n", name)
		clustertest.WriteAnswer(&golden, f)
	}
	ruletest.RequireFile(t, "testdata/disk-causes.txt", golden.String())
}

func TestDiskWithRoomIsNoSuspect(t *testing.T) {
	small := readings.Disk{Dir: "/data", Total: 100 << 20, Available: 99 << 20, Rate: 2 << 10}
	for _, outages := range []int{1, 5} {
		for name, test := range map[string]struct {
			disk         readings.Disk
			isNearlyFull bool
		}{
			"large":       {diskWith(1, nil), false},
			"small":       {small, false},
			"nearly full": {diskWith(96, &readings.Filling{Peak: 96}), true},
		} {
			c := clustertest.New(t)
			for i := range outages - 1 {
				cycle(c, 3, c.Crash, true, 10*time.Second)
				if i == 1 {
					c.ReadDisksAt(c.In(-5*time.Second), 3, test.disk)
				}
			}
			if outages == 1 {
				c.ReadDisksAt(c.In(-15*time.Second), 3, test.disk)
			}
			c.Crash(3)
			c.Pass(30 * time.Second)
			found := c.Checker().CheckCluster().Findings
			require.NotEmpty(t, found)
			f := &found[0]
			assert.Equal(t, outages > 1, f.Kind == "brokerFlapping")
			// A single outage has the cause brokerFailed, and therefore no suspects.
			isSuspect := strings.Contains(f.Answer().Why, "full disk") || strings.Contains(f.Answer().Next, "df -i")
			assert.Equal(t, test.isNearlyFull && outages > 1, isSuspect, "%s, %d outages: %s", name, outages, f.Answer().Why)
		}
	}
}

func TestFixForSeveralFullDisksNamesItsBroker(t *testing.T) {
	c := clustertest.New(t)
	for _, id := range []kafka.NodeID{1, 2, 3} {
		c.Crash(id)
		c.ReadDisks(id, fullDisk(c))
	}
	c.Pass(5 * time.Minute)
	found := c.Checker().CheckCluster().Findings
	require.NotEmpty(t, found)
	var answer strings.Builder
	clustertest.WriteAnswer(&answer, &found[0])
	assert.Regexp(t, `For broker 1: Enlarge .* broker 1 cannot run\..* Do the same for the others\.`, answer.String())
}
