package report

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

const (
	// A cause precedes an incident, and a fix precedes its end, by at most lead. Clocks and commit intervals blur both by slack.
	lead, slack = 2 * 60_000, 30_000
	// maxOwnEvents limits a group's events in a story. The first and the last ones show the onset and the repair.
	maxOwnEvents = 6
)

// storyOf selects the events that belong to an incident: its group's own events around the onset and the repair, and the changes of the
// cluster that its cause names.
func storyOf(i *api.Incident, all []event) []event {
	var own, changes []event
	for _, e := range all {
		switch {
		case e.at < min(i.Start-lead, CauseTime(i)) || e.at > i.KnownUntil()+slack && !i.Ongoing:
		case e.group == nil:
			changes = append(changes, e)
		case *e.group == i.Group && e.at >= i.Start-slack && (e.at <= i.Start+lead || i.HasEnded() && e.at >= i.KnownUntil()-lead):
			own = append(own, e)
		}
	}
	if i.Subject != nil {
		return changesOf(i, changes)
	}
	if len(own) > maxOwnEvents {
		own = slices.Delete(own, maxOwnEvents/2, len(own)-maxOwnEvents/2)
	}
	place := rootcause.Place(i.Finding.Place)
	if place == rootcause.InApplication || place == rootcause.InApplicationOrNetwork || place == rootcause.InTraffic {
		return own
	}
	cause := causeOf(i, changes)
	if cause == nil {
		return own
	}
	own = append(own, *cause)
	repairedFrom := max(cause.at+1, i.KnownUntil()-lead)
	if incident.IsLoss(i.Problem) { // a loss lasts until the group resumes, however early its cause is repaired
		repairedFrom = cause.at + 1
	}
	if repair := bestMatch(changes, repairedFrom, i.KnownUntil()+slack, cause.what); repair != nil && i.HasEnded() {
		own = append(own, *repair)
	}
	return own
}

// CauseTime returns the earliest time that the reason for a group's incident refers to, or the incident's start if that is earlier. A change
// can take effect much later, as a lower retention does with the next check.
func CauseTime(i *api.Incident) api.Time {
	earliest := i.Start
	for _, part := range i.Finding.Parts {
		for _, t := range part.Times {
			if part.Role == shortanswer.Why && i.Subject == nil && i.Cause != "" {
				earliest = min(earliest, t.At)
			}
		}
	}
	return earliest
}

// changesOf selects the changes of the cluster around the onset and the end of an incident of a broker or the cluster.
func changesOf(i *api.Incident, changes []event) []event {
	changes = slices.DeleteFunc(changes, func(e event) bool { return e.at < i.Start-slack })
	if len(changes) > 2*maxOwnEvents {
		changes = slices.Delete(changes, maxOwnEvents, len(changes)-maxOwnEvents)
	}
	return changes
}

// causeOf returns the change that an incident's answer refers to, or nil. If the answer has no time of a change, as in the record of an
// earlier release, the names in it must identify the change.
func causeOf(i *api.Incident, changes []event) *event {
	for _, part := range i.Finding.Parts {
		for _, t := range part.Times {
			if n := slices.IndexFunc(changes, func(e event) bool { return e.at == t.At }); n >= 0 && part.Role == shortanswer.Why {
				return &changes[n]
			}
		}
	}
	answer := describe.IncidentAnswer(i)
	return bestMatch(changes, i.Start-lead, i.Start+slack, strings.Join([]string{answer.What, answer.Where, answer.Why}, " "))
}

// bestMatch returns the change in a period that shares the most terms with text, or nil if none shares two.
func bestMatch(changes []event, from, until api.Time, text string) (best *event) {
	wanted, most := termsOf(text), 1
	for n := range changes {
		shared := slices.DeleteFunc(termsOf(changes[n].what), func(term string) bool { return !slices.Contains(wanted, term) })
		if at := changes[n].at; from <= at && at <= until && len(shared) > most {
			best, most = &changes[n], len(shared)
		}
	}
	return best
}

var commonWords = strings.Fields("a an and are as at because by cluster for from has have in is it its no not of on that the to was were with")

// termsOf returns the distinct words of text that can identify a change.
func termsOf(text string) []string {
	terms := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return strings.ContainsRune(` ,;:()="`, r) })
	for n := range terms {
		terms[n] = strings.TrimSuffix(terms[n], ".")
	}
	slices.Sort(terms)
	return slices.DeleteFunc(slices.Compact(terms), func(term string) bool { return slices.Contains(commonWords, term) })
}
