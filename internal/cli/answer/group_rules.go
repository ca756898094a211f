package answer

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// labelsText formats labels in the syntax of --label, sorted by name.
func labelsText(labels map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, humanize.Escape(name+"="+labels[name]))
	}
	return strings.Join(pairs, ",")
}

// ruleLines returns what groups.rules expects of g.
func ruleLines(g *api.Group) (lines []string) {
	if g.MaxLagMs > 0 {
		lines = append(lines, "The objective is a time lag of at most "+humanize.Millis(g.MaxLagMs)+".")
	}
	if g.Ignored {
		lines = append(lines, "A group rule makes all findings informational.")
	}
	return lines
}
