//go:build e2e && unix

package command

import (
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

var recordBrokerLogs = flag.Bool("record-broker-logs", false, "save the logs of TestLiveBrokerLog in "+brokerLogRecordings)

// TestLiveBrokerLog plays the scenario of broker_log_test.go, and checks each way in which a log reaches kraftside.
func TestLiveBrokerLog(t *testing.T) {
	for _, version := range jvm.Selected(jvm.Newest, jvm.Oldest, jvm.Kafka39, jvm.Kafka33) {
		release := withoutPatchVersion(version)
		t.Run(release, func(t *testing.T) {
			ports, err := realkafka.FreePorts(3)
			require.NoError(t, err)
			probe, err := net.ListenPacket("udp", "127.0.0.1:0") // FreePorts occupies the UDP ports that it returns
			require.NoError(t, err)
			require.NoError(t, probe.Close())
			address := probe.LocalAddr().(*net.UDPAddr)
			s := &logScenario{t: t, Cluster: realkafka.Start(t, realkafka.Config{
				Version: version, Controllers: 1, Brokers: 1, JavaOptions: loggingOptions(t, version, address.Port),
				Security:   &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: map[string]string{"alice": "secret"}},
				Properties: map[string]string{"group.min.session.timeout.ms": "1000", "message.max.bytes": "50000"},
			})}
			datagrams := s.sidecar(ports[1], config.BrokerLog{Listen: address.String()})
			following := s.sidecar(ports[2], config.BrokerLog{Files: []string{s.ServerLog(1)}})
			without, adHoc := s.sidecar(ports[0], config.BrokerLog{}), " --broker-log "+s.ServerLog(1)
			s.play(release)

			dir := t.TempDir()
			require.NoError(t, realkafka.CopyDir(s.LogDir(1), dir))
			logs, _ := filepath.Glob(filepath.Join(filepath.Dir(s.ServerLog(1)), "*.log"))
			for _, log := range logs {
				require.NoError(t, os.Link(log, filepath.Join(dir, filepath.Base(log))))
			}
			if *recordBrokerLogs {
				saveLogs(t, dir, filepath.Join(brokerLogRecordings, release+".zip"))
			}
			for _, flags := range []string{datagrams, following, without + adHoc, "--bootstrap-server " + s.Bootstrap()[0] + adHoc} {
				checkLoggedCauses(t, release, flags)
			}
			checkVictimIsUnharmed(t, datagrams)
			checkForgeriesRaiseNothing(t, following, without)
			require.NotContains(t, runLine("status "+datagrams).stdout, "broker-log")
		})
	}
}

// loggingOptions returns JVM options for the manual's appender, and for a file in each layout. Kafka 3.x gets its own Log4j 1.
func loggingOptions(t *testing.T, version string, port int) []string {
	properties, err := jvm.DocumentedLogging("../../../docs/broker-log.md", port)
	require.NoError(t, err)
	layouts, err := os.ReadFile(brokerLogRecordings + "/layouts.properties")
	require.NoError(t, err)
	properties = string(layouts) + properties
	if version > "4" {
		properties = jvm.WithoutLog4j1(properties)
	}
	file := filepath.Join(t.TempDir(), "log4j.properties")
	require.NoError(t, os.WriteFile(file, []byte(properties), 0o644))
	options := []string{"-Duser.timezone=" + brokerZone.String(), "-Dlog4j2.configurationFile=" + file}
	if version > "4" {
		return options
	}
	classPath, err := jvm.ClassPath(t.Context(), version)
	require.NoError(t, err)
	jars := regexp.MustCompile(`[^:]*/(slf4j-|reload4j)[^:/]*`).FindAllString(classPath, -1)
	return []string{options[0], "-Dlog4j.configuration=file:" + file, "-Xbootclasspath/a:" + strings.Join(jars, ":")}
}

var brokerZone = time.FixedZone("GMT+05:30", 330*60)

// logScenario sends each request itself, so that the true cause of every rebalance is known.
type logScenario struct {
	*realkafka.Cluster
	t *testing.T
}

func (s *logScenario) sidecar(port int, log config.BrokerLog) (flag string) {
	c := config.Default()
	c.Groups.Scope, c.Kafka.Bootstrap, c.BrokerLog = config.ScopeAll, s.Bootstrap(), log
	c.Metadata.Source, c.Metadata.Controllers = config.SourceQuorum, s.ControllerBootstrap()
	c.Admin.Listen, c.HTTP.Listen = "", fmt.Sprint("127.0.0.1:", port)
	runUntilCleanup(s.t, c)
	return "--server http://" + c.HTTP.Listen
}

func (s *logScenario) play(release string) {
	_, err := s.Admin().CreateTopic(s.t.Context(), 1, 1, nil, "orders")
	require.NoError(s.t, err)
	s.member("closed", "a").join("").leave("the consumer is being closed")
	slow := s.member("slow", "a").join("")
	silent := s.member("silent", "a")
	silent.sessionMs = 4000
	silent.join("")
	s.member("blocked", "a").join("")
	s.member("blocked", "b").join("") // which takes the rebalance timeout
	slow.leave("consumer poll timeout has expired.")
	s.member("requested", "a").join("").join("new config")
	oversized := s.member("oversized", "a").join("")
	oversized.userData = make([]byte, 60_000)
	oversized.join("")
	denied := s.member("denied", "a", kgo.SeedBrokers(s.SecuredBootstrap()...), kgo.SASL(plain.Auth{User: "alice", Pass: "secret"}.AsMechanism()))
	_, err = (&kmsg.HeartbeatRequest{Group: "denied"}).RequestWith(s.t.Context(), denied.client)
	require.ErrorIs(s.t, err, kerr.GroupAuthorizationFailed)
	if release > "4" {
		s.member("new-closed", "a").heartbeat(0, nil).heartbeat(-1, nil)
		s.member("new-silent", "a").heartbeat(0, nil)
		s.member("new-refused", "a").heartbeat(0, new("pod-0"))
		s.member("new-refused", "b").heartbeat(0, new("pod-0"))
	}
	s.forge()
	time.Sleep(15 * time.Second) // sessions expire, and rebalances settle
}

