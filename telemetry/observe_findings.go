package telemetry

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
)

// Diagnosing 10,000 groups at every scrape would take a tenth of the sidecar's CPU time. A sidecar with more than
// reuseFrom groups that are not steady therefore reuses its counts for reusePerGroup per such group, up to maxReuse.
const (
	reuseFrom     = 2000
	reusePerGroup = 5 * time.Millisecond
	maxReuse      = time.Minute
)

type findingSeries struct {
	kind     diagnose.Kind
	severity diagnose.Severity
}

// diagnoses holds the findings of all groups. It must not be modified.
type diagnoses struct {
	// counts is the number of groups that have a finding of each kind and severity. It omits the combinations that no
	// group has, which would otherwise be most of the series.
	counts map[findingSeries]int
	// byGroup lists the distinct findings of each group that has any.
	byGroup map[string][]findingSeries
}

// diagnosisCache reuses diagnoses between scrapes. It is safe for concurrent use.
type diagnosisCache struct {
	mu        sync.Mutex
	last      diagnoses
	at, until time.Time
}

// of returns the diagnoses for view v. isCurrent reports that all of v is up to date, because groups with outdated data
// have no findings.
func (c *diagnosisCache) of(v *pipeline.View, now time.Time, isCurrent bool, checker *diagnose.Checker, tracker *lag.Tracker) diagnoses {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isCurrent && !now.Before(c.at) && now.Before(c.until) {
		return c.last
	}
	c.last, c.at, c.until = diagnoses{make(map[findingSeries]int), make(map[string][]findingSeries, len(c.last.byGroup))}, now, now
	groups := 0
	var found, shared []findingSeries
	for g := range v.GroupsFrom("") {
		if !v.Answers(g) {
			continue
		}
		if _, isSteady := tracker.Steady(g.ID); !isSteady {
			groups++
		}
		found = found[:0]
		for kind, severity := range checker.Kinds(g) {
			if s := (findingSeries{kind, severity}); !slices.Contains(found, s) {
				c.last.counts[s]++
				found = append(found, s)
			}
		}
		if len(found) == 0 {
			continue
		}
		if !slices.Equal(found, shared) { // most groups have the same findings as the previous one
			shared = slices.Clone(found)
		}
		c.last.byGroup[g.ID] = shared
	}
	if isCurrent && groups > reuseFrom {
		c.until = now.Add(min(maxReuse, time.Duration(groups)*reusePerGroup))
	}
	return c.last
}

// worstGroups returns the first groups with a critical finding, followed by those with a warning.
func (d diagnoses) worstGroups() (ids []string) {
	for id, all := range d.byGroup { // a group's most severe finding is its first
		if all[0].severity != diagnose.Info {
			ids = append(ids, id)
		}
	}
	sorting.Func(ids, func(a, b string) int {
		return cmp.Or(d.byGroup[a][0].severity.Compare(d.byGroup[b][0].severity), cmp.Compare(a, b))
	})
	return ids[:min(len(ids), maxGroups)]
}

// findings records the finding counts, and the findings of the worst groups and of those that already have a series in this
// reading. The alerting rules require both series, so that an alert never contradicts a group's diagnosis.
func (r *reading) findings(d diagnoses) {
	for s, n := range d.counts {
		r.set("kraftside.findings", float64(n), "kind", string(s.kind), "severity", string(s.severity))
	}
	for _, id := range d.worstGroups() {
		r.groupLabel(id)
	}
	for id, label := range r.groupLabels {
		for _, s := range d.byGroup[id] {
			r.set("kraftside.group.finding", 1, "group", label, "kind", string(s.kind), "severity", string(s.severity))
		}
	}
}
