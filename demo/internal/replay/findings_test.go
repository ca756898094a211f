package replay

import (
	"archive/zip"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/recording"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/reports/expect"
	"github.com/kraftside/kraftside/web"
)

// TestRecordedFindings replays a run of TestFindings in test/reports without Kafka, and applies the same checks to every response of
// /v1/groups. `make record-findings` re-records it.
func TestRecordedFindings(t *testing.T) {
	archive, err := zip.OpenReader("testdata/findings.zip")
	require.NoError(t, err)
	defer archive.Close()
	recorded, err := recording.Read(archive)
	require.NoError(t, err)
	manifest, err := recording.ReadFile(archive, expect.ObservationFile)
	require.NoError(t, err)
	var o expect.Observation
	require.NoError(t, json.Unmarshal(manifest, &o))

	observe(t, &o, recorded)
	for _, group := range slices.Sorted(maps.Keys(expect.Groups)) {
		t.Run(group, func(t *testing.T) { o.Check(t, group, expect.Groups[group]) })
	}
}

// observe plays a recording, and polls /v1/groups on its clock.
func observe(t *testing.T, o *expect.Observation, recorded *recording.Recording) {
	batches := recorded.Batches
	start := time.UnixMilli(batches[0].At)
	replay, err := New(recorded, start, pipeline.Options{})
	require.NoError(t, err)
	server, err := web.New(web.Options{
		View: replay.Pipeline.View, Commits: replay.Pipeline.AppendOffsets, Lag: func() *lag.Tracker { return replay.Lag },
		Now: replay.Now,
	})
	require.NoError(t, err)
	request := httptest.NewRequest(http.MethodGet, "http://127.0.0.1"+expect.GroupsPath, nil)
	request.RemoteAddr = "127.0.0.1:1" // by default, only local clients are served
	const tick = expect.PollInterval / 30
	for now := start; now.Before(o.Ended); now = now.Add(tick) {
		for ; len(batches) > 0 && batches[0].At <= now.UnixMilli(); batches = batches[1:] {
			require.NoError(t, replay.Append(&batches[0]))
		}
		require.NoError(t, replay.Tick(t.Context(), now))
		if now.Sub(start)%expect.PollInterval != 0 {
			continue
		}
		response, p := httptest.NewRecorder(), expect.Poll{At: now}
		server.ServeHTTP(response, request)
		if response.Code == http.StatusServiceUnavailable && now.Before(o.Began) {
			continue // __consumer_offsets does not exist yet
		}
		require.Equal(t, http.StatusOK, response.Code, response.Body)
		require.NoError(t, json.NewDecoder(response.Body).Decode(&p))
		o.Polls = append(o.Polls, p)
	}
}

func TestEveryDocumentedKindIsReproduced(t *testing.T) {
	reproduced := expect.Kinds()
	page, err := os.ReadFile("../../../docs/findings.md")
	require.NoError(t, err)
	_, table, _ := strings.Cut(string(page), "| kind |")
	rows := regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(table, -1)
	require.NotEmpty(t, rows)
	for _, row := range rows {
		assert.True(t, slices.Contains(reproduced, row[1]), "add a workload for %s, and run make record-findings", row[1])
	}
}
