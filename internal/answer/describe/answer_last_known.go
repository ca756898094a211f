package describe

import (
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// describeLastKnown adds what can be said about a group whose data is not current: the outage that hides it, and its open
// incidents. g may be nil.
func describeLastKnown(a *api.Answer, clock humanize.Clock, g *api.Group) {
	if g == nil || g.Diagnosis == nil {
		return
	}
	if outage := outageOf(g.Diagnosis); outage != "" {
		a.Why, a.Next = "Because "+outage+".", "Run kraftside explain --cluster."
	}
	for at := range g.Diagnosis.OpenIncidents {
		i := &g.Diagnosis.OpenIncidents[at]
		a.Also = append(a.Also, "When it was last seen, at "+clock.Minute(int64(i.LastSeen))+", it "+predicate(i)+".")
	}
}

// outageOf returns the clause about an outage that keeps the group from being diagnosed, or "".
func outageOf(d *api.Diagnosis) string {
	for _, u := range d.UncheckedConditions {
		if u.Condition == shortanswer.DuringOutage {
			return u.Reason
		}
	}
	return ""
}
