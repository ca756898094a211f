package describe

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// WithRecentIncident appends a sentence to a group's headline if one of its critical incidents ended in the last hour,
// because the group's current state no longer shows that problem. The wording may change.
func WithRecentIncident(headline string, clock humanize.Clock, incidents []api.Incident) string {
	return strings.TrimSpace(headline + " " + recentIncident(clock, incidents))
}

// recentIncident returns a sentence about the last critical incident that ended in the last hour, or "".
func recentIncident(clock humanize.Clock, incidents []api.Incident) string {
	since := api.Time(clock.Reference().Add(-time.Hour).UnixMilli())
	var latest *api.Incident
	others := -1
	for at := range incidents {
		if i := &incidents[at]; i.Severity == string(diagnose.Critical) && i.HasEnded() && *i.End >= since {
			if others++; latest == nil || *i.End > *latest.End {
				latest = i
			}
		}
	}
	if latest == nil {
		return ""
	}
	when := "at " + clock.Minute(int64(*latest.End))
	if latest.EndIsBound {
		when = "by " + clock.Minute(int64(*latest.End))
	}
	text := fmt.Sprintf("Earlier, it %s. That ended %s", predicate(latest), when)
	if latest.Outcome != nil && latest.Subject == nil {
		text += endReasons[incident.Outcome(*latest.Outcome)]
	}
	if others > 0 {
		text += fmt.Sprintf("; %s ended within the hour", humanize.Count(others, "more critical incident"))
	}
	return text + "."
}

// Story returns a sentence, without a final period, that says what happened. It is in the past tense unless the incident is ongoing.
func Story(i *api.Incident) string {
	if i.Ongoing {
		return what(&i.Finding, shortanswer.Absolute)
	}
	return subject.OfIncident(i).Title() + " " + predicate(i)
}

// predicate says what the group did during the incident. The duration covers the whole incident, so it describes the
// finding only if no other finding led for long.
func predicate(i *api.Incident) string {
	kind, lasted := diagnose.Kind(i.Finding.Kind), Lasted(i)
	plain, timed := kind.Was(""), kind.Was(lasted)
	var otherwise api.Time
	for n, p := range i.Phases {
		from, until := p.At, i.KnownUntil()
		if n == 0 {
			from = i.Start
		}
		if n+1 < len(i.Phases) {
			until = i.Phases[n+1].At
		}
		if diagnose.Kind(p.Kind).Was("") != plain { // several kinds share a predicate
			otherwise += max(until-from, 0)
		}
	}
	if timed != plain && otherwise > max(repairTime, (i.KnownUntil()-i.Start)/10) {
		return plain + " during an incident of " + lasted
	}
	return timed
}

// repairTime is how long other findings may lead while a restarted consumer joins its group and commits, in milliseconds.
const repairTime = 60_000

// IncidentAnswer returns the short form of the incident's finding, for a reader at any later time.
func IncidentAnswer(i *api.Incident) shortanswer.Answer {
	return Parts(&i.Finding).Lasting().Answer(shortanswer.Absolute)
}

// endReasons qualifies the end of an incident from which the group did not recover.
var endReasons = map[incident.Outcome]string{
	incident.Deleted: " because the group was deleted",
	incident.Retired: " because its consumers are no longer expected to return",
	incident.Ignored: " because a group rule now ignores the group",
}

// Lasted returns the observed duration of the incident as text, such as "7 min" or "at least 40 s". It returns "" for an
// incident that was observed at a single instant.
func Lasted(i *api.Incident) string {
	until, isBound := i.LastSeen, true
	if i.HasEnded() && !i.EndIsBound {
		until, isBound = *i.End, i.StartIsBound
	}
	switch {
	case until <= i.Start:
		return ""
	case isBound:
		return "at least " + humanize.Millis(int64(until-i.Start))
	}
	return humanize.Millis(int64(until - i.Start))
}

// IncidentImpact lists the known parts of an impact, worst first. It returns "" if none is known.
func IncidentImpact(i *api.IncidentImpact) string {
	var parts []string
	add := func(n int64, text string) {
		if n > 0 {
			parts = append(parts, text)
		}
	}
	add(i.LostMessages, humanize.Count(i.LostMessages, "message")+" deleted or skipped")
	add(i.RepeatedMessages, humanize.Count(i.RepeatedMessages, "message")+" consumed again")
	add(i.WaitingMessages, humanize.Count(i.WaitingMessages, "message")+" waiting")
	add(i.TimeLagMs, humanize.Seconds(i.TimeLagMs)+" of time lag")
	add(int64(i.Groups), humanize.Count(i.Groups, "group")+" affected")
	add(int64(i.Partitions), humanize.Count(i.Partitions, "partition")+" affected")
	if len(parts) == 0 {
		return ""
	}
	return "at least " + humanize.And(parts)
}

// OutcomeText returns the end of a sentence that says why an incident ended, or "".
func OutcomeText(i *api.Incident) string {
	if i.Outcome == nil {
		return ""
	}
	if i.Subject != nil && *i.Outcome == string(incident.Deleted) {
		return ": the broker was unregistered"
	}
	return ": " + cmp.Or(map[string]string{
		"deleted": "the group was deleted",
		"retired": "the consumers are no longer expected to return",
		"ignored": "a group rule now ignores the group",
	}[*i.Outcome], humanize.Name(*i.Outcome))
}

// Ending returns the duration and the outcome of an ended incident, as the end of a sentence.
func Ending(i *api.Incident) string {
	if lasted := Lasted(i); lasted != "" {
		return " after " + lasted + OutcomeText(i)
	}
	return OutcomeText(i)
}
