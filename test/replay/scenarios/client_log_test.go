//go:build unix

package scenarios

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/replay/score"
)

// toldApart maps a fault that the application shows to another that looks the same from the brokers, as in the twins batch.
var toldApart = map[string]string{
	"malformed.franz-go": "pauses.franz-go", "database-hangs.java": "skips-commits.java", "commit-rejected.java": "database-hangs.java",
	"network-cut.librdkafka": "is-killed.librdkafka", "wrong-password.librdkafka": "is-stopped.librdkafka",
	"codec-missing.kafkajs": "malformed.kafkajs", "leader-cut.java": "pauses.java", "bad-checksum.franz-go": "pauses.franz-go",
	"pauses.kafkajs": "malformed.kafkajs",
}

// checkClientLogs checks the answers with and without the applications' logs. If the given batches are all that have such logs,
// it also compares the grades with the committed scoreboard.
func checkClientLogs(t *testing.T, board score.Board, names []string) {
	const path = "testdata/client-logs.txt"
	assert.Empty(t, strings.Join(board.MisledByLogs(), "\n"))
	assert.Empty(t, strings.Join(board.VaguerWithLogs(), "\n"))
	if len(names) < len(batchNames("*", true)) {
		return
	}
	for fault, twin := range toldApart {
		assert.Contains(t, truths()[fault].Causes, "cause/"+board.CauseWithLogs(fault), fault)
		assert.NotEqual(t, board.CauseWithLogs(fault), board.CauseWithLogs(twin), "%s and %s", fault, twin)
		assert.NotNil(t, board[twin], twin)
	}
	for _, s := range allScenarios() {
		if batches[s.batch].hasClientLogs {
			assert.NotNil(t, board[s.name], "record %s with make record WHAT=scenarios", s.name)
		}
	}
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(board.ClientLogString()), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(golden), board.ClientLogString(), "review the changes, and accept them with make score FLAGS=-rewrite")
}
