package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/test/harness/ruletest"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"maps"
	"slices"
	"strings"
	"testing"
)

// cases changes a healthy group in one way each. want lists all expected findings as "severity kind".
type cases map[string]struct {
	change func(*diagnosis)
	want   []string
}

// testRule runs the whole catalog on each case, and compares the rule's findings with testdata/KIND.txt, which lists
// them for proofreading. samples adds wording that no case produces.
func testRule(t *testing.T, kind engine.Kind, all cases, samples ...findingText) {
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
			assert.Equal(t, f.Kind == "offsetResetApplied" && f.Severity == engine.Info, f.Background, name)
			if f.Kind == kind {
				isReported = true
				fmt.Fprintln(&golden, ruletest.FieldsOf(&f))
				write(f.Text)
			}
		}
		for _, text := range d.Unchecked {
			fmt.Fprintf(&golden, "not checked: %s\n", text)
		}
		assert.Equal(t, all[name].want, got, name)

		d, got = healthy(c), nil
		all[name].change(d)
		d.Brief, d.SkipsCauses = true, true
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
	ruletest.RequireFile(t, "testdata/"+string(kind)+".txt", golden.String())
}
