package describe

import (
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// HasProvenCause reports whether a finding about a broker, a topic or the cluster says why it has happened.
func HasProvenCause(f *api.Finding) bool {
	return cluster.HasProvenCause(diagnose.Kind(f.Kind), causeOf(f))
}

// ReasonWithoutGuesses words the reason of a finding without its suspects, and without the log line that it may have.
func ReasonWithoutGuesses(f *api.Finding, clock humanize.Clock) string {
	parts := Parts(f).WithoutGuesses()
	if why := parts.Only(shortanswer.Why); len(f.LogLines) > 0 && f.LogLines[0].Leads && len(why) > 0 {
		parts = why[:len(why)-1]
	}
	return humanize.Escape(parts.Reason(datingOf(clock)))
}
