package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/answer/kafkacmd"
	"github.com/kraftside/kraftside/internal/answer/shortanswer"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
)

// This file selects the short answer from a finding's text. An inquiry has already set the parts that depend on the causes.

// shortEvidence is the number of words up to which all of a finding's evidence serves as its reason.
const shortEvidence = 25

// finishText sets a finding's answer, and completes its summary and remedy.
func (d *diagnosis) finishText(f *Finding) {
	a, text := &f.Answer, &f.Text
	a.What = cmp.Or(a.What, text.Headline, text.Summary)
	command := f.command
	if a.Next == "" {
		a.Next, command = text.Remedy, text.Command
	}
	if f.addendum.Summary != "" {
		text.Summary += ". " + f.addendum.Summary
	}
	if f.addendum.Remedy != "" {
		text.Remedy, text.Command = f.addendum.Remedy, f.addendum.Command
		a.Next, command = text.Remedy, text.Command
	}
	if d.brief {
		return
	}
	if a.Why == "" && shortanswer.Words(text.Evidence) <= shortEvidence {
		a.Why = text.Evidence
	}
	a.Why = cmp.Or(a.Why, shortanswer.FirstSentence(text.Evidence))
	a.Where, a.Scope = describePlace(f), somePartitions(f.Partitions)
	if a.Next == "" && f.Severity != Info {
		a.Next = "Search the application's log for errors since the problem began."
	}
	if text.Headline != "" {
		a.Impact = d.describeImpact(f)
	}
	a.Next, a.Command = d.withPlatformNote(a.Next, command), d.commandLine(command)
	f.Command = d.commandLine(text.Command)
	text.Remedy = joinSentences(d.withPlatformNote(text.Remedy, text.Command), f.Command)
}

// describePlace returns the place with its strongest evidence. An unknown place is worth saying only after an inquiry.
func describePlace(f *Finding) string {
	if f.Place == rootcause.UnknownPlace && f.Differential == nil {
		return ""
	}
	evidence := shortanswer.FirstSentence(f.PlaceEvidence)
	if f.lacksPlaceEvidence || strings.Contains(f.Answer.Why, evidence) {
		evidence = ""
	}
	return joinSentences(f.Place.Sentence(), evidence)
}

// roughly formats a duration for a headline, in which seconds stop mattering after a few minutes.
func roughly(lasted measure.Value) string {
	switch minutes := lasted.Least() / minute * minute; {
	case minutes < 3*minute:
		return lasted.Seconds()
	case lasted.IsExact():
		return measure.Exact(minutes).Seconds()
	default:
		return measure.AtLeast(minutes).Seconds()
	}
}

// describeImpact returns the figures that a headline omits.
func (d *diagnosis) describeImpact(f *Finding) string {
	switch messages, age := d.backlogOf(f); {
	case messages == 0:
		return ""
	case f.rule.Symptom == slow:
		return "with a lag of " + humanize.Count(messages, "message") + " and " + humanize.Seconds(age)
	case d.omitsPartitions():
		return "with at least " + humanize.Count(messages, "message") + " waiting"
	default:
		return "with " + humanize.Count(messages, "message") + " waiting"
	}
}

// backlogOf returns lower bounds on the number and the age of the messages that wait in a finding's partitions.
func (d *diagnosis) backlogOf(f *Finding) (messages, age int64) {
	for i := 0; d.lag != nil && i < len(d.lag.Partitions); i++ {
		p := &d.lag.Partitions[i]
		if f.Partitions == nil && d.subscribes(p.Topic) || partitions(f.Partitions).contains(p.Topic, p.Number) {
			messages, age = messages+waiting(p).Least(), max(age, p.Age.Least)
		}
	}
	return messages, age
}

// describeSuspects returns the reason for a finding without a supported cause.
func describeSuspects(kind Kind, named []judgment) string {
	var titles []string
	for _, j := range named {
		if j.Name != string(kind) {
			titles = append(titles, j.Title)
		}
	}
	switch last := len(titles) - 1; {
	case last < 0:
		return shortanswer.Unknown
	case last > 0 && slices.ContainsFunc(titles, func(title string) bool { return strings.Contains(title, " or ") }):
		return shortanswer.Possibly + strings.Join(titles[:last], "; ") + "; or " + titles[last] + "."
	}
	return shortanswer.Possibly + humanize.Or(titles) + "."
}

// describeCause returns the reason for a finding whose leading cause has a clause.
func (q *inquiry) describeCause(lead *judgment) string {
	because := map[bool]string{true: "Because ", false: "Probably because "}[lead.isProven] + lead.clause
	if len(lead.partitions) > 0 && len(lead.partitions) < len(q.affected) {
		because += ", which explains only " + somePartitions(partitionsOf(lead.partitions))
	}
	others := q.finding.Differential.Prose()
	if lead.Place == inCluster { // its faults make healthy applications misbehave, so a further cause is probably an effect
		others = ""
	}
	evidence := shortanswer.FirstSentence(lead.text)
	if e := q.finding.event; e != nil && lead.Name == "offsetReset" { // the remedy needs the previous offset
		evidence = fmt.Sprintf("In %s, the offset went from %d to %d.", humanize.Partition(e.Topic, e.Partition), e.From, e.To)
	}
	return joinSentences(because+".", evidence, others)
}

func (d *diagnosis) withPlatformNote(step string, command kafkacmd.Command) string {
	if command.StrimziResource == "" || !d.surroundings.runsOnStrimzi() {
		return step
	}
	return step + " If a " + command.StrimziResource + " resource manages this, change that instead, because Strimzi reverts the command."
}
