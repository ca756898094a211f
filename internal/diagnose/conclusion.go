package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/rebalance"
)

// This file turns judgments into the text of a finding.

// conclude attaches the place and the candidates to the finding, and makes its text lead with the cause.
func (q *inquiry) conclude() {
	f, all := q.finding, q.judgeAll()
	isInPods := leader(all) != nil && all[0].pods != nil
	if place, evidence := q.place(all); f.Place == "" || place == inCluster || place == inApplication && isInPods {
		f.Place, f.PlaceEvidence, f.placeDetail = place, evidence.Evidence, evidence.Detail
	}
	lead, named := leader(all), suspects(all, f.Place)
	if len(named) > 1 && named[1].fit > neutral && q.compared().isLooping() { // the attempts have shown which causes fit
		named = slices.DeleteFunc(named, func(j judgment) bool { return j.fit == neutral && !j.hasLed })
	}
	if lead != nil {
		f.ClientEvent, f.isAfterRepair = lead.clientEvent, lead.isAfterRepair
	}
	f.yieldsTo = betterCauses(all)
	q.noteBrokers(all)
	f.Comparison = q.describeComparison()
	if f.rule.NamesCause && (lead == nil || lead.Place != inCluster) {
		return
	}
	if q.symptom == brokerIsDown {
		q.repairDiskFirst(f)
	}
	f.isConsequence = f.isConsequence || lead != nil && lead.Name == "retention"
	f.Differential = &rootcause.Result{Symptom: q.symptom}
	for i := range all {
		isSuspect := slices.ContainsFunc(named, func(j judgment) bool { return j.hypothesis == all[i].hypothesis })
		f.Differential.Candidates = append(f.Differential.Candidates, q.candidate(&all[i], isSuspect))
	}
	if lead == nil && f.rule.IsFirsthand { // what the witness has seen says more than a list of suspects
		return
	}
	if lead == nil {
		f.what, f.why = cmp.Or(f.Text.Headline, f.Text.Summary), describeSuspects(f.Kind, named)
		q.addFailedContact()
	}
	switch {
	case lead == nil && len(named) > 0 && named[0].condition != "":
		q.suggest(&named[0])
	case lead == nil && len(named) > 0:
		if first := &named[0]; first.isHint && first.clause != "" {
			f.why.Add(shortanswer.Why, shortanswer.Evidence, "It began when "+first.clause+".")
			f.Text.Summary += ". That began when " + first.clause
			if f.PlaceEvidence == first.text {
				f.PlaceEvidence, f.placeDetail = f.placeDetail, ""
			}
		} else if first.fit > neutral && first.text != f.PlaceEvidence {
			f.Text.LeadWith(first.fullText())
			// The answer shows a stall's scope by its partitions and their owners, and quotes the client.
			if (first.isHint || q.symptom != stalled) && first.source != clientLog {
				first.addTo(&f.why)
			}
		}
		if !slices.ContainsFunc(f.why, func(p shortanswer.Part) bool { return p.Role == shortanswer.Why }) || q.compared().isLooping() {
			q.addComparison(&f.why)
		}
		if first := &named[0]; first.hasLed {
			f.why.AddMomentary(shortanswer.Why, shortanswer.BestGuess, "Earlier evidence in this incident supported "+first.Title+".")
		}
		f.next, f.command = q.firstStep(named)
		f.Text.Remedy = joinSentences(q.nextStep(named), f.Text.Remedy)
		if pod := q.dumpStep(f.Differential.Candidates); pod != nil && !q.isShortLived() {
			f.Pods, f.next, f.command = pod, dumpPodThreads, kafkacmd.Command{}
		}
	case lead != nil && lead.clause != "":
		q.leadWith(lead, all)
	}
}

// addFailedContact says how the address of a broker fails, if that supports no cause.
func (q *inquiry) addFailedContact() {
	if q.finding.Kind != "brokerDown" {
		return
	}
	if c := q.cluster.lastingContact(q.broker(), readings.Closes, readings.Hangs); c != nil {
		q.finding.why.AddMomentary(shortanswer.Why, shortanswer.Evidence, describeContact(c))
	}
}

// suggest states a cause that a log points to, with the condition that keeps it from being supported.
func (q *inquiry) suggest(j *judgment) {
	f := q.finding
	f.ClientEvent, f.why = j.clientEvent, nil
	priority := shortanswer.Essential
	if j.source != clientLog { // it can be part of a notification, which may have room only for the title
		f.why, priority = describeSuspects(f.Kind, []judgment{*j}), shortanswer.Evidence
	}
	f.why.Add(shortanswer.Why, priority, j.conditional())
	f.Text.LeadWith(j.conditional())
	fix := q.fill(cmp.Or(j.fix, j.Fix, j.Check))
	f.next = "In that case: " + fix
	f.Text.Remedy, f.Text.Command = f.next, kafkacmd.Command{}
}

