package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// DescribeSuspects returns the reason for a finding without a supported cause.
func DescribeSuspects(kind engine.Kind, named []Judgment) (why shortanswer.Parts) {
	named = slices.DeleteFunc(slices.Clone(named), func(j Judgment) bool { return j.Name == string(kind) })
	for i, j := range named {
		// A notification that named only one of several equal suspects would point to it.
		priority := shortanswer.OtherGuess
		if i == 0 || j.Fit > Neutral && j.Fit == named[0].Fit {
			priority = shortanswer.BestGuess
		}
		why.Add(shortanswer.Suspect, priority, cmp.Or(j.RefinedTitle, j.Title))
	}
	if why == nil {
		why.Add(shortanswer.Why, shortanswer.BestGuess, shortanswer.UnknownCause)
	}
	return why
}

// AddTo adds a fact to a reason, as its evidence.
func (f *Fact) AddTo(why *shortanswer.Parts) {
	if f.isMomentary {
		why.AddMomentary(shortanswer.Why, shortanswer.Evidence, f.Text)
	} else {
		why.Add(shortanswer.Why, shortanswer.Evidence, f.Text)
	}
}

// Suggest states a cause that a log points to, with the condition that keeps it from being supported.
func (q *Inquiry) Suggest(j *Judgment) {
	f := q.Finding
	f.ClientEvent, f.Why = j.ClientEvent, nil
	priority := shortanswer.Essential
	if j.Source != ClientLog { // it can be part of a notification, which may have room only for the title
		f.Why, priority = DescribeSuspects(f.Kind, []Judgment{*j}), shortanswer.Evidence
	}
	f.Why.Add(shortanswer.Why, priority, j.conditional())
	f.Text.LeadWith(j.conditional())
	fix := q.asker.Fill(cmp.Or(j.RefinedFix, j.Fix, j.Check))
	f.Next = "In that case: " + fix
	f.Text.Remedy, f.Text.Command = f.Next, kafkacmd.Command{}
}

func (j *Judgment) conditional() string {
	return "If " + j.Condition + ", a likely cause is that " + j.Clause + "."
}

// Describe returns the reason for the verdict, in complete sentences.
func (j *Judgment) Describe() string { return j.describeAs("One cause", "A likely cause") }

// describeAs begins a supported cause with one of two noun phrases.
func (j *Judgment) describeAs(proven, likely string) string {
	switch {
	case j.Verdict == rootcause.Supported && j.Clause != "" && j.IsProven:
		return engine.JoinSentences(proven+" is that "+j.Clause+".", j.FullText())
	case j.Verdict == rootcause.Supported && j.Clause != "":
		return engine.JoinSentences(likely+" is that "+j.Clause+".", j.FullText())
	case j.Condition != "":
		return j.conditional()
	}
	return cmp.Or(j.FullText(), "The brokers cannot confirm or exclude this.")
}

func (q *Inquiry) candidate(j *Judgment, isSuspect bool) rootcause.Candidate {
	c := rootcause.Candidate{
		Cause: j.Name, Title: cmp.Or(j.RefinedTitle, j.Title), Verdict: j.Verdict, IsProven: j.IsProven, IsSuspect: isSuspect,
		Evidence: shortanswer.Ago(q.facts.Now).Finish(j.Describe()),
	}
	if j.Verdict != rootcause.RuledOut {
		c.Confirm = engine.JoinSentences(q.NextStep([]Judgment{*j}), q.facts.CommandLine(q.asker.CheckCommand(j)))
	}
	if j.Verdict == rootcause.Supported && j.sharedID != "" {
		c.SharedID = j.Name + "/" + j.sharedID
	}
	return c
}

// NextStep returns the checks that tell some hypotheses apart. One search of the client's log serves all that it would show.
func (q *Inquiry) NextStep(named []Judgment) string { return strings.Join(q.Steps(named), " ") }

// Steps is like NextStep, with one element for each check.
func (q *Inquiry) Steps(named []Judgment) []string {
	var steps, logs []string
	for _, j := range named {
		if step := cmp.Or(j.RefinedCheck, j.Check, "Search the log of {members} for {logs}."); !slices.Contains(steps, step) {
			steps = append(steps, step)
		}
		if j.Logs != "" && !slices.Contains(logs, j.Logs) {
			logs = append(logs, j.Logs)
		}
	}
	for i := range steps {
		steps[i] = q.asker.Fill(strings.Replace(steps[i], "{logs}", strings.Join(logs, ", or for "), 1))
	}
	return steps
}

