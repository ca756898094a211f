//go:build e2e && linux

package scenarios

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/test/harness/kraftsidebin"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/web/api"
)

// This is the timetable of TestRoutineEvents. The first event waits until the programs have a habit, which makes their limits
// strictest. The end allows for the discovery of new partitions, and for a notification about the last event.
const (
	partitionsGrow  minute = 6.5
	scalesUp        minute = 12.5
	scalesDown      minute = 13.2
	deploysCleanly  minute = 14
	deploysByKill   minute = 15.5
	brokersRoll     minute = 19
	routineEnds     minute = 25
	routineInterval minute = 0.1 // between programs, so that they do not all start a process together
)

// longRestart is how long the first broker stays down, which makes its replicas much older than any real lag.
const longRestart = 85 * time.Second

// routineCluster has three brokers with Kafka's default timeouts.
var routineCluster = cluster{brokers: 3, properties: map[string]string{
	"broker.session.timeout.ms": "9000", "broker.heartbeat.interval.ms": "2000", "replica.lag.time.max.ms": "30000",
	"default.replication.factor": "3", "min.insync.replicas": "2", "offsets.topic.num.partitions": "12",
	"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
	"group.share.session.timeout.ms": "45000", "group.share.heartbeat.interval.ms": "5000",
	"group.initial.rebalance.delay.ms": "3000", "leader.imbalance.check.interval.seconds": "30",
}}

// TestRoutineEvents checks that three sidecars with default settings neither send a notification nor record an incident while
// real programs with default timeouts get new partitions, are scaled and deployed, and outlast a rolling restart.
func TestRoutineEvents(t *testing.T) {
	binary := kraftsidebin.Path(t)
	c := startCluster(t, routineCluster)
	s := &reproduction{testCluster: c, t: t}
	s.createTopic(orders, 3, 3, nil)
	producer := s.newClient()
	s.every(time.Second, func(ctx context.Context) {
		for p := range int32(4) { // it writes to the new partition as soon as that exists, which is the worst case
			if p < 3 || time.Now().After(c.timeOf(partitionsGrow+0.1)) && !c.origin.IsZero() {
				producer.TryProduce(ctx, &kgo.Record{Topic: orders, Partition: p, Key: fmt.Append(nil, p), Value: fmt.Append(nil, p)}, nil)
			}
		}
	})
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		t.Errorf("a sidecar sent %s", body)
	}))
	defer webhook.Close()
	sidecars := newSidecars(t, c, binary, webhook.URL)

	c.origin = time.Now()
	programs := []client{
		{java, "classic"}, {java, "consumer"}, {java, "share"}, {"streams", "classic"},
		{librdkafka, "classic"}, {librdkafka, "consumer"}, {sarama, "classic"}, {kafkaPython, "classic"}, {franzGo, "classic"},
	}
	var running sync.WaitGroup
	for i, program := range programs {
		running.Go(func() {
			name := program.lib + "-" + program.protocol
			t.Run(name, func(t *testing.T) {
				s := &reproduction{testCluster: c, t: t, group: name}
				s.run.Scenario = name
				(&patient{&cell{reproduction: s, client: program}, sidecars.url(1)}).liveRoutinely(minute(i) * routineInterval)
			})
		})
	}
	s.at(partitionsGrow)
	s.grow(orders, 4)
	producer.ForceMetadataRefresh()
	s.at(brokersRoll)
	for _, id := range c.BrokerIDs() {
		require.NoError(t, c.locked(func() error { return c.StopBroker(id) }))
		if id != witness { // the witness's sidecar sees its broker leave and return, and the others restart as in a pod
			sidecars.restart(id)
		} else {
			time.Sleep(longRestart)
		}
		require.NoError(t, c.locked(func() error { return c.StartBroker(id) }))
		c.awaitInSync(t)
	}
	t.Logf("the rolling restart took %v", time.Since(c.timeOf(brokersRoll)).Round(time.Second))
	running.Wait()
}

