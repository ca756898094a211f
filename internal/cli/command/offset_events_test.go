package command

import (
	"archive/zip"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// TestRecordedOffsetEvents reads logs that real clients produced on Kafka 4.4.0.
func TestRecordedOffsetEvents(t *testing.T) {
	archive, err := zip.OpenReader("testdata/findings.zip")
	require.NoError(t, err)
	defer archive.Close()
	root := t.TempDir()
	require.NoError(t, os.CopyFS(root, archive))
	output := func(recording, line string) string {
		dir := filepath.Join(root, recording)
		return runArgs(append(strings.Fields(line), "--metadata-dir", dir, "--offsets-dir", dir)).stdout
	}
	history := func(recording, flags string) (h answer.History) {
		require.NoError(t, json.Unmarshal([]byte(output(recording, "history -o json "+flags)), &h))
		for _, e := range h.Events {
			require.True(t, e.Change != nil || e.Rebalance != nil, "released scripts know only these two")
		}
		return h
	}

	// An aiokafka application seeks to the start on every assignment. Commits drop from 666 to 130 and 150.
	t.Run("rewind", func(t *testing.T) {
		const recording, cost = "rewound-at-rebalance", "paused for up to 24 ms; at least 1052 messages had to be read again"
		h := history(recording, "--group replayer")
		require.Len(t, h.OffsetEvents, 1)
		event, first, second := h.OffsetEvents[0], h.Events[0].Rebalance, h.Events[1].Rebalance
		require.Equal(t, "rewound", event.Kind)
		require.Equal(t, new(int64(1052)), event.Messages)
		require.Equal(t, &second.ID, event.RebalanceID)
		require.Zero(t, first.Cost.RereadMessages)
		require.Equal(t, int64(1052), second.Cost.RereadMessages)
		require.Regexp(t, `(?s)generation 2.*`+cost+`.*offsets-24 31 .*from 666 to 130`, output(recording, "history"))
		require.Contains(t, output(recording, "explain replayer --last 1"), cost)
		require.Regexp(t, `Offset At .* went from 666 to 130`, output(recording, "explain replayer -o wide"))
		for flags, want := range map[string]int{"": 1, "--topic replayer-in": 1, "--topic orders-in": 0, "--since 5s": 0} {
			require.Len(t, history(recording, flags).OffsetEvents, want, flags)
		}
	})

	// A kafka-python consumer returns after offsets.retention.minutes.
	t.Run("expiry", func(t *testing.T) {
		h := history("offsets-expired", "--group ledger")
		require.Len(t, h.OffsetEvents, 1)
		require.Equal(t, "removed", h.OffsetEvents[0].Kind)
		require.Nil(t, h.OffsetEvents[0].RebalanceID)
		require.Regexp(t, `(?s)generation 2.*offsets of ledger .* expired or were deleted.*generation 1`,
			output("offsets-expired", "history --group ledger"))
	})
}

// A group that never had members leaves no rebalances, so its offset events are all that remains once it is removed.
func TestHistoryOfRemovedGroup(t *testing.T) {
	c := webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	const key = `1 {"group":"job","topic":"orders","partition":0} `
	c.Groups(0, key+`{"offset":7}`)
	c.Groups(0, key+"null", `2 {"group":"job"} null`)
	handler, err := web.New(web.Options{View: c.View, Now: c.Now})
	require.NoError(t, err)
	history := func(h http.Handler, flags ...string) outcome {
		server := httptest.NewServer(h)
		defer server.Close()
		return runArgs(append([]string{"history", "--since", "2020-01-01", "--server", server.URL}, flags...))
	}

	got := history(handler, "--group", "job")
	require.Contains(t, got.stdout, "The offsets of job in 1 partition expired or were deleted")
	require.Empty(t, got.stderr)
	require.Contains(t, history(handler, "--group", "other").stderr, `no group "other"`)
}