// AddFurtherCauses adds the supported causes after the leading one to a reason.
func AddFurtherCauses(why *shortanswer.Parts, all []Judgment) {
	lead := &all[0]
	if lead.Place == rootcause.InCluster { // its faults make healthy applications misbehave, so a further cause is probably an effect
		return
	}
	for i := 1; i < len(all) && all[i].Verdict == rootcause.Supported; i++ {
		if isEffect := lead.IsByComparison && all[i].isOnlyEffect; !all[i].IsByComparison && !isEffect {
			why.Add(shortanswer.Why, shortanswer.Detail, all[i].describeAs("Another cause", "Another likely cause"))
		}
	}
}

// Because returns the start of the sentence that states a supported cause.
func (j *Judgment) Because() string {
	if j.IsProven {
		return "Because " + j.Clause
	}
	return "Probably because " + j.Clause
}

// Differential returns the judgments as the candidates of a finding, and adds what they rest on to its evidence. named holds the suspects.
func (q *Inquiry) Differential(all, named []Judgment) *rootcause.Result {
	result := &rootcause.Result{Symptom: q.Symptom}
	q.addRows(all, named)
	for i := range all {
		isSuspect := slices.ContainsFunc(named, func(j Judgment) bool { return j.Hypothesis == all[i].Hypothesis })
		result.Candidates = append(result.Candidates, q.candidate(&all[i], isSuspect))
	}
	return result
}

// addRows adds the supported causes, and the facts that point to another one. The first suspect's fact can stand in for the suspects.
func (q *Inquiry) addRows(all, named []Judgment) {
	f := q.Finding
	for i := range all {
		switch j := &all[i]; {
		case j.Verdict == rootcause.Supported && j.Clause != "":
			f.Found = append(f.Found, evidence.State(evidence.Cause, j.Name, j.Describe(), evidence.CauseScore))
		case j.Verdict == rootcause.RuledOut || j.Source == ClientLog: // the command line quotes that log itself
		case j.Verdict == rootcause.Supported || j.Fit >= PointedTo:
			row := evidence.State(evidence.Facts, j.Text, j.FullText(), evidence.FoundScore)
			isFirst := len(named) > 0 && named[0].Hypothesis == j.Hypothesis
			if isFirst && j.IsHint && j.Condition == "" && !j.isMomentary {
				row.Lead = j.describeHint()
			}
			if j.Verdict != rootcause.Supported && j.Clause == "" {
				row.Score = evidence.HintScore
			}
			f.Found = append(f.Found, row)
		}
	}
}

// Row returns the row of evidence for a fact that belongs to no cause. It is empty unless the fact is true or a hint.
func (f Fact) Row() evidence.Row {
	if f.Is != True && !f.IsHint {
		return evidence.Row{}
	}
	row := evidence.State(evidence.Facts, f.Text, f.FullText(), evidence.ObservedScore)
	if f.IsHint && !f.isMomentary {
		row.Lead = f.describeHint()
	}
	if f.Clause != "" {
		row.Score = evidence.TriggerScore
	}
	return row
}

func (f Fact) describeHint() string {
	if f.Clause != "" {
		return "It began when " + f.Clause + "."
	}
	return f.Text
}

// AddFirstSuspect adds the evidence for the first suspect to the finding.
func (q *Inquiry) AddFirstSuspect(first *Judgment) {
	f := q.Finding
	if first.IsHint && first.Clause != "" {
		f.Why.Add(shortanswer.Why, shortanswer.Evidence, first.describeHint())
		f.Text.Summary += ". That began when " + first.Clause
		if f.PlaceEvidence == first.Text {
			f.PlaceEvidence, f.PlaceDetail = f.PlaceDetail, ""
		}
	} else if first.Fit > Neutral && first.Text != f.PlaceEvidence {
		f.Text.LeadWith(first.FullText())
		// The answer shows a stall's scope by its partitions and their owners, and quotes the client.
		if (first.IsHint || q.Symptom != rootcause.Stalled) && first.Source != ClientLog {
			first.AddTo(&f.Why)
		}
	}
}

// Remedy returns the leading cause's fix if that is harmless under every cause that remains possible, and otherwise its check.
func (q *Inquiry) Remedy(all []Judgment) (string, kafkacmd.Command) {
	lead := &all[0]
	if fix := q.asker.Fill(cmp.Or(lead.RefinedFix, lead.Fix)); fix != "" && IsHarmless(all) {
		return fix, lead.Command
	}
	return q.NextStep(all[:1]), q.asker.CheckCommand(lead)
}
