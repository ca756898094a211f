//go:build unix

package scenarios

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/groupmember"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// member is a client process of any type that the test controls through commands.
type member struct {
	*jvm.Process
	t *testing.T
}

func (m *member) do(words ...string) *member {
	m.t.Helper()
	_, err := m.Ask(words...)
	require.NoError(m.t, err)
	return m
}

func (m *member) kill() { require.NoError(m.t, m.Kill()) }

// pause suspends the whole process for d, as a long garbage collection pause would.
func (m *member) pause(d time.Duration) {
	require.NoError(m.t, m.Signal(syscall.SIGSTOP))
	time.Sleep(d)
	require.NoError(m.t, m.Signal(syscall.SIGCONT))
}

// session is the session timeout of members that configure it on the client.
const session = 6 * time.Second

// java starts a member that uses the Java consumer. settings are key-value pairs.
func (s *reproduction) java(client string, settings ...string) *member {
	m := s.start("GroupMember", client)
	m.do("set", "metadata.max.age.ms", "1000")
	if !slices.Contains(settings, "consumer") { // with KIP-848, these are broker settings
		m.do("set", "session.timeout.ms", fmt.Sprint(session.Milliseconds())).do("set", "heartbeat.interval.ms", "1000")
	}
	return m.set(settings...)
}

// sharer starts a share group member. Unlike the java method, it applies no consumer settings.
func (s *reproduction) sharer(client string) *member { return s.start("GroupMember", client) }

func (m *member) set(settings ...string) *member {
	for pair := range slices.Chunk(settings, 2) {
		m.do("set", pair[0], pair[1])
	}
	return m
}

// newProtocol appends the setting that selects the consumer protocol (KIP-848).
func newProtocol(settings ...string) []string { return append(settings, "group.protocol", "consumer") }

// start runs the named Java program as a member of the reproduction's group.
func (s *reproduction) start(program, client string, others ...string) *member {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, err := s.StartMember(s.t.Context(), program, s.group, client, others...)
	require.NoError(s.t, err)
	return s.member(p)
}

// streams starts a Kafka Streams instance.
func (s *reproduction) streams(client string, settings ...string) *member {
	return s.start("StreamsMember", client, s.t.TempDir()).set(settings...)
}

// worker starts a Kafka Connect worker.
func (s *reproduction) worker(client string, settings ...string) *member {
	ports, err := realkafka.FreePorts(1)
	require.NoError(s.t, err)
	return s.start("ConnectWorker", client, fmt.Sprint(ports[0])).
		set("plugin.discovery", "service_load"). // scanning the class path takes so much CPU time that other members time out
		set("session.timeout.ms", fmt.Sprint(session.Milliseconds()), "heartbeat.interval.ms", "1000").set(settings...)
}

func (s *reproduction) librdkafka(client string, settings ...string) *member {
	s.mu.Lock()
	p, err := s.StartLibrdkafka(s.t.Context(), s.group, client)
	s.mu.Unlock()
	require.NoError(s.t, err)
	m := s.member(p)
	if !slices.Contains(settings, "consumer") {
		m.set("session.timeout.ms", fmt.Sprint(session.Milliseconds()), "heartbeat.interval.ms", "1000")
	}
	return m.set(settings...)
}

func (s *reproduction) franzGo(client string) *member {
	program, err := os.Executable()
	require.NoError(s.t, err)
	cmd := exec.Command(program)
	cmd.Env = append(os.Environ(), franzGoMember+"="+strings.Join(s.Bootstrap(), ",")+" "+s.group+" "+client)
	return s.startCommand(cmd, client)
}

// startCommand runs cmd as a member of the reproduction's group, and prints the member's log if the test fails.
func (s *reproduction) startCommand(cmd *exec.Cmd, client string) *member {
	logFile := filepath.Join(s.t.TempDir(), client)
	jvm.DieWithParent(cmd)
	p, err := jvm.Converse(cmd, client, logFile)
	require.NoError(s.t, err)
	s.t.Cleanup(func() {
		if s.t.Failed() {
			log, err := os.ReadFile(logFile)
			require.NoError(s.t, err)
			s.t.Logf("log of member %s:\n%s", client, log)
		}
	})
	return s.member(p)
}

