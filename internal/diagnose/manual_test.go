package diagnose

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/test/harness/ruletest"
)

var stages = []engine.Stage{engine.Availability, engine.Ownership, engine.Stability, engine.Progress, engine.Continuity, infrastructureStage}

// TestManual checks the part of docs/findings.md that is generated from the rules.
func TestManual(t *testing.T) {
	ranked := allRules()
	var index, sections strings.Builder
	index.WriteString("\n")
	for _, s := range stages {
		var kinds []engine.Kind
		fmt.Fprintf(&sections, "\n## %s\n", s)
		for _, r := range ranked {
			if stageOf(r) == s {
				kinds = append(kinds, r.Kind)
				sections.WriteString(sectionOf(r))
			}
		}
		index.WriteString(wrap(fmt.Sprintf("* **%s:** %s", s, links(kinds))))
	}
	requireGenerated(t, "../../docs/findings.md", "rules", index.String()+sections.String())
}

// TestCauseManual checks the table of causes, and that the table of errors refers only to kinds and causes that exist.
func TestCauseManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/root-causes.md")
	require.NoError(t, err)
	isCause := make(map[string]bool)
	for _, h := range slices.Concat(cluster.Hypotheses(), group.Hypotheses()) {
		require.NotEqual(t, h.Logs == "", h.Check == "", "%s needs one way to check it", h.Name)
		row := fmt.Sprintf("| `%s` | %s | ", h.Name, cmp.Or(h.Place, "any"))
		assert.True(t, strings.Contains(string(page), row), "the manual lacks this row: %s", row)
		isCause[h.Name] = true
	}
	page, err = os.ReadFile("ERRORS.md")
	require.NoError(t, err)
	_, after, _ := strings.Cut(string(page), "## What each error leaves behind")
	names := regexp.MustCompile("`(\\w+)`(, `| \\|\n)").FindAllStringSubmatch(after, -1)
	require.NotEmpty(t, names)
	for _, name := range names {
		require.True(t, isCause[name[1]] || Kind(name[1]).Rule().Kind != "", "%s is neither a cause nor a kind", name[1])
	}
}

// requireGenerated checks the generated part of a page, and returns the text after it.
func requireGenerated(t *testing.T, path, source, text string) string {
	begin := "<!-- Generated from the " + source + " by go test ./internal/diagnose -rewrite -->\n"
	const end = "<!-- End of generated text -->\n"
	page, err := os.ReadFile(path)
	require.NoError(t, err)
	before, rest, _ := strings.Cut(string(page), begin)
	_, after, found := strings.Cut(rest, end)
	require.True(t, found, "the manual lacks the markers of the generated text")
	ruletest.RequireFile(t, path, before+begin+text+"\n"+end+after)
	return after
}

func sectionOf(r *engine.Rule) string {
	m := r.Manual
	if r.Needs&(engine.Lag|engine.Backlog|engine.MemberBacklog) != 0 {
		m.Evidence = "*Lag.* " + m.Evidence
	}
	text := fmt.Sprintf("\n### %s\n\n%s\n", r.Kind, wrap(m.Meaning))
	for _, item := range [][2]string{
		{"Evidence", m.Evidence}, {"To confirm", m.Confirm}, {"Fix", m.Fix},
		{"False alarms", m.FalseAlarms}, {"Limits", m.Limits},
		{"Reported instead of", links(r.Supersedes)},
	} {
		if item[1] != "" {
			text += wrap("* **" + item[0] + ":** " + item[1])
		}
	}
	return text
}

func links(kinds []Kind) string {
	var all []string
	for _, kind := range kinds {
		all = append(all, fmt.Sprintf("[`%s`](#%s)", kind, strings.ToLower(string(kind))))
	}
	return strings.Join(all, ", ")
}

// wrap breaks a paragraph or list item into lines of at most 120 columns.
func wrap(text string) (wrapped string) {
	words := strings.Fields(text)
	line := words[0]
	for _, word := range words[1:] {
		if len(line)+len(word) >= 120 {
			wrapped, line = wrapped+line+"\n", " "
		}
		line += " " + word
	}
	return wrapped + line + "\n"
}

// infrastructureStage is the chapter of the rules about other subjects than groups.
const infrastructureStage engine.Stage = "Brokers and topics"

func stageOf(r *engine.Rule) engine.Stage {
	if r.Kind.About() != subject.Group {
		return infrastructureStage
	}
	return r.Manual.Stage
}
