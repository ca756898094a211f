package answer

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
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

// ruleRows returns the table rows for what groups.rules says about g.
func ruleRows(g *api.Group) (out rows) {
	if len(g.Labels) > 0 {
		out.add("labels", labelsText(g.Labels))
	}
	if g.MaxLagMs > 0 {
		out.add("objective", "time lag of at most "+humanize.Millis(g.MaxLagMs))
	}
	if g.Ignored {
		out.add("ignored", "a group rule makes all findings informational")
	}
	return out
}
