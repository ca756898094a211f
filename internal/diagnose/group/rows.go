package group

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/infer"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/web/api"
)

// This file words the rows of evidence that only a group has.

// addEvidence attaches the evidence to each problem that no other subject's problem explains.
func (d *diagnosis) addEvidence() {
	for i := range d.Findings {
		f := &d.Findings[i]
		if !d.NeedsEvidence(f) || d.skipsInquiry || f.Cause != nil {
			continue
		}
		q := d.InquestInto(f)
		if q.Topics == nil {
			d.eachConsumedTopic(func(name string) { q.Topics = append(q.Topics, name) })
		}
		q.Created = d.createdAt()
		q.ClientIDs = engine.Distinct(d.Members, func(m *groups.Member) string { return m.ClientID })
		f.Found = slices.Concat(f.Found, d.rebalanceRows(q), d.offsetRows(q), d.refusalRows(q), []evidence.Row{
			evidence.State(evidence.Partitions, "", d.describePartitions(f), evidence.StateScore+2),
			evidence.State(evidence.Rates, "", d.describeRates(f.Since), evidence.StateScore+1),
			evidence.State(evidence.Group, "", d.describeMembers(), evidence.StateScore),
		})
		d.AddEvidence(f, q, f.HasOnlySuspects() && f.ClientEvent == 0)
	}
}

// comparisonRow returns the comparison of a stall. It can lead if it says more than which partitions have stopped.
func (q *inquiry) comparisonRow() evidence.Row {
	c := q.Finding.Comparison
	if c == nil {
		return evidence.Row{}
	}
	row := evidence.State(evidence.Comparison, "", engine.JoinSentences(c.Scope, c.Change, c.Outcome), evidence.ComparisonScore)
	if q.compared().isLooping() {
		row.Lead = c.Outcome
	} else if q.Symptom == stalled && !engine.Every(q.affected, q.hasHealthySibling) {
		row.Lead = q.describeCommonFactors()
	}
	return row
}

// observations lists the facts that are worth showing, although they support no cause.
var observations = []struct {
	symptoms symptoms
	question *infer.Question
}{
	{symptoms{stalled}, atOffsetGap},
	{engine.Stopping, partitionMoved},
	{symptoms{stalled, cannotJoin, rebalancing, repeating}, coordinatorMoved},
	{symptoms{stalled}, beganWithRebalance},
	{symptoms{repeating, skipping}, committedLate},
	{symptoms{slow}, ratesDiffer},
}

func (q *inquiry) observedRows() (rows []evidence.Row) {
	for _, o := range observations {
		if slices.Contains(o.symptoms, q.Symptom) {
			rows = append(rows, q.Ask(o.question).Row())
		}
	}
	return rows
}

// rebalanceRows returns the rebalances that are nearest to the onset. One row stands for all that have the same kind of cause.
func (d *diagnosis) rebalanceRows(q *engine.Inquest) (rows []evidence.Row) {
	type tally struct {
		nearest      *rebalance.Rebalance
		score, count int
	}
	var all []tally
	for _, r := range rebalance.WithLog(d.rebalances, d.surroundings.brokerLog.Of(d.ID)) {
		if !q.Period.Has(r.StartedAt) || len(r.Causes) == 0 {
			continue
		}
		i := slices.IndexFunc(all, func(t tally) bool { return t.nearest.Causes[0].Kind == r.Causes[0].Kind })
		if i < 0 {
			i, all = len(all), append(all, tally{})
		}
		if score := q.Score(evidence.Notable, evidence.Named, r.StartedAt); score >= all[i].score {
			all[i].nearest, all[i].score = r, score
		}
		all[i].count++
	}
	for _, t := range all {
		cause := &t.nearest.Causes[0]
		clause := "the group rebalanced because " + humanize.Escape(cause.Summary)
		if cause.Confidence != rebalance.Certain {
			clause = "the group rebalanced, probably because " + humanize.Escape(cause.Summary)
		}
		if t.count > 1 {
			clause += fmt.Sprintf("; one of %d such rebalances", t.count)
		}
		rows = append(rows, evidence.Event(evidence.Members, t.nearest.StartedAt, d.ID, clause, t.score))
	}
	return rows
}

// offsetRows returns the irregular changes of the committed offsets.
func (d *diagnosis) offsetRows(q *engine.Inquest) (rows []evidence.Row) {
	for i := range d.events {
		e := &d.events[i]
		if !q.Period.Has(e.First) || slices.ContainsFunc(rows, func(r evidence.Row) bool { return int64(r.At) == e.First }) {
			continue
		}
		clause := fmt.Sprintf("the committed offset of %s went from %d to %d", humanize.Partition(e.Topic, e.Partition), e.From, e.To)
		if e.To < 0 {
			clause = fmt.Sprintf("the committed offset of %s, which was %d, was removed", humanize.Partition(e.Topic, e.Partition), e.From)
		}
		others := -1
		for n := range d.events {
			if d.events[n].First == e.First {
				others++
			}
		}
		if others > 0 {
			clause += ", together with " + humanize.Count(others, "other offset")
		}
		rows = append(rows, evidence.Event(evidence.Offsets, e.First, d.ID, clause, q.Score(evidence.Unusual, evidence.Named, e.First)))
	}
	return rows
}

