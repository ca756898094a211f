//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// disksCluster has a small, half-full disk on broker 1, and two disks on broker 2.
func disksCluster() cluster {
	c := witnessedCluster(everyBroker, func(c *testCluster, config *realkafka.Config) {
		c.resizeDisk(1, "200m")
		c.mountDisk(2, 2)
		editBrokers(config, func(id int32, properties map[string]string) {
			if id == 2 {
				properties["log.dirs"] += "," + c.disk(2, 2)
			}
		})
	})
	c.preload = func(s *reproduction) { s.fill(s.place("archive", []int32{1}), 100) }
	return c
}

// This is the timetable of the disks batch. Broker 1's disk is full at about minute 7.
const (
	diskFails    minute = 0.7
	diskReturns  minute = 3.6
	surgeBegins  minute = 1
	diskEnlarged minute = 10.3
	disksEnd     minute = 13.2
)

func diskFaults() []scenario {
	enlarge := func(s *reproduction) {
		s.together("enlarge", func() {
			s.resizeDisk(1, "500g")
			s.must(s.KillBroker(1))
			s.must(s.Restart(1))
		})
	}
	return []scenario{
		{
			name: "disk-filling", batch: "disks", client: "franz-go",
			truth: score.Truth{Fault: "a topic fills a broker's disk in 6 minutes", Subject: score.Broker(1), Causes: []string{"diskFilling"}, Pages: true},
			play: func(s *reproduction) {
				topic := s.runApplication(everyBroker)
				clicks := s.place("clicks", []int32{1})
				s.at(surgeBegins)
				s.begin()
				s.flood(clicks, floodRate)
				s.askAt(surgeBegins + 5)
				s.repairBrokerAt(diskEnlarged, topic, func() { enlarge(s) })
			},
		},
		{
			name: "disk-full", batch: "disks", client: "franz-go",
			truth: changed(pagesFor(score.Broker(1), "a broker crashes on a full disk, and again whenever it is restarted", because("diskFull"),
				"brokerDown", "brokerFlapping", "diskFilling", "cause/brokerExited", "cause/brokerFailed", "cause/brokerStarting",
				"cause/startupFailed", "cause/logRecovery", "logDirectoryOffline", "offlinePartitions", "topicReplicasMissing",
				"partitionsOffline", "stuck"), recurs),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{1}, []int32{1})
				<-s.Exited(1)
				s.begin()
				for _, backoff := range []time.Duration{10, 20, 40} {
					time.Sleep(backoff * time.Second)
					s.t.Logf("start on the full disk: %.100v", s.Restart(1))
					select {
					case <-s.Exited(1):
					case <-time.After(time.Minute):
						s.t.Fatal("the broker keeps running on the full disk")
					}
				}
				s.askAt(diskEnlarged - 0.6)
				s.repairBrokerAt(diskEnlarged, topic, func() { enlarge(s) })
			},
		},
		{
			name: "disk-failed", batch: "disks", client: "franz-go",
			truth: pagesFor(score.Broker(2), "one of a broker's two disks becomes read-only, with the only replica of some partitions",
				[]string{"logDirectoryOffline", "cause/diskFailed"}, "offlinePartitions", "topicReplicasMissing", "underReplicated",
				"partitionsOffline", "stuck"),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{2}, []int32{2}, []int32{2}, []int32{2})
				disk := s.disk(2, 2)
				s.at(diskFails)
				s.begin()
				s.command("mount", "--bind", "-o", "ro", disk, disk) // a file system with open files cannot be remounted
				s.askAt(diskReturns - 0.6)
				s.repairBrokerAt(diskReturns, topic, func() {
					s.must(s.StopBroker(2))
					s.command("umount", "--lazy", disk)
					s.must(s.Restart(2))
				})
			},
		},
	}
}
