//go:build e2e && unix

package situations

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// healthy reports whether all brokers are up and all partitions are fully replicated.
func healthy(f facts) bool { return f.leaderless+f.underReplicated+f.underMinISR == 0 && f.down == "" }

const noLeader = `(is|are) offline \(no leader\)`

// operated starts a cluster with two log directories per broker, a dynamic quorum and eligible leader replicas.
func operated(t *testing.T) *testCluster {
	s := newTestCluster(t, realkafka.Config{LogDirs: 2, Properties: map[string]string{
		"auto.leader.rebalance.enable":                  "false",
		"authorizer.class.name":                         "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found":                "true",
		"super.users":                                   "User:ANONYMOUS",
		"replica.high.watermark.checkpoint.interval.ms": "1000",
	}})
	s.do("TopicCommand", "--create --topic orders --replica-assignment 1:2:3,2:3:1,3:1:2 --config min.insync.replicas=2")
	s.do("TopicCommand", "--create --topic audit --replica-assignment 2:3,3:2")
	s.do("TopicCommand", "--create --topic single --replica-assignment 3")
	s.keepStore()
	return s
}

func TestOutages(t *testing.T) {
	s := operated(t)
	s.play(s.outages())
	s.play(s.quorum())
	s.play([]situation{s.reopened()})
}

func TestChanges(t *testing.T) {
	s := operated(t)
	s.play(s.changes())
	s.play(s.replacements())
	s.play([]situation{s.reopened()})
}

// outages returns the situations in which a broker or a disk fails.
func (s *testCluster) outages() []situation {
	disk := s.LogDirs(3)[1]
	return []situation{
		{name: "nothing happens", reproduce: func() error { return nil }, kafka: healthy, status: []string{"do not restart broker 3 now: single-0"},
			history: []string{"no events"}, not: []string{"(is|has been) down", noLeader, "do not restart broker [12]"}},
		{
			name: "a broker is stopped", reproduce: func() error { return s.StopBroker(3) },
			kafka:   func(f facts) bool { return f.down == "3" && f.leaderless == 1 && f.underReplicated == 6 },
			status:  []string{`single-0 is offline`, `Start broker 3 to recover single-0`, `Broker 3 has been down for`, `do not restart broker 1 now: .*would fall below min.insync.replicas`},
			history: []string{`broker 3 (began a controlled shutdown|was fenced): \d+ partitions lost a replica`},
		},
		{
			name: "it comes back", reproduce: func() error { return s.StartBroker(3) }, kafka: healthy,
			history: []string{`broker 3 restarted`, `broker 3 was unfenced`}, not: []string{"(is|has been) down", noLeader},
		},
		{
			name: "a broker is killed", reproduce: func() error { return s.KillBroker(2) },
			kafka:  func(f facts) bool { return f.down == "2" && f.leaderless == 0 && f.underReplicated == 5 },
			status: []string{`Broker 2 has been down for`, `do not restart broker 3 now`}, history: []string{`broker 2 was fenced: 5 partitions lost a replica`}, not: []string{noLeader},
		},
		{
			name: "it comes back in another rack", reproduce: func() error { return s.StartBroker(2, realkafka.WithRack("rack-9")) }, kafka: healthy,
			history: []string{`broker 2 moved from rack-2 to rack-9`}, not: []string{"(is|has been) down"},
		},
		{
			name: "a disk fails", reproduce: func() error { return errors.Join(os.RemoveAll(disk), os.WriteFile(disk, nil, 0o600)) },
			kafka:  func(f facts) bool { return f.down == "" && f.underReplicated > 0 },
			status: []string{`failed log directory`}, history: []string{`broker 3 lost 1 log directory`}, not: []string{"(is|has been) down"},
		},
		{
			name: "the disk is replaced",
			reproduce: func() error {
				if err := errors.Join(s.StopBroker(3), os.Remove(disk), os.Mkdir(disk, 0o755), s.FormatDisks(3), s.StartBroker(3)); err != nil {
					return err
				}
				// If the broker is unfenced before it has reported the replica's new directory, Kafka elects no leader.
				s.eventually("single-0 has a leader", func() error {
					return s.run("LeaderElectionCommand", "--election-type UNCLEAN --topic single --partition 0")
				})
				return nil
			},
			kafka: healthy, history: []string{`broker 3 restarted`}, not: []string{"(is|has been) down", "failed log directory"},
		},
		{
			name: "a partition loses all replicas, and gets one back that was behind",
			reproduce: func() error {
				if err := errors.Join(s.StopBroker(2), s.KillBroker(3)); err != nil {
					return err
				}
				s.eventually("broker 3 is fenced", func() error { return s.says(func(f facts) bool { return f.down == "2 3" }) })
				return errors.Join(s.StartBroker(2), s.run("LeaderElectionCommand", "--election-type UNCLEAN --topic audit --partition 0"))
			},
			kafka:  func(f facts) bool { return f.down == "3" && f.leaderless == 2 },
			status: []string{`audit-1`}, history: []string{`audit-0 had an unclean leader election, so records may have been lost`},
		},
		{name: "all is well again", reproduce: func() error { return s.StartBroker(3) }, kafka: healthy, not: []string{"(is|has been) down", noLeader}},
		{
			name: "a broker freezes", reproduce: func() error { return s.Pause(2) },
			kafka: func(f facts) bool { return f.down == "2" }, status: []string{`broker 2 has been down since`}, history: []string{`broker 2 was fenced`},
			without: []string{"files"}, // they may be the frozen broker's own
		},
		{name: "the broker resumes", reproduce: func() error { return s.Resume(2) }, kafka: healthy, history: []string{`broker 2 was unfenced`}, not: []string{"(is|has been) down"}},
	}
}

