package api

import (
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// describeLastKnown adds what can be said about a group whose data is not current: the outage that hides it, and its open
// incidents. g may be nil.
func (a *Answer) describeLastKnown(clock humanize.Clock, g *Group) {
	if g == nil || g.Diagnosis == nil {
		return
	}
	if outage := g.Diagnosis.outage(); outage != "" {
		a.Why, a.Next = "Because "+outage+".", "Run kraftside explain --cluster."
	}
	for at := range g.Diagnosis.OpenIncidents {
		i := &g.Diagnosis.OpenIncidents[at]
		a.Also = append(a.Also, "When it was last seen, at "+clock.Minute(int64(i.LastSeen))+", it "+i.predicate()+".")
	}
}

// outage returns the clause about an outage that keeps the group from being diagnosed, or "".
func (d *Diagnosis) outage() string {
	for _, u := range d.UncheckedConditions {
		if u.Condition == shortanswer.DuringOutage {
			return u.Reason
		}
	}
	return ""
}
