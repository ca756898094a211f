//go:build unix

package scenarios

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/replay/score"
)

// evidenceLabel is a row of testdata/decisive-evidence.tsv. pattern is nil if the recording has no decisive evidence.
type evidenceLabel struct {
	class   string
	pattern *regexp.Regexp
}

func evidenceLabels(t *testing.T) map[string]evidenceLabel {
	text, err := os.ReadFile("testdata/decisive-evidence.tsv")
	require.NoError(t, err)
	all := make(map[string]evidenceLabel)
	for line := range strings.Lines(string(text)) {
		if fields := strings.Split(line, "\t"); !strings.HasPrefix(line, "#") {
			label := evidenceLabel{class: fields[1]}
			if fields[2] != "none" {
				label.pattern = regexp.MustCompile("(?i)" + fields[2])
			}
			all[fields[0]] = label
		}
	}
	return all
}

// These are the grades of a default answer.
const namesCause, showsEvidence, showsNeither = "names the cause", "shows the evidence", "neither"

// adviceOrSuspects matches the parts of an answer that state no fact.
var adviceOrSuspects = regexp.MustCompile(`Unknown, but possibly .*?\.( |$)| Next .*?( (Pods|Note|More:|Last rebalance) |$)`)

func (l evidenceLabel) grade(a score.DefaultAnswer) string {
	facts := adviceOrSuspects.ReplaceAllString(strings.Join(strings.Fields(strings.ReplaceAll(a.Text, " > ", " ")), " "), " ")
	switch {
	case a.NamesCause:
		return namesCause
	case l.pattern != nil && l.pattern.MatchString(facts):
		return showsEvidence
	}
	return showsNeither
}

// checkDefaultAnswers grades the answers about the faults of the blind rounds, and compares the grades with the committed ones if it has all.
func checkDefaultAnswers(t *testing.T, answers map[string]score.DefaultAnswer) {
	const path = "testdata/default-answers.txt"
	labels, totals := evidenceLabels(t), make(map[string]int)
	var rows, board strings.Builder
	var lengths []int
	for _, name := range slices.Sorted(maps.Keys(answers)) {
		label, isLabeled := labels[name]
		require.True(t, isLabeled, "%s is not in testdata/decisive-evidence.tsv", name)
		grade := label.grade(answers[name])
		if grade == showsNeither {
			t.Logf("%s (%s):\n%s", name, label.class, answers[name].Text)
		}
		if totals[grade]++; grade == showsNeither && label.pattern == nil {
			totals["none"]++
		}
		lengths = append(lengths, len(strings.Fields(answers[name].Text)))
		fmt.Fprintf(&rows, "%s\t%s\t%s\n", name, label.class, grade)
	}
	slices.Sort(lengths)
	t.Logf("%d default answers: %v, with a median of %d words", len(answers), totals, lengths[len(lengths)/2])
	if len(answers) < len(labels) {
		return
	}
	w := tabwriter.NewWriter(&board, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "%d FAULTS OF THE BLIND ROUNDS\n", len(answers))
	for _, grade := range []string{namesCause, showsEvidence, showsNeither} {
		fmt.Fprintf(w, "%s\t%d\n", grade, totals[grade])
	}
	fmt.Fprintf(w, "neither, and the recording has no decisive evidence\t%d\n\nSCENARIO\tEVIDENCE\tTHE DEFAULT ANSWER\n%s", totals["none"], &rows)
	require.NoError(t, w.Flush())
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(board.String()), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(golden), board.String(), "review the changes, and accept them with make score FLAGS=-rewrite")
}
