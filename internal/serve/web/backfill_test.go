package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

// Each sidecar in turn restarts with an empty store, after compaction has removed the records of all rebalances.
func TestBackfillSurvivesRollingRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, token := newScenario(t), writeTokenFile(t)
		start := func(id kafka.NodeID) *sidecar {
			c := s.add(id, pipeline.Options{Scope: pipeline.Local}, func(o *Options) {
				o.Access = Access{TokenFile: token}
				o.Backfill = func(from kafka.NodeID, request []byte, now time.Time) ([]byte, error) {
					return s.sidecars[id].ServeBackfill(from, request, now)
				}
			})
			c.Metadata(append(brokers(3)[:1:1], brokers(3)[1], brokers(3)[3], brokers(3)[5],
				`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1,2,3],"isr":[1,2,3],"leader":1}`)...)
			return c
		}
		const epochs = 20
		var batches [][]byte
		for id := kafka.NodeID(1); id <= 3; id++ {
			c := start(id)
			c.Written = func(_ int32, b []byte) { batches = append(batches, b) }
			for epoch := 1; epoch <= epochs; epoch++ {
				c.Groups(0, fmt.Sprintf(`2 {"group":"g"} {"protocolType":"consumer","generation":%d}`, epoch))
			}
			c.Metadata(`TopicRecord {"name":"late","topicId":"$1"}`) // settles the causes
			c.Wait(time.Minute)
		}
		history := func(id kafka.NodeID) []api.Rebalance {
			return decode[api.RebalanceList](t, s.sidecars[id].get("/v1/rebalances?local=true")).Rebalances
		}
		coverage := func(path string) *api.Time { return decode[api.Coverage](t, s.sidecars[1].get(path)).RebalancesSince }
		want := history(1)
		require.Len(t, want, epochs)

		for id := kafka.NodeID(1); id <= 3; id++ {
			s.each(func(c *sidecar) { c.server.peers.http.CloseIdleConnections() })
			c := start(id)
			if id == 1 {
				require.Equal(t, api.Time(c.Now().UnixMilli()), *coverage("/v1/coverage?local=true&group=g"), "nothing was read")
			}
			replayCompacted(t, c, batches[epochs-1])
			require.Empty(t, history(id))
			if id == 1 {
				require.NotNil(t, coverage("/v1/coverage?local=true&group=g"))
				require.Nil(t, coverage("/v1/coverage"), "the peers have everything")
			}
			began := time.Now()
			copied, err := c.server.BackfillFromPeers(t.Context(), c.Pipeline)
			require.NoError(t, err)
			require.Equal(t, epochs, copied)
			require.Equal(t, 2*backfillPause, time.Since(began), "one page per peer")
		}
		for id := kafka.NodeID(1); id <= 3; id++ {
			require.Equal(t, want, history(id))
		}
		require.Nil(t, coverage("/v1/coverage?local=true"))

		remote := httptest.NewRequest(http.MethodPost, "/v1/backfill", strings.NewReader("\xa0"))
		remote.Header.Set(peerHeader, "2")
		require.Equal(t, http.StatusUnauthorized, serveChecked(t, s.sidecars[1].server, remote).Code)
		require.Equal(t, http.StatusBadRequest, s.sidecars[1].post("/v1/backfill", "\xa0").StatusCode, "no sender")
	})
}

// replayCompacted gives a sidecar a partition of __consumer_offsets in which only the given batch is left.
func replayCompacted(t *testing.T, c *sidecar, encoded []byte) {
	b, _, err := recordbatch.Split(encoded)
	require.NoError(t, err)
	sink := c.GroupsSink()
	require.NoError(t, sink.Start(offsetslog.Start{TopicID: webtest.TopicID(9), Reason: offsetslog.Fresh}))
	require.NoError(t, sink.Append(offsetslog.NewBatch(0, &b, new(recordbatch.Decoder))))
	require.NoError(t, sink.Progress(offsetslog.Progress{Next: b.NextOffset(), End: b.NextOffset()}))
}

func writeTokenFile(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(path, []byte("0123456789abcdef0123456789abcdef\n"), 0o600))
	return path
}
