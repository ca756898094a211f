package answer

import (
	"maps"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/display"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/web/api"
)

// labelsText formats labels in the syntax of --label, sorted by name.
func labelsText(labels map[string]string) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, human.Escape(name+"="+labels[name]))
	}
	return strings.Join(pairs, ",")
}

// ruleRows returns the table rows for what groups.rules says about g.
func ruleRows(g *api.Group) (out rows) {
	if len(g.Labels) > 0 {
		out.add("labels", labelsText(g.Labels))
	}
	if g.MaxLagMs > 0 {
		out.add("objective", "time lag of at most "+human.Millis(g.MaxLagMs))
	}
	if g.Ignored {
		out.add("ignored", "a group rule makes all findings informational")
	}
	return out
}

// addLabels adds a last column with each group's labels, if any group has labels.
func (a *Groups) addLabels(t *display.Text, rows [][]string) {
	if !slices.ContainsFunc(a.Groups, func(g api.Group) bool { return len(g.Labels) > 0 }) {
		return
	}
	rows[0] = append(rows[0], t.Bold("LABELS"))
	for i := range a.Groups {
		rows[i+1] = append(rows[i+1], orDash(labelsText(a.Groups[i].Labels)))
	}
}