// says returns an error unless the facts that Kafka's tools currently report satisfy ok.
func (s *testCluster) says(ok func(facts) bool) error {
	f, err := s.tools.facts(strings.Join(s.Bootstrap(), ","))
	if err == nil && !ok(f) {
		err = fmt.Errorf("Kafka's tools report: %s", f)
	}
	return err
}

// quorum returns the situations in which a controller fails.
func (s *testCluster) quorum() []situation {
	var old int32
	return []situation{
		{
			name: "the active controller is killed",
			reproduce: func() (err error) {
				old, err = s.ActiveController(s.t.Context())
				return errors.Join(err, s.KillController(old))
			},
			kafka:   func(f facts) bool { return healthy(f) && f.leader != fmt.Sprint(old) },
			history: []string{`controller \d+ became the quorum leader`},
		},
		{
			name: "the quorum loses its majority",
			reproduce: func() error {
				now, err := s.ActiveController(s.t.Context())
				return errors.Join(err, s.KillController(now))
			},
			status: []string{`The output is not current`, `no updates since`}, not: []string{`metadata log .* no lag`, `active controller \d`}, without: []string{"files"},
		},
		{
			name: "it has one again",
			reproduce: func() error {
				for _, id := range s.ControllerIDs() {
					if err := s.StartController(id); err != nil && !strings.Contains(err.Error(), "is running") {
						return err
					}
				}
				return nil
			},
			kafka: healthy, history: []string{`controller \d+ became the quorum leader`}, not: []string{`no updates since`},
		},
		{
			name: "a controller is replaced", reproduce: func() error { return s.replaceController(3003) }, kafka: healthy,
			history: []string{`the quorum voters changed from 3001 3002 3003 to 3001 3002`, `the quorum voters changed from 3001 3002 to 3001 3002 3003`},
		},
	}
}

// replaceController gives a controller an empty disk and replaces its old directory with the new one in the voter set.
func (s *testCluster) replaceController(id int32) error {
	directory, err := realkafka.DirectoryID(s.LogDir(id))
	if err := errors.Join(err, s.StopController(id)); err != nil {
		return err
	}
	s.eventually("the quorum has a leader", func() error { return s.says(healthy) })
	if err := errors.Join(
		s.run("MetadataQuorumCommand", fmt.Sprintf("remove-controller --controller-id %d --controller-directory-id %s", id, directory)),
		s.FormatAgain(id), s.StartController(id),
	); err != nil {
		return err
	}
	s.eventually("the controller has caught up", func() error { return s.addController(id) })
	return nil
}

func (s *testCluster) addController(id int32) error {
	others := strings.Join(s.ControllerBootstrap()[:2], ",")
	text, err := s.tools.raw(fmt.Sprintf("MetadataQuorumCommand --bootstrap-controller %s --command-config %s add-controller", others, s.ConfigFile(id)))
	if err != nil {
		return fmt.Errorf("%w: %s", err, text)
	}
	return nil
}

