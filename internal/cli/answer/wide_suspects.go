package answer

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// suspects prints the causes that remain possible, unless the cause is known, and those that were checked. d may be nil.
func suspects(t *display.Text, d *api.Differential) {
	if d == nil {
		return
	}
	var suspected []api.Candidate
	var undecided, excluded []string
	for _, c := range d.Candidates {
		title := humanize.Escape(c.Title)
		switch verdict := rootcause.Verdict(c.Verdict); {
		case verdict == rootcause.RuledOut:
			excluded = append(excluded, title)
		case verdict != rootcause.CannotTell || d.Cause != nil:
		case slices.Contains(d.Suspects, c.Cause):
			suspected = append(suspected, c)
		default:
			undecided = append(undecided, title)
		}
	}
	title := "Suspects, none of them confirmed"
	if len(suspected)+len(undecided) == 0 {
		title = "Other causes"
	}
	p := titled(t, title)
	label := "Maybe"
	// Unless the next step is exactly the first suspect's check, it combines the checks or has a better one.
	addsChecks := len(suspected) > 0 && p.hasSaid(humanize.Escape(suspected[0].Confirm))
	for _, c := range suspected {
		details := c.Evidence
		if addsChecks {
			details = shortanswer.Join(details, c.Confirm)
		}
		p.add(label, shortanswer.Join(humanize.Escape(c.Title)+".", p.unsaid(humanize.Escape(details))))
		label = ""
	}
	if len(undecided) > 0 {
		p.add("Others", "Not excluded: "+strings.Join(undecided, "; ")+".")
	}
	if len(excluded) > 0 { // a title can be broader than its test, so the cause is not called impossible
		p.add("Tested", "No sign of "+humanize.Alternatives(excluded)+".")
	}
}
