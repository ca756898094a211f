//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// This file exhausts the brokers' CPU, then their disks' throughput, and then their disks' space.

const fleetCapacityBatch = "blind-4-capacity"

// This is the timetable of the batch. A fault is repaired when its question returns, a minute after it was asked.
const (
	fleetImportAsked   minute = 8.9
	fleetCaptureBegins minute = 10.9
	fleetCaptureAsked  minute = 14.1
	fleetSurveyBegins  minute = 16.1 // the disks are full after about a minute
	fleetSurveyAsked   minute = 20.2
	fleetCapacityEnds  minute = 21.3
)

const (
	fleetDiskSize       = "256m"
	fleetDiskThroughput = 512 << 10 // bytes per second
	// fleetImportCores is each broker's CPU quota until card-imports is repaired, and fleetCapacityCores is the quota afterward.
	fleetImportCores, fleetCapacityCores = 0.08, 0.15
	// fleetSlowWrite is far above the latency of an idle cluster. A busy machine makes a comparison with the warm-up unreliable.
	fleetSlowWrite = 100 * time.Millisecond
)

// fleetCapacityCluster gives each broker a small block device, because a tmpfs cannot be throttled.
func fleetCapacityCluster() cluster {
	c := fleetCluster(1, 3, func(c *testCluster, config *realkafka.Config) {
		c.fleetCreateCgroups("blkio", config.Brokers)
		for id := range int32(config.Brokers) {
			disk := c.disk(id+1, 1)
			image := filepath.Join(disk, "image") // the mount hides it
			c.command("truncate", "--size", fleetDiskSize, image)
			c.command("mkfs.ext4", "-q", "-m", "0", "-b", "4096", "-O", "^has_journal", image)
			c.command("mount", "-o", "loop", image, disk)
			c.batch.Cleanup(func() { c.command("umount", "--lazy", disk) })
			require.NoError(c.batch, os.Remove(filepath.Join(disk, "lost+found"))) // Kafka rejects unknown directories
		}
	})
	c.properties["log.retention.check.interval.ms"] = "10000"
	return c
}

func fleetCapacityScenarios() []scenario {
	p := &fleetPlan{batch: fleetCapacityBatch, rehearsalEnds: 7.2}
	return append(p.healthy("store-hours", "coupon-codes"),
		p.scenario("card-imports", java, p.runImportJob),
		p.scenario("web-capture", librdkafka, p.growEvents),
		p.scenario("survey-stream", franzGo, p.fillDisks),
	)
}

func (p *fleetPlan) runImportJob(s *reproduction) {
	const partitions, tasks, pauseMs = 30, "16", "60" // 267 messages per second
	s.placeReplicas(s.group, fleetReplicas(partitions, 3))
	s.fleetProduce(2*time.Second, fleetSmallMessage, new(fleetLatencies))
	s.fleetConsume(fleetBatchedFetches()...)
	s.at(fleetTime(2, 0))
	s.fleetLimitCPU(fleetImportCores)
	p.during(s, fleetTime(fleetFirstFault, 0.9), func() {
		_, before := p.latencies.since(time.Now().Add(-fleetReportInterval))
		s.fleetNote("CPU quotas before the job: %v", s.fleetThrottledPeriods())
		stopJob := s.fleetJava(s.group+".producer", "ImportJob", tasks, pauseMs)
		s.at(fleetTime(fleetImportAsked, 1.7))
		s.fleetQuestion(fleetImportAsked)
		_, during := p.latencies.since(time.Now().Add(-fleetReportInterval))
		s.fleetNote("a light producer's median latency rose from %v to %v; CPU quotas: %v", before, during, s.fleetThrottledPeriods())
		assert.Greater(s.t, during, fleetSlowWrite, "the job must slow down other producers")
		s.run.Repaired = time.Now()
		stopJob()
		s.fleetLimitCPU(fleetCapacityCores)
	})
	s.fleetAwaitRecovery()
}

