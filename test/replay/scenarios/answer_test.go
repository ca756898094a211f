//go:build unix

package scenarios

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/test/replay/score"
)

// These flags are set by make answer. Simulated time needs a test binary, so the command cannot be a program of its own.
var (
	answerScenario = flag.String("scenario", "", "`name` of the scenario that TestAnswer prints, or text to search for; * lists all")
	answerAt       = flag.String("at", "", "`time` of the answer: a duration since the fault began, or a UTC time of day")
	answerMode     = flag.String("mode", "", "`mode` of the scoreboard in which kraftside runs")
)

// TestAnswer prints the answer that the flags select. Without flags, it checks one scenario at several times.
func TestAnswer(t *testing.T) {
	if *answerScenario == "" {
		checkAnswers(t)
		return
	}
	all := allScenarios()
	i := slices.IndexFunc(all, func(s scenario) bool { return s.name == *answerScenario })
	if i < 0 {
		printMatches(t, all, strings.Trim(*answerScenario, "*"))
		return
	}
	fmt.Println(all[i].answer(t, score.Question{At: *answerAt, Mode: *answerMode, Flags: flag.Args()}))
}

// answer returns the scenario's truth, and kraftside's answer to a question about it.
func (s *scenario) answer(t *testing.T, q score.Question) string {
	q.Scenario = s.name
	q.Subject = s.truth.Subject
	heading := fmt.Sprintf("%s (%s): %s\n", s.name, s.client, s.fault())
	if len(s.truth.Causes) > 0 {
		heading += "A correct diagnosis names " + strings.Join(s.truth.Causes, " or ") + ".\n"
	}
	return heading + "\n" + score.Answer(t, "testdata/"+s.batch+".zip", q)
}

func (s *scenario) fault() string { return cmp.Or(s.truth.Fault, "no fault") }

// printMatches lists the scenarios whose name, batch or fault contains text.
func printMatches(t *testing.T, all []scenario, text string) {
	table, found := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0), false
	for _, s := range all {
		if row := s.name + "\t" + s.batch + "\t" + s.fault(); strings.Contains(strings.ToLower(row), strings.ToLower(text)) {
			fmt.Fprintln(table, row)
			found = true
		}
	}
	assert.NoError(t, table.Flush())
	if !found {
		t.Fatalf("no scenario has %q in its name, batch or fault; make answer without SCENARIO lists all", text)
	}
}

func checkAnswers(t *testing.T) {
	all := allScenarios()
	s := all[slices.IndexFunc(all, func(s scenario) bool { return s.name == "topic-grows" })]
	const cause = "grew from 4 to"
	assert.NotContains(t, s.answer(t, score.Question{At: "-5s"}), cause)
	asked := s.answer(t, score.Question{Flags: []string{"-o", "wide"}})
	assert.Regexp(t, `(?s)partitions are added.* 0s  the fault began.*the answer below.*began to stop.*\$ kraftside explain topic-grows -o wide\n.*`+cause, asked)
	assert.Regexp(t, `\(\d+ s before the end of the log\)`, asked, "ages are measured in simulated time")
	assert.Contains(t, s.answer(t, score.Question{Mode: "oneShot", Flags: []string{"-o", "json"}}), `"group": "topic-grows"`)
}
