package incident

import (
	"cmp"
	"slices"
)

// Observation is one diagnosis of a group.
type Observation struct {
	Group     string
	Partition int32
	At        int64
	// Symptoms lists the findings, most severe first.
	Symptoms []Symptom
	// Outcome is why an incident ends if this observation shows nothing of it. It is empty if the data is not current.
	Outcome Outcome
	// Unchecked counts the conditions that could not be checked, by problem. The entry for "" applies to all problems.
	Unchecked map[string]int
	// UncheckedNames names those conditions.
	UncheckedNames []Condition
	// WaitingSince is the earliest time since which a partition has had a message waiting without advancing, or 0.
	WaitingSince int64
	// NumUnchecked is the length of the diagnosis's list of unchecked conditions.
	NumUnchecked int
}

// Condition is something that a diagnosis checks. Problem is the problem that it can hide, or "" for any.
type Condition struct{ Problem, Name string }

// uncheckedFor returns the names of the unchecked conditions that can hide a problem.
func (o *Observation) uncheckedFor(problem string) (names []string) {
	for _, c := range o.UncheckedNames {
		if c.Problem == "" || c.Problem == problem {
			names = append(names, c.Name)
		}
	}
	return names
}

// provesRecovery reports whether an observation without a symptom shows that an incident is over. It must check everything that
// was checked before, and the messages that were held up must have moved.
func (o *Observation) provesRecovery(i *Incident) bool {
	hasNames := len(i.UncheckedNames) > 0 || i.Unchecked == 0 // an earlier release stored only the number
	isNew := func(name string) bool { return hasNames && !slices.Contains(i.UncheckedNames, name) }
	checksLess := o.Unchecked[""]+o.Unchecked[i.Problem] > i.Unchecked || slices.ContainsFunc(o.uncheckedFor(i.Problem), isNew)
	isStillWaiting := i.Impact.Waiting > 0 && o.WaitingSince > 0 && o.WaitingSince <= i.Start
	return !checksLess && !isStillWaiting
}

// Symptom is a finding, with what an incident and its alert need to know about it.
type Symptom struct {
	Finding
	Problem string
	// Since is when the condition began, or 0 if that is unknown. It was no problem until Grace had passed.
	Since, Grace int64
	SinceIsBound bool
	// Until is the time of the last event, for a finding that outlasts the events that it reports. It is 0 otherwise.
	Until  int64
	Impact Impact
	// Persists is set for an informational finding that shows that the group has not recovered.
	Persists bool
}

// unknownAfter is how long an incident stays open while diagnoses neither confirm it nor prove a recovery.
const unknownAfter = 3_600_000

// Leading returns the most severe symptom that starts or continues an incident of the given problem, or nil.
func (o *Observation) Leading(problem string) *Symptom {
	for i := range o.Symptoms {
		if s := &o.Symptoms[i]; s.Problem == problem && (s.IsProblem() || s.Persists) {
			return s
		}
	}
	return nil
}

// IsProblem reports whether the finding is a warning or critical.
func (f *Finding) IsProblem() bool { return rank(f.Severity) > 0 }

// Watch records the __consumer_offsets partitions whose groups are about to be observed with current data, and returns the
// previous set. A partition that was not in it may have unobserved incidents. Neither map may be modified.
func (l *Log) Watch(partitions map[int32]bool) (previous map[int32]bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous, l.watched = l.watched, partitions
	return previous
}

// Observe starts, continues and ends a group's incidents. Only the sidecar that owns the group may call it.
func (l *Log) Observe(o *Observation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, i := range l.byGroup[o.Group] {
		if i.IsOpen() && o.Leading(i.Problem) == nil {
			l.end(i, o)
		}
	}
	for at := range o.Symptoms {
		if s := &o.Symptoms[at]; s == o.Leading(s.Problem) {
			l.observe(s, o)
		}
	}
}

