package incident

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
)

const (
	// unknownAfter is how long an incident stays open while diagnoses neither confirm it nor prove a recovery.
	unknownAfter = 3_600_000
	// chronicAfter is the age from which a problem is the background of an outage, rather than its beginning.
	chronicAfter = 3_600_000
	// aftermath is how long the events and warnings of an incident may outlast it, as the deployment of a fix does.
	aftermath = 300_000
	// maxGap is longer than the time between two diagnoses of a group.
	maxGap = 90_000
	// intermittentFor is how long an intermittent finding must be absent. It covers several samples of the log end offsets.
	intermittentFor = 60_000
)

// Watch records the __consumer_offsets partitions whose groups are about to be observed with current data, and returns the
// previous set. A partition that was not in it may have unobserved incidents. Neither map may be modified.
func (l *Log) Watch(partitions map[int32]bool) (previous map[int32]bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	previous, l.watched = l.watched, partitions
	return previous
}

// Unsettled returns the subjects for which an observation without a problem changes something.
func (l *Log) Unsettled() map[subject.ID]bool {
	all := make(map[subject.ID]bool)
	for _, i := range l.AllOpen() {
		all[i.About()] = true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range l.onsets {
		all[id] = true
	}
	return all
}

// Observe starts, continues and ends a subject's incidents, and links the symptoms to them. For a group, only the instance that
// owns it may call Observe.
func (l *Log) Observe(o *Observation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.trackOnsets(o)
	for n := range o.Symptoms {
		if s := &o.Symptoms[n]; s.IsProblem() && openWith(l.bySubject[o.About()], s.Problem) == nil {
			l.admit(s, o)
		}
	}
	for _, i := range l.bySubject[o.About()] {
		if !i.IsOpen() {
			continue
		}
		if lead := o.Leading(i); lead != nil {
			l.put(o.extend(i, lead))
		} else {
			l.end(i, o)
		}
	}
	for n := range o.Symptoms {
		o.Symptoms[n].Incident = openWith(l.bySubject[o.About()], o.Symptoms[n].Problem)
	}
}

// onset is the period in which consecutive diagnoses have shown a problem.
type onset struct {
	problem     string
	first, last int64
}

func (l *Log) trackOnsets(o *Observation) {
	previous := l.onsets[o.About()]
	if o.Outcome == "" && len(o.Symptoms) == 0 { // the data is not current
		return
	}
	var next []onset
	for n := range o.Symptoms {
		if s := &o.Symptoms[n]; s.IsProblem() {
			next = append(next, onset{s.Problem, firstSeen(previous, s.Problem, o.At), o.At})
		}
	}
	switch {
	case next == nil:
		delete(l.onsets, o.About())
	case l.onsets == nil:
		l.onsets = map[subject.ID][]onset{o.About(): next}
	default:
		l.onsets[o.About()] = next
	}
}

func firstSeen(onsets []onset, problem string, now int64) int64 {
	if n := slices.IndexFunc(onsets, func(o onset) bool { return o.problem == problem && now-o.last <= maxGap }); n >= 0 {
		return onsets[n].first
	}
	return now
}

// admit adds a symptom that no open incident covers to the incident that it overlaps, or starts an incident.
func (l *Log) admit(s *Symptom, o *Observation) {
	list := l.bySubject[o.About()]
	began := min(cmp.Or(s.Since, firstSeen(l.onsets[o.About()], s.Problem, o.At)), o.At)
	hasImpact := o.At-began >= s.OpensAfter
	for _, host := range list {
		isRecent := host.IsOpen() || o.At-host.ClosedAt <= reopenWithin
		if !isRecent || !host.accepts(s, began) || !hasImpact && host.Peak.Severity != critical && !host.Covers(s.Problem) {
			continue
		}
		if i := host.with(s); host.IsOpen() || i.isContinuedBy(s) {
			i.SeenAt, i.End, i.EndIsBound, i.Outcome, i.ClosedAt = max(i.SeenAt, i.ClosedAt), 0, false, "", 0
			l.put(i)
			return
		}
	}
	if s.IsAftermath = slices.ContainsFunc(list, func(i *Incident) bool { return i.leaves(s, o.At) }); s.IsAftermath || !hasImpact {
		return
	}
	i := l.absorbFragments(o.record(s, began))
	if last := newest(l.bySubject[o.About()], s.Problem); last != nil && IsSame(last, i) { // the finding reaches back into an incident that has ended
		i.Start, i.StartIsBound = min(max(last.SeenAt, last.End)+reopenWithin+1, o.At), true
		i.ID = newID(i.About(), i.Problem, i.Start)
	}
	l.put(i)
}

// absorbFragments merges a new incident of a broker or the cluster with the ended incidents that it reaches back to, if they were
// only glimpses of it. The first outages of a crash loop look like separate ones, and may last less than a second.
func (l *Log) absorbFragments(i *Incident) *Incident {
	for _, earlier := range l.bySubject[i.About()] {
		if i.Subject.IsGroup() || !IsSame(earlier, i) {
			continue
		}
		isFragment := !earlier.IsOpen() && earlier.AlertKind == "" && (earlier.Reconstructed || earlier.End-earlier.Start < recoveryTime)
		if !isFragment {
			break
		}
		l.remove(earlier)
		i = Merge(earlier, i)
	}
	return i
}

// accepts reports whether a symptom that began at the given time is part of the incident.
func (i *Incident) accepts(s *Symptom, began int64) bool {
	if IsLoss(i.Problem) || IsLoss(s.Problem) || i.Covers(s.Problem) {
		return IsLoss(i.Problem) == IsLoss(s.Problem)
	}
	isOver, isChronic := i.LastEvent > 0 && began-i.LastEvent > aftermath, i.Problem != Progress && began-i.Start > chronicAfter
	return !isOver && !isChronic
}

// with returns a copy of the incident that also covers a symptom's problem.
func (i *Incident) with(s *Symptom) *Incident {
	out := *i
	if out.cover(i, &Incident{Problem: s.Problem, Peak: s.Diagnosis}); out.Problem != i.Problem {
		out.Unchecked, out.UncheckedNames = math.MaxInt32, nil // they concerned the other problem
	}
	return &out
}

// leaves reports whether a symptom is a warning that remains of the incident, which has ended.
func (i *Incident) leaves(s *Symptom, now int64) bool {
	if i.IsOpen() || s.Severity == critical || s.Problem == Progress || IsLoss(i.Problem) != IsLoss(s.Problem) {
		return false
	}
	predatesEnd := s.Since > 0 && s.Since <= i.End || s.Since == 0 && i.Covers(s.Problem)
	return predatesEnd && cmp.Or(s.Until, now) <= i.End+aftermath
}

// record returns an open incident that consists of one symptom.
func (o *Observation) record(s *Symptom, start int64) *Incident {
	return &Incident{
		ID: newID(o.About(), s.Problem, start), Group: o.Group, Subject: o.Subject, Partition: o.Partition, Problem: s.Problem,
		Start: start, StartIsBound: s.SinceIsBound || s.Since == 0, SeenAt: o.At, LastEvent: s.Until,
		Peak: s.Diagnosis, Phases: []Phase{s.phase(o.At)}, Impact: s.Impact, Evidence: s.Rows, IsAbridged: o.IsAbridged,
		Unchecked: o.Unchecked[""] + o.Unchecked[s.Problem], UncheckedNames: o.uncheckedFor(s.Problem),
	}
}

// extend returns an open incident with the observation added, given its leading symptom.
func (o *Observation) extend(last *Incident, lead *Symptom) *Incident {
	// Start and ID stay as they are, although the new finding may date the problem differently.
	seen := *last
	seen.Critical = last.criticalProblems()
	seen.Peak, seen.Phases, seen.Accounts = lead.Diagnosis, []Phase{lead.phase(o.At)}, nil
	elapsed := min(max(o.At-last.SeenAt, 0), maxGap)
	if isNew := last.SeenAt == o.At && len(last.Accounts) == 0; isNew { // the first finding stands for the time before it was observed
		elapsed = o.At - last.Start
		last = new(*last)
		last.Accounts = []Account{{Diagnosis: last.Peak, Partitions: last.Impact.Partitions}} // or that time would count twice
	} else {
		seen.SeenAt = max(o.At, last.SeenAt+1)
	}
	if lead.IsProblem() {
		seen.Accounts = []Account{last.accountFor(lead, elapsed)}
	} else {
		seen.Peak.Severity, seen.Phases[0].Severity = info, info
	}
	if unchecked := o.Unchecked[""] + o.Unchecked[last.Problem]; unchecked <= last.Unchecked {
		seen.Unchecked, seen.UncheckedNames = unchecked, o.uncheckedFor(last.Problem)
	}
	isCurrent := false
	seen.LastEvent = cmp.Or(last.LastEvent, last.SeenAt)
	for n := range o.Symptoms {
		s := &o.Symptoms[n]
		if last.Covers(s.Problem) {
			if seen.Impact = seen.Impact.Max(s.Impact); s.Severity == critical {
				seen.Critical = union(seen.Critical, []string{s.Problem})
			}
		}
		if last.isContinuedBy(s) {
			seen.LastEvent, isCurrent = max(seen.LastEvent, s.Until), isCurrent || s.Until == 0
		}
	}
	if isCurrent {
		seen.LastEvent = 0
	}
	seen.Stalls, seen.Evidence, seen.IsAbridged = o.Stalls, lead.Rows, o.IsAbridged
	return merge(last, last, &seen)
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
	lastKind := i.Peak.Kind
	if len(i.Phases) > 0 {
		lastKind = i.Phases[len(i.Phases)-1].Kind
	}
	isIntermittent := i.Outcome == Recovered && slices.Contains(o.Intermittent, lastKind)
	if isIntermittent && o.At-i.SeenAt < intermittentFor {
		return
	}
	if i.Outcome == Recovered && slices.Contains(o.Masked, lastKind) && slices.Contains(o.Masked, i.Peak.Kind) {
		i.Outcome = Unknown
	}
	i.ClosedAt, i.End, i.EndIsBound = max(o.At, i.SeenAt+1), o.At, o.At-i.SeenAt > maxGap || isIntermittent
	if i.LastEvent > 0 {
		i.End, i.EndIsBound = max(i.LastEvent, i.Start), false
	}
	l.put(&i)
}

// Reconstruct adds the ended incidents that past observations show, unless they are already known. The observations belong to
// one group, and each symptom must say when it ended.
func (l *Log) Reconstruct(past []Observation) {
	var found []*Incident
	for at := range past {
		o := &past[at]
		for n := range o.Symptoms {
			s := &o.Symptoms[n]
			if !s.IsProblem() || s.Until == 0 || s.OpensAfter == Never {
				continue
			}
			i := o.record(s, min(cmp.Or(s.Since, o.At), o.At))
			i.End, i.ClosedAt, i.Outcome, i.Reconstructed = max(s.Until, i.Start), o.At, Recovered, true
			found = slices.DeleteFunc(found, func(other *Incident) bool {
				isPart := coincide(other, i)
				if isPart {
					i = Merge(other, i)
				}
				return isPart
			})
			found = append(found, i)
		}
	}
	for _, i := range found {
		isPartOf := func(known *Incident) bool {
			return IsSame(known, i) || coincide(known, i) && i.Peak.Severity != critical
		}
		if !slices.ContainsFunc(l.About(i.About()), isPartOf) {
			l.Adopt(i)
		}
	}
}

// SetAlertKind records the kind with which the open incident that covers a problem was first sent as a notification.
func (l *Log) SetAlertKind(of subject.ID, problem, kind string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if open := openWith(l.bySubject[of], problem); open != nil && open.AlertKind == "" {
		i := *open
		i.AlertKind, i.IsAbridged = kind, false // the alert needs a cause
		l.put(&i)
	}
}
