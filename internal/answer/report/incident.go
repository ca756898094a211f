package report

import (
	"cmp"
	"fmt"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// incidentSection returns the answer about an incident. The step may no longer be safe once the incident has ended or its cause has
// been removed, so the section then has no command.
func incidentSection(i *api.Incident) api.Section {
	answer := describe.IncidentAnswer(i)
	parts := items{{Paragraphs: []string{describeCourse(i)}, Figures: true}}
	switch {
	case i.Ongoing: // the headline is the finding
	case answer.Impact != "": // What would repeat the duration
		parts.add("Partitions", answer.Scope)
	default:
		parts.add("Finding at the time", answer.What+".")
	}
	measured := document.Text("Impact", describeImpact(i))
	measured.Figures = !i.Reconstructed
	if parts.add("Impact", answer.Effects); answer.Effects != "" {
		measured.Label = ""
	}
	step, isRecovering := document.Step(answer.Next, answer.Command), i.Ongoing && isRepaired(i)
	if !i.Ongoing || isRecovering {
		step.Caption, step.Command = "Step suggested at the time", ""
	}
	parts = append(parts, document.Filled(measured, document.Text(document.Where, answer.Where), document.Text(document.Why, answer.Why), step)...)
	if isRecovering {
		kind := cmp.Or(string(subject.OfIncident(i).Kind), "group")
		parts.add(document.SinceThen, "The cause has been removed, but the "+kind+" has not recovered. See kraftside explain.")
	}
	return api.Section{State: i.Severity, Kind: i.Finding.Kind, Headline: describe.Story(i) + ".", Parts: parts}
}

func describeCourse(i *api.Incident) string {
	course := "was last seen at " + stamp(int64(i.LastSeen)) + "; its end was not observed"
	if i.Ongoing {
		course = "is ongoing"
	} else if i.HasEnded() {
		course = "ended at " + bounded(*i.End, i.EndIsBound) + describe.OutcomeText(i)
	}
	return fmt.Sprintf("This %s incident began at %s, and %s.", i.Severity, bounded(i.Start, i.StartIsBound), course)
}

// isRepaired reports whether the cause of an incident's peak has since been removed.
func isRepaired(i *api.Incident) bool {
	if i.AfterRepair || len(i.Phases) == 0 {
		return false
	}
	last := &i.Phases[len(i.Phases)-1]
	return last.AfterRepair && last.Cause == i.Cause
}

// describeImpact uses only the incident's own figures. The lag around it can be from before or after the outage.
func describeImpact(i *api.Incident) string {
	impact := i.Impact
	if describe.IncidentAnswer(i).Scope != "" { // the report names them
		impact.Partitions = 0
	}
	switch figures := describe.IncidentImpact(&impact); {
	case i.Subject != nil && impact.Groups > 0:
		return "It affected at least " + humanize.Count(impact.Groups, "group") + "."
	case i.Subject != nil && !i.Reconstructed: // the finding counts the partitions
		return ""
	case i.Reconstructed && figures != "":
		return "There were " + figures + ". Consumer lag was not measured, because kraftside was not running at the time."
	case i.Reconstructed:
		return "Not measured, because kraftside was not running at the time. The incident was reconstructed from Kafka's logs."
	case figures == "":
		return "None was measured."
	default:
		return "At the peak, there were " + figures + "."
	}
}
