package telemetry

import (
	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/pipeline"
)

// findings counts the groups that have a finding of each kind and severity. It omits the combinations that no group
// has, which would otherwise be most of the series.
func (r *reading) findings(v *pipeline.View, checker *findings.Checker) {
	type series struct {
		kind     findings.Kind
		severity findings.Severity
	}
	counts := make(map[series]int)
	for g := range v.GroupsFrom("") {
		if v.Answers(g) {
			for _, f := range checker.Check(g).Findings {
				counts[series{f.Kind, f.Severity}]++
			}
		}
	}
	for s, n := range counts {
		r.set("kraftside.findings", float64(n), "kind", string(s.kind), "severity", string(s.severity))
	}
}
