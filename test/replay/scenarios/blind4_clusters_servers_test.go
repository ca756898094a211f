//go:build unix

package scenarios

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// This file builds the clusters of the cluster-wide incidents, limits their brokers' resources, and restarts their brokers.

const fleetOffsetsPartitions = 3

// fleetCluster is a witnessedCluster whose brokers each lead a partition of __consumer_offsets, and have a CPU cgroup.
func fleetCluster(controllers, offsetsReplicas int, more ...setUp) cluster {
	base := func(c *testCluster, config *realkafka.Config) {
		config.Controllers = controllers
		c.fleetCreateCgroups("cpu", config.Brokers)
	}
	c := witnessedCluster(everyBroker, append([]setUp{base}, more...)...)
	c.properties["offsets.topic.num.partitions"] = fmt.Sprint(fleetOffsetsPartitions)
	c.properties["offsets.topic.replication.factor"] = fmt.Sprint(offsetsReplicas)
	c.prepare = func(s *reproduction) {
		s.placeReplicas(kafka.OffsetsTopic, fleetReplicas(fleetOffsetsPartitions, offsetsReplicas),
			"cleanup.policy", "compact", "min.insync.replicas", fmt.Sprint(min(2, offsetsReplicas)))
		s.fleetInstallJava() // compiling later would delay the timetable
	}
	return c
}

// fleetCgroupDir returns a broker's cgroup in a cgroup v1 hierarchy. It is a child of the test's own cgroup.
func (c *testCluster) fleetCgroupDir(hierarchy string, broker int32) string {
	own, err := os.ReadFile("/proc/self/cgroup")
	require.NoError(c.batch, err)
	match := regexp.MustCompile(`(?m)[:,]` + hierarchy + `(?:,[^:]*)?:(.*)$`).FindSubmatch(own)
	require.NotNil(c.batch, match, "no cgroup v1 hierarchy for %s", hierarchy)
	return filepath.Join("/sys/fs/cgroup", hierarchy, string(match[1]), fmt.Sprintf("%s-%d", filepath.Base(c.volumes), broker))
}

// fleetCreateCgroups must be called before the cluster starts, so that the cgroups are removed after the brokers have exited.
func (c *testCluster) fleetCreateCgroups(hierarchy string, brokers int) {
	for id := range int32(brokers) {
		dir := c.fleetCgroupDir(hierarchy, id+1)
		require.NoError(c.batch, os.Mkdir(dir, 0o755))
		c.batch.Cleanup(func() { assert.NoError(c.batch, os.Remove(dir)) })
	}
}

func (c *testCluster) fleetSetCgroup(hierarchy string, broker int32, file string, value any) error {
	return os.WriteFile(filepath.Join(c.fleetCgroupDir(hierarchy, broker), file), fmt.Append(nil, value), 0o644)
}

// fleetCPUPeriod is long enough for the quota to cover the recorder's polls, which arrive together.
const fleetCPUPeriod = 500 * time.Millisecond

// fleetLimitCPU limits each broker to a fraction of a core. The brokers must be running, and a limit cannot be lowered.
func (s *reproduction) fleetLimitCPU(cores float64) {
	quota := int64(cores * float64(fleetCPUPeriod.Microseconds()))
	for _, id := range s.BrokerIDs() {
		s.must(s.fleetSetCgroup("cpu", id, "cpu.cfs_period_us", fleetCPUPeriod.Microseconds()))
		s.must(s.fleetSetCgroup("cpu", id, "cpu.cfs_quota_us", quota))
		s.must(s.fleetSetCgroup("cpu", id, "cpu.cfs_burst_us", quota)) // an idle broker's occasional peaks are not throttled
		s.must(s.fleetSetCgroup("cpu", id, "cgroup.procs", s.PID(id)))
	}
}

// fleetThrottledPeriods returns the number of periods in which each broker has used up its CPU quota.
func (s *reproduction) fleetThrottledPeriods() (all []string) {
	for _, id := range s.BrokerIDs() {
		stat, err := os.ReadFile(filepath.Join(s.fleetCgroupDir("cpu", id), "cpu.stat"))
		s.must(err)
		all = append(all, fmt.Sprintf("%s", regexp.MustCompile(`nr_(?:periods|throttled) \d+`).FindAll(stat, -1)))
	}
	return all
}

// fleetSupervise restarts each broker after it exits, in its CPU cgroup, until the scenario ends. When restartAll is closed, it
// also kills and restarts the brokers that are running, as an operator would.
func (s *reproduction) fleetSupervise(backoff time.Duration, restartAll <-chan struct{}) {
	var running sync.WaitGroup
	for _, id := range s.BrokerIDs() {
		running.Go(func() { s.fleetSuperviseBroker(s.t.Context(), id, backoff, restartAll) })
	}
	s.t.Cleanup(running.Wait)
}

func (s *reproduction) fleetSuperviseBroker(ctx context.Context, id int32, backoff time.Duration, restart <-chan struct{}) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-restart:
			restart = nil
			assert.NoError(s.t, s.KillBroker(id))
		case <-s.Exited(id):
			s.fleetNote("broker %d has exited", id)
			select {
			case <-ctx.Done():
				return
			case <-restart:
				restart = nil
			case <-time.After(backoff):
			}
		}
		s.fleetNote("broker %d is restarted", id)
		assert.NoError(s.t, s.Launch(id))
		assert.NoError(s.t, s.fleetSetCgroup("cpu", id, "cgroup.procs", s.PID(id)))
	}
}

// fleetServersLogging returns the servers among ids whose logs contain text.
func (s *reproduction) fleetServersLogging(text string, ids []int32) (found []int32) {
	for _, id := range ids {
		log, err := os.ReadFile(s.ServerLog(id))
		s.must(err)
		if bytes.Contains(log, []byte(text)) {
			found = append(found, id)
		}
	}
	return found
}

// fleetAwaitBrokerLog waits until a broker has logged text, or until the deadline.
func (s *reproduction) fleetAwaitBrokerLog(text string, deadline minute) {
	for time.Now().Before(s.timeOf(deadline)) {
		if found := s.fleetServersLogging(text, s.BrokerIDs()); found != nil {
			s.fleetNote("brokers %v have logged %q", found, text)
			return
		}
		time.Sleep(2 * time.Second)
	}
}

// fleetNoteWrites logs how many of the last minute's writes a healthy workload has had acknowledged, and returns that number.
func (s *reproduction) fleetNoteWrites(latencies *fleetLatencies) int {
	s.t.Helper()
	count, median := latencies.since(time.Now().Add(-time.Minute))
	s.fleetNote("a healthy producer of 60 messages per minute had %d acknowledged in the last minute, median latency %v", count, median)
	return count
}
