//go:build e2e && unix

package situations

import (
	"errors"
	"fmt"
	"testing"

	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// before is the Kafka version that TestUpgrade starts from.
const before = "4.2.1"

// TestUpgrade is a rolling upgrade of a cluster with a static quorum and without eligible leader replicas.
func TestUpgrade(t *testing.T) {
	s := newTestCluster(t, realkafka.Config{
		Version: before, StaticQuorum: true, FormatOptions: []string{"--feature", "eligible.leader.replicas.version=0"},
		Properties: map[string]string{"auto.leader.rebalance.enable": "false"},
	})
	s.do("TopicCommand", "--create --topic orders --replica-assignment 1:2:3,2:3:1,3:1:2")
	s.do("TopicCommand", "--create --topic single --replica-assignment 3")
	s.keepStore()
	version := func(want string) func(facts) bool {
		return func(f facts) bool { return healthy(f) && f.version == want }
	}
	s.play([]situation{
		{name: "all run the old release", reproduce: func() error { return nil }, kafka: version("4.2-IV1"), not: []string{"cannot be raised", "can be raised", "(is|has been) down"}},
		{
			name: "a broker without eligible leader replicas is killed", reproduce: func() error { return s.KillBroker(3) },
			kafka: func(f facts) bool { return f.down == "3" && f.leaderless == 1 }, status: []string{`single-0 is offline \(no leader\)`}, history: []string{`broker 3 was fenced: 4 partitions lost a replica, 1 has no leader`},
		},
		{name: "it is back", reproduce: func() error { return s.StartBroker(3) }, kafka: healthy},
		{
			name: "the first broker has the new release", reproduce: func() error { return s.upgrade(1) }, kafka: version("4.2-IV1"),
			status: []string{`metadata.version cannot be raised above 4.2-IV1, which is the highest version that broker 2, broker 3, `}, history: []string{`broker 1 restarted`},
		},
		{
			name:      "one broker is forgotten, and dead",
			reproduce: func() error { return errors.Join(s.upgrade(append(s.ControllerIDs(), 2)...), s.KillBroker(3)) },
			kafka:     func(f facts) bool { return f.down == "3" }, status: []string{`metadata.version cannot be raised above 4.2-IV1, which is the highest version that broker 3 supports`},
		},
		{
			name:      "all have the new release, and the feature level is forgotten",
			reproduce: func() error { return errors.Join(s.Release(3, jvm.Newest), s.StartBroker(3)) },
			kafka:     version("4.2-IV1"), status: []string{`all nodes support 4.4-IV2`}, not: []string{"cannot be raised"},
		},
		{
			name: "the feature level is raised", reproduce: func() error { return s.run("FeatureCommand", "upgrade --release-version 4.4") },
			kafka: version("4.4-IV2"), history: []string{`metadata.version changed from 4.2-IV1 to 4.4-IV2`}, not: []string{"can be raised", "all nodes support"},
		},
		{
			name: "a voter of the static quorum is down", reproduce: func() error { return s.StopController(3003) },
			kafka: func(f facts) bool { return healthy(f) && f.leader != "" },
		},
		s.reopened(),
	})
}

// upgrade performs a rolling restart of the given servers onto the newest Kafka version.
func (s *testCluster) upgrade(ids ...int32) error {
	for _, id := range ids {
		stop, start := s.StopBroker, func() error { return s.StartBroker(id) }
		if id >= 3000 {
			stop, start = s.StopController, func() error { return s.StartController(id) }
		}
		if err := errors.Join(s.Release(id, jvm.Newest), stop(id), start()); err != nil {
			return fmt.Errorf("upgrade %d: %w", id, err)
		}
	}
	return nil
}
