package answer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Advice lists the settings that would have avoided rebalances.
type Advice struct {
	// Rebalances and Groups count what was examined.
	Rebalances int          `json:"rebalances"`
	Groups     int          `json:"groups"`
	Remedies   []api.Remedy `json:"remedies"` // highest cost first
	// Findings lists current problems: all of them for one group, and otherwise the worst of each group that status lists.
	Findings []api.GroupFinding `json:"findings,omitempty"`
	// Polled is true if some of the groups are polled, so that most remedies could not be checked.
	Polled bool `json:"polled,omitempty"`
	Scope
	// Period names the time range, as the end of a sentence.
	Period string `json:"-"`
}

// NewAdvice returns an Advice that ranks the remedies for all of the given groups.
func NewAdvice(groups []api.GroupAdvice, period string, s Scope) *Advice {
	a := &Advice{Groups: len(groups), Remedies: []api.Remedy{}, Scope: s, Period: period}
	for i := range groups {
		a.Rebalances += groups[i].Rebalances
		a.Polled = a.Polled || groups[i].Polled
		a.Remedies = append(a.Remedies, groups[i].Remedies...)
	}
	slices.SortStableFunc(a.Remedies, func(x, y api.Remedy) int { return cmp.Compare(y.Cost.TotalMs, x.Cost.TotalMs) })
	return a
}

// SetFindings sets the current problems. If a group's rebalances are the symptom of a problem, it keeps only a remedy for slow
// processing, which can be the cause.
func (a *Advice) SetFindings(problems []api.GroupFinding) {
	a.Findings = problems
	a.Remedies = slices.DeleteFunc(a.Remedies, func(r api.Remedy) bool {
		return slices.ContainsFunc(problems, func(p api.GroupFinding) bool {
			mayBeCause := r.Kind == "slowMembers" && p.Place != string(rootcause.InCluster)
			return p.Group == r.Group && describe.RulesOutTuning(&p.Finding) && !mayBeCause
		})
	})
}

// maxRemedies is the maximum number of remedies listed without -o wide.
const maxRemedies = 10

// Text prints the current problems, and then the remedies, highest cost first.
func (a *Advice) Text(t *display.Text) {
	defer a.historyNote(t)
	for i := range a.Findings {
		findingText(t, &a.Findings[i].Finding)
		t.Printf("\n")
	}
	if a.Rebalances == 0 {
		document.PrintHeadline(t, "info", "No advice: "+a.none("rebalances", " are known")+" "+a.Period+".")
		return
	}
	found := "the logs show no setting that would have helped"
	if n := len(a.Remedies); n > 0 {
		found = humanize.Count(n, "setting") + " would have helped"
	} else if a.Polled {
		found = "polling does not show whether a setting would have helped"
	}
	examined := humanize.Count(a.Rebalances, "rebalance") + " in " + humanize.Count(a.Groups, "group")
	document.PrintHeadline(t, "info", examined+" "+a.Period+": "+found+".")
	for i := range a.Remedies {
		if i == maxRemedies && !t.Wide {
			t.Printf("\n%s\n", t.Dim(fmt.Sprintf("and %d more (use -o wide to show all)", len(a.Remedies)-i)))
			break
		}
		remedyText(t, &a.Remedies[i])
	}
}

func remedyText(t *display.Text, r *api.Remedy) {
	evidence := t.Bold(humanize.Escape(r.Evidence))
	if r.Confidence == "likely" {
		evidence += t.Yellow(" (likely)")
	}
	p := parts{t: t}
	p.add("Why", evidence)
	if c := &r.Cost; c.TotalMs > 0 {
		p.add("Cost", describe.Cost((&api.Cost{Unread: *c}))+", "+humanize.Millis(c.TotalMs)+" in total across partitions")
	}
	p.add("Fix", humanize.Escape(r.Do))
	p.add("Caveat", humanize.Escape(r.Price))
	p.add("Epochs", humanize.Ranges(r.Epochs)+", most recently at "+t.Second(int64(r.LastAt)))
}