func (l *Log) observe(s *Symptom, o *Observation) {
	seen, last := o.record(s), newest(l.byGroup[o.Group], s.Problem)
	switch {
	case last != nil && (last.IsOpen() || s.IsProblem() && o.At-last.ClosedAt <= reopenWithin):
		// Start and ID stay as they are, although the new finding may date the problem differently.
		seen.ID, seen.Start, seen.StartIsBound = last.ID, last.Start, last.StartIsBound
		seen.SeenAt = max(seen.SeenAt, last.SeenAt+1, last.ClosedAt+1)
		if seen = Merge(last, seen); last.IsOpen() && last.Unchecked < seen.Unchecked {
			seen.Unchecked, seen.UncheckedNames = last.Unchecked, last.UncheckedNames
		}
		l.put(seen)
	case s.IsProblem():
		if last != nil && IsSame(last, seen) { // the finding reaches back into an incident that has ended
			seen.Start, seen.StartIsBound = max(last.SeenAt, last.End)+reopenWithin+1, true
			seen.ID = newID(seen.Group, seen.Problem, seen.Start)
		}
		l.put(seen)
	}
}

// record returns an open incident that consists of one symptom.
func (o *Observation) record(s *Symptom) *Incident {
	i := &Incident{
		Group: o.Group, Partition: o.Partition, Problem: s.Problem,
		Start: min(cmp.Or(s.Since, o.At), o.At), StartIsBound: s.SinceIsBound || s.Since == 0, SeenAt: o.At, LastEvent: s.Until,
		Peak: s.Finding, Phases: []Phase{{o.At, s.Kind, s.Severity, s.Summary}}, Unchecked: o.Unchecked[""] + o.Unchecked[s.Problem],
		UncheckedNames: o.uncheckedFor(s.Problem),
	}
	if s.Cause != "" {
		i.CauseFrom, i.CauseUntil = o.At, o.At
	}
	for at := range o.Symptoms {
		if other := &o.Symptoms[at]; other.Problem == s.Problem {
			i.Impact = i.Impact.Max(other.Impact)
		}
	}
	i.ID = newID(i.Group, i.Problem, i.Start)
	return i
}

// end closes an incident of which an observation shows nothing, unless the observation could have missed it.
func (l *Log) end(open *Incident, o *Observation) {
	i := *open
	i.Outcome = o.Outcome
	if o.Outcome == Recovered && !o.provesRecovery(open) {
		i.Outcome = Unknown
	}
	if i.Outcome == "" || i.Outcome == Unknown && o.At-i.SeenAt < unknownAfter {
		return
	}
	// Groups are diagnosed at least once per minute.
	i.ClosedAt, i.End, i.EndIsBound = max(o.At, i.SeenAt+1), o.At, o.At-i.SeenAt > 90_000
	if i.LastEvent > 0 {
		i.End, i.EndIsBound = max(i.LastEvent, i.Start), false
	}
	l.put(&i)
}

// Reconstruct adds the ended incidents that past observations show, unless they are already known. The observations belong to
// one group, and each symptom must say when it ended.
func (l *Log) Reconstruct(past []Observation) {
	var found Log
	for at := range past {
		o := &past[at]
		for n := range o.Symptoms {
			if s := &o.Symptoms[n]; s.IsProblem() && s.Until > 0 {
				i := o.record(s)
				i.End, i.ClosedAt, i.Outcome, i.Reconstructed = max(s.Until, i.Start), o.At, Recovered, true
				found.Adopt(i)
			}
		}
	}
	for _, i := range found.All() {
		if !slices.ContainsFunc(l.Of(i.Group), func(known *Incident) bool { return IsSame(known, i) }) {
			l.Adopt(i)
		}
	}
}

// SetAlertKind records the kind with which an open incident was first sent as a notification.
func (l *Log) SetAlertKind(group, problem, kind string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if open := newest(l.byGroup[group], problem); open != nil && open.IsOpen() && open.AlertKind == "" {
		i := *open
		i.AlertKind = kind
		l.put(&i)
	}
}
