package telemetry

import (
	"sync"
	"time"

	"github.com/kraftside/kraftside/findings"
	"github.com/kraftside/kraftside/pipeline"
)

// Diagnosing 10,000 groups at every scrape would take a tenth of the sidecar's CPU time. A sidecar with more than
// reuseFrom groups therefore reuses its counts for reusePerGroup per group, up to maxReuse.
const (
	reuseFrom     = 2000
	reusePerGroup = 5 * time.Millisecond
	maxReuse      = time.Minute
)

type findingSeries struct {
	kind     findings.Kind
	severity findings.Severity
}

// findingCounts holds the number of groups that have a finding of each kind and severity. It omits the combinations that
// no group has, which would otherwise be most of the series. It is safe for concurrent use.
type findingCounts struct {
	mu        sync.Mutex
	counts    map[findingSeries]int
	at, until time.Time
}

// of returns the counts for view v, which must not be modified. isCurrent reports that all of v is up to date, because
// groups with outdated data have no findings.
func (c *findingCounts) of(v *pipeline.View, now time.Time, isCurrent bool, checker *findings.Checker) map[findingSeries]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if isCurrent && !now.Before(c.at) && now.Before(c.until) {
		return c.counts
	}
	c.counts, c.at, c.until = make(map[findingSeries]int), now, now
	groups := 0
	for g := range v.GroupsFrom("") {
		if v.Answers(g) {
			groups++
			for _, f := range checker.Check(g).Findings {
				c.counts[findingSeries{f.Kind, f.Severity}]++
			}
		}
	}
	if isCurrent && groups > reuseFrom {
		c.until = now.Add(min(maxReuse, time.Duration(groups)*reusePerGroup))
	}
	return c.counts
}

func (r *reading) findings(counts map[findingSeries]int) {
	for s, n := range counts {
		r.set("kraftside.findings", float64(n), "kind", string(s.kind), "severity", string(s.severity))
	}
}
