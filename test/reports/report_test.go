//go:build e2e && unix

package reports

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	reportFile = flag.String("report", "", "`file` to write a table of expected and actual results to")
	logsFile   = flag.String("logs", "", "zip `file` to write the logs to, with their sizes at the time of each explain call")
)

// report is a scenario that reproduces a problem reported by a Kafka user.
type report struct {
	name, client string
	asked        string // the user's question, based on the public reports that source names
	source       string
	expected     string // the expected answer, written before explain was run
	// says, text and not are regular expressions. The says patterns must match the first line of explain's output, the
	// text patterns must match anywhere in the output, and the not patterns must not match.
	says, text, not []string
	// miss says how explain is known to fall short of the expected answer. It is empty if the answer is right.
	miss string
	play func(*reproduction)
}

// outcome is the output of `kraftside explain` for a report.
type outcome struct {
	*report
	said  string
	whole string // including earlier rebalances
	logs  map[string]int64
	lacks []string
}

// TestReports reproduces all reports, most of them in parallel.
func TestReports(t *testing.T) {
	s := newTestCluster(t, map[string]string{})
	s.reproduce(t, all(), alone())
}

// reproduce runs the concurrent reports in parallel and then the others one at a time, and writes the outcomes.
func (s *testCluster) reproduce(t *testing.T, concurrent, sequential []report) {
	var mu sync.Mutex
	var outcomes []outcome
	t.Run("all", func(t *testing.T) {
		for _, r := range concurrent {
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				o := s.bring(t, &r)
				mu.Lock()
				defer mu.Unlock()
				outcomes = append(outcomes, o)
			})
		}
	})
	for _, r := range sequential {
		t.Run(r.name, func(t *testing.T) { outcomes = append(outcomes, s.bring(t, &r)) })
	}
	slices.SortFunc(outcomes, func(a, b outcome) int { return strings.Compare(a.name, b.name) })
	write(t, outcomes)
	s.save(t, outcomes)
}

func (s *testCluster) bring(t *testing.T, r *report) outcome {
	sc := &reproduction{testCluster: s, t: t, group: r.name}
	r.play(sc)
	logs := s.logs(t)
	said := sc.explain("--server", s.server)
	for strings.Contains(said, "a reason that is not known yet") { // retry, as a user would
		time.Sleep(time.Second)
		said = sc.explain("--server", s.server)
	}
	o := outcome{report: r, said: said, whole: sc.explain("--server", s.server, "--last", "9"), logs: logs}
	t.Logf("Kafka reports:\n%s\nexplain reports:\n%s", sc.describe(), said)
	o.lacks = r.lacking(o.said)
	assert.Empty(t, o.lacks, "%s\nexpected: %s\n%s", r.asked, r.expected, o.said)
	if r.miss != "" {
		t.Log("known miss:", r.miss)
		o.lacks = append(o.lacks, "known miss: "+r.miss)
	}
	return o
}

// explain runs `kraftside explain` for the reproduction's group with the given extra flags. It returns the output, or
// the error if there is no output.
func (s *reproduction) explain(source ...string) string {
	cmd := exec.CommandContext(s.t.Context(), s.program, append([]string{"explain", s.group, "--utc"}, source...)...)
	var out, failed bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &failed
	if err := cmd.Run(); err != nil && out.Len() == 0 {
		return fmt.Sprintf("%v: %s", err, failed.String())
	}
	return out.String()
}

func (r *report) lacking(said string) (lacks []string) {
	first, _, _ := strings.Cut(said, "\n")
	for _, one := range []struct {
		in       string
		patterns []string
	}{{first, r.says}, {said, r.text}} {
		for _, p := range one.patterns {
			if !regexp.MustCompile(p).MatchString(one.in) {
				lacks = append(lacks, "the output does not match: "+p)
			}
		}
	}
	for _, p := range r.not {
		if found := regexp.MustCompile(p).FindString(said); found != "" {
			lacks = append(lacks, "the output contains a false statement: "+found)
		}
	}
	return lacks
}

// write writes the outcomes as Markdown to the file named by -report, if that flag is set.
func write(t *testing.T, outcomes []outcome) {
	if *reportFile == "" {
		return
	}
	var b strings.Builder
	right := 0
	for _, o := range outcomes {
		if len(o.lacks) == 0 {
			right++
		}
		first, _, _ := strings.Cut(o.said, "\n")
		fmt.Fprintf(&b, "## %s\n\n%s. %s (%s)\n\n    expected  %s\n    came      %s\n\n%s\n```\n%s```\n\n",
			o.name, o.client, o.asked, o.source, o.expected, first, strings.Join(o.lacks, "\n"), o.whole)
	}
	fmt.Fprintf(&b, "%d of %d right, %s\n", right, len(outcomes), time.Now().UTC().Format(time.DateTime))
	require.NoError(t, os.WriteFile(*reportFile, []byte(b.String()), 0o644))
}