// refusalRows returns what the brokers have refused or failed to do for the group, which leaves no record.
func (d *diagnosis) refusalRows(q *engine.Inquest) (rows []evidence.Row) {
	log := d.surroundings.brokerLog
	if log == nil {
		return nil
	}
	subjects := slices.DeleteFunc(slices.Clone(d.surroundings.loggedSubjects()), func(name string) bool {
		return !slices.ContainsFunc(q.Topics, func(topic string) bool { return evidence.Mentions(name, topic) })
	})
	for _, e := range log.Of(d.ID, subjects...) {
		if what := refusals[e.Kind]; what != "" && e.Since != 0 && e.At >= q.Period.From {
			row := evidence.Event(evidence.Log, e.Since, string(e.Kind), "a broker logged "+what, q.Score(evidence.Unusual, evidence.Named, e.Since))
			row.Last, row.UntrustedText = api.Time(e.At), []string{humanize.Escape(logentry.Quote(e.Line))}
			rows = append(rows, row)
		}
	}
	return rows
}

var refusals = map[brokerlog.Kind]string{
	brokerlog.Denied: "a denied request", brokerlog.JoinRefused: "a refused join", brokerlog.MemberFenced: "a fenced member",
	brokerlog.WriteFailed: "a failed write of the group's state", brokerlog.RecordTooLarge: "an oversized group record",
	brokerlog.FetchFailed: "a failed fetch",
}

// describePartitions lists the affected partitions with the most lag, and counts the others.
func (d *diagnosis) describePartitions(f *engine.Finding) string {
	const maxListed = 3
	if d.lag == nil {
		return ""
	}
	all := slices.DeleteFunc(d.progress(), func(p *lag.PartitionLag) bool { return p.State == lag.Unknown })
	affected := slices.DeleteFunc(slices.Clone(all), func(p *lag.PartitionLag) bool {
		return f.Partitions != nil && !partitions(f.Partitions).Contains(p.Topic, p.Number)
	})
	slices.SortStableFunc(affected, func(a, b *lag.PartitionLag) int { return cmp.Compare(b.Messages, a.Messages) })
	var sentences []string
	for _, p := range affected[:min(len(affected), maxListed)] {
		sentences = append(sentences, fmt.Sprintf("%s (leader %d) has a lag of %d, and committed offset %d %s.",
			humanize.Partition(p.Topic, p.Number), leaderOf(d.Topics, p.Partition), p.Messages, p.Committed, engine.Ago(p.CommittedAt)))
	}
	others := slices.DeleteFunc(all, func(p *lag.PartitionLag) bool { return slices.Contains(affected[:len(sentences)], p) })
	if len(others) > 0 {
		keepUp := len(slices.DeleteFunc(slices.Clone(others), func(p *lag.PartitionLag) bool { return p.State != lag.KeepsUp }))
		sentences = append(sentences, fmt.Sprintf("%d of %s kept up.", keepUp, humanize.Count(len(others), "other partition")))
	}
	return strings.Join(sentences, " ")
}

// ratePeriod is the time before the onset with which the traffic is compared.
const ratePeriod = 15 * minute

// describeRates compares the traffic on each side of the onset. If that is unknown, it compares the last 3 min with the time before.
func (d *diagnosis) describeRates(onset int64) string {
	split, from := onset, onset-ratePeriod
	if onset == 0 {
		split, from = d.Now-3*minute, d.Now-ratePeriod
	}
	var before, after lagarchive.Flow
	for flow := range d.surroundings.lagFlows(d.ID) {
		if flow.From >= split {
			after = after.With(flow)
		} else if flow.From >= from && flow.Until <= split {
			before = before.With(flow)
		}
	}
	describe := func(f lagarchive.Flow) string {
		return wording.Rate(f.Produced) + " written and " + wording.Rate(f.Consumed) + " committed"
	}
	switch {
	case after.Until == 0:
		return ""
	case before.Until == 0:
		return "Messages per second: " + describe(after) + "."
	case onset == 0:
		return "Messages per second: " + describe(before) + " earlier, and " + describe(after) + " in the last 3 min."
	}
	return "Messages per second: " + describe(before) + " before the onset, and " + describe(after) + " since."
}

// describeMembers says what the group consists of, and what is usual for it.
func (d *diagnosis) describeMembers() string {
	text := fmt.Sprintf("It is a %s group with %s", d.Type, humanize.Count(len(d.Members), "member"))
	if usual := int(d.baseline.Activity.UsualSize(d.Now)); usual > 0 && usual != len(d.Members) {
		text += fmt.Sprintf(" (usually %d)", usual)
	}
	if libraries := d.Clients(d.Members...).Identify(); libraries.IsConfirmed() {
		text += ", using " + libraries.Name()
	}
	if all := d.progress(); len(all) > 0 {
		text += ", on " + humanize.Count(len(all), "partition")
		if usual := int64(d.baseline.Rhythm(all[0].Topic).Usual); usual > 0 {
			text += ". It usually commits " + humanize.Name(all[0].Topic) + " every " + humanize.Seconds(max(usual, second))
		}
	}
	return text + "."
}
