package score

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These modes are the full mode, with files that the user passes to explain with --client-log. One replay serves all of them.
const (
	// ClientLogMode passes the application's own output, and its thread dump if the scenario has one.
	ClientLogMode = "clientLog"
	// stampedMode passes the same output with the prefix of kubectl logs --timestamps.
	stampedMode = "clientLog+timestamps"
	// otherLogsMode passes the files of up to otherLogs other scenarios, whose faults began within the same 25 s.
	otherLogsMode = "otherLogs"
	otherLogs     = 10
)

var clientLogModes = []mode{
	{name: ClientLogMode, level: "full", readsClientLogs: true}, {name: stampedMode, level: "full", readsClientLogs: true},
	{name: otherLogsMode, level: "full", readsClientLogs: true},
}

// clientFiles holds the files of a recording's applications.
type clientFiles struct {
	dir       string
	scenarios []string
	// ofGroup maps a group ID to its position in scenarios.
	ofGroup map[string]int
}

func writeClientFiles(t *testing.T, recorded map[string][]byte, runs []Run) *clientFiles {
	c := &clientFiles{dir: t.TempDir(), ofGroup: make(map[string]int)}
	for i, run := range runs {
		c.scenarios, c.ofGroup[run.Group] = append(c.scenarios, run.name()), i
	}
	for name, content := range recorded {
		require.NoError(t, os.WriteFile(filepath.Join(c.dir, "stamped-"+name), content, 0o644))
		if strings.HasSuffix(name, ".log") {
			content = withoutStamps(content)
		}
		require.NoError(t, os.WriteFile(filepath.Join(c.dir, name), content, 0o644))
	}
	return c
}

// withoutStamps returns the application's own output, given a recorded log.
func withoutStamps(log []byte) (own []byte) {
	for line := range bytes.Lines(log) {
		_, line, _ = bytes.Cut(line, []byte(" "))
		own = append(own, line...)
	}
	return own
}

// flags returns the flags with which a mode explains a group. The paths are relative to c.dir.
func (c *clientFiles) flags(mode, group string) (flags []string) {
	own := c.ofGroup[group]
	names := []string{map[bool]string{true: "stamped-"}[mode == stampedMode] + c.scenarios[own]}
	if mode == otherLogsMode {
		names = nil
		for i, count := 1, min(otherLogs, len(c.scenarios)-1); i <= count; i++ {
			names = append(names, c.scenarios[(own+i*len(c.scenarios)/(count+1))%len(c.scenarios)])
		}
	}
	for _, name := range names {
		for _, file := range []string{name + ".log", name + ".dump"} {
			if _, err := os.Stat(filepath.Join(c.dir, file)); err == nil {
				flags = append(flags, "--client-log", file)
			}
		}
	}
	return flags
}

// answerWithLog is the JSON output of explain with --client-log.
type answerWithLog struct {
	Diagnosis diagnosis
	Answer    struct{ Quote []string }
	ClientLog struct {
		Quotes   []struct{}
		Patterns []struct {
			Kind, Line string
			Count      int64
		}
	}
}

// evidence returns the pattern that the answer quotes, and the count of restarts. The rank of the other patterns can depend on the order
// of lines within a millisecond, which some exports lose.
func (a *answerWithLog) evidence() (all []string) {
	for _, p := range a.ClientLog.Patterns {
		if p.Kind == "start" || slices.Equal(a.Answer.Quote, []string{p.Line}) && len(a.ClientLog.Quotes) == 0 {
			all = append(all, fmt.Sprint(p.Kind, " ", p.Count, ": ", p.Line))
		}
	}
	return all
}

