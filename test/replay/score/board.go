package score

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/require"
)

// Board holds the grade of each scenario, by name and mode.
type Board map[string]map[string]grade

// Add adds the grades of other, which must be of other scenarios or modes.
func (b Board) Add(t *testing.T, other Board) {
	for id, grades := range other {
		for mode, g := range grades {
			require.NotContains(t, b[id], mode, "%s is in two recordings", id)
			b.set(id, mode, g)
		}
	}
}

func (b Board) set(id, mode string, g grade) {
	if b[id] == nil {
		b[id] = make(map[string]grade)
	}
	b[id][mode] = g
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
