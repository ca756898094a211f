package score

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/simcluster"
)

// Board holds the grade of each scenario, by name and mode.
type Board map[string]map[string]grade

// Replay grades the scenarios in the recordings in the named modes. Each recording and mode is a parallel subtest, which
// logs the details of its errors.
func Replay(t *testing.T, recordings []string, truths map[string]Truth, modeNames []string) Board {
	return ReplayMissing(t, nil, recordings, truths, modeNames)
}

// ReplayMissing is like Replay, but reuses the grades in known, which must be based on the same truths. They may come from
// ReplayInDetail, because reading a group's candidates does not change a sidecar's state.
func ReplayMissing(t *testing.T, known Board, recordings []string, truths map[string]Truth, modeNames []string) Board {
	return replayAll(t, known, recordings, truths, modeNames, time.Minute)
}

// ReplayInDetail is like Replay, but reads the candidates in every sample, which Violations needs. The result also
// has a row for each broker, each sampled topic and the cluster, so it cannot be printed.
func ReplayInDetail(t *testing.T, recordings []string, truths map[string]Truth, modeNames []string) Board {
	return replayAll(t, nil, recordings, truths, modeNames, 0)
}

// Keep adds the grades of other without their samples, which take most of the memory and which only Violations needs.
func (b Board) Keep(other Board) {
	for id, grades := range other {
		b[id] = make(map[string]grade)
		for name, g := range grades {
			g.samples = nil
			b[id][name] = g
		}
	}
}

// gradesOf returns the grades of the runs in one mode, or nil if any is missing.
func (b Board) gradesOf(runs []Run, mode string) Board {
	selected := make(Board)
	for _, run := range runs {
		g, isKnown := b[run.name()][mode]
		if !isKnown {
			return nil
		}
		selected[run.name()] = map[string]grade{mode: g}
	}
	return selected
}

func replayAll(t *testing.T, known Board, recordings []string, truths map[string]Truth, modeNames []string, detailInterval time.Duration) Board {
	board := make(Board)
	var mu sync.Mutex
	t.Run("replay", func(t *testing.T) {
		for _, path := range recordings {
			open := sync.OnceValues(func() (*simcluster.Recording, error) { return simcluster.Open(path) })
			batch := strings.TrimSuffix(filepath.Base(path), ".zip")
			for _, name := range modeNames {
				m := modeNamed(t, name)
				t.Run(batch+"/"+m.name, func(t *testing.T) {
					t.Parallel()
					recording, err := open()
					require.NoError(t, err)
					grades := m.grade(t, known, batch, recording, truths, detailInterval)
					mu.Lock()
					defer mu.Unlock()
					for id, g := range grades {
						if board[id] == nil {
							board[id] = make(map[string]grade)
						}
						require.NotContains(t, board[id], m.name, "%s is in two recordings", id)
						maps.Copy(board[id], g)
					}
				})
			}
		}
	})
	checkAnswerLengths(t)
	return board
}

func (m *mode) grade(
	t *testing.T, known Board, batch string, recording *simcluster.Recording, truths map[string]Truth, detailInterval time.Duration,
) Board {
	if m.readsLogs && recording.ServerLogs == nil {
		return nil
	}
	var manifest Manifest
	require.NoError(t, json.Unmarshal(recording.Manifest, &manifest))
	faults, isCompared := subjectFaults(manifest.Runs, truths), detailInterval == 0
	if m.restarts && manifest.SidecarRestarts == nil || m.hasPeers && faults == nil {
		return nil
	}
	isErratic := slices.ContainsFunc(manifest.Runs, func(r Run) bool { return truths[r.name()].IsErraticWhenPolled })
	if isErratic && m.watchesByPolling() && !isCompared {
		return nil
	}
	if grades := known.gradesOf(manifest.Runs, m.name); grades != nil && manifest.SidecarRestarts == nil {
		return grades // a recording with sidecar restarts is replayed again, because ReplayInDetail omits them
	}
	if isCompared && !m.restarts { // a restart loses input
		manifest.SidecarRestarts = nil
	}
	r := newReplay(t, *m, recording, &manifest)
	r.samples, r.detailInterval, r.explains = true, detailInterval, *transcripts != ""
	if isCompared || faults != nil {
		r.subjects, r.subjectOf = make(map[Subject][]sample), subjectsByGroup(manifest.Runs, truths)
	}
	observed, grades := r.observe(t, &manifest), make(Board)
	moveEffects(observed, faults)
	if isCompared {
		for subject, samples := range r.subjects {
			j := subjectJudge{subject, recording, slices.Concat(faults, culpritFaults(manifest.Runs, truths))}
			grades[fmt.Sprint(batch, ": ", subject)] = map[string]grade{m.name: j.grade(samples)}
		}
	}
	for _, run := range manifest.Runs {
		truth, isListed := truths[run.name()]
		require.True(t, isListed, "the recorded scenario %s is not in the table", run.name())
		j := judge{
			Truth: &truth, Run: &run, observation: observed[run.Group], recording: recording,
			restarts: manifest.Restarts, sidecarRestarts: manifest.SidecarRestarts, faults: faults, subjects: r.subjects,
		}
		if !m.readsClientLogs {
			grades[run.name()] = map[string]grade{m.name: j.gradeAndLog(t, m.name)}
			continue
		}
		grades[run.name()] = map[string]grade{FullMode: j.run()}
		for name := range j.withClientLog {
			with := j
			with.observation = j.inMode(name)
			grades[run.name()][name] = with.gradeAndLog(t, name)
		}
		checkScreen(t, run.name(), string(j.inMode(ClientLogMode).explanation))
	}
	grades.omitReconnects(recording)
	return grades
}

