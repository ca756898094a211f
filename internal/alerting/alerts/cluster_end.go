package alerts

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// describeEnd rewrites an alert about the cluster as its resolution.
func (o *Observation) describeEnd(a *notify.Alert) {
	if i := o.endedIncidentOf(a); i != nil {
		a.Others = "" // the story counts the groups
		tell(a, withoutMisleadingDuration(i))
		const prefix = "At the time: " // a broker's causes are in the present tense
		if a.Words()+shortanswer.Words(prefix) > notify.MaxWords {
			a.Answer = a.Answer.UpTo(shortanswer.Essential)
			a.Word(shortanswer.Absolute)
		}
		if a.Evidence != "" {
			a.Evidence = prefix + a.Evidence
		}
		return
	}
	// The problem has had no incident, or its incident is about another problem, or continues with a lower severity.
	var summary string
	switch {
	case a.Kind == metadataUnavailable && a.Remedy != "":
		summary = "kraftside could not read the cluster metadata or the groups"
	case a.CurrentKind != "" && !a.Subject.IsGroup():
		summary = a.Subject.Title() + " " + diagnose.Kind(a.CurrentKind).Was("")
	default: // a presumed alert is a resolution already, and an alert that an earlier release stored has no subject
		return
	}
	a.Answer, a.Others, a.Explain = nil, "", ""
	a.Answer.Add(shortanswer.What, shortanswer.Essential, summary)
	if _, remains := o.clusterProblems[a.Key]; remains {
		a.Answer.Add(shortanswer.Remark, shortanswer.Essential, "That is now less severe, but has not ended.")
	}
	a.Word(shortanswer.Absolute)
}

// withoutMisleadingDuration removes the duration of an incident that this instance has mostly missed. A sidecar sees only the first
// seconds of its own broker's outage, but takes the alert back when that broker returns.
func withoutMisleadingDuration(i *incident.Incident) *incident.Incident {
	watched, missed := i.SeenAt-i.Start, i.End-i.SeenAt
	if !i.EndIsBound || missed <= watched {
		return i
	}
	undated := *i
	undated.SeenAt = i.Start
	return &undated
}

// endedIncidentOf returns an alert's incident if that has ended, and otherwise nil. A merge with a peer's record may have changed
// its ID. The loss of the quorum can coincide with another incident of the cluster.
func (o *Observation) endedIncidentOf(a *notify.Alert) *incident.Incident {
	all := o.view.Incidents.About(a.Subject)
	at := slices.IndexFunc(all, func(i *incident.Incident) bool {
		isAtSameTime := i.Start <= a.Since.UnixMilli() && a.Since.UnixMilli() <= i.End
		isOwn := i.ID == a.Incident || isAtSameTime && (i.Problem == quorumLost) == (cmp.Or(a.CurrentKind, a.Kind) == quorumLost)
		// A full disk and the outage that it causes are one incident, but two alerts.
		hasOwnStory := (i.Peak.Kind == "diskFilling") == (a.Kind == "diskFilling")
		return a.Incident != "" && isOwn && hasOwnStory && !i.IsOpen()
	})
	if at < 0 {
		return nil
	}
	return all[at]
}
