package describe

import (
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Parts returns the parts of a finding's short answer. A finding in a list of groups has none, nor has an incident that release 0.4.0
// stored. Each of its full texts is then one part.
func Parts(f *api.Finding) shortanswer.Parts {
	if f.Parts != nil {
		return f.Parts
	}
	where := rootcause.Place(f.Place).Sentence()
	return shortanswer.Answer{What: f.Summary, Where: where, Why: f.Evidence, Next: f.Remedy, Command: f.Command}.Parts()
}

// Finding words the short answer about a current finding.
func Finding(f *api.Finding, clock humanize.Clock) shortanswer.Answer {
	return Parts(f).Answer(datingOf(clock))
}

// what returns the escaped sentence, without a final period, that says what a finding is about.
func what(f *api.Finding, date shortanswer.Dating) string {
	return humanize.Escape(Parts(f).Text(shortanswer.What, date))
}

// datingOf words times relative to a clock's reference time.
func datingOf(clock humanize.Clock) shortanswer.Dating {
	return shortanswer.Ago(clock.Reference().UnixMilli())
}
