//go:build unix

package scenarios

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/replay/score"
)

// This file stops and starts brokers and sidecars on a batch's timetable. Scenarios that make the same call share its effect.

// killBrokersAt begins the scenario's fault by killing brokers.
func (s *reproduction) killBrokersAt(m minute, ids ...int32) {
	s.at(m)
	s.begin()
	s.together(fmt.Sprint("kill", m, ids), func() {
		for _, id := range ids {
			s.must(s.KillBroker(id))
		}
	})
}

// startBrokersAt starts brokers concurrently, and waits until they are running.
func (s *reproduction) startBrokersAt(m minute, ids ...int32) {
	s.at(m)
	s.together(fmt.Sprint("start", m, ids), func() {
		var starting sync.WaitGroup
		for _, id := range ids {
			starting.Go(func() { assert.NoError(s.t, s.Restart(id)) })
		}
		starting.Wait()
	})
}

// restartBrokersAt repairs the scenario's fault by starting brokers, and waits until the group has caught up with a topic.
func (s *reproduction) restartBrokersAt(m minute, topic string, ids ...int32) {
	s.at(m)
	s.run.Repaired = time.Now()
	s.startBrokersAt(m, ids...)
	s.awaitInSync(s.t)
	s.awaitRecovery(topic)
}

// repairBrokerAt calls repair, and waits until a topic's replicas are in sync and the group has caught up with the topic.
// Unlike repairAt, it works while the topic has no leader.
func (s *reproduction) repairBrokerAt(m minute, topic string, repair func()) {
	s.at(m)
	s.run.Repaired = time.Now()
	repair()
	s.awaitInSync(s.t, topic)
	s.awaitRecovery(topic)
}

func (s *reproduction) awaitRecovery(topic string) {
	var ends kadm.ListedOffsets
	await.Until(s.t, "the log end offsets are listed", func() (err error) {
		ends, err = s.Admin().ListEndOffsets(s.t.Context(), topic)
		return errors.Join(err, ends.Error())
	})
	s.awaitCommitted(ends)
	s.run.Recovered = time.Now()
}

// stopSidecar makes a replay with peers run without one broker's sidecar between two times. It returns immediately.
func (s *reproduction) stopSidecar(broker int32, from, until minute) {
	s.mu.Lock()
	defer s.mu.Unlock()
	period := score.Period{From: s.timeOf(from), Until: s.timeOf(until)}
	s.sidecarOutages = append(s.sidecarOutages, score.SidecarOutage{Broker: broker, Period: period})
}

// awaitInSync waits for the named topics, or for all topics.
func (c *testCluster) awaitInSync(t *testing.T, names ...string) {
	await.Until(t, "all replicas are in sync", func() error {
		time.Sleep(time.Second)
		topics, err := c.Admin().ListTopicsWithInternal(t.Context(), names...)
		for _, topic := range topics {
			for _, p := range topic.Partitions {
				if p.Leader < 0 || len(p.ISR) < len(p.Replicas) {
					return fmt.Errorf("%s-%d has the ISR %v", p.Topic, p.Partition, p.ISR)
				}
			}
		}
		return err
	})
}
