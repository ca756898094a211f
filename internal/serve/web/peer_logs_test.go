package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// logScenario has three sidecars. Broker 2 coordinates the stable group "calm", and the group "storm", whose members keep
// joining and leaving from 10.0.0.7.
type logScenario struct {
	*scenario
	requests atomic.Int32 // that sidecar 1 has received for its log
}

func newLogScenario(t *testing.T, readsLogs bool) *logScenario {
	s := &logScenario{scenario: newScenario(t)}
	var lines []string
	for id := kafka.NodeID(1); id <= 3; id++ {
		o := pipeline.Options{Scope: pipeline.Local}
		if readsLogs {
			o.BrokerLog = brokerlog.NewLog(nil)
		}
		s.add(id, o, nil)
		lines = append(lines, brokers(3)[2*id-1])
	}
	s.metadata(append(lines, brokers(0)[0], `PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[2,3],"isr":[2,3],"leader":2}`)...)
	s.join("calm", 1)
	for i := 1; i <= 20; i++ {
		member := fmt.Sprintf(`5 {"groupId":"storm","memberId":"m%d"} `, i)
		s.groups(0, member+`{"clientId":"app","clientHost":"/10.0.0.7"}`, fmt.Sprintf(`3 {"groupId":"storm"} {"epoch":%d}`, 2*i-1))
		s.each(func(c *sidecar) { c.Wait(5 * time.Second) })
		if i < 20 {
			s.groups(0, member+"null", fmt.Sprintf(`3 {"groupId":"storm"} {"epoch":%d}`, 2*i))
		}
		s.each(func(c *sidecar) { c.Wait(5 * time.Second) })
		s.metadata(`NoOpRecord {}`)
	}
	one := s.sidecars[1]
	one.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/broker-log" {
			s.requests.Add(1)
		}
		one.server.ServeHTTP(w, r)
	})
	return s
}

func (s *logScenario) log(broker kafka.NodeID, events ...brokerlog.Event) {
	c := s.sidecars[broker]
	for _, e := range events {
		e.At = c.Now().UnixMilli()
		c.View().BrokerLog.Add(&e)
	}
}

var deniedStorm = brokerlog.Event{Kind: brokerlog.Denied, Group: "storm", Principal: "User:a", Host: "10.0.0.7", Operation: "READ", Line: "the denial"}

func TestDiagnosisUsesPeerLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLogScenario(t, true)
		diagnose := func(broker kafka.NodeID, query string) (severities []string, text string) {
			d := decode[api.Group](t, s.sidecars[broker].get("/v1/groups/storm"+query)).Diagnosis
			for _, f := range d.Findings {
				severities = append(severities, f.Severity+" "+f.Kind)
			}
			encoded, err := json.Marshal(d)
			require.NoError(t, err)
			return severities, string(encoded)
		}
		before, _ := diagnose(2, "")
		s.log(1, deniedStorm)
		for _, broker := range s.order { // the others forward the query
			severities, text := diagnose(broker, "")
			assert.Contains(t, text, "the denial", broker)
			assert.Equal(t, before, severities, broker)
		}
		_, text := diagnose(2, "?local=true")
		assert.NotContains(t, text, "the denial")
		assert.Empty(t, s.sidecars[2].View().BrokerLog.Of("storm"), "nothing is retained")

		s.sidecars[2].get("/v1/groups/calm")
		assert.EqualValues(t, 4, s.requests.Load(), "a healthy group needs no request")
	})
}

func TestNoPeerLogsWithoutLocalLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLogScenario(t, false)
		s.sidecars[2].get("/v1/groups/storm")
		s.sidecars[2].post("/v1/groups/storm", `{"events":[]}`)
		assert.Zero(t, s.requests.Load())
	})
}

// peerEvents returns the lines that sidecar 2 gets for a problem of "storm" on the topic orders, and how long that takes.
func (s *logScenario) peerEvents() (lines []string, took time.Duration) {
	two, start := s.sidecars[2], time.Now()
	r, _ := localRequest("/v1/groups/storm")
	report := diagnose.Report{Findings: []diagnose.Finding{{Severity: diagnose.Warning, Partitions: map[string][]int32{"orders": {0}}}}}
	if v := two.server.withPeerLogs(r, two.View(), "storm", report); v != nil {
		for _, e := range v.BrokerLog.Select("storm", v.BrokerLog.Topics(), v.BrokerLog.Hosts()) {
			lines = append(lines, e.Line)
		}
	}
	return lines, time.Since(start)
}

func TestPeerLogsAreRelevantAndBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLogScenario(t, true)
		s.log(1,
			brokerlog.Event{Kind: brokerlog.FetchFailed, Topic: "orders-3", Line: "fetch"},
			brokerlog.Event{Kind: brokerlog.FetchFailed, Topic: "other-0"},
			brokerlog.Event{Kind: brokerlog.Denied, Topic: "orders", Line: "topic"},
			brokerlog.Event{Kind: brokerlog.Denied, Topic: "orders-3"},
			brokerlog.Event{Kind: brokerlog.Denied, Group: "calm"})
		s.log(3,
			brokerlog.Event{Kind: brokerlog.AuthenticationFailed, Host: "10.0.0.7", Line: "host"},
			brokerlog.Event{Kind: brokerlog.AuthenticationFailed, Host: "10.0.0.8"},
			brokerlog.Event{Kind: brokerlog.WriteFailed, Topic: "__consumer_offsets-0", Line: "write"},
			brokerlog.Event{Kind: brokerlog.WriteFailed, Topic: "__consumer_offsets-1"})
		relevant := []string{"fetch", "topic", "host", "write"}
		lines, _ := s.peerEvents()
		assert.ElementsMatch(t, relevant, lines)

		s.each(func(c *sidecar) { c.Wait(time.Second) })
		for range 2 * maxPeerLogEvents {
			s.log(3, brokerlog.Event{Kind: brokerlog.MemberLeft, Group: "storm"})
		}
		lines, _ = s.peerEvents()
		assert.Subset(t, lines, relevant)
		assert.Len(t, lines, 2+maxPeerLogEvents)
	})
}

func TestPeerLogsDoNotWaitForBrokenPeers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newLogScenario(t, true)
		s.log(1, deniedStorm)
		takes := func(want time.Duration, peer string) {
			lines, took := s.peerEvents()
			assert.Equal(t, []string{"the denial"}, lines, peer)
			assert.Equal(t, want, took, peer)
		}
		three := s.sidecars[3]
		three.dead = true
		takes(0, "dead")
		three.dead, three.faulty = false, handler(notFound)
		takes(0, "older")
		three.faulty = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(2 * defaultPeerTimeout) })
		takes(defaultPeerTimeout/10, "frozen")
		time.Sleep(defaultPeerTimeout)
		takes(0, "known to be frozen")
		time.Sleep(3 * defaultPeerTimeout)
	})
}

func TestBrokerLogRouteNeedsToken(t *testing.T) {
	s := singleSidecar(t, Access{TokenFile: writeFile(t, "tokens", "secret\n"), DistrustLoopback: true}).server
	r, _ := localRequest(`/v1/broker-log {"group":"a"}`)
	require.Equal(t, http.StatusUnauthorized, serveChecked(t, s, r).Code)
}
