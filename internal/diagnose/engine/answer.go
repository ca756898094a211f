package engine

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// This file turns a finding's text into the parts of its short answer. An inquiry has already set those that depend on the causes.

// shortEvidence is the number of words up to which a finding's reason includes the detail of its evidence.
const shortEvidence = 25

// finishText sets a finding's parts, and turns the drafts of its text into the sentences for a reader at this time.
func (d *Diagnosis) finishText(f *Finding) {
	text, now := &f.Text, shortanswer.Ago(d.Now)
	f.What = cmp.Or(f.What, text.Headline, text.Summary)
	if f.Addendum.Remedy != "" {
		text.Remedy, text.Command, f.Next = f.Addendum.Remedy, f.Addendum.Command, ""
		if f.Pods != nil {
			f.Pods.Step = ""
		}
	}
	if f.Next == "" {
		f.Next, f.NextCommand = text.Remedy, text.Command
	}
	if !d.Brief {
		f.Parts = d.partsOf(f)
		f.remedy, f.command = now.Finish(d.withPlatformNote(text.Remedy, text.Command)), d.CommandLine(text.Command)
		f.remedy = JoinSentences(f.remedy, text.Command.Aside)
	}
	text.Impact = JoinSentences(text.Impact, f.ImpactDetail)
	f.draft, f.now = *text, now
	said := f.Statement()
	text.Summary, text.Headline, text.Evidence, text.Detail = said.Summary, now.Finish(text.Headline), said.Evidence, ""
	text.Remedy = said.FullRemedy()
	f.PlaceEvidence = now.Finish(JoinSentences(f.PlaceEvidence, f.PlaceDetail))
}

// Statement returns what a finished finding says, for a reader at the time of the diagnosis. Every response, notification and incident
// takes its text from here.
func (f *Finding) Statement() api.Finding { return f.statement(f.now) }

func (f *Finding) statement(date shortanswer.Dating) api.Finding {
	summary := f.draft.Summary
	if f.Addendum.Summary != "" {
		summary += ". " + f.Addendum.Summary
	}
	return api.Finding{
		Kind: string(f.Kind), Severity: string(f.Severity), Confidence: string(f.Confidence), Place: string(f.Place),
		ExplainedBy: subject.FindingToAPI(f.ExplainedBy), Summary: date.Finish(summary),
		Evidence: date.Finish(JoinSentences(f.draft.Impact, f.draft.Evidence, f.draft.Detail)), Remedy: f.remedy, Command: f.command, Parts: f.Parts,
	}
}

// lastingStatement is like Statement, for a reader at any later time.
func (f *Finding) lastingStatement() api.Finding {
	s := f.statement(shortanswer.Absolute)
	s.Parts, s.Remedy, s.Command = f.Parts.Lasting(), s.FullRemedy(), ""
	if f.isReplay() { // its outlook and its remedy are momentary
		s.Summary, s.Remedy = shortanswer.Absolute.Finish(f.draft.Summary), ""
	}
	return s
}

// Answer words the parts of a finished finding.
func (f *Finding) Answer() shortanswer.Answer { return f.Parts.Answer(f.now) }

func (d *Diagnosis) partsOf(f *Finding) (all shortanswer.Parts) {
	text := &f.Text
	all.Add(shortanswer.What, shortanswer.Essential, f.What)
	all.Add(shortanswer.Lag, shortanswer.Essential, f.Backlog)
	if f.Addendum.Summary != "" {
		all.AddMomentary(shortanswer.Remark, shortanswer.Essential, f.Addendum.Summary+".")
	}
	all.Add(shortanswer.Impact, shortanswer.Essential, text.Impact)
	all.Add(shortanswer.Impact, shortanswer.Evidence, f.ImpactDetail)
	all.Add(shortanswer.Scope, shortanswer.Essential, SomePartitions(f.Partitions))
	why := f.Why
	if why == nil {
		why.Add(shortanswer.Why, shortanswer.Essential, text.Evidence)
		if shortanswer.Words(text.Evidence, text.Detail) <= shortEvidence {
			why.Add(shortanswer.Why, shortanswer.Detail, text.Detail)
		}
	}
	why = f.withLeadingRow(why)
	all = slices.Concat(all, placeParts(f, why), why)
	next, add := f.Next, all.Add
	if next == "" && f.Severity != Info {
		next = cmp.Or(f.DefaultNext, "Search the application's log for errors since the problem began.")
	}
	if f.isReplay() { // running its command afterward would start another replay
		add = all.AddMomentary
	}
	add(shortanswer.Next, shortanswer.Essential, d.withPlatformNote(next, f.NextCommand))
	priority := shortanswer.Essential
	if f.NextCommand.Aside != "" {
		priority = shortanswer.Detail
	}
	add(shortanswer.Next, priority, f.NextCommand.Aside)
	add(shortanswer.Command, priority, d.CommandLine(f.NextCommand))
	return all
}

// placeParts returns the place with its strongest evidence, unless that is also a part of the reason. An unknown place is worth saying
// only after an inquiry.
func placeParts(f *Finding, why shortanswer.Parts) (all shortanswer.Parts) {
	if f.Place == rootcause.UnknownPlace && f.Differential == nil {
		return nil
	}
	all.Add(shortanswer.Where, shortanswer.Essential, f.Place.Sentence())
	if !f.LacksPlaceEvidence && !why.Has(f.PlaceEvidence) {
		all.Add(shortanswer.Where, shortanswer.Evidence, f.PlaceEvidence)
	}
	return all
}

// Ago returns a placeholder for a time in a finding's text. Outputs word it as "7 min ago", or as a date if they are read later.
func Ago(at int64) string { return shortanswer.At(at) }

// Roughly formats a duration for a headline, in which seconds stop mattering after a few minutes.
func Roughly(lasted measure.Value) string {
	switch minutes := lasted.Least() / minute * minute; {
	case minutes < 3*minute:
		return lasted.Seconds()
	case lasted.IsExact():
		return measure.Exact(minutes).Seconds()
	default:
		return measure.AtLeast(minutes).Seconds()
	}
}

func (d *Diagnosis) withPlatformNote(step string, command kafkacmd.Command) string {
	if command.StrimziResource == "" || !d.RunsOnStrimzi() {
		return step
	}
	return step + " If a " + command.StrimziResource + " resource manages this, change that instead, because Strimzi reverts the command."
}
