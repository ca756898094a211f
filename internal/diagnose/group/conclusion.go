package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/rebalance"
)

// This file turns judgments into the text of a finding.

// conclude attaches the place and the candidates to the finding, and makes its text lead with the cause.
func (q *inquiry) conclude() {
	f, all := q.Finding, q.JudgeAll()
	isInPods := infer.Leader(all) != nil && all[0].Pods != nil
	if place, why := q.place(all); f.Place == "" || place == inCluster || place == inApplication && isInPods {
		f.Place, f.PlaceEvidence, f.PlaceDetail = place, why.Evidence, why.Detail
	}
	lead, named := infer.Leader(all), infer.Suspects(all, f.Place)
	if len(named) > 1 && named[1].Fit > infer.Neutral && q.compared().isLooping() { // the attempts have shown which causes fit
		named = slices.DeleteFunc(named, func(j judgment) bool { return j.Fit == infer.Neutral && !j.HasLed })
	}
	if lead != nil {
		f.ClientEvent, f.IsAfterRepair = lead.ClientEvent, lead.IsAfterRepair
	}
	f.YieldsTo = q.BetterCauses(all)
	q.noteBrokers(all)
	f.Comparison = q.describeComparison()
	f.Found = slices.Concat(f.Found, []evidence.Row{q.comparisonRow()}, q.observedRows())
	if f.Rule.NamesCause && (lead == nil || lead.Place != inCluster) {
		return
	}
	f.IsConsequence = f.IsConsequence || lead != nil && lead.Name == "retention"
	f.Differential = q.Differential(all, named)
	if lead == nil {
		f.What, f.Why = cmp.Or(f.Text.Headline, f.Text.Summary), infer.DescribeSuspects(f.Kind, named)
	}
	switch {
	case lead == nil && len(named) > 0 && named[0].Condition != "":
		q.Suggest(&named[0])
	case lead == nil && len(named) > 0:
		q.AddFirstSuspect(&named[0])
		if !slices.ContainsFunc(f.Why, func(p shortanswer.Part) bool { return p.Role == shortanswer.Why }) || q.compared().isLooping() {
			q.addComparison(&f.Why)
		}
		if first := &named[0]; first.HasLed {
			f.Why.AddMomentary(shortanswer.Why, shortanswer.BestGuess, "Earlier evidence in this incident supported "+first.Title+".")
		}
		f.Next, f.NextCommand = q.firstStep(named)
		f.Text.Remedy = engine.JoinSentences(q.NextStep(named), f.Text.Remedy)
		if pod := q.dumpStep(f.Differential.Candidates); pod != nil && !q.isShortLived() {
			f.Pods, f.Next, f.NextCommand = pod, dumpPodThreads, kafkacmd.Command{}
		}
	case lead != nil && lead.Clause != "":
		q.leadWith(lead, all)
	}
}

// leadWith rewrites the finding's text, so that every output has the same answer.
func (q *inquiry) leadWith(lead *judgment, all []judgment) {
	f, because := q.Finding, " because "
	if !lead.IsProven {
		f.Confidence, because = rebalance.Likely, ", probably because "
	}
	f.What, f.Why = cmp.Or(f.Text.Headline, f.Text.Summary), q.describeCause(lead, all)
	if f.Kind == RebalanceWaiting { // its summary guesses what the rebalance waits for
		f.What = humanize.Name(q.ID) + " has been rebalancing for at least " + humanize.Seconds(q.Now-f.Since)
		f.Text = findingText{Summary: "The rebalance has lasted at least " + humanize.Seconds(q.Now-f.Since)}
	} else if f.Rule.NamesCause && f.Text.Headline == "" {
		f.What = humanize.Name(q.ID) + " " + q.describeSymptom(lead.Partitions)
	}
	remedy, command := q.Remedy(all)
	if lead.Pods != nil {
		remedy, f.Pods = podStep(all)
		f.ClientEvent = reportedEvent(all)
	}
	f.Next = ""
	f.Text = findingText{
		Headline: f.Text.Headline, Impact: f.Text.Impact, Command: command,
		Summary:  humanize.Name(q.ID) + " " + q.describeSymptom(lead.Partitions) + because + lead.Clause,
		Evidence: engine.JoinSentences(lead.FullText(), f.Text.Summary+".", f.Text.FullEvidence()), Remedy: remedy,
	}
}

// Fill implements infer.Asker.
func (q *inquiry) Fill(text string) string {
	if !strings.Contains(text, "{") {
		return text
	}
	if q.placeholders == nil {
		members := "the application"
		if owners := q.suspectedMembers(); len(owners) == 1 {
			members = engine.SomeMembers(owners)
		} else if len(owners) > 1 {
			members = "a member such as " + engine.SomeMembers(owners[:1])
		}
		q.placeholders = strings.NewReplacer("{members}", members, "{offsets}", offsetsOf(q.affected), "{coordinator}", fmt.Sprint(q.Coordinator),
			"{scaling}", q.scalingAdvice(), "{status}", restCall("GET", q.connector(), "status"))
	}
	return q.placeholders.Replace(text)
}

func offsetsOf(list []partition) string {
	if len(list) != 1 {
		return "the committed offsets"
	}
	return fmt.Sprintf("offset %d of %s", max(list[0].Committed, 0), humanize.Partition(list[0].Topic, list[0].Number))
}

// describeSymptom returns the predicate of a summary, for the partitions that its cause covers.
func (q *inquiry) describeSymptom(covers partitions) string {
	in, where := "", q.Finding.Partitions
	if covers != nil {
		where = covers
	}
	if where != nil {
		in = " in " + engine.SomePartitions(where)
	}
	switch {
	case q.Symptom == slow:
		return "is lagging" + in
	case q.Symptom == cannotJoin && len(q.Members) == 0 && !q.isSimple():
		return "has no members"
	case q.Symptom == rebalancing && q.Finding.Kind == RebalanceWaiting:
		return "cannot finish rebalancing"
	case q.Symptom == rebalancing:
		return "keeps rebalancing"
	case q.Symptom == repeating && (q.Finding.OffsetEvent.Oscillates() || q.Finding.OffsetEvent.Reread() == 0):
		return "has committed offsets out of order" + in
	case q.Symptom == repeating:
		return "is repeating messages" + in
	case q.Symptom == skipping:
		return "has missed messages" + in
	}
	return "is stalled" + in
}

// describeCause returns the reason for a finding whose leading cause has a clause.
func (q *inquiry) describeCause(lead *judgment, all []judgment) (why shortanswer.Parts) {
	because := lead.Because()
	if lead.Partitions != nil && lead.Partitions.Count() < len(q.affected) {
		because += ", which explains only " + engine.SomePartitions(lead.Partitions)
	}
	why.Add(shortanswer.Why, shortanswer.Essential, because+".")
	if e := q.Finding.OffsetEvent; e != nil && lead.Name == "offsetReset" { // the remedy needs the previous offset
		why.Add(shortanswer.Why, shortanswer.Evidence,
			fmt.Sprintf("In %s, the offset went from %d to %d.", humanize.Partition(e.Topic, e.Partition), e.From, e.To))
	} else {
		lead.AddTo(&why)
	}
	if lead.IsByComparison && lead.Text == "" {
		q.addComparison(&why)
	}
	infer.AddFurtherCauses(&why, all)
	return why
}
