//go:build e2e && unix

package command

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

var recordKafka3 = flag.Bool("record-kafka3", false, "save the logs of TestKafka3 in "+kafka3Recordings)

// TestKafka3 runs the scenario of kafka3_test.go on real Kafka 3.x clusters (make live SUITE=e2e-kafka3). It checks sidecars with
// both metadata sources, and then upgrades the cluster to check the prediction of whatif.
func TestKafka3(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Kafka39, jvm.Kafka36, jvm.Kafka33) {
		release := withoutPatchVersion(version)
		t.Run(release, func(t *testing.T) {
			s := startKafka3(t, realkafka.Config{Version: version}, "classic")
			servers := []string{s.sidecar(config.SourceQuorum), s.sidecar(config.SourceDir)}
			s.play()
			for _, server := range servers {
				s.awaitSidecar(server)
				checkKafka3(t, release, server)
			}
			checkKafka3(t, release, s.copyLogs(release))
			require.Zero(t, s.upgrade(), "rebalances during the upgrade")
			s.awaitSidecar(servers[0])
		})
	}
	for _, version := range jvm.Selected(jvm.Kafka39) {
		t.Run("3.9-zookeeper", func(t *testing.T) {
			s := startKafka3(t, realkafka.Config{Version: version, ZooKeeper: true}, "classic")
			s.play()
			checkZooKeeper(t, s.copyLogs("3.9-zookeeper"))
			rejoins := s.migrate()
			s.grow(8)
			checkMigration(t, s.copyLogs("3.9-migrated"), rejoins)
			for _, source := range []config.MetadataSource{config.SourceQuorum, config.SourceDir} {
				server := s.sidecar(source)
				s.awaitSidecar(server)
				checkMigration(t, server, rejoins)
			}
		})
		t.Run("3.9-kip848", func(t *testing.T) {
			s := startKafka3(t, realkafka.Config{Version: version}, "consumer")
			s.play()
			checkPreview(t, s.copyLogs("3.9-kip848"))
			for _, id := range s.BrokerIDs() {
				s.restartOnNewest(id)
			}
			await.Until(t, "the upgraded coordinator has removed the member", func() error {
				_, flags := s.copyFiles()
				if o := runLine("groups billing " + flags); !strings.Contains(o.stdout, "Empty, 0 members") {
					return fmt.Errorf("%+v", o)
				}
				return nil
			})
		})
	}
	for _, version := range jvm.Selected(jvm.Kafka37) {
		t.Run("3.7-kip848", func(t *testing.T) {
			s := startKafka3(t, realkafka.Config{Version: version}, "consumer")
			s.startMember("c1")
			await.Until(t, "the member has committed offsets", func() error { // Kafka 3.7 cannot describe the group
				offsets, err := s.Admin().FetchOffsets(t.Context(), "billing")
				if err == nil && len(offsets["orders"]) < 4 {
					err = fmt.Errorf("offsets: %v", offsets)
				}
				return err
			})
			checkEarlyAccess(t, s.copyLogs("3.7-kip848"))
		})
	}
}

// kafka3Scenario is a cluster with two brokers, the topic orders and the group billing.
type kafka3Scenario struct {
	*realkafka.Cluster
	t        *testing.T
	protocol string // the members' group.protocol
	members  []*jvm.Process
	client   *kgo.Client
}

