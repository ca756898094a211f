//go:build e2e && unix

package reports

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/kraftside/kraftside/test/await"
	"github.com/kraftside/kraftside/test/jvm"
	"github.com/kraftside/kraftside/test/kraftsidebin"
	"github.com/kraftside/kraftside/test/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// testCluster is a Kafka cluster with a sidecar that reads its metadata from the controller quorum.
type testCluster struct {
	*realkafka.Cluster
	program string
	server  string
	mu      sync.Mutex // Cluster's methods are not safe for concurrent use
}

func newTestCluster(t *testing.T, properties map[string]string) *testCluster {
	return newTestClusterOf(t, 2, properties)
}

func newTestClusterOf(t *testing.T, brokers int, properties map[string]string) *testCluster {
	s := &testCluster{program: kraftsidebin.Path(t)}
	properties["metadata.log.max.record.bytes.between.snapshots"] = "100000000" // keep the whole log, which is read again at the end
	properties["auto.create.topics.enable"] = "false"
	s.Cluster = realkafka.Start(t, realkafka.Config{Controllers: 1, Brokers: brokers, Properties: properties})
	s.runSidecar(t)
	return s
}

func (s *testCluster) runSidecar(t *testing.T) {
	ports, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	address := fmt.Sprintf("127.0.0.1:%d", ports[0])
	s.server = "http://" + address
	log, err := os.Create(filepath.Join(t.TempDir(), "sidecar.log"))
	require.NoError(t, err)
	sidecar := exec.Command(s.program, "run", "--kafka.bootstrap", strings.Join(s.Bootstrap(), ","), "--groups.scope", "all",
		"--metadata.source", "quorum", "--metadata.controllers", strings.Join(s.ControllerBootstrap(), ","),
		"--store.dir", t.TempDir(), "--http.listen", address, "--admin.listen=")
	sidecar.Stderr = log
	jvm.DieWithParent(sidecar)
	require.NoError(t, sidecar.Start())
	t.Cleanup(func() {
		require.NoError(t, sidecar.Process.Signal(syscall.SIGTERM))
		require.NoError(t, sidecar.Wait())
		require.NoError(t, log.Close())
	})
}

// reproduction is the environment in which one report is reproduced. The report's name is the group ID and the prefix
// of the topic names.
type reproduction struct {
	*testCluster
	t     *testing.T
	group string
}

// topic creates a topic that is replicated to both brokers, and returns its full name.
func (s *reproduction) topic(name string, partitions int) string {
	name = s.group + "-" + name
	_, err := s.Admin().CreateTopic(s.t.Context(), int32(partitions), 2, nil, name)
	require.NoError(s.t, err)
	return name
}

func (s *reproduction) grow(topic string, partitions int) {
	r, err := s.Admin().UpdatePartitions(s.t.Context(), partitions, topic)
	require.NoError(s.t, err)
	require.NoError(s.t, r.Error())
}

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

func (s *reproduction) member(p *jvm.Process) *member {
	s.t.Cleanup(func() { require.NoError(s.t, p.Kill()) })
	return &member{Process: p, t: s.t}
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

// awaitGroup polls the sidecar until check accepts the group. condition completes the sentence "group G ...".
func (s *reproduction) awaitGroup(condition string, check func(*api.Group) error) {
	s.t.Helper()
	await.Until(s.t, "group "+s.group+" "+condition, func() error {
		time.Sleep(300 * time.Millisecond) // dozens of scenarios poll the same sidecar
		g, err := s.now()
		if err != nil {
			return err
		}
		return check(&g)
	})
}

// settle waits until the group has been stable with the given number of members for two seconds.
func (s *reproduction) settle(members int) {
	s.t.Helper()
	var since time.Time
	s.awaitGroup(fmt.Sprintf("is stable with %d members", members), func(g *api.Group) error {
		switch {
		case len(g.Members) != members || members > 0 && g.State != "Stable":
			since = time.Time{}
			return fmt.Errorf("%s, %d members", g.State, len(g.Members))
		case since.IsZero():
			since = time.Now()
		}
		if time.Since(since) < 2*time.Second {
			return errors.New("not stable for long enough yet")
		}
		return nil
	})
}

// awaitRebalancing waits until the sidecar reports that a classic group is waiting for members to rejoin.
func (s *reproduction) awaitRebalancing() {
	s.t.Helper()
	s.awaitGroup("is rebalancing", func(g *api.Group) error {
		if g.State != "PreparingRebalance" {
			return fmt.Errorf("the state is %s", g.State)
		}
		return nil
	})
}

// reach waits until the group epoch is at least epoch.
func (s *reproduction) reach(epoch int32) {
	s.t.Helper()
	s.awaitGroup(fmt.Sprintf("is at epoch %d", epoch), func(g *api.Group) error {
		if g.Epoch < epoch {
			return fmt.Errorf("the epoch is %d", g.Epoch)
		}
		return nil
	})
}

// tasks waits until count tasks of connector are assigned, and every worker has at least one of them.
func (s *reproduction) tasks(connector string, count int) {
	s.t.Helper()
	s.awaitGroup("has assigned the tasks to its workers", func(g *api.Group) error {
		left := count
		for i := range g.Members {
			if len(g.Members[i].Assigned[connector]) == 0 {
				return errors.New("a worker has no task")
			}
			left -= len(g.Members[i].Assigned[connector])
		}
		if left != 0 {
			return fmt.Errorf("%d tasks are unassigned", left)
		}
		return nil
	})
}

// now returns the group's current state, as reported by the sidecar.
func (s *reproduction) now() (g api.Group, err error) {
	r, err := http.Get(s.server + "/v1/groups/" + s.group)
	if err != nil {
		return g, err
	}
	defer r.Body.Close()
	return g, json.NewDecoder(r.Body).Decode(&g)
}

func (s *reproduction) must(err error) { require.NoError(s.t, err) }

// turn reverses the replica order of every partition in the given topics.
func (s *reproduction) turn(topics ...string) {
	described, err := s.Admin().ListTopics(s.t.Context(), topics...)
	s.must(err)
	var req kadm.AlterPartitionAssignmentsReq
	described.EachPartition(func(p kadm.PartitionDetail) {
		r := slices.Clone(p.Replicas)
		slices.Reverse(r)
		req.Assign(p.Topic, p.Partition, r)
	})
	r, err := s.Admin().AlterPartitionAssignments(s.t.Context(), req)
	s.must(err)
	s.must(r.Error())
}