// liveRoutinely runs two members through the timetable, and checks what was recorded about their group.
func (p *patient) liveRoutinely(delay minute) {
	start := func() *member {
		if p.lib != "streams" {
			return p.join(p.newMember(), orders)
		}
		p.started++
		return p.start("StreamsMember", p.clientID(p.started), p.t.TempDir()).
			set("commit.interval.ms", "30000", "metadata.max.age.ms", "300000").do("start", string(realkafka.Pass), p.group+"-out", orders)
	}
	p.createTopic(p.group+"-out", 1, 3, nil)
	p.at(delay)
	members := team{start(), start()}
	p.at(scalesUp + delay)
	extra := start()
	p.at(scalesDown + delay)
	extra.do("stop").kill()
	for i := range members {
		p.at(deploysCleanly + delay + minute(i)/2)
		members[i].do("stop").kill()
		members[i] = start()
	}
	for i := range members {
		p.at(deploysByKill + delay + 1.5*minute(i))
		members[i].kill()
		members[i] = start()
	}
	p.at(routineEnds)
	var e api.Explanation
	p.must(p.get("/v1/explanation?group="+p.group, &e))
	var lag api.LagHistory
	p.must(p.get("/v1/lag?local=true&group="+p.group, &lag))
	var peak, restartPeak time.Duration
	for _, span := range lag.Spans {
		age := time.Duration(span.AgeMs) * time.Millisecond
		if peak = max(peak, age); time.UnixMilli(int64(span.From)).After(p.timeOf(brokersRoll + 0.5)) {
			restartPeak = max(restartPeak, age)
		}
	}
	p.t.Logf("%d incidents, %d epochs, a peak time lag of %v, and of %v in the rolling restart; it is %s", len(e.Incidents), e.Group.Epoch,
		peak, restartPeak, e.Health)
	assert.Less(p.t, restartPeak, longRestart, "the time lag must not come from a stale replica")
	for _, i := range e.Incidents {
		p.t.Errorf("%s incident at %s, for %s: %s", i.Severity, time.UnixMilli(int64(i.Start)).Sub(p.origin).Round(time.Second), describe.Lasted(&i), i.Finding.Summary)
	}
	assert.Len(p.t, e.Group.Members, len(members), "the program must still be running")
	time.Sleep(3 * askInterval) // until the other programs have been checked
}

// sidecarSet runs a sidecar process for each broker, which reads both logs from that broker's disk.
type sidecarSet struct {
	t         *testing.T
	binary    string
	port      string
	flags     map[int32][]string
	processes map[int32]*launch.Process
}

func newSidecars(t *testing.T, c *testCluster, binary, webhook string) *sidecarSet {
	_, port, _ := strings.Cut(freeAddress(t), ":")
	s := &sidecarSet{t, binary, port, map[int32][]string{}, map[int32]*launch.Process{}}
	t.Setenv("KRAFTSIDE_NOTIFY_WEBHOOK_URL", webhook)
	for _, id := range c.BrokerIDs() {
		s.flags[id] = []string{
			"--node-id", fmt.Sprint(id), "--store.dir", t.TempDir(), "--kafka.bootstrap", strings.Join(c.Bootstrap(), ","),
			"--metadata.dir", c.LogDir(id), "--offsets.source", "dir", "--admin.listen=",
			"--http.listen", strings.TrimPrefix(s.url(id), "http://"), "--peers.address", "127.0.0.{id}:" + port,
		}
		s.restart(id)
		t.Cleanup(func() { s.processes[id].Close() })
	}
	return s
}

func (s *sidecarSet) url(id int32) string { return fmt.Sprintf("http://127.0.0.%d:%s", id, s.port) }

// restart starts a broker's sidecar, after it has stopped the running one.
func (s *sidecarSet) restart(id int32) {
	if old := s.processes[id]; old != nil {
		old.Close()
	}
	process, err := launch.Start(launch.Sidecar(s.binary, s.flags[id]...), filepath.Join(s.t.TempDir(), "sidecar.log"))
	require.NoError(s.t, err)
	s.processes[id] = process
}