func (j *judgment) conditional() string {
	return "If " + j.condition + ", a likely cause is that " + j.clause + "."
}

// describe returns the reason for the verdict, in complete sentences.
func (j *judgment) describe() string {
	switch {
	case j.verdict == rootcause.Supported && j.clause != "" && j.isProven:
		return joinSentences("One cause is that "+j.clause+".", j.fullText())
	case j.verdict == rootcause.Supported && j.clause != "":
		return joinSentences("A likely cause is that "+j.clause+".", j.fullText())
	case j.condition != "":
		return j.conditional()
	}
	return cmp.Or(j.fullText(), "The brokers cannot confirm or exclude this.")
}

func (q *inquiry) candidate(j *judgment, isSuspect bool) rootcause.Candidate {
	c := rootcause.Candidate{
		Cause: j.Name, Title: cmp.Or(j.title, j.Title), Verdict: j.verdict, IsProven: j.isProven, IsSuspect: isSuspect,
		Evidence: shortanswer.Ago(q.now).Finish(j.describe()),
	}
	if j.verdict != rootcause.RuledOut {
		c.Confirm = joinSentences(q.nextStep([]judgment{*j}), q.commandLine(q.checkCommand(j)))
	}
	if j.verdict == rootcause.Supported && j.sharedID != "" {
		c.SharedID = j.Name + "/" + j.sharedID
	}
	return c
}

// leadWith rewrites the finding's text, so that every output has the same answer.
func (q *inquiry) leadWith(lead *judgment, all []judgment) {
	f, because := q.finding, " because "
	if !lead.isProven && q.subject.IsGroup() { // only a group's summary states the cause
		f.Confidence, because = rebalance.Likely, ", probably because "
	}
	f.what, f.why = cmp.Or(f.Text.Headline, f.Text.Summary), q.describeCause(lead, all)
	if f.rule.Overlaps == OpenRebalance { // its summary guesses what the rebalance waits for
		f.what = humanize.Name(q.ID) + " has been rebalancing for at least " + humanize.Seconds(q.now-f.Since)
		f.Text = findingText{Summary: "The rebalance has lasted at least " + humanize.Seconds(q.now-f.Since)}
	} else if f.rule.NamesCause && f.Text.Headline == "" && q.subject.IsGroup() {
		f.what = humanize.Name(q.ID) + " " + q.describeSymptom(lead.partitions)
	}
	remedy, command := q.fill(cmp.Or(lead.fix, lead.Fix)), lead.command
	if remedy == "" || !isHarmless(all) {
		remedy, command = q.nextStep(all[:1]), q.checkCommand(lead)
	}
	if lead.pods != nil {
		remedy, f.Pods = podStep(all)
		f.ClientEvent = reportedEvent(all)
	}
	f.next = ""
	if !q.subject.IsGroup() { // its summary has no room for the cause, because it states the impact
		f.Text.LeadWith(lead.describe())
		f.Text.Remedy, f.Text.Command = joinSentences(remedy, f.caution), command
		return
	}
	f.Text = findingText{
		Headline: f.Text.Headline, Impact: f.Text.Impact, Command: command,
		Summary:  humanize.Name(q.ID) + " " + q.describeSymptom(lead.partitions) + because + lead.clause,
		Evidence: joinSentences(lead.fullText(), f.Text.Summary+".", f.Text.FullEvidence()), Remedy: remedy,
	}
}

// fill replaces the placeholders in a check or a fix.
func (q *inquiry) fill(text string) string {
	if !strings.Contains(text, "{") {
		return text
	}
	if q.placeholders == nil {
		members := "the application"
		if owners := q.suspectedMembers(); len(owners) == 1 {
			members = someMembers(owners)
		} else if len(owners) > 1 {
			members = "a member such as " + someMembers(owners[:1])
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
func (q *inquiry) describeSymptom(covers []partition) string {
	in, where := "", q.finding.Partitions
	if covers != nil {
		where = partitionsOf(covers)
	}
	if where != nil {
		in = " in " + somePartitions(where)
	}
	switch {
	case q.symptom == slow:
		return "is lagging" + in
	case q.symptom == cannotJoin && len(q.Members) == 0 && !q.isSimple():
		return "has no members"
	case q.symptom == rebalancing && q.finding.rule.Overlaps == OpenRebalance:
		return "cannot finish rebalancing"
	case q.symptom == rebalancing:
		return "keeps rebalancing"
	case q.symptom == repeating && (q.finding.event.Oscillates() || q.finding.event.Reread() == 0):
		return "has committed offsets out of order" + in
	case q.symptom == repeating:
		return "is repeating messages" + in
	case q.symptom == skipping:
		return "has missed messages" + in
	}
	return "is stalled" + in
}
