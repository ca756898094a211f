//go:build unix

package scenarios

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/replay/score"
)

// rank ranks the lines of all of a scenario's logs together, without any table of known messages.
func (run *loggedRun) rank(t *testing.T) []logdigest.Evidence {
	logs := applog.New(applog.NewPlainSubject(run.Asked))
	for _, name := range slices.Sorted(maps.Keys(run.files)) {
		require.NoError(t, logs.Read(name, bytes.NewReader(run.files[name]), run.Asked))
	}
	q := logdigest.Question{Onset: run.Began.UnixMilli(), Until: run.Asked.UnixMilli()}
	for id := range kafka.NodeID(10) {
		if run.truth.Subject == score.Broker(int32(id)) {
			q.Nodes = append(q.Nodes, id)
		}
	}
	return logdigest.Rank(logs.Finish(time.UTC).Digests(), q)
}

// decisiveEntries returns the message and the root exception of each entry that has a matching line.
func (run *loggedRun) decisiveEntries(label *regexp.Regexp) map[[2]string]bool {
	found := make(map[[2]string]bool)
	parser, nested := logline.Parser{KeepsFields: true}, new(logline.Parser)
	for _, text := range run.files {
		var e logentry.Entry
		matches := false
		end := func() {
			if matches {
				found[[2]string{string(e.Text()), string(e.Root)}] = true
			}
		}
		for line := range bytes.Lines(text) {
			l := parser.Parse(line)
			if len(l.Body) == 0 {
				continue
			}
			if role, _ := e.Continue(l); role == logentry.None {
				end()
				matches = false
				e.Begin(l)
				e.ContinueObject(l.Thrown, nested, func(logentry.Role, []byte) {})
			}
			matches = matches || label.Match(l.Body)
		}
		end()
	}
	return found
}

func readLabels(t *testing.T) map[string]string {
	content, err := os.ReadFile("testdata/decisive-lines.tsv")
	require.NoError(t, err)
	labels := make(map[string]string)
	for line := range strings.Lines(string(content)) {
		name, label, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		labels[name] = label
	}
	return labels
}

func TestDecisiveLineRanksFirst(t *testing.T) {
	labels := readLabels(t)
	var misses []string
	var all, first, amongThree int
	for _, run := range loggedRuns(t) {
		if run.truth.Fault == "" || labels[run.name] == "none" {
			continue
		}
		require.NotEmpty(t, labels[run.name], "label the decisive line of %s", run.name)
		label := regexp.MustCompile(labels[run.name])
		decisive, rows := run.decisiveEntries(label), run.rank(t)
		place := 1 + slices.IndexFunc(rows, func(e logdigest.Evidence) bool { return decisive[[2]string{e.Line, e.Root}] })
		all++
		if 1 <= place && place <= 3 {
			amongThree++
		}
		if place == 1 {
			first++
			continue
		}
		misses = append(misses, fmt.Sprintf("%-34s %d\n", run.name, place))
		t.Logf("%s, in place %d: %.150s", run.name, place, label)
		for i, e := range rows {
			if i < 3 || i+1 == place {
				t.Logf("  %3d %s %dx %+d s: %.130s | %.70s", e.Score, e.Novelty, e.Occurrences.Count, (e.Occurrences.First-run.Began.UnixMilli())/1000, e.Line, e.Root)
			}
		}
	}
	slices.Sort(misses)
	got := fmt.Sprintf("%d faults leave a decisive line. It is the first row in %d, and among the first three in %d.\n\n"+
		"These are the others, with its place, or 0 if it is no row.\n\n%s", all, first, amongThree, strings.Join(misses, ""))
	const path = "testdata/log-ranking.txt"
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(got), 0o644))
	}
	golden, err := os.ReadFile(path)
	require.NoError(t, err)
	assert.Equal(t, string(golden), got, "review the changes, and accept them with -rewrite")
}
