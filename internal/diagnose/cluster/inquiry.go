package cluster

import (
	"cmp"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

type (
	symptoms  = []rootcause.Symptom
	questions = []*infer.Question
)

// catalog holds the hypotheses about brokers. Its order breaks ties.
var catalog = infer.NewCatalog(diskHypotheses, brokerLogHypotheses, brokerHypotheses, replicationHypotheses)

// Hypotheses returns the candidate causes of the findings about brokers. The result must not be modified.
func Hypotheses() []infer.Hypothesis { return catalog }

// inquiry is the search for the cause of one finding about a broker.
type inquiry struct {
	*diagnosis
	infer.Inquiry
}

func (d *diagnosis) inquire(f *engine.Finding) *inquiry {
	q := &inquiry{diagnosis: d}
	q.Inquiry = infer.Start(q, &d.Diagnosis, f, catalog)
	return q
}

// Fill implements infer.Asker. The hypotheses about brokers have no placeholders.
func (*inquiry) Fill(text string) string { return text }

// CheckCommand implements infer.Asker. No command carries out a check on a broker's host.
func (*inquiry) CheckCommand(*infer.Judgment) kafkacmd.Command { return kafkacmd.Command{} }

// conclude attaches the candidates to the finding, and adds the cause or the suspects to its text.
func (q *inquiry) conclude() {
	f, all := q.Finding, q.JudgeAll()
	lead, named := infer.Leader(all), infer.Suspects(all, f.Place)
	f.YieldsTo = q.BetterCauses(all)
	if f.Rule.NamesCause && lead == nil {
		return
	}
	if q.Symptom == brokerIsDown {
		q.repairDiskFirst(f)
	}
	f.Differential = q.Differential(all, named)
	switch {
	case lead != nil:
		q.leadWith(lead, all)
	case !f.Rule.IsFirsthand(): // what a probe has found says more than a list of suspects
		q.nameSuspects(named)
	}
}

// leadWith makes the cause the finding's reason. The summary has no room for it, because it states the impact.
func (q *inquiry) leadWith(lead *infer.Judgment, all []infer.Judgment) {
	f := q.Finding
	f.IsAfterRepair = lead.IsAfterRepair
	if lead.Clause == "" {
		return
	}
	f.What, f.Why, f.Next = cmp.Or(f.Text.Headline, f.Text.Summary), nil, ""
	f.Why.Add(shortanswer.Why, shortanswer.Essential, lead.Because()+".")
	lead.AddTo(&f.Why)
	f.Text.LeadWith(lead.Describe())
	remedy, command := q.Remedy(all)
	f.Text.Remedy, f.Text.Command = engine.JoinSentences(remedy, f.Caution), command
}

func (q *inquiry) nameSuspects(named []infer.Judgment) {
	f := q.Finding
	f.What, f.Why = cmp.Or(f.Text.Headline, f.Text.Summary), infer.DescribeSuspects(f.Kind, named)
	q.addFailedContact()
	switch {
	case len(named) == 0:
	case named[0].Condition != "":
		q.Suggest(&named[0])
	default:
		q.AddFirstSuspect(&named[0])
		f.Next, f.NextCommand = q.Steps(named)[0], kafkacmd.Command{}
		f.Text.Remedy = engine.JoinSentences(q.NextStep(named), f.Text.Remedy)
	}
}

// addFailedContact says how the address of a broker fails, if that supports no cause.
func (q *inquiry) addFailedContact() {
	if q.Finding.Kind != "brokerDown" {
		return
	}
	if c := q.cluster.lastingContact(q.broker(), readings.Closes, readings.Hangs); c != nil {
		q.Finding.Why.AddMomentary(shortanswer.Why, shortanswer.Evidence, describeContact(c))
	}
}
