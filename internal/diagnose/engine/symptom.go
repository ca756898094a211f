package engine

import (
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// Symptom returns the finding in the form that the incident log takes. timing is called only for a problem, and returns the values of
// incident.Symptom.OpensAfter and Pending.
func (f *Finding) Symptom(timing func(*Finding) (opensAfter, pending int64)) incident.Symptom {
	s := incident.Symptom{
		Finding: f.lastingStatement(), Alternatives: f.Differential.Prose(), IsAfterRepair: f.IsAfterRepair,
		Current: f.Parts, Rows: f.EvidenceRows, YieldsTo: f.YieldsTo,
		Problem: f.Kind.Problem(), Since: f.Since, SinceIsBound: f.SinceIsBound, Grace: f.Grace, Until: f.Until,
		Persists: (f.Persists || f.Rule.IsOutageEffect) && !f.isMuted, IsRoutine: f.IsRoutine, IsRecovering: f.IsRecovering,
	}
	if s.IsProblem() {
		s.OpensAfter, s.Pending = timing(f)
		if s.Pending > 0 { // the incident must exist when its alert is sent
			s.OpensAfter = min(s.OpensAfter, s.Pending)
		}
		s.SendsAfter = f.Rule.Alert.Delay(f.Severity)
		if f.IsEntrenched || s.OpensAfter < RoutineOutage {
			s.SendsAfter = min(s.SendsAfter, s.OpensAfter)
		}
	}
	s.SharedID, s.Brokers, s.Groups, s.MoreGroups = f.SharedID, f.Brokers, f.Groups, f.MoreGroups
	s.Impact.Groups, s.Impact.Partitions = len(f.Groups), f.NumPartitions
	if cause := f.Differential.Leading(); cause != nil {
		s.Cause, s.SharedID = cause.Cause, cause.SharedID
	}
	for _, numbers := range f.Partitions {
		s.Impact.Partitions += len(numbers)
	}
	return s
}

// FinishPast is like Finish, for findings that have had no inquiry, and whose commands are no longer safe to run.
func (d *Diagnosis) FinishPast() {
	for i := range d.Findings {
		f := &d.Findings[i]
		f.draft, f.remedy = f.Text, f.Text.Remedy
		f.Parts.Add(shortanswer.What, shortanswer.Essential, f.Text.Summary)
		f.Parts.Add(shortanswer.Where, shortanswer.Essential, f.Place.Sentence())
		f.Parts.Add(shortanswer.Why, shortanswer.Essential, f.Text.Evidence)
		f.Parts.Add(shortanswer.Why, shortanswer.Detail, f.Text.Detail)
		f.Parts.Add(shortanswer.Next, shortanswer.Essential, f.Text.Remedy)
	}
}

// OpensAfter implements incident.Symptom.OpensAfter for a broker, a topic or the cluster.
func (f *Finding) OpensAfter() int64 {
	if (f.Severity == Critical || f.Subject.Kind == subject.Topic) && f.Since != 0 {
		return 0
	}
	if f.IsEntrenched || f.IsUnexpected {
		return RoutineOutage
	}
	return max(RoutineOutage, f.Rule.Alert.Delay(f.Severity))
}
