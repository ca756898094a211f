package describe

import (
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// HasProvenCause reports whether a finding about a broker, a topic or the cluster says why it has happened.
func HasProvenCause(f *api.Finding) bool {
	return !HasOnlySuspects(f) && cluster.HasProvenCause(diagnose.Kind(f.Kind), causeOf(f))
}

// HasOnlySuspects reports whether the search for a finding's cause has found none.
func HasOnlySuspects(f *api.Finding) bool {
	return f.Differential != nil && f.Differential.Cause == nil
}

// ReasonWith words the reason of a finding with a sentence about the user's own log, which may be empty. The sentence replaces the suspects,
// and any line of a broker's log.
func ReasonWith(f *api.Finding, sentence string, clock humanize.Clock) string {
	parts := Parts(f).WithoutGuesses().Without(shortanswer.NotProven)
	if row := evidence.Leader(f.EvidenceRows); row != nil && row.Kind == evidence.Log {
		parts = parts.Without(evidence.Sentence(row))
	}
	reason := humanize.Escape(parts.Reason(datingOf(clock)))
	if HasOnlySuspects(f) {
		return shortanswer.Join(shortanswer.NotProven, sentence, reason)
	}
	return shortanswer.Join(reason, sentence)
}
