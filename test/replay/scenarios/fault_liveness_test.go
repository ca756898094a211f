//go:build unix

package scenarios

import (
	"time"

	"github.com/kraftside/kraftside/test/replay/score"
)

var isolationCluster = witnessedCluster(everyBroker, withControllerLink(2), withProxiedReplication)

// These are the timetables of the flapping and isolation batches.
const (
	crashLoopBegins minute = 0.6
	freezesBegin    minute = 5.6
	flappingEnds    minute = 12

	brokerFreezes     minute = 0.6
	brokerThaws       minute = 3.5
	brokerIsCutOff    minute = 4.2
	brokerIsConnected minute = 7.1
	leaderIsIsolated  minute = 8.2
	leaderReachable   minute = 11.8
	isolationEnds     minute = 14.3
)

// shrinkTime is the longest time until a leader removes a follower from the ISR: 1.5 times replica.lag.time.max.ms.
const shrinkTime = 45 * time.Second

// flappingFaults returns brokers that are never down for as long as notify.for.
func flappingFaults() []scenario {
	return []scenario{
		{
			name: "broker-crash-loop", batch: "flapping", client: "franz-go",
			truth: changed(pagesFor(score.Broker(1), "the broker with the only replica of a topic is killed 8 s after each start",
				[]string{"brokerFlapping"}, "brokerDown", "cause/brokerExited", "cause/brokerFailed", "cause/brokerStarting",
				"cause/logRecovery", "offlinePartitions", "topicReplicasMissing", "partitionsOffline", "stuck"), recurs),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{1}, []int32{1})
				s.killBrokersAt(crashLoopBegins, 1)
				for _, backoff := range []time.Duration{10, 10, 20, 40} { // like CrashLoopBackOff
					time.Sleep(backoff * time.Second)
					s.must(s.Restart(1))
					time.Sleep(8 * time.Second)
					s.must(s.KillBroker(1))
				}
				time.Sleep(25 * time.Second)
				s.askAt(0)
				s.repairBrokerAt(0, topic, func() { s.must(s.Restart(1)) })
			},
		},
		{
			name: "broker-keeps-freezing", batch: "flapping", client: "franz-go",
			truth: changed(changed(warnsOf(score.Broker(2), "a broker freezes for 20 s in every 40 s, and every partition has two other replicas",
				[]string{"brokerFlapping", "cause/brokerFrozen"}, "brokerDown", "cause/brokerFailed", "underReplicated", "isrFlapping"),
				recurs), within(outageDeadline)),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{2, 3, 1}, everyBroker)
				s.at(freezesBegin)
				s.begin()
				for range 4 {
					s.must(s.Pause(2))
					time.Sleep(20 * time.Second)
					s.must(s.Resume(2))
					time.Sleep(20 * time.Second)
				}
				s.must(s.Pause(2))
				time.Sleep(15 * time.Second)
				s.askAt(0)
				s.repairBrokerAt(0, topic, func() { s.must(s.Resume(2)) })
			},
		},
	}
}

// isolationFaults returns brokers whose process keeps running.
func isolationFaults() []scenario {
	return []scenario{
		{
			name: "broker-frozen", batch: "isolation", client: "franz-go",
			truth: pagesFor(score.Broker(1), "the broker with the only replica of a topic freezes", because("brokerFrozen"),
				"brokerDown", "cause/brokerFailed", "offlinePartitions", "topicReplicasMissing", "partitionsOffline", "stuck"),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{1}, []int32{1})
				s.at(brokerFreezes)
				s.begin()
				s.must(s.Pause(1))
				s.askAt(brokerThaws - 0.6)
				s.repairBrokerAt(brokerThaws, topic, func() { s.must(s.Resume(1)) })
			},
		},
		{
			name: "cut-off", batch: "isolation", client: "franz-go",
			truth: pagesFor(score.Broker(2), "a running broker cannot reach the controllers, and a topic falls below min.insync.replicas",
				because("brokerCutOff"), "brokerDown", "cause/brokerFailed", "underMinIsrPartitions", "topicReplicasMissing", "underMinIsr"),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{3, 2}, []int32{3, 2})
				s.at(brokerIsCutOff)
				s.begin()
				heal := s.controllerLink.Stall()
				s.askAt(brokerIsConnected - 0.6)
				s.repairBrokerAt(brokerIsConnected, topic, heal)
			},
		},
		{
			name: "leader-isolated", batch: "isolation", client: "franz-go",
			truth: changed(pagesFor(score.Broker(1), "no follower can reach a leader's replication listener", []string{"leaderUnreachable"},
				"underMinIsrPartitions", "underReplicated", "topicReplicasMissing", "underMinIsr"), within(outageDeadline+shrinkTime)),
			play: func(s *reproduction) {
				s.at(brokerIsConnected + 0.5) // the earlier faults would move the leaders
				topic := s.runApplication([]int32{1, 2, 3}, []int32{1, 3, 2}, []int32{2, 3, 1})
				s.at(leaderIsIsolated)
				s.begin()
				heal := s.sites[replicationListener].proxies[0].Stall()
				s.askAt(leaderReachable - 0.6)
				s.repairBrokerAt(leaderReachable, topic, heal)
			},
		},
	}
}
