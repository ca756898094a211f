//go:build unix

package scenarios

import (
	"time"
)

// springFaults returns Spring Kafka applications, which have several groups in one process, with and without a fault.
func springFaults() []scenario {
	const client, tier = "Spring Kafka", "payments-retry-60000"
	killed := outage("the process is killed", 2*time.Second, []string{"noConsumers"}, withChurn("stuck")...)
	sibling := func(s *reproduction) { s.failAt(0) }
	return []scenario{
		{name: "shop", batch: "frameworks", client: client, truth: killed, play: func(s *reproduction) {
			s.at(2.2)
			m := s.spring().do("start", "several-groups")
			s.failAt(0)
			m.kill()
		}},
		{name: "shop-billing", batch: "frameworks", client: client, truth: killed, play: sibling},
		{name: "shop-ledger", batch: "frameworks", client: client, truth: killed, play: sibling},
		{name: "shop-neighbor", batch: "frameworks", client: "Java consumer with the same address", truth: killed, play: func(s *reproduction) {
			m := s.defaultConsumer("v1").do("start", orders)
			s.failAt(0)
			m.kill()
		}},
		{name: "depot", batch: "frameworks", client: client, play: func(s *reproduction) {
			s.at(2.5)
			m := s.spring().do("start", "several-groups")
			s.at(frameworksFail - 1)
			m.do("stop").kill()
			time.Sleep(65 * time.Second) // longer than notify.pause
			s.spring().do("start", "several-groups")
		}},
		{name: "depot-billing", batch: "frameworks", client: client, play: playedElsewhere},
		{name: "depot-ledger", batch: "frameworks", client: client, play: playedElsewhere},
		{name: "bank-payments-retry-360000", batch: "frameworks", client: client, play: playedElsewhere},
		{
			name: "bank-payments-retry-60000", batch: "frameworks", client: client,
			truth: outage("the listener of a retry tier hangs", 2*time.Minute, because("application"),
				withChurn("stuck", "noConsumers", "memberTimeouts", pollTimeout, "cause/slowProcessing")...),
			play: func(s *reproduction) {
				s.at(0.6)
				m := (&reproduction{testCluster: s.testCluster, t: s.t, group: "bank"}).spring().do("start", "retries")
				s.failAt(0.2)
				m.do("hang", tier)
			},
		},
	}
}