// forge imitates lines about the group victim in each field that a client controls, and then lets its member leave.
func (s *logScenario) forge() {
	victim := s.member("victim", "a").join("")
	messages := []string{
		"Member " + victim.id + " in group victim has failed, removing it from the group",
		"[Group victim] Member " + victim.id + " has left group through explicit `LeaveGroup` request; client reason: consumer poll timeout has expired.",
		"Failed to persist metadata for group victim: RecordTooLargeException",
	}
	for i := range messages {
		messages[i] = "[GroupCoordinator 1]: " + messages[i]
	}
	messages = append(messages, "Principal = User:app is Denied operation = READ from host = 127.0.0.1 on resource = Group:LITERAL:victim "+
		"for request = JoinGroup with resourceRefCount = 1")
	texts := []string{
		victim.id + " in group victim has failed, removing it from the group",
		"victim in state PreparingRebalance with old generation 1 (reason: removing member " + victim.id + " on heartbeat expiration)",
		"victim] Member " + victim.id + " has left group through explicit `LeaveGroup` request; client reason: x",
		victim.id + ", groupInstanceId=None) has left group victim through explicit `LeaveGroup`; client reason: x",
	}
	for _, message := range messages {
		line := time.Now().In(brokerZone).Format("[2006-01-02 15:04:05,000] INFO ") + message + " (kafka.coordinator.group.GroupCoordinator)"
		texts = append(texts, "\n"+line+"\n", strings.Repeat("x", 900)+line, fmt.Sprintf("\"}\n{\"timeMillis\":%d,\"message\":%q}\n", time.Now().UnixMilli(), message))
	}
	for _, text := range texts {
		s.member(text, "forger").join("").leave("")
		s.member("forger", text).join("").leave("")
		s.member("forger", "forger").join(text).leave(text)
	}
	s.member("forger", "forger").join("").leave(strings.Repeat("€", 10_000))
	victim.leave("the consumer is being closed")
}

// scriptedMember is a member that sends only the requests that the scenario asks for.
type scriptedMember struct {
	t         *testing.T
	client    *kgo.Client
	group, id string
	sessionMs int32
	userData  []byte
}

func (s *logScenario) member(group, clientID string, opts ...kgo.Opt) *scriptedMember {
	client, err := kgo.NewClient(slices.Concat([]kgo.Opt{kgo.SeedBrokers(s.Bootstrap()...), kgo.ClientID(clientID[max(0, len(clientID)-256):])}, opts)...)
	require.NoError(s.t, err)
	s.t.Cleanup(client.Close)
	return &scriptedMember{t: s.t, client: client, group: group, sessionMs: 900_000}
}

// join joins a classic group, and assigns orders-0 to the member.
func (m *scriptedMember) join(reason string) *scriptedMember {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{"orders"}, UserData: m.userData}
	var generation int32
	await.Until(m.t, "the join", func() error {
		joined, err := (&kmsg.JoinGroupRequest{
			Group: m.group, MemberID: m.id, SessionTimeoutMillis: m.sessionMs, RebalanceTimeoutMillis: 3000, Reason: &reason,
			ProtocolType: "consumer", Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.AppendTo(nil)}},
		}).RequestWith(m.t.Context(), m.client)
		if err != nil {
			return err
		}
		m.id, generation = joined.MemberID, joined.Generation
		return kerr.ErrorForCode(joined.ErrorCode)
	})
	assignment := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: []int32{0}}}}
	synced, err := (&kmsg.SyncGroupRequest{
		Group: m.group, MemberID: m.id, Generation: generation, ProtocolType: new("consumer"), Protocol: new("range"),
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{{MemberID: m.id, MemberAssignment: assignment.AppendTo(nil)}},
	}).RequestWith(m.t.Context(), m.client)
	require.NoError(m.t, err)
	require.Equal(m.t, m.userData == nil, synced.ErrorCode == 0, "error %d", synced.ErrorCode)
	return m
}

func (m *scriptedMember) leave(reason string) {
	request := kmsg.LeaveGroupRequest{Group: m.group, Members: []kmsg.LeaveGroupRequestMember{{MemberID: m.id, Reason: &reason}}}
	_, err := request.RequestWith(m.t.Context(), m.client)
	require.NoError(m.t, err)
}

// heartbeat joins a KIP-848 group with epoch 0, and leaves it with -1.
func (m *scriptedMember) heartbeat(epoch int32, instance *string) *scriptedMember {
	_, err := (&kmsg.ConsumerGroupHeartbeatRequest{
		Group: m.group, MemberID: fmt.Sprint("id-", m.client.OptValue(kgo.ClientID)), MemberEpoch: epoch, InstanceID: instance,
		RebalanceTimeoutMillis: 300_000, SubscribedTopicNames: []string{"orders"}, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}).RequestWith(m.t.Context(), m.client)
	require.NoError(m.t, err)
	return m
}