func startKafka3(t *testing.T, c realkafka.Config, protocol string) *kafka3Scenario {
	c.Controllers, c.Brokers = 1, 2
	c.Properties = map[string]string{
		"offsets.topic.num.partitions": "2", "auto.leader.rebalance.enable": "false",
		// A sidecar that starts late would begin at the controller's snapshot, and so miss the history that the test checks.
		"metadata.log.max.record.bytes.between.snapshots": "100000000",
	}
	if protocol == "consumer" {
		c.Properties["group.coordinator.rebalance.protocols"] = "classic,consumer"
	}
	s := &kafka3Scenario{Cluster: realkafka.Start(t, c), t: t, protocol: protocol}
	var err error
	s.client, err = kgo.NewClient(kgo.SeedBrokers(s.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(t, err)
	t.Cleanup(s.client.Close)
	_, err = s.Admin().CreateTopic(t.Context(), 4, 2, nil, "orders")
	require.NoError(t, err)
	return s
}

func (s *kafka3Scenario) play() {
	t := s.t
	for range 10 {
		require.NoError(t, s.client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr())
	}
	s.join("c1", 4)
	s.join("c2", 2, 2)
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 3, -1)
	require.NoError(t, s.Admin().CommitAllOffsets(t.Context(), "archive", offsets))
	s.grow(6)
	s.tell(s.members[1], "stop")
	s.members = s.members[:1]
	s.awaitAssignment(6)
	require.NoError(t, s.StopBroker(2))
	require.NoError(t, s.StartBroker(2, realkafka.WithRack("rack-9")))
	s.awaitInSync()
	if s.protocol == "consumer" {
		await.Until(t, "the new rack has bumped the epoch", func() error {
			groups, err := s.Admin().DescribeConsumerGroups(t.Context(), "billing")
			if err == nil && groups["billing"].Epoch < 5 {
				err = fmt.Errorf("epoch %d", groups["billing"].Epoch)
			}
			return err
		})
	}
	s.awaitAssignment(6)
}

func (s *kafka3Scenario) tell(member *jvm.Process, words ...string) {
	_, err := member.Ask(words...)
	require.NoError(s.t, err)
}

// join starts a member of billing, and waits until the members own the given numbers of partitions.
func (s *kafka3Scenario) join(clientID string, partitions ...int) {
	s.startMember(clientID)
	s.awaitAssignment(partitions...)
}

func (s *kafka3Scenario) startMember(clientID string) {
	member, err := s.StartMember(context.WithoutCancel(s.t.Context()), "GroupMember", "billing", clientID)
	require.NoError(s.t, err)
	s.tell(member, "set", "group.protocol", s.protocol)
	s.tell(member, "set", "metadata.max.age.ms", "1000")
	s.tell(member, "set", "auto.offset.reset", "earliest")
	if s.protocol == "classic" {
		s.tell(member, "set", "heartbeat.interval.ms", "500")
	}
	s.tell(member, "start", "orders")
	s.members = append(s.members, member)
}

func (s *kafka3Scenario) grow(partitions int) {
	grown, err := s.Admin().UpdatePartitions(s.t.Context(), partitions, "orders")
	require.NoError(s.t, err)
	require.NoError(s.t, grown.Error())
	s.awaitAssignment(slices.Repeat([]int{partitions / len(s.members)}, len(s.members))...)
}

// awaitAssignment waits until billing is stable, and its members own the given numbers of partitions.
func (s *kafka3Scenario) awaitAssignment(want ...int) {
	await.Until(s.t, fmt.Sprint("members with these partition counts: ", want), func() error {
		state, got, err := s.describe()
		if err == nil && (state != "Stable" || !slices.Equal(got, want)) {
			err = fmt.Errorf("%s, %v", state, got)
		}
		return err
	})
}

func (s *kafka3Scenario) describe() (state string, partitions []int, err error) {
	if s.protocol == "consumer" {
		groups, err := s.Admin().DescribeConsumerGroups(s.t.Context(), "billing")
		for _, m := range groups["billing"].Members {
			partitions = append(partitions, len(m.Assignment["orders"]))
		}
		return groups["billing"].State, partitions, err
	}
	groups, err := s.Admin().DescribeGroups(s.t.Context(), "billing")
	for _, m := range groups["billing"].Members {
		if assigned, ok := m.Assigned.AsConsumer(); ok && len(assigned.Topics) == 1 {
			partitions = append(partitions, len(assigned.Topics[0].Partitions))
		}
	}
	return groups["billing"].State, partitions, err
}

func (s *kafka3Scenario) awaitInSync() {
	await.Until(s.t, "all replicas are in sync", func() error {
		s.client.PurgeTopicsFromClient("orders", kafka.OffsetsTopic) // kadm caches metadata
		topics, err := kadm.NewClient(s.client).ListTopicsWithInternal(s.t.Context())
		topics.EachPartition(func(p kadm.PartitionDetail) {
			if len(p.ISR) < 2 {
				err = fmt.Errorf("%s-%d has ISR %v", p.Topic, p.Partition, p.ISR)
			}
		})
		return err
	})
}

// sidecar starts a sidecar for all groups, and returns the flag that selects it.
func (s *kafka3Scenario) sidecar(source config.MetadataSource) string {
	ports, err := realkafka.FreePorts(1)
	require.NoError(s.t, err)
	c := config.Default()
	c.Groups.Scope, c.Kafka.Bootstrap, c.Metadata.Source = config.ScopeAll, s.Bootstrap(), source
	if source == config.SourceDir {
		c.Metadata.Dir = s.LogDir(1)
	} else {
		c.Metadata.Controllers = s.ControllerBootstrap()
	}
	c.Admin.Listen, c.HTTP.Listen = "", fmt.Sprintf("127.0.0.1:%d", ports[0])
	runUntilCleanup(s.t, c)
	return "--server http://" + c.HTTP.Listen
}

// awaitSidecar waits until a sidecar reports a healthy cluster, the groups' lag and a settled last rebalance.
func (s *kafka3Scenario) awaitSidecar(server string) {
	await.Until(s.t, "the sidecar is caught up", func() error {
		for group, want := range map[string]int64{"archive": 7, "billing": 0} {
			var a answer.Groups
			o := runLine("groups " + group + " -o json " + server)
			if o.code != cli.OK || json.Unmarshal([]byte(o.stdout), &a) != nil {
				return fmt.Errorf("%+v", o)
			}
			if lag := a.Groups[0].Lag; lag == nil || lag.Messages == nil || *lag.Messages != want {
				return fmt.Errorf("want a lag of %d: %+v", want, o)
			}
		}
		return settledKafka3(server)
	})
}

// migrate migrates the cluster to KRaft, and returns how often billing rebalanced according to its member's log. When
// the KRaft controller takes over, a broker can briefly report no partitions for orders, which makes the member rejoin.
func (s *kafka3Scenario) migrate() int {
	t := s.t
	assignments := func() int {
		log, err := os.ReadFile(s.MemberLog("c1"))
		require.NoError(t, err)
		return bytes.Count(log, []byte("Successfully synced group"))
	}
	before := assignments()
	require.Positive(t, before, "the member must log its rebalances")
	require.NoError(t, s.BeginMigration())
	require.NoError(t, s.FinishMigration())
	s.awaitInSync()
	s.awaitAssignment(6)
	rejoins := assignments() - before
	t.Logf("rebalances during the migration: %d", rejoins)
	if *recordKafka3 {
		require.Zero(t, rejoins, "TestZooKeeperMigration expects no rebalance during the migration; record again")
	}
	return rejoins
}

// upgrade restarts the servers one at a time on the newest Kafka version, and returns how often billing rebalanced.
func (s *kafka3Scenario) upgrade() int32 {
	t := s.t
	epoch := func() int32 { return runJSON[answer.Groups](t, "groups billing "+s.copyLogs("")).Groups[0].Epoch }
	before := epoch()
	for _, id := range append(s.BrokerIDs(), s.ControllerIDs()...) {
		s.restartOnNewest(id)
		s.awaitAssignment(6)
	}
	return epoch() - before
}

func (s *kafka3Scenario) restartOnNewest(id int32) {
	require.NoError(s.t, s.Release(id, jvm.Newest))
	stop := s.StopBroker
	if slices.Contains(s.ControllerIDs(), id) {
		stop = s.StopController
	}
	require.NoError(s.t, stop(id))
	require.NoError(s.t, s.Restart(id))
	s.awaitInSync()
}

// copyFiles copies the log directory of broker 1, and returns the copy and the flags that read both logs from it.
func (s *kafka3Scenario) copyFiles() (dir, flags string) {
	dir = s.t.TempDir()
	require.NoError(s.t, realkafka.CopyDir(s.LogDir(1), dir))
	return dir, "--metadata-dir " + dir + " --offsets-dir " + dir
}

// copyLogs waits until a copy of the logs is settled, and returns the flags that read it. With -record-kafka3, it also
// saves the copy as the named recording, unless the name is empty.
func (s *kafka3Scenario) copyLogs(recording string) (flags string) {
	t := s.t
	var dir string
	await.Until(t, "the log files are complete", func() error {
		dir, flags = s.copyFiles()
		return settledKafka3(flags)
	})
	if *recordKafka3 && recording != "" {
		saveLogs(t, dir, filepath.Join(kafka3Recordings, recording+".zip"))
	}
	return flags
}

// saveLogs archives the internal topics of a log directory, and the application logs in it.
func saveLogs(t *testing.T, dir, path string) {
	var zipped bytes.Buffer
	archive := zip.NewWriter(&zipped)
	for _, pattern := range []string{"meta.properties", "*.log", "__*/*.log", "__*/partition.metadata"} {
		names, err := fs.Glob(os.DirFS(dir), pattern)
		require.NoError(t, err)
		for _, name := range names {
			content, err := os.ReadFile(filepath.Join(dir, name))
			require.NoError(t, err)
			entry, err := archive.Create(name)
			require.NoError(t, err)
			_, err = entry.Write(content)
			require.NoError(t, err)
		}
	}
	require.NoError(t, archive.Close())
	require.NoError(t, os.WriteFile(path, zipped.Bytes(), 0o644))
}

// settledKafka3 returns an error until all replicas are in sync and the causes of billing's last rebalance are final.
func settledKafka3(flags string) error {
	var status api.Status
	var list api.Rebalances
	err := errors.Join(
		json.Unmarshal([]byte(runLine("status -o json "+flags).stdout), &status),
		json.Unmarshal([]byte(runLine("explain billing -o json "+flags).stdout), &list))
	lacksMetadata := func(c api.Cause) bool { return c.Reason != nil && *c.Reason == wording.MetadataNotReadYet }
	switch {
	case err != nil:
		return err
	case status.Health != nil && status.Health.UnderReplicated.Count > 0:
		return fmt.Errorf("cluster health: %+v", status.Health)
	case len(list.Rebalances) == 0 || !list.Rebalances[0].Settled:
		return fmt.Errorf("rebalances: %+v", list.Rebalances)
	case slices.ContainsFunc(list.Rebalances[0].Causes, lacksMetadata):
		// The end of a file settles every rebalance. A later copy has the controller's next NoOpRecord.
		return errors.New("the metadata log ends before the last rebalance")
	}
	return nil
}
