package web

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// wideCluster has seven sidecars, and records the peer requests that they receive. Group "b" is in partition 0, on brokers
// 2 and 3. Broker 4 has the other partition.
type wideCluster struct {
	*scenario
	mu      sync.Mutex
	queried []kafka.NodeID
	delays  map[kafka.NodeID]time.Duration
}

func inWideCluster(t *testing.T, test func(*testing.T, *wideCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &wideCluster{scenario: newScenario(t), delays: make(map[kafka.NodeID]time.Duration)}
		var lines []string
		for id := kafka.NodeID(1); id <= 7; id++ {
			s := c.add(id, pipeline.Options{Scope: pipeline.Local}, func(o *Options) { o.Notifies = true })
			s.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				c.mu.Lock()
				delay := c.delays[id]
				c.queried = append(c.queried, id)
				c.mu.Unlock()
				time.Sleep(delay)
				s.server.ServeHTTP(w, r)
			})
			lines = append(lines, fmt.Sprintf(
				`RegisterBrokerRecord {"brokerId":%d,"fenced":false,"endPoints":[{"name":"A","host":"b%[1]d.example"}]}`, id))
		}
		c.metadata(append(lines, `TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
			`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[2,3],"isr":[2,3],"leader":2,"leaderEpoch":0}`,
			`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[4],"isr":[4],"leader":4,"leaderEpoch":0}`)...)
		c.groups(0, `3 {"groupId":"b"} {"epoch":1}`)
		c.groups(0, `3 {"groupId":"b"} {"epoch":2}`)
		c.groups(1, `3 {"groupId":"a"} {"epoch":1}`)
		defer time.Sleep(2 * frozenFor) // lets the delayed handlers finish
		test(t, c)
	})
}

const frozenFor = time.Hour

func (c *wideCluster) delay(id kafka.NodeID, d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.delays[id] = d
}

// takeQueried returns the recipient of each peer request since the last call, sorted.
func (c *wideCluster) takeQueried() (ids []kafka.NodeID) {
	synctest.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	ids, c.queried = c.queried, nil
	slices.Sort(ids)
	return ids
}

// getIn queries sidecar 1, which must succeed after exactly the given time.
func (c *wideCluster) getIn(want time.Duration, path string) *http.Response {
	began := time.Now()
	r := c.sidecars[1].get(path)
	require.Equal(c.tb, want, time.Since(began), path)
	require.Equal(c.tb, http.StatusOK, r.StatusCode, path)
	return r
}

func TestGroupQueriesGoToReplicas(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		c.delay(4, frozenFor)
		c.getIn(0, "/v1/groups/b")
		require.Equal(t, []kafka.NodeID{2}, c.takeQueried())
		got := decode[api.Rebalances](t, c.getIn(0, "/v1/groups/b/rebalances?last=1"))
		require.Equal(t, []kafka.NodeID{2, 3}, c.takeQueried())
		require.Len(t, got.Rebalances, 1)
		require.Equal(t, api.Completeness{Missing: []api.Missing{}, OffsetsPartitions: []int32{0, 1}}, got.Completeness)
	})
}

func TestGroupQueriesWithPeersThatSendNoMetadata(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		c.each(func(s *sidecar) {
			s.faulty = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.Header.Del(metadataHeader)
				s.server.ServeHTTP(w, r)
			})
		})
		got := decode[api.Explanation](t, c.getIn(0, "/v1/explanation?group=b"))
		require.Empty(t, got.Missing)
		require.NotNil(t, got.Group)
		require.NotNil(t, got.Rebalance)
	})
}

func TestGroupQueriesAfterReassignment(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		const move = `PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[5],"isr":[5],"leader":5}`
		c.observed(3, "b", "stuck", "critical", 20, 10, incident.Recovered)
		for _, id := range c.order[1:] {
			c.sidecars[id].Metadata(move)
		}
		c.sidecars[5].Groups(0, `3 {"groupId":"d"} {"epoch":1}`, `3 {"groupId":"f"} {"epoch":1}`, `3 {"groupId":"b"} {"epoch":3}`)
		got := decode[api.Explanation](t, c.getIn(0, "/v1/explanation?group=b"))
		require.Empty(t, got.Missing)
		require.EqualValues(t, 3, got.Group.Epoch, "sidecar 1 has not seen the move")

		c.delay(2, frozenFor)
		require.EqualValues(t, 3, decode[api.Group](t, c.getIn(defaultPeerTimeout, "/v1/groups/b")).Epoch)

		c.delay(2, 0)
		c.sidecars[1].Metadata(move)
		require.Len(t, c.incidents(t, "group=b").Incidents, 1, "from a former replica")
		require.Len(t, decode[api.Rebalances](t, c.getIn(0, "/v1/groups/b/rebalances?epoch=2")).Rebalances, 1)
	})
}

func TestEpochThatNoSidecarObserved(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		const path = "/v1/groups/b/rebalances"
		require.Empty(t, decode[api.Rebalances](t, c.getIn(0, path)).Gaps)
		c.metadata(`PartitionChangeRecord {"topicId":"$9","partitionId":0,"replicas":[5],"isr":[5],"leader":5}`)
		c.sidecars[5].Groups(0, `3 {"groupId":"b"} {"epoch":7}`)

		want := []api.Gap{{Group: "b", Type: "consumer", FromEpoch: 3, ToEpoch: 7}}
		require.Equal(t, want, decode[api.Rebalances](t, c.getIn(0, path)).Gaps)
		require.Empty(t, decode[api.Rebalances](t, c.getIn(0, path+"?epoch=1")).Gaps)
		got := decode[api.Explanation](t, c.getIn(0, "/v1/explanation?group=b"))
		require.Equal(t, []int32{2, 7}, []int32{got.Rebalance.Epoch, got.UnobservedEpoch})
		require.Contains(t, strings.Join(got.Words.Remarks, "\n"), "has rebalanced again")
	})
}

func TestFrozenPeerDelaysOnlyItsOwnGroups(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		c.delay(4, frozenFor)
		require.Empty(t, missingOf(t, c.getIn(defaultPeerTimeout, "/v1/explanation?group=b")))
		for _, route := range []string{"explanation", "incidents", "lag", "timeline", "coverage", "advice", "offset-events"} {
			require.Empty(t, missingOf(t, c.getIn(recoveryGrace, "/v1/"+route+"?group=b")), route)
		}
		for _, path := range []string{"/v1/incidents?group=a", "/v1/status", "/v1/groups?group=b"} {
			require.Equal(t, []kafka.NodeID{4}, missingOf(t, c.getIn(defaultPeerTimeout, path)), path)
		}
	})
}

func TestUnresponsivePeerRecovers(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		c.delay(6, frozenFor)
		_, err := c.sidecars[1].server.AskPeer(t.Context(), 6, new(lag.Question))
		require.Error(t, err)
		require.Equal(t, []kafka.NodeID{6}, missingOf(t, c.getIn(recoveryGrace, "/v1/status")))
		time.Sleep(2 * defaultPeerTimeout)

		c.delay(6, time.Second)
		c.getIn(recoveryGrace, "/v1/status")
		time.Sleep(time.Second)
		require.Empty(t, missingOf(t, c.getIn(time.Second, "/v1/status")), "a slow peer is not skipped")
	})
}

func TestSidecarOfHungBrokerIsResponsive(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		c.sidecars[6].server.o.Ends = func(context.Context, kafka.NodeID, *lag.Question) (*lag.Answer, error) {
			time.Sleep(frozenFor)
			return nil, io.EOF
		}
		_, err := c.sidecars[1].server.AskPeer(t.Context(), 6, new(lag.Question))
		require.ErrorContains(t, err, "no response")
		synctest.Wait()
		c.delay(6, time.Second)
		require.Empty(t, missingOf(t, c.getIn(time.Second, "/v1/status")))
	})
}

func TestBackgroundRequestsGoToFewPeers(t *testing.T) {
	inWideCluster(t, func(t *testing.T, c *wideCluster) {
		s := c.sidecars[6]
		require.False(t, s.server.ReportsCluster(t.Context()))
		require.Equal(t, []kafka.NodeID{5}, c.takeQueried())
		for _, peer := range c.sidecars {
			peer.server.o.AlertClaims = func() []byte { return []byte("[]") }
		}
		require.Len(t, s.server.PeerAlertClaims(t.Context()), 2)
		require.Equal(t, []kafka.NodeID{2, 4}, c.takeQueried())
		_, _ = s.server.BackfillFromPeers(t.Context(), s.Pipeline) // the peers do not share their history
		require.Equal(t, []kafka.NodeID{1, 7}, c.takeQueried())

		c.delay(5, frozenFor)
		require.False(t, s.server.ReportsCluster(t.Context()))
	})
}