// gradeAndLog also logs the details of every miss.
func (j *judge) gradeAndLog(t *testing.T, mode string) grade {
	name := j.name()
	if *transcripts != "" {
		j.writeTranscript(t, mode, j.Run)
		if mode == FullMode && j.Fault != "" {
			measureAnswers(t, name, string(j.explanation))
		}
	}
	g := j.run()
	for _, kind := range slices.Sorted(maps.Keys(g.errors)) {
		t.Logf("%s: %s: %s", name, kind, g.errors[kind])
	}
	for _, summary := range g.classic.wrong {
		t.Logf("%s: certain and wrong: %s", name, summary)
	}
	for _, c := range g.claims {
		if c.confidence == "likely" && (c.isProblem || c.isExplanation) && !c.isTrue {
			t.Logf("%s: likely and wrong: %s", name, c)
		}
	}
	if g.verdict != right {
		t.Logf("%s: %s: the cause is one of %v, and the claims are %v", name, g.verdict, j.Causes, g.claims)
	}
	if g.needsAttention && !g.hasPlace && j.Fault != "" {
		t.Logf("%s: no place: %s: %s", name, j.group.Diagnosis.Findings[0].Kind, j.group.Diagnosis.Findings[0].PlaceEvidence)
	}
	return g
}

func (c claim) String() string { return strings.TrimSuffix(c.term+"@"+c.client, "@") }

// notGraded is the cell of a scenario that was not replayed in a mode.
const notGraded = "-"

// String returns the board as tables: the totals, the effect of the brokers' logs and of peers, the totals of each cohort, the
// verdicts with the time to detection, the times to page, and the errors.
func (b Board) String() string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	row := func(title string, cell func(mode string) any) { writeRow(w, modes, title, cell) }
	b.writeTotals(w, modes, " SCENARIOS")
	b.writeBrokerLog(w)
	b.writeSubjects(w)
	b.writeCohorts(w)
	fmt.Fprintln(w)
	ids := slices.Sorted(maps.Keys(b))
	row("SCENARIO", func(mode string) any { return mode })
	for _, id := range ids {
		row(id, func(mode string) any {
			g, isGraded := b[id][mode]
			switch {
			case !isGraded:
				return notGraded
			case g.detection >= 0:
				return fmt.Sprintf("%s %.0fs", g.verdict, g.detection.Seconds())
			}
			return g.verdict
		})
	}
	b.writePages(w)
	writeErrors(w, b, allModes)
	_ = w.Flush() // a strings.Builder does not fail
	return text.String()
}

func writeErrors(w io.Writer, b Board, columns []mode) {
	fmt.Fprintln(w, "\nSCENARIO\tERROR\tMODES")
	for _, id := range slices.Sorted(maps.Keys(b)) {
		modesOf := make(map[string][]string)
		for _, m := range columns {
			for kind := range b[id][m.name].errors {
				modesOf[kind] = append(modesOf[kind], m.name)
			}
		}
		for _, kind := range slices.Sorted(maps.Keys(modesOf)) {
			fmt.Fprintf(w, "%s\t%s\t%s\n", id, kind, strings.Join(modesOf[kind], " "))
		}
	}
}

func (b Board) writeTotals(w io.Writer, columns []mode, heading string) {
	row := func(title string, cell func(mode string) any) { writeRow(w, columns, title, cell) }
	count := func(title string, in func(grade) int) { row(title, func(mode string) any { return b.sum(mode, in) }) }
	row(fmt.Sprint(len(b), heading), func(mode string) any { return mode })
	for _, v := range []verdict{right, amongThree, symptom, wrong, silent} {
		count(string(v), func(g grade) int { return one(g.verdict == v) })
	}
	count("faults with a finding", func(g grade) int { return one(g.needsAttention && g.truth.Fault != "") })
	count("with a place", func(g grade) int { return one(g.hasPlace && g.truth.Fault != "") })
	count("false statements", grade.falseStatements)
	count("false pages", func(g grade) int { return g.has(falsePage) })
	count("missed pages", func(g grade) int { return g.has(missedPage) })
	count("pages without a trace", func(g grade) int { return one(g.isDisguised) })
	count("late pages", func(g grade) int { return g.has(latePage) })
	count("lifecycle errors", func(g grade) int { return g.has(lifecycleErrors...) })
	for _, confidence := range []string{"certain", "likely"} {
		row("true of "+confidence, func(mode string) any { return b.calibration(mode, confidence) })
	}
}