// fleetAwaitRecovery waits until the group's topic is in sync and the group has caught up.
func (s *reproduction) fleetAwaitRecovery() {
	s.fleetNote("the fault is repaired")
	s.awaitInSync(s.t, s.group)
	s.awaitRecovery(s.group)
	s.fleetNote("the group has recovered")
}

// fleetLimitDisks limits each broker's writes to the given bytes per second. Zero means no limit.
func (s *reproduction) fleetLimitDisks(throughput int) {
	for _, id := range s.BrokerIDs() {
		device, err := exec.Command("mountpoint", "--fs-devno", s.disk(id, 1)).Output()
		s.must(err)
		limit := fmt.Sprintf("%s %d", strings.TrimSpace(string(device)), throughput)
		s.must(s.fleetSetCgroup("blkio", id, "blkio.throttle.write_bps_device", limit))
		s.must(s.fleetSetCgroup("blkio", id, "cgroup.procs", s.PID(id)))
	}
}

func (p *fleetPlan) growEvents(s *reproduction) {
	const smallEvent, largeEvent = 500, 140_000 // bytes, at five events per second
	packages, err := realkafka.Librdkafka(s.t.Context())
	s.must(err)
	deploy := func(bytes int) (stop func()) {
		cmd := exec.Command("python3", "-B", "members/fleet/capture.py", s.bootstrap(), s.group, fmt.Sprint(bytes))
		cmd.Env = append(os.Environ(), "PYTHONPATH="+packages)
		return s.fleetRun(s.group+".producer", cmd)
	}
	// cgroup v1 throttles only synchronous writes, so the topic flushes every batch. Its retention keeps the disks from filling.
	s.placeReplicas(s.group, fleetReplicas(3, 3),
		"flush.messages", "1", "retention.bytes", "8000000", "segment.bytes", "4000000", "file.delete.delay.ms", "1000")
	stop := deploy(smallEvent)
	s.fleetConsume(fleetBatchedFetches()...)
	s.fleetLimitDisks(fleetDiskThroughput)
	p.during(s, fleetTime(fleetCaptureBegins, 2.8), func() {
		_, before := p.latencies.since(time.Now().Add(-fleetReportInterval))
		stop()
		stop = deploy(largeEvent)
		s.at(fleetTime(fleetCaptureAsked, 3.4))
		s.fleetQuestion(fleetCaptureAsked)
		_, during := p.latencies.since(time.Now().Add(-fleetReportInterval))
		s.fleetNote("a light producer's median latency rose from %v to %v", before, during)
		assert.Greater(s.t, during, fleetSlowWrite, "the disks must slow down other producers")
		s.run.Repaired = time.Now()
		s.fleetLimitDisks(0)
		stop()
		deploy(smallEvent)
	})
	s.fleetAwaitRecovery()
}

func (p *fleetPlan) fillDisks(s *reproduction) {
	const fullDisk, surgeInterval, surgeMessage = "No space left on device", 100 * time.Millisecond, 500_000
	// With acks=all, the last broker would reject the writes that fill its disk.
	leaderOnly := []kgo.Opt{kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite()}
	s.placeReplicas(s.group, fleetReplicas(3, 3))
	stop := s.fleetProduce(time.Second, fleetSmallMessage, new(fleetLatencies), leaderOnly...)
	s.fleetConsume()
	p.during(s, fleetTime(fleetSurveyBegins, 4.5), func() {
		s.fleetSupervise(40*time.Second, nil)
		stop()
		s.fleetProduce(surgeInterval, surgeMessage, new(fleetLatencies), leaderOnly...)
		asked := fleetTime(fleetSurveyAsked, 6.6)
		s.fleetAwaitBrokerLog(fullDisk, asked)
		s.at(asked)
		s.fleetQuestion(fleetSurveyAsked)
		full := s.fleetServersLogging(fullDisk, s.BrokerIDs())
		s.fleetNote("brokers %v have logged a full disk", full)
		assert.GreaterOrEqual(s.t, len(full), 2, "brokers with a full disk")
		s.fleetNoteWrites(&p.latencies)
	})
}
