package incident

import (
	"time"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// ongoingWithin is how recently an open incident must have been seen to count as ongoing. It spans a coordinator move or
// an instance restart, during which no instance diagnoses the group.
const ongoingWithin = 2 * time.Minute

// ToAPI converts an incident to its API form as of now, without the link to the manual.
func ToAPI(i *Incident, now time.Time) api.Incident {
	out := api.Incident{
		ID: i.ID, Group: i.Group, Problem: i.Problem, OtherProblems: i.Others, Start: api.Time(i.Start), StartIsBound: i.StartIsBound,
		End: api.TimeOf(i.End), EndIsBound: i.EndIsBound, Outcome: api.OrNull(string(i.Outcome)), LastSeen: api.Time(i.SeenAt),
		Ongoing: i.IsOpen() && now.Sub(time.UnixMilli(i.SeenAt)) <= ongoingWithin, Severity: i.Peak.Severity,
		Finding: i.Peak.Finding,
		Phases:  make([]api.IncidentPhase, len(i.Phases)),
		Impact: api.IncidentImpact{
			Partitions: i.Impact.Partitions, WaitingMessages: i.Impact.Waiting, TimeLagMs: i.Impact.TimeLag,
			LostMessages: i.Impact.Lost, RepeatedMessages: i.Impact.Repeated, Groups: i.Impact.Groups,
		},
		Subject: subject.ToAPI(i.Subject), ExplainedBy: subject.FindingToAPI(i.ExplainedBy()),
		ClosedAt: api.TimeOf(i.ClosedAt), Reconstructed: i.Reconstructed, AlertKind: i.AlertKind, Abridged: i.IsAbridged,
		Cause: i.Peak.Cause, SharedID: i.Peak.SharedID, AfterRepair: i.Peak.IsAfterRepair, Evidence: i.Evidence,
	}
	out.Finding.Subject, out.Finding.Evidence = out.Subject, shortanswer.Join(i.Peak.Evidence, i.Peak.Alternatives)
	for at, p := range i.Phases {
		out.Phases[at] = api.IncidentPhase{
			At: api.Time(p.At), Kind: p.Kind, Severity: p.Severity, Summary: p.Summary, Cause: p.Cause, AfterRepair: p.IsAfterRepair,
		}
	}
	return out
}

// FromAPI is the inverse of ToAPI, for the fields that incident.Merge needs or that clients see.
func FromAPI(i *api.Incident) *Incident {
	out := &Incident{
		ID: i.ID, Group: i.Group, Problem: i.Problem, Others: i.OtherProblems, Start: int64(i.Start), StartIsBound: i.StartIsBound,
		Subject: subject.FromAPI(i.Subject), SeenAt: int64(i.LastSeen), EndIsBound: i.EndIsBound,
		Peak: Diagnosis{Finding: i.Finding, Cause: i.Cause, SharedID: i.SharedID, IsAfterRepair: i.AfterRepair},
		Impact: Impact{
			Partitions: i.Impact.Partitions, Waiting: i.Impact.WaitingMessages, TimeLag: i.Impact.TimeLagMs,
			Lost: i.Impact.LostMessages, Repeated: i.Impact.RepeatedMessages, Groups: i.Impact.Groups,
		},
		Reconstructed: i.Reconstructed, AlertKind: i.AlertKind, IsAbridged: i.Abridged, Evidence: i.Evidence,
	}
	if i.End != nil {
		out.End = int64(*i.End)
	}
	if i.ClosedAt != nil {
		out.ClosedAt = int64(*i.ClosedAt)
	}
	if i.Outcome != nil {
		out.Outcome = Outcome(*i.Outcome)
	}
	for _, p := range i.Phases {
		out.Phases = append(out.Phases, Phase{
			At: int64(p.At), Kind: p.Kind, Severity: p.Severity, Summary: p.Summary, Cause: p.Cause, IsAfterRepair: p.AfterRepair,
		})
	}
	return out
}
