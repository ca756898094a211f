package describe

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Unchecked describes each condition that a diagnosis could not check, with the reason.
func Unchecked(d *api.Diagnosis) (all []string) {
	for _, u := range d.UncheckedConditions {
		all = append(all, shortanswer.Unchecked(u).String())
	}
	return all
}

// NotChecked joins the results of Unchecked, and escapes them.
func NotChecked(d *api.Diagnosis) string { return humanize.Escape(strings.Join(Unchecked(d), "; ")) }

// describeUnchecked lists the unchecked conditions briefly, without their reasons.
func describeUnchecked(d *api.Diagnosis) string {
	var names []string
	for _, u := range d.UncheckedConditions {
		if name := humanize.Escape(shortanswer.Unchecked(u).Name()); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) > 2 {
		names = []string{names[0], humanize.Count(len(names)-1, "other condition")}
	}
	return humanize.And(names)
}