func writeRow(w io.Writer, columns []mode, title string, cell func(mode string) any) {
	for _, m := range columns {
		title += fmt.Sprint("\t", cell(m.name))
	}
	fmt.Fprintln(w, title)
}

// truth returns a scenario's truth, which is the same in all of its grades.
func (b Board) truth(name string) (truth *Truth) {
	for _, g := range b[name] {
		truth = g.truth
	}
	return truth
}

// writeCohorts writes a table for each Truth.Cohort.
func (b Board) writeCohorts(w io.Writer) {
	cohorts, isMatrix := make(map[string]Board), make(map[string]bool)
	for id, grades := range b {
		if name := b.truth(id).Cohort; name != "" {
			if cohorts[name] == nil {
				cohorts[name] = make(Board)
			}
			cohorts[name][id], isMatrix[name] = grades, b.truth(id).isInMatrix()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(cohorts)) {
		count := func(title string, in func(grade) int) {
			writeRow(w, modes, title, func(mode string) any {
				if !cohorts[name].hasGrades(mode) {
					return notGraded
				}
				return cohorts[name].sum(mode, in)
			})
		}
		fmt.Fprintln(w)
		writeRow(w, modes, fmt.Sprint(len(cohorts[name]), " ", strings.ToUpper(name)), func(mode string) any { return mode })
		if isMatrix[name] {
			count(name+" that leave a trace", func(g grade) int { return one(g.truth != nil && !g.truth.LeavesNoTrace) })
			count(name+" led by the cause", func(g grade) int { return one(g.verdict == right && !g.truth.LeavesNoTrace) })
			count(name+" named among three", func(g grade) int { return one(g.verdict == amongThree) })
			count(name+" with the cause listed", func(g grade) int { return one(g.listsCause) })
			count(name+" false statements", grade.falseStatements)
			count(name+" pages", func(g grade) int { return g.pages })
			continue
		}
		count(name+" ever critical", func(g grade) int { return one(g.wasCritical) })
		count(name+" pages", func(g grade) int { return g.pages })
		count(name+" other notifications", func(g grade) int { return g.warnings })
		count(name+" needing attention at the end", func(g grade) int { return one(g.needsAttention) })
	}
}

// writePages writes the time to page of each scenario that has a Truth.PageWithin.
func (b Board) writePages(w io.Writer) {
	watching := slices.DeleteFunc(slices.Clone(modes), func(m mode) bool { return m.oneShot })
	fmt.Fprintln(w)
	writeRow(w, watching, "TIME TO PAGE\tDEADLINE", func(mode string) any { return mode })
	for _, id := range slices.Sorted(maps.Keys(b)) {
		if deadline := b.truth(id).PageWithin; deadline > 0 {
			writeRow(w, watching, fmt.Sprintf("%s\t%.0fs", id, deadline.Seconds()), func(mode string) any {
				g, isGraded := b[id][mode]
				switch {
				case !isGraded:
					return notGraded
				case g.timeToPage >= 0:
					return fmt.Sprintf("%.0fs", g.timeToPage.Seconds())
				}
				return "none"
			})
		}
	}
}

func (g grade) falseStatements() int {
	return len(g.errors) - g.has(falsePage, missedPage, latePage) - g.has(lifecycleErrors...) - g.has(subjectErrors...)
}

// has returns how many of the given kinds of errors the grade has.
func (g *grade) has(kinds ...string) (count int) {
	for _, kind := range kinds {
		count += one(g.errors[kind] != "")
	}
	return count
}

func one(condition bool) int { return map[bool]int{true: 1}[condition] }

func (b Board) hasGrades(mode string) bool {
	return b.sum(mode, func(g grade) int { return one(g.truth != nil) }) > 0
}

func (b Board) sum(mode string, of func(grade) int) (total int) {
	for _, grades := range b {
		total += of(grades[mode])
	}
	return total
}

// calibration returns how many of the problems and explanations that were stated with a confidence were true.
func (b Board) calibration(mode, confidence string) string {
	var stated, correct int
	for _, grades := range b {
		for _, c := range grades[mode].claims {
			if c.confidence == confidence && (c.isProblem || c.isExplanation) {
				stated, correct = stated+1, correct+one(c.isTrue)
			}
		}
	}
	return fmt.Sprint(correct, "/", stated)
}
