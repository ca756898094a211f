//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

const (
	// previousRelease is the Kafka version that the routine batch upgrades from.
	previousRelease = "4.3.1"
	// retainedTopic keeps broker 2's disk at about 80%.
	retainedTopic = "retained"
)

// operationsCluster runs the previous Kafka release, and has a small disk on broker 2.
func operationsCluster() cluster {
	c := witnessedCluster(everyBroker, withTLS, func(c *testCluster, config *realkafka.Config) {
		config.Version = previousRelease
		c.resizeDisk(2, "200m")
	})
	c.preload = func(s *reproduction) {
		s.placeReplicas(retainedTopic, [][]int32{everyBroker}, "retention.bytes", "162000000", "segment.bytes", "2000000")
		s.fill(retainedTopic, 164)
	}
	return c
}

// This is the timetable of the routine batch.
const (
	upgradeBegins     minute = 0.5
	restartBegins     minute = 3.5
	throttledMove     minute = 5.5
	controllerFails   minute = 6.5
	certificatesRenew minute = 8
	operationsEnd     minute = 10.8
)

// routineOperations returns changes to a cluster that deserve no notification.
func routineOperations() []scenario {
	routine := func(name, operation string, subject score.Subject, play func(*reproduction)) scenario {
		truth := score.Truth{Fault: operation, Subject: subject}
		if subject == score.WholeCluster { // a server that is restarting may be shown, but not notified
			truth.Causes = []string{
				"brokerDown", "cause/brokerShutdown", "cause/brokerExited", "cause/brokerStarting", "underReplicated", "replicaLagging",
				"quorumDegraded",
			}
		}
		return scenario{name: name, batch: "routine", client: "franz-go", truth: truth, play: play}
	}
	// operate performs one operation at a time. The question is asked during the operation.
	operate := func(s *reproduction, m minute, operation func()) {
		topic := s.runApplicationWith(s.through(tlsListener), []int32{1, 2, 3}, []int32{2, 3, 1})
		s.at(m)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.begin()
		operation()
		s.run.Asked = s.run.Began.Add(time.Since(s.run.Began) / 2)
		s.repairBrokerAt(0, topic, func() {})
	}
	return []scenario{
		routine("cluster-upgrade", "the controllers and then the brokers are upgraded one at a time", score.WholeCluster, func(s *reproduction) {
			operate(s, upgradeBegins, func() {
				for _, id := range append(s.ControllerIDs(), s.BrokerIDs()...) {
					s.must(s.Release(id, jvm.Newest))
					s.roll(id)
				}
			})
		}),
		routine("cluster-restart", "the brokers are restarted one at a time", score.WholeCluster, func(s *reproduction) {
			operate(s, restartBegins, func() {
				for _, id := range s.BrokerIDs() {
					s.roll(id)
				}
			})
		}),
		routine("controller-failover", "the active controller is killed, and returns after 40 s", score.WholeCluster, func(s *reproduction) {
			operate(s, controllerFails, func() {
				id := s.activeController()
				s.must(s.KillController(id))
				time.Sleep(40 * time.Second)
				s.must(s.Restart(id))
			})
		}),
		routine("certificate-rotation", "every broker reloads a new certificate", score.WholeCluster, func(s *reproduction) {
			operate(s, certificatesRenew, func() {
				for _, id := range s.BrokerIDs() {
					s.rotateCertificate(id, time.Now().Add(year))
					time.Sleep(10 * time.Second)
				}
			})
		}),
		routine("reassignment-throttled", "a throttled reassignment takes 4 minutes", score.Broker(3), func(s *reproduction) {
			s.at(throttledMove)
			s.mu.Lock() // a restart would take the only replica offline
			topic := s.runTolerantApplication(1)
			s.mu.Unlock()
			s.fill(topic, 50)
			s.begin()
			s.throttle(topic, 2*throttleRate, "0:1", "0:3", 1, 3)
			s.reassign(topic, 1, 3)
			s.askAt(throttledMove + 3)
			s.repairBrokerAt(0, topic, func() {})
			s.removeThrottle(topic, 1, 3)
		}),
		routine("disk-steady", "retention keeps a broker's disk at about 80%", score.Broker(2), func(s *reproduction) {
			s.runApplication(everyBroker)
			s.begin()
			s.flood(retainedTopic, 20_000)
			s.askAt(operationsEnd - 0.7)
		}),
	}
}

// roll restarts a broker or a controller gracefully, and waits until all replicas are in sync.
func (s *reproduction) roll(id int32) {
	s.must(s.StopBroker(id))
	s.must(s.Restart(id))
	s.awaitInSync(s.t)
	time.Sleep(5 * time.Second)
}
