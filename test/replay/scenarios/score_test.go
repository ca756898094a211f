//go:build unix

package scenarios

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/test/harness/simcluster"
	"github.com/kraftside/kraftside/test/replay/score"
)

const scoreboard = "testdata/scoreboard.txt"

// checkScore compares the grades of the given batches with the committed scoreboard.
func checkScore(t *testing.T, board score.Board, names []string) {
	score.CheckAnswerLengths(t)
	var unrecorded []string
	for _, s := range allScenarios() {
		if board[s.name] == nil && slices.Contains(names, s.batch) {
			unrecorded = append(unrecorded, s.name)
		}
	}
	require.Empty(t, strings.Join(unrecorded, " "), "record these scenarios with make record WHAT=scenarios")
	isWhole := len(names) == len(batchNames("*", false))
	if isWhole {
		tables := strings.Split(board.String(), "\n\n")
		t.Logf("\n%s\n\n%s", tables[0], tables[1])
	}
	if *rewrite {
		require.True(t, isWhole && !testing.Short(), "-rewrite needs every batch and mode")
		require.NoError(t, os.WriteFile(scoreboard, []byte(board.String()), 0o644))
	}
	golden, err := os.ReadFile(scoreboard)
	require.NoError(t, err)
	modes := scoredModes()
	compare := func(board score.Board) []score.Change {
		changes := score.Changes(string(golden), board.String(), modes)
		// The totals depend on every batch.
		return slices.DeleteFunc(changes, func(c score.Change) bool { return !isWhole && board[c.Title] == nil })
	}
	// A sidecar's goroutines run in no fixed order, so a change counts only if it is reproducible. A cell that has two equally likely
	// values then fails the test in 3% of the runs.
	const furtherReplays = 4
	changes := compare(board)
	for i := 0; i < furtherReplays && len(changes) > 0; i++ {
		modes = slices.DeleteFunc(modes, func(mode string) bool { // the table for the brokers' logs also needs the full mode
			return mode != score.FullMode && !slices.ContainsFunc(changes, func(c score.Change) bool { return c.Mode == mode })
		})
		next := make(score.Board)
		for _, name := range names {
			next.Add(t, score.Replay(t, recordingOf(name), truths(), score.Selection{Scored: modes}).Board)
		}
		again := compare(next)
		changes = slices.DeleteFunc(changes, func(c score.Change) bool {
			return !slices.ContainsFunc(again, func(other score.Change) bool { return other.Row == c.Row })
		})
	}
	var report strings.Builder
	for _, c := range changes {
		fmt.Fprintln(&report, c)
	}
	if report.Len() > 0 {
		t.Errorf("the scoreboard has changed; review the changes, and accept them with make score FLAGS=-rewrite\n%s", &report)
	}
}

func TestRecordedLogsAreRecognized(t *testing.T) {
	recordings, err := filepath.Glob("testdata/*.zip")
	require.NoError(t, err)
	p := brokerlog.Parser{Emit: func(*brokerlog.Event) {}}
	for _, path := range recordings {
		r, err := simcluster.Open(path)
		require.NoError(t, err)
		for line := range bytes.Lines(bytes.Join(r.ServerLogs, nil)) {
			before := p.Unrecognized + p.Rejected
			if p.Parse(line); p.Unrecognized+p.Rejected > before {
				t.Errorf("%s: %.400s", path, line)
			}
		}
	}
	t.Logf("%+v", p.Counts)
	assert.Positive(t, p.Understood)
}

// A rule about a broker, a topic or the cluster may have a table of cases instead. It reads the cluster's state, which a test can
// set exactly, whereas a rule about a group depends on how real clients behave.
func TestEveryKindHasAScenario(t *testing.T) {
	page, err := os.ReadFile("../../../docs/findings.md")
	require.NoError(t, err)
	sections := regexp.MustCompile("(?m)^### `?(\\w+)`?$").FindAllStringSubmatch(string(page), -1)
	require.NotEmpty(t, sections)
	var terms []string
	for _, truth := range truths() {
		terms = slices.Concat(terms, truth.Causes, truth.Symptoms)
	}
	for _, section := range sections {
		kind := diagnose.Kind(section[1])
		cases, _ := filepath.Glob("../../../internal/diagnose/*/testdata/" + string(kind) + ".txt") // the pattern is valid
		hasCasesInstead := kind.About() != subject.Group && len(cases) > 0
		if !hasCasesInstead {
			assert.Contains(t, terms, string(kind), "add a scenario for this kind")
		}
	}
}
