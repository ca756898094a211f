package web

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// replicated starts three sidecars. Sidecars 2 and 3 follow the partition that stores the groups.
func replicated(t *testing.T) *scenario {
	s := newScenario(t)
	var lines []string
	for id := kafka.NodeID(1); id <= 3; id++ {
		e := NewEvents()
		s.add(id, pipeline.Options{Scope: pipeline.Local, OnChange: e.OnChange, OnRebalance: e.OnRebalance}, func(o *Options) { o.Events = e })
		lines = append(lines, brokers(3)[2*id-1])
	}
	s.metadata(append(lines, brokers(0)[0], `PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[2,3],"isr":[2,3],"leader":2}`)...)
	return s
}

func (s *scenario) join(group string, epoch int) {
	s.groups(0, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m%d"} {}`, group, epoch), fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d}`, group, epoch))
}

func TestTimelineOfReplicas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		s.join("a", 1)
		s.join("b", 1)
		s.join("b", 2)
		lanes := func(query string) (list []string) {
			for _, l := range decode[api.Timeline](t, s.sidecars[1].get("/v1/timeline"+query)).Lanes {
				list = append(list, fmt.Sprint(l.Group, l.Total))
			}
			return list
		}
		require.Equal(t, []string{"b2", "a1"}, lanes(""))
		require.Equal(t, []string{"a1"}, lanes("?match=^a"))
		require.Equal(t, []string{"b2"}, lanes("?bytes=1"))
		require.Empty(t, lanes("?until=2020-01-01T00:00:00Z"))
		require.Equal(t, 1, decode[api.Timeline](t, s.sidecars[1].get("/v1/timeline?bytes=1")).MoreLanes)
		for _, path := range []string{"timeline?last=soon", "timeline?match=(", "timeline?since=2999-01-01T00:00:00Z", "explanation", "explanation?group=a&utcOffset=9999"} {
			require.Equal(t, http.StatusBadRequest, s.sidecars[1].get("/v1/"+path).StatusCode, path)
		}
		require.Equal(t, http.StatusNotFound, s.sidecars[1].get("/v1/explanation?group=a&id=other").StatusCode)

		s.sidecars[2].faulty = http.NotFoundHandler()
		require.Equal(t, []string{"b2", "a1"}, lanes(""))
		require.Equal(t, []kafka.NodeID{2}, missingOf(t, s.sidecars[1].get("/v1/timeline")))
		require.Contains(t, decode[api.Explanation](t, s.sidecars[1].get("/v1/explanation?group=a")).Words.Sentence,
			"The group's current state is not known")
	})
}

func TestEventsOfCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := replicated(t)
		var back atomic.Bool
		s.sidecars[3].faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !back.Load() {
				panic(http.ErrAbortHandler)
			}
			s.sidecars[3].server.ServeHTTP(w, r)
		})
		response, err := (&http.Client{Transport: &http.Transport{DialContext: s.dial}}).Get("http://b1.example:9464/v1/events?scope=cluster")
		require.NoError(t, err)
		defer response.Body.Close()
		in := &stream{t, bufio.NewScanner(response.Body)}
		require.Equal(t, ": listening", in.next())
		require.Contains(t, in.next(), "event: missing\ndata: [{\"broker\":3,")
		back.Store(true)
		require.Equal(t, "event: missing\ndata: []", in.next())

		s.metadata(`TopicRecord {"name":"orders","topicId":"$1"}`)
		require.Contains(t, in.next(), "topic orders was created")
		s.join("g", 1)
		seen := map[string]bool{}
		for event := in.next(); event != ": still here"; event = in.next() {
			require.Contains(t, event, "event: rebalance")
			require.False(t, seen[event], "duplicate: %s", event)
			seen[event] = true
		}
		require.NotEmpty(t, seen)
	})
}

func TestForThisHost(t *testing.T) {
	for host, want := range map[string]int{"127.0.0.1:9463": http.StatusNotFound, "rebound.example:9463": http.StatusForbidden} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.RemoteAddr, r.Host = "127.0.0.1:5000", host
		ForThisHost(http.NotFoundHandler()).ServeHTTP(w, r)
		require.Equal(t, want, w.Code)
	}
}