// changes returns the situations that involve deliberate administrative changes.
func (s *testCluster) changes() []situation {
	return []situation{
		{
			name: "min.insync.replicas is raised",
			reproduce: func() error {
				return s.run("ConfigCommand", "--alter --entity-type topics --entity-name audit --add-config min.insync.replicas=2")
			},
			kafka: healthy, status: []string{`do not restart broker 2 now: 2 partitions would fall below min.insync.replicas`}, history: []string{`min.insync.replicas of topic audit (was set|changed from .*) to "2"`},
		},
		{
			name: "quotas, users and ACLs change",
			reproduce: func() error {
				return errors.Join(
					s.run("ConfigCommand", "--alter --entity-type users --entity-name alice --add-config consumer_byte_rate=1024"),
					s.run("ConfigCommand", "--alter --entity-type users --entity-name alice --add-config SCRAM-SHA-256=[password=hidden-secret]"),
					s.run("AclCommand", "--add --allow-principal User:alice --operation Read --topic orders"),
				)
			},
			kafka:   healthy,
			history: []string{`consumer_byte_rate of .*alice.* was set to 1024`, `the SCRAM-SHA-256 credential of user alice was created`, `new ACL: .*alice.*orders`},
			not:     []string{`hidden-secret`},
		},
		{
			name: "a topic is deleted and re-created",
			reproduce: func() error {
				return errors.Join(s.run("TopicCommand", "--delete --topic audit"), s.run("TopicCommand", "--create --topic audit --replica-assignment 2:3,3:2,2:3"))
			},
			kafka: healthy, history: []string{`topic audit was deleted`, `topic audit was created with 3 partitions`},
		},
		{
			name: "a reassignment waits for a broker that is down",
			reproduce: func() error {
				if err := errors.Join(s.run("TopicCommand", "--create --topic moving --replica-assignment 1:2"), s.KillBroker(3)); err != nil {
					return err
				}
				// Kafka's own tool refuses this, because it first queries the broker's log directories. Other tools,
				// such as Cruise Control, do not.
				var to kadm.AlterPartitionAssignmentsReq
				to.Assign("moving", 0, []int32{1, 3})
				answer, err := s.Admin().AlterPartitionAssignments(s.t.Context(), to)
				return errors.Join(err, answer.Error())
			},
			kafka: func(f facts) bool { return f.down == "3" }, status: []string{`Broker 3 (is|has been) down`, `moving-0 is being reassigned to (unavailable broker 3|a broker that is down)`}, history: []string{`replicas of moving-0`},
		},
		{name: "the broker is back, and it ends", reproduce: func() error { return s.StartBroker(3) }, kafka: healthy, not: []string{"being reassigned"}},
	}
}

// replacements returns the situations in which a broker is replaced.
func (s *testCluster) replacements() []situation {
	return []situation{
		{
			name:      "a broker gets an empty disk",
			reproduce: func() error { return errors.Join(s.StopBroker(3), s.FormatAgain(3), s.StartBroker(3)) },
			// Kafka may or may not elect the broker for partitions of which it was the only replica, since its shutdown
			// looks unclean.
			kafka:   func(f facts) bool { return f.down == "" && f.underReplicated == f.leaderless },
			history: []string{`broker 3 restarted`, `broker 3 lost 2 log directories`}, not: []string{"to recover single-0"},
		},
		{
			name: "a broker with another id takes its place",
			reproduce: func() error {
				if err := s.StopBroker(3); err != nil {
					return err
				}
				_, err := s.AddBroker(realkafka.WithRack("rack-3"))
				return err
			},
			kafka: func(f facts) bool { return f.down == "3" }, status: []string{`Broker 3 (is|has been) down`}, history: []string{`broker 4 registered in rack-3`},
		},
		{
			name: "the old one is unregistered", reproduce: func() error { return s.UnregisterBroker(s.t.Context(), 3) },
			kafka: func(f facts) bool { return f.down == "" && f.underReplicated > 0 }, history: []string{`broker 3 (in rack-3|without a rack) was unregistered`}, not: []string{"broker 3 (is|has been) down"},
		},
	}
}