func (s *reproduction) member(p *jvm.Process) *member {
	s.t.Cleanup(func() { require.NoError(s.t, p.Kill()) })
	return &member{Process: p, t: s.t}
}

// defaultJava starts a Java consumer with the default timeouts, which begins at the log start offset.
func (s *reproduction) defaultJava(protocol string, settings ...string) *member {
	return s.start("GroupMember", s.group).set("group.protocol", protocol, "auto.offset.reset", "earliest").set(settings...)
}

// defaultLibrdkafka is like defaultJava for librdkafka. client must be unique in the group.
func (s *reproduction) defaultLibrdkafka(client, protocol string, settings ...string) *member {
	m := s.librdkafka(s.group+"-"+client, "group.protocol", protocol, "auto.offset.reset", "earliest",
		"topic.metadata.refresh.interval.ms", "30000")
	if protocol == "classic" {
		m.set("session.timeout.ms", "45000", "heartbeat.interval.ms", "3000")
	}
	return m.set(settings...)
}

// consume starts a franz-go member in this process, which polls until it is closed.
func (s *reproduction) consume(opts ...kgo.Opt) *groupmember.Member {
	return groupmember.ForTest(s.t, nil, append(opts, kgo.SeedBrokers(s.Bootstrap()...), kgo.ConsumerGroup(s.group))...)
}

// awaitTasks waits until a Kafka Connect worker reports that count tasks of a connector are running.
func (m *member) awaitTasks(connector string, count int) {
	await.Until(m.t, "the tasks of "+connector+" are running", func() error {
		time.Sleep(pollInterval)
		running, err := m.Ask("running", connector)
		if err == nil && running != fmt.Sprint(count) {
			err = fmt.Errorf("%s tasks are running", running)
		}
		return err
	})
}

const offsetReset, autoCommit = "auto.offset.reset", "enable.auto.commit"

// defaultConsumer starts a Java consumer without any settings. version must be unique in the group.
func (s *reproduction) defaultConsumer(version string) *member {
	return s.start("GroupMember", s.group+"-"+version)
}

// countMessages makes a member spend workMs on each message, and returns a function that counts the processed messages.
func (m *member) countMessages(workMs int) func() int64 {
	file := filepath.Join(m.t.TempDir(), "journal")
	m.do("journal", file, fmt.Sprint(workMs))
	return func() int64 {
		content, err := os.ReadFile(file)
		if err != nil {
			m.t.Error(err)
		}
		const assignment = " 0\n"
		return int64(strings.Count(string(content), "\n") - strings.Count(string(content), assignment))
	}
}

// imitate starts a franz-go member in this process, for a defect that the current version of a library lacks.
func (c *cell) imitate(topic string, handle groupmember.Handler, options ...kgo.Opt) *groupmember.Member {
	c.started++
	return groupmember.ForTest(c.t, handle, append(options, kgo.SeedBrokers(c.Address(witness)), kgo.ConsumerGroup(c.group),
		kgo.ConsumeTopics(topic), kgo.ClientID(c.clientID(c.started)), kgo.Balancers(kgo.RangeBalancer()))...)
}

// startStaggered starts three members that learn of a rebalance at different times.
func (c *cell) startStaggered(topic string, handle groupmember.Handler, options ...kgo.Opt) (members []*groupmember.Member) {
	options = append(options, kgo.HeartbeatInterval(5*time.Second))
	for i := range 3 {
		members = append(members, c.imitate(topic, handle, options...))
		if i == 0 {
			c.settle(1) // members that all make the first generation never evict each other
		}
		time.Sleep(1700 * time.Millisecond) // members whose heartbeats coincide would join together
	}
	return members
}
