//go:build unix

package scenarios

import (
	"flag"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/replay/score"
)

var (
	rewrite       = flag.Bool("rewrite", false, "regenerate the scoreboards")
	replayBatches = flag.String("batches", "", "`pattern` of the batches that TestRecordings replays, instead of all")
	properties    = flag.Bool("properties", true, "check the properties, which takes half of the time of TestRecordings")
)

// sampledBatches are the batches that make test replays. They are short, and have faults of groups and of brokers.
var sampledBatches = []string{"costs", "findings", "outages", "reports", "trial"}

// TestRecordings replays each recording once per mode. The same replays serve the properties, the scoreboard and the scoreboard of the
// client logs. Under -short, it only scores the full mode.
func TestRecordings(t *testing.T) {
	plain, logged := sampling.Pick(batchNames("*", false), sampledBatches), sampling.Pick(batchNames("*", true), nil)
	if *replayBatches != "" {
		plain, logged = batchNames(*replayBatches, false), batchNames(*replayBatches, true)
		require.NotEmpty(t, slices.Concat(plain, logged), "no batch matches %s", *replayBatches)
	}
	answers := make(map[string]score.DefaultAnswer)
	replay := func(names, scored []string) score.Board {
		board := make(score.Board)
		for _, name := range names { // one at a time, because the samples of all would not fit into memory
			selection := score.Selection{Scored: scored, WithAnswers: strings.HasPrefix(name, "blind-")}
			if *properties {
				selection.Compared = sampling.Pick(score.PropertyModes(), nil)
			}
			result := score.Replay(t, recordingOf(name), truths(), selection)
			board.Add(t, result.Board)
			maps.Copy(answers, result.Answers)
			if selection.Compared != nil {
				t.Run("properties/"+name, func(t *testing.T) { checkProperties(t, name, result.Violations) })
			}
		}
		return board
	}
	if len(plain) > 0 {
		board := replay(plain, scoredModes())
		t.Run("score", func(t *testing.T) { checkScore(t, board, plain) })
	}
	if len(logged) > 0 {
		board := replay(logged, []string{score.ClientLogMode})
		t.Run("clientLogs", func(t *testing.T) { checkClientLogs(t, board, logged) })
	}
	if len(answers) > 0 {
		t.Run("defaultAnswers", func(t *testing.T) { checkDefaultAnswers(t, answers) })
	}
}

func scoredModes() []string { return sampling.Pick(score.Modes(), []string{score.FullMode}) }

// batchNames returns the names that match a pattern, among the batches that have client logs or among the others.
func batchNames(pattern string, withClientLogs bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(batches)), func(name string) bool {
		matches, _ := path.Match(pattern, name) // a malformed pattern matches nothing
		return !matches || batches[name].hasClientLogs != withClientLogs
	})
}

func recordingOf(batch string) string { return "testdata/" + batch + ".zip" }