// askWithClientLogs runs the real explain command in each of clientLogModes.
func (m *replay) askWithClientLogs(t *testing.T, o *observation, client *http.Client, id string) {
	o.withClientLog = make(map[string]*observation)
	for _, variant := range clientLogModes {
		flags := m.clientFiles.flags(variant.name, id)
		var answer answerWithLog
		output := runExplain(t, client, id, m.clientFiles.dir, append(flags, "-o", "json"))
		assert.NoError(t, json.NewDecoder(bytes.NewReader(output)).Decode(&answer), "%s", output)
		with := &observation{group: new(*o.group), logEvidence: answer.evidence(), quote: answer.Answer.Quote}
		with.group.Diagnosis = answer.Diagnosis
		if m.explains || variant.name == ClientLogMode {
			with.explanation = runExplain(t, client, id, m.clientFiles.dir, append(flags, m.explainFlags...))
		}
		o.withClientLog[variant.name] = with
	}
	m.checkLogForms(t, o, client, id)
}

// inMode returns the observation as it is in one of clientLogModes, which change only the answer.
func (o *observation) inMode(name string) *observation {
	with, all := o.withClientLog[name], *o
	all.group, all.explanation = with.group, with.explanation
	return &all
}

// ClientLogString returns the board of recordings with client logs as tables: the totals of each cohort, the verdicts, and the errors.
func (b Board) ClientLogString() string {
	var text strings.Builder
	w, columns := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0), append([]mode{modes[0]}, clientLogModes...)
	cohorts := make(map[string]Board)
	for id, grades := range b {
		name := b.truth(id).Cohort
		if cohorts[name] == nil {
			cohorts[name] = make(Board)
		}
		cohorts[name][id] = grades
	}
	for _, name := range slices.Sorted(maps.Keys(cohorts)) {
		count := func(title string, in func(grade) bool) {
			writeRow(w, columns, title, func(mode string) any { return cohorts[name].sum(mode, func(g grade) int { return one(in(g)) }) })
		}
		writeRow(w, columns, fmt.Sprint(len(cohorts[name]), " ", strings.ToUpper(name)), func(mode string) any { return mode })
		for _, v := range []verdict{right, amongThree, symptom, wrong, silent} {
			count(string(v), func(g grade) bool { return g.verdict == v })
		}
		count("faults that the client shows", func(g grade) bool { return g.truth.ClientShows })
		count("shown and right", func(g grade) bool { return g.truth.ClientShows && g.verdict == right })
		count("shown, and right if the files are the group's and recent", func(g grade) bool { return g.truth.ClientShows && g.isRightIf })
		count("with a false statement", func(g grade) bool { return g.falseStatements() > 0 })
		fmt.Fprintln(w)
	}
	ids := slices.Sorted(maps.Keys(b))
	writeRow(w, columns, "SCENARIO", func(mode string) any { return mode })
	for _, id := range ids {
		writeRow(w, columns, id, func(mode string) any {
			g := b[id][mode]
			return strings.TrimSpace(string(g.verdict) + " " + g.cause + map[bool]string{true: "(if)"}[g.isRightIf])
		})
	}
	writeErrors(w, b, columns)
	_ = w.Flush() // a strings.Builder does not fail
	return text.String()
}

// CauseWithLogs returns the cause that a scenario's answer leads with in ClientLogMode, or "".
func (b Board) CauseWithLogs(scenario string) string { return b[scenario][ClientLogMode].cause }

// MisledByLogs describes the false statements that a mode makes only because of a client's files, and the causes that it takes from the
// files of other groups.
func (b Board) MisledByLogs() (all []string) {
	for _, id := range slices.Sorted(maps.Keys(b)) {
		without := b[id][FullMode]
		for _, m := range clientLogModes {
			for kind, details := range b[id][m.name].errors {
				if without.errors[kind] == "" {
					all = append(all, fmt.Sprintf("%s in %s: %s: %s", id, m.name, kind, details))
				}
			}
		}
		if with := b[id][otherLogsMode]; with.cause != without.cause {
			all = append(all, fmt.Sprintf("%s: the logs of other groups lead to %q", id, with.cause))
		}
	}
	return all
}
