//go:build unix

package scenarios

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// quorumCluster keeps __consumer_offsets off broker 1, because no ISR can shrink without a quorum.
var quorumCluster = witnessedCluster([]int32{3, 2})

// These are the timetables of the quorum and power-loss batches.
const (
	quorumFails        minute = 0.7
	brokerFailsAsWell  minute = 3.5
	quorumReturns      minute = 6.4
	quorumEnds         minute = 9.4
	everythingFails    minute = 0.7
	everythingRestarts minute = 3.6
	powerLossEnds      minute = 7
)

// quorumFaults returns outages that also keep kraftside from reading current metadata.
func quorumFaults() []scenario {
	return []scenario{
		{
			name: "quorum-lost", batch: "quorum", client: "franz-go",
			truth: changed(pagesFor(score.WholeCluster, "two of three controllers are killed", []string{"quorumLost"}), sparesGroup),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{3, 2}, []int32{2, 3})
				leader := s.activeController()
				killed := []int32{leader, slices.DeleteFunc(s.ControllerIDs(), func(id int32) bool { return id == leader })[0]}
				s.killBrokersAt(quorumFails, killed...)
				s.askAt(brokerFailsAsWell - 0.6)
				s.repairBrokerAt(quorumReturns, topic, func() {
					s.startBrokersAt(quorumReturns, killed...)
					s.activeController()
				})
			},
		},
		{
			name: "broker-without-quorum", batch: "quorum", client: "franz-go",
			truth: pagesFor(score.Broker(1), "a broker is killed while the quorum is lost, so its partitions keep it as their leader",
				[]string{"brokerUnresponsive"}, "brokerDown", "cause/brokerExited", "cause/brokerFailed", "cause/brokerStarting",
				"cause/brokerUnreachable", "partitionsOffline", "stuck"),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{1, 2, 3}, []int32{1, 3, 2})
				s.killBrokersAt(brokerFailsAsWell, 1)
				s.askAt(quorumReturns - 0.6)
				s.repairBrokerAt(quorumReturns, topic, func() { s.startBrokersAt(quorumReturns, 1) })
			},
		},
		{
			name: "power-loss", batch: "power-loss", client: "franz-go",
			truth: pagesFor(score.WholeCluster, "all brokers and controllers are killed", []string{"clusterUnreachable"},
				"quorumLost", "brokersDown", "brokerDown", "partitionsOffline", "underMinIsr", "coordinatorUnavailable",
				"coordinatorCannotWrite", "stuck"),
			play: func(s *reproduction) {
				topic := s.runApplication([]int32{1, 2, 3}, []int32{2, 3, 1}, []int32{3, 1, 2})
				s.killBrokersAt(everythingFails, slices.Concat(s.ControllerIDs(), s.BrokerIDs())...)
				s.askAt(everythingRestarts - 0.6)
				s.repairBrokerAt(everythingRestarts, topic, func() {
					s.startBrokersAt(everythingRestarts, s.ControllerIDs()...)
					s.startBrokersAt(everythingRestarts, s.BrokerIDs()...)
				})
			},
		},
	}
}

// activeController waits until the quorum has a leader, and returns its ID.
func (s *reproduction) activeController() (id int32) {
	await.Until(s.t, "the quorum has a leader", func() (err error) {
		time.Sleep(time.Second)
		id, err = s.ActiveController(s.t.Context())
		return err
	})
	return id
}
