package diagnose

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/measure"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the golden files and docs/findings.md")

// cases changes a healthy group in one way each. want lists all expected findings as "severity kind".
type cases map[string]struct {
	change func(*diagnosis)
	want   []string
}

// testRule runs the whole catalog on each case, and compares the rule's findings with testdata/KIND.txt, which lists
// them for proofreading. samples adds wording that no case produces.
func testRule(t *testing.T, kind Kind, all cases, samples ...findingText) {
	c, isReported := newCluster(t), false
	var golden strings.Builder
	write := func(text findingText) {
		for _, line := range []string{text.Summary, text.FullEvidence(), text.Remedy} {
			if line != "" {
				fmt.Fprintf(&golden, "  %s\n", line)
			}
		}
		if text.Headline != "" {
			fmt.Fprintf(&golden, "  headline: %s\n", text.Headline)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		d := healthy(c)
		all[name].change(d)
		d.run()
		var got []string
		fmt.Fprintf(&golden, "# %s\n", name)
		for _, f := range d.Findings {
			got = append(got, fmt.Sprint(f.Severity, " ", f.Kind))
			assert.Equal(t, f.Kind == "offsetResetApplied" && f.Severity == Info, f.Background, name)
			if f.Kind == kind {
				isReported = true
				fmt.Fprintln(&golden, fieldsOf(&f))
				write(f.Text)
			}
		}
		for _, text := range d.Unchecked {
			fmt.Fprintf(&golden, "not checked: %s\n", text)
		}
		assert.Equal(t, all[name].want, got, name)

		d, got = healthy(c), nil
		all[name].change(d)
		d.brief, d.skipsCauses = true, true
		d.run()
		for _, f := range d.Findings {
			got = append(got, fmt.Sprint(f.Severity, " ", f.Kind))
		}
		assert.Equal(t, all[name].want, got, "%s, without text", name)
	}
	require.True(t, isReported, "no case produces %s", kind)
	for _, text := range samples {
		golden.WriteString("# sample\n")
		write(text)
	}
	requireFile(t, "testdata/"+string(kind)+".txt", golden.String())
}

func fieldsOf(f *Finding) string {
	text := fmt.Sprint(f.Severity, ", ", f.Confidence)
	if f.IsRoutine {
		text += ", routine"
	}
	if f.SinceIsBound {
		text += ", since is a bound"
	}
	if f.Messages != (measure.Value{}) {
		text += ", " + f.Messages.Count("message")
	}
	return text
}

func requireFile(t *testing.T, path, content string) {
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(want), content, "run go test -rewrite, and review the diff")
}

func TestEveryRuleIsComplete(t *testing.T) {
	for _, r := range schedule() {
		assert.Contains(t, stages, r.Stage, r.Kind)
		assert.NotZero(t, r.Rank, "%s needs a rank", r.Kind)
		assert.NotZero(t, r.Needs, "%s needs an input, or it would judge outdated data", r.Kind)
		m := r.Manual
		assert.NotContains(t, []string{m.Meaning, m.Confirm, m.Fix}, "", "the manual of %s is incomplete", r.Kind)
		assert.True(t, m.Evidence != "" || r.Needs == Health, "%s must state its evidence, unless that is the health alone", r.Kind)
		for _, other := range slices.Concat(r.Explains, r.Replaces) {
			assert.NotNil(t, defined[other], "%s refers to the unknown kind %s", r.Kind, other)
		}
		if !*rewrite {
			assert.FileExists(t, "testdata/"+string(r.Kind)+".txt", "%s needs a test that calls testRule", r.Kind)
		}
	}
}
