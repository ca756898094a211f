package web

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// brokers returns records that register brokers 1 to n and give each one partition of __consumer_offsets.
func brokers(n int) (lines []string) {
	lines = append(lines, `TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`)
	for id := 1; id <= n; id++ {
		lines = append(lines,
			fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"endPoints":[{"name":"PLAINTEXT","host":"b%d.example","port":9092}]}`, id, id),
			fmt.Sprintf(`PartitionRecord {"topicId":"$9","partitionId":%d,"replicas":[%d],"isr":[%d],"leader":%d,"leaderEpoch":0}`, id-1, id, id, id))
	}
	return lines
}

// manySidecars starts a scenario with n sidecars that have scope "local".
func manySidecars(t testing.TB, n int, change func(kafka.NodeID, *Options)) *scenario {
	s := newScenario(t)
	for id := kafka.NodeID(1); id <= kafka.NodeID(n); id++ {
		s.add(id, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
			if change != nil {
				change(id, o)
			}
		})
	}
	s.metadata(brokers(n)...)
	return s
}

func decode[T any](t testing.TB, r *http.Response) (v T) {
	body, err := io.ReadAll(r.Body)
	require.NoError(t, err)
	require.NoError(t, r.Body.Close())
	require.NoError(t, json.Unmarshal(body, &v), "%s", body)
	return v
}

func missingOf(t testing.TB, r *http.Response) (ids []kafka.NodeID) {
	for _, m := range decode[api.Completeness](t, r).Missing {
		require.NotEmpty(t, m.Error)
		ids = append(ids, m.Broker)
	}
	return ids
}

// inBubble runs test with simulated time, so that timeouts elapse instantly.
func inBubble(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) { synctest.Test(t, test) }
}

// A peer that is slow, is down, returns an error or returns garbage is reported as missing, with the reason. The other
// peers' results are still included, and the request takes no longer than the timeout.
func TestFaultyPeers(t *testing.T) {
	page := func(body string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	}
	for name, c := range map[string]struct {
		handler http.Handler
		want    string
	}{
		"hangs": {http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }),
			"no response from b2.example:9464 within 2s"},
		"stops in the middle": {http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.WriteString(w, `{"groups":[`)
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}), "no response from b2.example:9464 within 2s"},
		"refuses": {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			writeJSON(w, http.StatusUnauthorized, api.Error{Error: api.ErrorBody{Code: codeUnauthorized, Message: "a bearer token is needed"}})
		}), "responded with status 401: a bearer token is needed"},
		"is idle": {notReady(func() []api.Reason { return []api.Reason{{What: "the instance is idle", Do: "wait"}} }),
			"the instance is idle"},
		"fails":        {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "<html>", http.StatusBadGateway) }), "responded with status 502"},
		"redirects":    {http.RedirectHandler("http://b3.example:9464/v1/groups", http.StatusTemporaryRedirect), "responded with status 307"},
		"drops":        {http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), "EOF"},
		"is no JSON":   {page("<html>"), "invalid character '<' looking for beginning of value"},
		"has another":  {page(`{"groups":[7]}`), "json: cannot unmarshal number into Go value of type struct { Group string \"json:\\\"group\\\"\"; ReadAt api.ReadAt \"json:\\\"readAt\\\"\" }"},
		"lies of more": {page(`{"groups":[],"next":"x"}`), errEmpty.Error()},
		"disorder":     {page(`{"groups":[{"group":"b"},{"group":"a"}]}`), errOrder.Error()},
		"too much": {http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			filler := strings.Repeat(" ", 1<<20)
			for range maxPeerBytes>>20 + 1 {
				_, _ = io.WriteString(w, filler)
			}
		}), errTooLarge.Error()},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			s := manySidecars(t, 3, nil)
			s.groups(0, `3 {"groupId":"c"} {"epoch":1}`)
			s.groups(2, `3 {"groupId":"b"} {"epoch":1}`)
			s.sidecars[2].faulty = c.handler
			got := decode[api.Groups[*api.Group]](t, s.sidecars[1].get("/v1/groups"))
			require.Equal(t, []api.Missing{{Broker: 2, Host: "b2.example", Error: c.want, Unauthorized: name == "refuses"}},
				got.Missing)
			require.Len(t, got.Groups, 2)
			require.Equal(t, []int32{0, 2}, got.OffsetsPartitions)
		}))
	}
}

// If another cluster has taken over a broker's address, data from the sidecar at that address must be excluded from
// responses.
func TestPeerOfAnotherCluster(t *testing.T) {
	id := "aaaaaaaaaaaaaaaaaaaaaa"
	s := manySidecars(t, 3, func(broker kafka.NodeID, o *Options) {
		if broker == 3 {
			o.ClusterID = func() string { return id }
		}
	})
	s.groups(0, `3 {"groupId":"c"} {"epoch":1}`)
	s.groups(2, `3 {"groupId":"b"} {"epoch":1}`)
	ask := func() api.Groups[*api.Group] {
		return decode[api.Groups[*api.Group]](t, s.sidecars[1].get("/v1/groups"))
	}
	require.Len(t, ask().Groups, 2)
	id = "another"
	got := ask()
	require.Len(t, got.Groups, 1)
	require.Equal(t, "c", got.Groups[0].Group)
	require.Equal(t, []api.Missing{{Broker: 3, Host: "b3.example",
		Error: "the peer sidecar belongs to cluster another, not aaaaaaaaaaaaaaaaaaaaaa"}}, got.Missing)
	require.Equal(t, []kafka.NodeID{3}, missingOf(t, s.sidecars[1].get("/v1/status")))
	id = "" // not known yet
	require.Len(t, ask().Groups, 2)
}

// Brokers may share an address, for example on a laptop, behind a load balancer, or with port mapping. The sidecar at
// that address belongs to only one of them, and its response must not be counted twice.
func TestBrokersAtOneAddress(t *testing.T) {
	s := manySidecars(t, 3, nil)
	s.groups(0, `3 {"groupId":"c"} {"epoch":1}`)
	s.groups(2, `3 {"groupId":"b"} {"epoch":1}`)
	s.sidecars[2].faulty = s.sidecars[1].server
	s.sidecars[3].faulty = s.sidecars[1].server
	at := func(id int) string {
		return fmt.Sprintf("the sidecar at b%d.example:9464 belongs to broker 1; if broker %d has a sidecar, set peers.address", id, id)
	}
	missing := []api.Missing{{Broker: 2, Host: "b2.example", Error: at(2)}, {Broker: 3, Host: "b3.example", Error: at(3)}}
	got := decode[api.Groups[*api.Group]](t, s.sidecars[1].get("/v1/groups"))
	require.Equal(t, missing, got.Missing)
	require.Len(t, got.Groups, 1)
	status := decode[api.Status](t, s.sidecars[1].get("/v1/status"))
	require.Equal(t, missing, status.Missing)
	require.Empty(t, status.Peers)

	s.sidecars[2].faulty = s.sidecars[3].server // the load balancer picked another backend
	got = decode[api.Groups[*api.Group]](t, s.sidecars[1].get("/v1/groups"))
	require.Equal(t, []kafka.NodeID{2, 3}, []kafka.NodeID{got.Missing[0].Broker, got.Missing[1].Broker})
}

// An explanation takes two requests to the coordinator's sidecar, which can fail between them.
func TestExplanationReportsAFailedGroupLookup(t *testing.T) {
	s := manySidecars(t, 3, nil)
	s.groups(2, `3 {"groupId":"b"} {"epoch":1}`)
	owner := s.sidecars[3]
	owner.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == groupPath("b") {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		owner.server.ServeHTTP(w, r)
	})
	r := s.sidecars[1].get("/v1/explanation?group=b")
	got := decode[api.Explanation](t, r)
	require.Equal(t, http.StatusOK, r.StatusCode)
	require.Nil(t, got.Group)
	require.Len(t, got.Missing, 1)
	require.Equal(t, kafka.NodeID(3), got.Missing[0].Broker)
}

// Fan-out is limited to one hop: a sidecar does not query its peers to serve a peer's request.
func TestPeerRequestsDoNotFanOut(t *testing.T) {
	s := manySidecars(t, 3, nil)
	asked := make(chan *http.Request, 10)
	for _, c := range s.sidecars {
		own := c.server
		c.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			asked <- r.Clone(r.Context())
			own.ServeHTTP(w, r)
		})
	}
	require.Empty(t, missingOf(t, s.sidecars[1].get("/v1/groups?verdict=match&limit=7")))
	require.Len(t, asked, 2)
	for range 2 {
		r := <-asked
		require.Equal(t, "1", r.Header.Get(peerHeader))
		require.Equal(t, "limit=7&verdict=match", without(r.URL.Query(), "local", "bytes"))
		require.Equal(t, "true", r.URL.Query().Get("local"))
	}
	require.Empty(t, missingOf(t, s.sidecars[1].get("/v1/groups?local=true")))
	require.Empty(t, asked)
}

// If a peer closed an idle connection, as it does when it restarts, both GET and POST requests are retried on a new
// connection.
func TestEndedConnections(t *testing.T) {
	for name, ask := range map[string]func(*sidecar) *http.Response{
		http.MethodGet:  func(c *sidecar) *http.Response { return c.get("/v1/groups") },
		http.MethodPost: func(c *sidecar) *http.Response { return c.post("/v1/whatif", `[{"kind":"restartBroker","broker":1}]`) },
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			s := manySidecars(t, 2, nil)
			require.Empty(t, missingOf(t, ask(s.sidecars[1])))
			own, asked := s.sidecars[2].server, 0
			s.sidecars[2].faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				require.Empty(t, r.Header["Idempotency-Key"])
				if asked++; asked == 1 {
					panic(http.ErrAbortHandler) // closes the connection
				}
				own.ServeHTTP(w, r)
			})
			require.Empty(t, missingOf(t, ask(s.sidecars[1])))
			require.Equal(t, 2, asked)
		}))
	}
}

func without(q url.Values, names ...string) string {
	for _, name := range names {
		q.Del(name)
	}
	return q.Encode()
}

// A sidecar that covers the whole cluster queries no peers, whichever brokers are registered.
func TestScopeAllQueriesNoPeers(t *testing.T) {
	s := newScenario(t)
	s.add(kafka.NoNode, pipeline.Options{Scope: pipeline.All}, nil)
	s.metadata(brokers(3)...)
	require.Empty(t, missingOf(t, s.sidecars[kafka.NoNode].get("/v1/groups")))
	require.Empty(t, missingOf(t, s.sidecars[kafka.NoNode].get("/v1/status")))
}

// Once the coordinator's sidecar has responded about a group, the request does not wait for the other peers.
func TestGroupOfPeer(t *testing.T) { synctest.Test(t, testGroupOfPeer) }

func testGroupOfPeer(t *testing.T) {
	s, before := manySidecars(t, 3, nil), time.Now()
	s.groups(2, `3 {"groupId":"b"} {"epoch":1}`)
	s.sidecars[2].faulty = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	require.Equal(t, "b", decode[api.Group](t, s.sidecars[1].get("/v1/groups/b")).Group)
	r := s.sidecars[1].get("/v1/groups/e") // would be in partition 2 as well
	require.Equal(t, http.StatusNotFound, r.StatusCode)
	require.Equal(t, before, time.Now(), "the request waited for the hung peer")
}

func TestLoadingPeer(t *testing.T) {
	s := manySidecars(t, 2, nil)
	s.sidecars[2].Load(1, 0, 4, `3 {"groupId":"a"} {"epoch":1}`)
	r := s.sidecars[1].get("/v1/groups/a")
	require.Equal(t, http.StatusServiceUnavailable, r.StatusCode)
	require.Equal(t, codeLoading, decode[api.Error](t, r).Error.Code)
	got := decode[api.Groups[*api.Group]](t, s.sidecars[1].get("/v1/groups"))
	require.Len(t, got.Loading, 2) // partition 0 has not started loading
	require.Equal(t, api.Loading{Broker: new(kafka.NodeID(2)), Partition: 1, Percent: 25, RemainingMs: new(int64(0))}, got.Loading[1])
}

func TestLocate(t *testing.T) {
	for _, c := range []struct {
		address, host string
		port          int
		want          string
	}{
		{"", "b7.example", 9464, "b7.example:9464"},
		{"", "2001:db8::7", 9464, "[2001:db8::7]:9464"},
		{"{host}", "b7.example", 9464, "b7.example:9464"},
		{"{host}:8080", "b7.example", 9464, "b7.example:8080"},
		{"{host}:8080", "2001:db8::7", 9464, "[2001:db8::7]:8080"},
		{"{host}", "2001:db8::7", 9464, "[2001:db8::7]:9464"},
		{"kafka-{id}.kafka", "", 9464, "kafka-7.kafka:9464"},
		{"127.0.0.1:1946{id}", "", 9464, "127.0.0.1:19467"},
		{"", "b7.example", 0, ""},
		{"", "", 9464, ""},
		{"", "b7.example/path", 9464, ""},
		{"", "b7.example?x", 9464, ""},
		{"", "user@b7.example", 9464, ""},
		{"", "b7 example", 9464, ""},
		{"", strings.Repeat("b", 300), 9464, ""},
		{"{host}:8080", "b7.example:80", 9464, ""},
	} {
		o := Peers{Address: c.address, Port: c.port}
		got, err := o.locate(7, c.host)
		require.Equal(t, c.want, got, "%+v: %v", c, err)
		require.Equal(t, c.want == "", err != nil)
	}
}

// The sidecar of a new coordinator may not have read the move yet. Its denial then says nothing about the group.
func TestGroupLookupDuringCoordinatorMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := manySidecars(t, 3, nil)
		s.groups(0, `3 {"groupId":"c"} {"epoch":1}`)
		require.Equal(t, http.StatusNotFound, s.sidecars[3].get("/v1/groups/f").StatusCode, "in the same partition")
		const move = `PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[2],"isr":[2],"leader":2}`
		s.sidecars[1].Metadata(move)
		s.sidecars[3].Metadata(move)
		require.Equal(t, http.StatusServiceUnavailable, s.sidecars[3].get("/v1/groups/c").StatusCode)
	})
}

func TestAdvertisedHost(t *testing.T) {
	var none *brokerconfig.Told
	configs := none.With(1, []brokerconfig.Config{
		{Name: "advertised.listeners", Value: "PLAIN-9092://public.example:9092, replication-9091://[fd00::1]:9091"},
	})
	require.Equal(t, "fd00::1", advertisedHost(configs, 1, "REPLICATION-9091"))
	require.Empty(t, advertisedHost(configs, 1, "OTHER"))
	require.Empty(t, advertisedHost(configs, 2, "REPLICATION-9091"), "another broker has another host")
	require.Empty(t, advertisedHost(none, 1, "REPLICATION-9091"))
}
