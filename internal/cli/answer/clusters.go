package answer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Cluster is one line of the overview of several targets. internal/serve/ui/src/views/clusters.tsx reads it too.
type Cluster struct {
	Target string `json:"target"`
	// Health is critical, warning, noProblemSeen, unreachable, or unknown if the status shows no problem but may have missed one.
	Health string `json:"health"`
	// Summary lists the problems, worst first.
	Summary  string `json:"summary"`
	Complete bool   `json:"complete"`
}

// UnreachableCluster returns the line for a target that could not be queried.
func UnreachableCluster(target string, err error) Cluster {
	// The advice that follows names flags, which cannot be combined with several targets.
	reason, _, _ := strings.Cut(strings.ReplaceAll(err.Error(), "\n", "; "), "; ")
	return Cluster{Target: target, Health: "unreachable", Summary: reason}
}

// maxNamedGroups is how many groups with problems a line names.
const maxNamedGroups = 2

// Overview reduces the status to one line.
func (a *Status) Overview(target string) Cluster {
	problems, lacking := make(map[string][]string), a.Lacking()
	add := func(health string, count int, singular, plural string) {
		if count > 0 {
			problems[health] = append(problems[health], humanize.Plural(count, singular, plural))
		}
	}
	for i := range a.Findings {
		f := &a.Findings[i]
		problems[f.Severity] = append(problems[f.Severity], humanize.Escape(f.Summary))
	}
	if all, _ := a.ownProblems(); all != nil {
		named := all.Groups[:min(len(all.Groups), maxNamedGroups)]
		for _, g := range named {
			problems[g.Severity] = append(problems[g.Severity], "group "+humanize.Name(g.Group)+": "+kindText(g.Kind))
		}
		add("warning", all.Count-len(named), "more group needs attention", "more groups need attention")
	}
	if lacking != nil {
		first, _, _ := strings.Cut(lacking.Error(), "\n")
		problems["unknown"] = []string{first}
	}
	c := Cluster{Target: target, Health: api.NoProblemSeen, Complete: lacking == nil, Summary: a.calmText()}
	if a.doubt() != "" {
		c.Health = "unknown"
	}
	var listed []string
	for _, health := range []string{"unknown", "warning", "critical"} {
		if listed = slices.Concat(problems[health], listed); problems[health] != nil {
			c.Health, c.Summary = health, strings.Join(listed, "; ")
		}
	}
	return c
}

// CheckClusters returns the error of status --check, which is nil only if all clusters were fully checked, and show no problem.
func CheckClusters(all ...Cluster) error {
	if slices.ContainsFunc(all, func(c Cluster) bool { return c.Health == "critical" || c.Health == "warning" }) {
		return &cli.Error{Code: cli.Found}
	}
	if slices.ContainsFunc(all, func(c Cluster) bool { return c.Health != api.NoProblemSeen }) {
		return &cli.Error{Code: cli.Incomplete}
	}
	return nil
}

// Line prints the cluster, with its name padded to a width.
func (c *Cluster) Line(t *display.Text, width int) {
	health := t.Severity(fmt.Sprintf("%-15s", document.StateText(c.Health)), c.Health == "critical" || c.Health == "unreachable", c.Health != api.NoProblemSeen)
	t.Printf("%s  %s  %s\n", t.Bold(fmt.Sprintf("%-*s", width, c.Target)), health, humanize.Escape(c.Summary))
}

// Clusters is the output of `status` for several targets.
type Clusters struct {
	Clusters []Cluster `json:"clusters"`
}
