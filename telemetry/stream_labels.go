package telemetry

import (
	"slices"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/pipeline"
)

// groupInfo is streamed, because operators choose its label names and because it may have more series than the
// OpenTelemetry SDK allows.
var groupInfo = gauge{"kraftside_group_info",
	"1 for each group that has labels in groups.rules, with those labels. Limited to the first 20,000 groups by ID."}

const maxLabeledGroups = 20_000

// labelSeries holds the formatted labels of the groups that this sidecar serves.
type labelSeries struct {
	rows   []labelRange
	labels []byte
	names  []string // scratch space
}

// collect replaces the contents of s. It includes groups with outdated data, because their other series remain too.
func (s *labelSeries) collect(rules *grouprules.List, v *pipeline.View) {
	s.rows, s.labels = s.rows[:0], s.labels[:0]
	if rules == nil {
		return
	}
	escaped := make(map[string]bool)
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		labels := rules.For(g.ID).Labels
		if len(labels) == 0 || collides(v, g.ID, escaped) {
			continue
		}
		s.names = s.names[:0]
		for name := range labels {
			s.names = append(s.names, name)
		}
		slices.Sort(s.names)
		from := len(s.labels)
		s.labels = appendLabel(s.labels, "group", g.ID)
		for _, name := range s.names {
			s.labels = appendLabel(s.labels, name, labels[name])
		}
		if s.rows = append(s.rows, labelRange{from, len(s.labels)}); len(s.rows) == maxLabeledGroups {
			return
		}
	}
}

func (s *labelSeries) write(w *seriesWriter) {
	w.begin(groupInfo)
	for _, row := range s.rows {
		w.sample(1, row.in(s.labels))
	}
}
