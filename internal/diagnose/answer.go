package diagnose

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// This file turns a finding's text into the parts of its short answer. An inquiry has already set those that depend on the causes.

// shortEvidence is the number of words up to which a finding's reason includes the detail of its evidence.
const shortEvidence = 25

// finishText sets a finding's parts, and turns the drafts of its text into the sentences for a reader at this time.
func (d *diagnosis) finishText(f *Finding) {
	text, now := &f.Text, shortanswer.Ago(d.now)
	f.what = cmp.Or(f.what, text.Headline, text.Summary)
	if f.addendum.Remedy != "" {
		text.Remedy, text.Command, f.next = f.addendum.Remedy, f.addendum.Command, ""
		if f.Pods != nil {
			f.Pods.Step = ""
		}
	}
	if f.next == "" {
		f.next, f.command = text.Remedy, text.Command
	}
	if !d.brief {
		f.Parts = d.partsOf(f)
		f.Answer = f.Parts.Answer(now)
		f.Instruction, f.Command = now.Finish(d.withPlatformNote(text.Remedy, text.Command)), d.commandLine(text.Command)
		f.Instruction = joinSentences(f.Instruction, text.Command.Aside)
	}
	text.Impact = joinSentences(text.Impact, f.impactDetail)
	f.draft = *text
	if f.addendum.Summary != "" {
		text.Summary += ". " + f.addendum.Summary
	}
	text.Summary, text.Headline = now.Finish(text.Summary), now.Finish(text.Headline)
	text.Evidence, text.Detail = now.Finish(joinSentences(text.Impact, text.Evidence, text.Detail)), ""
	text.Remedy = joinSentences(f.Instruction, f.Command)
	f.PlaceEvidence = now.Finish(joinSentences(f.PlaceEvidence, f.placeDetail))
}

func (d *diagnosis) partsOf(f *Finding) (all shortanswer.Parts) {
	text := &f.Text
	all.Add(shortanswer.What, shortanswer.Essential, f.what)
	if text.Headline != "" {
		all.Add(shortanswer.Lag, shortanswer.Essential, d.describeImpact(f))
	}
	if f.addendum.Summary != "" {
		all.AddMomentary(shortanswer.Remark, shortanswer.Essential, f.addendum.Summary+".")
	}
	all.Add(shortanswer.Impact, shortanswer.Essential, text.Impact)
	all.Add(shortanswer.Impact, shortanswer.Evidence, f.impactDetail)
	all.Add(shortanswer.Scope, shortanswer.Essential, somePartitions(f.Partitions))
	why := f.why
	if why == nil {
		why.Add(shortanswer.Why, shortanswer.Essential, text.Evidence)
		if shortanswer.Words(text.Evidence, text.Detail) <= shortEvidence {
			why.Add(shortanswer.Why, shortanswer.Detail, text.Detail)
		}
	}
	all = slices.Concat(all, placeParts(f, why), why)
	next, add := f.next, all.Add
	if next == "" && f.Severity != Info {
		next = d.unlessLogIsSupplied("Search the application's log for errors since the problem began.")
	}
	if f.isReplay() { // running its command afterward would start another replay
		add = all.AddMomentary
	}
	add(shortanswer.Next, shortanswer.Essential, d.withPlatformNote(next, f.command))
	priority := shortanswer.Essential
	if f.command.Aside != "" {
		priority = shortanswer.Detail
	}
	add(shortanswer.Next, priority, f.command.Aside)
	add(shortanswer.Command, priority, d.commandLine(f.command))
	return all
}

// placeParts returns the place with its strongest evidence, unless that is also a part of the reason. An unknown place is worth saying
// only after an inquiry.
func placeParts(f *Finding, why shortanswer.Parts) (all shortanswer.Parts) {
	if f.Place == rootcause.UnknownPlace && f.Differential == nil {
		return nil
	}
	all.Add(shortanswer.Where, shortanswer.Essential, f.Place.Sentence())
	if !f.lacksPlaceEvidence && !why.Has(f.PlaceEvidence) {
		all.Add(shortanswer.Where, shortanswer.Evidence, f.PlaceEvidence)
	}
	return all
}

// ago returns a placeholder for a time in a finding's text. Outputs word it as "7 min ago", or as a date if they are read later.
func ago(at int64) string { return shortanswer.At(at) }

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
func describeSuspects(kind Kind, named []judgment) (why shortanswer.Parts) {
	named = slices.DeleteFunc(slices.Clone(named), func(j judgment) bool { return j.Name == string(kind) })
	for i, j := range named {
		// A notification that named only one of several equal suspects would point to it.
		priority := shortanswer.OtherGuess
		if i == 0 || j.fit > neutral && j.fit == named[0].fit {
			priority = shortanswer.BestGuess
		}
		why.Add(shortanswer.Suspect, priority, cmp.Or(j.title, j.Title))
	}
	if why == nil {
		why.Add(shortanswer.Why, shortanswer.BestGuess, shortanswer.UnknownCause)
	}
	return why
}

// describeCause returns the reason for a finding whose leading cause has a clause.
func (q *inquiry) describeCause(lead *judgment, all []judgment) (why shortanswer.Parts) {
	because := map[bool]string{true: "Because ", false: "Probably because "}[lead.isProven] + lead.clause
	if len(lead.partitions) > 0 && len(lead.partitions) < len(q.affected) {
		because += ", which explains only " + somePartitions(partitionsOf(lead.partitions))
	}
	why.Add(shortanswer.Why, shortanswer.Essential, because+".")
	if e := q.finding.event; e != nil && lead.Name == "offsetReset" { // the remedy needs the previous offset
		why.Add(shortanswer.Why, shortanswer.Evidence,
			fmt.Sprintf("In %s, the offset went from %d to %d.", humanize.Partition(e.Topic, e.Partition), e.From, e.To))
	} else {
		lead.addTo(&why)
	}
	if lead.isByComparison && lead.text == "" {
		q.addComparison(&why)
	}
	if lead.Place == inCluster { // its faults make healthy applications misbehave, so a further cause is probably an effect
		return why
	}
	for i := 1; i < len(all) && all[i].verdict == rootcause.Supported; i++ {
		if isEffect := lead.isByComparison && all[i].isOnlyEffect; !all[i].isByComparison && !isEffect {
			why.Add(shortanswer.Why, shortanswer.Detail, all[i].describe())
		}
	}
	return why
}

// addTo adds a fact to a reason, as its evidence.
func (f *fact) addTo(why *shortanswer.Parts) {
	if f.isMomentary {
		why.AddMomentary(shortanswer.Why, shortanswer.Evidence, f.text)
	} else {
		why.Add(shortanswer.Why, shortanswer.Evidence, f.text)
	}
}

func (d *diagnosis) withPlatformNote(step string, command kafkacmd.Command) string {
	if command.StrimziResource == "" || !d.surroundings.runsOnStrimzi() {
		return step
	}
	return step + " If a " + command.StrimziResource + " resource manages this, change that instead, because Strimzi reverts the command."
}
