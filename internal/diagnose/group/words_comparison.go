package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"slices"
)

// This file words a comparison.

// describeComparison returns nil if nothing could be compared.
func (q *inquiry) describeComparison() *rootcause.Comparison {
	c := q.compared()
	if len(c.first) == 0 {
		return nil
	}
	out := &rootcause.Comparison{
		Scope: engine.JoinSentences(q.describeScope(), q.describeCommonFactors()), Change: q.describeChange(), Outcome: q.describeOutcome(),
	}
	incumbents := slices.DeleteFunc(slices.Clone(c.incumbents), func(old tenure) bool {
		return slices.ContainsFunc(c.successors, func(t tenure) bool { return t.stay == old.stay })
	})
	for i, t := range slices.Concat(incumbents, c.successors) {
		a := rootcause.Attempt{
			MemberID: t.ID, InstanceID: t.InstanceID, ClientID: t.ClientID, Host: t.Host,
			From: t.from, IsIncumbent: i < len(incumbents), Elsewhere: q.progressElsewhere(t),
		}
		if t.left != nil {
			a.Until = t.left.At
		}
		out.Attempts = append(out.Attempts, a)
	}
	if out.Omitted = max(0, len(out.Attempts)-maxAttempts); out.Omitted > 0 {
		out.Attempts = slices.Delete(out.Attempts, 1, 1+out.Omitted)
	}
	return out
}

// progressElsewhere reports whether a member advanced while it owned a stalled partition. Commits just after the stop may be for
// messages that it had processed before.
func (q *inquiry) progressElsewhere(t tenure) rootcause.Progress {
	c := q.compared()
	switch {
	case t.advancedAt == 0:
		return rootcause.UnknownProgress
	case t.from > c.stoppedAt && t.advancedSince(t.from), t.from <= c.stoppedAt && t.advancedSince(c.heldAt+c.slack):
		return rootcause.Advanced
	case t.advancedAt <= max(t.from, c.stoppedAt):
		return rootcause.DidNotAdvance
	}
	return rootcause.UnknownProgress
}

// addComparison adds the most telling facts of the comparison to a reason.
func (q *inquiry) addComparison(why *shortanswer.Parts) {
	c := q.compared()
	switch {
	case len(c.successors) > 0:
		why.Add(shortanswer.Why, shortanswer.Evidence, q.describeScope())
		why.Add(shortanswer.Why, shortanswer.Evidence, q.describeOutcome())
	case len(c.first) > 0 && q.Symptom == stalled:
		why.Add(shortanswer.Why, shortanswer.Evidence, cmp.Or(q.describeCommonFactors(), q.describeScope()))
	}
}

// describeScope says which partitions stopped and, if all did, what happened to their owners then.
func (q *inquiry) describeScope() string {
	c := q.compared()
	var stopped string
	switch {
	case len(c.first) < len(q.affected):
		return "The stall began in " + engine.SomePartitions(partitionsOf(c.first)) + "."
	case !c.isTotal() && len(c.first) > 1 && !q.sharesLeader(c.spared):
		return humanize.Count(len(c.spared), "partition") + " with other leaders advanced during the stall."
	case !c.isTotal():
		return humanize.Count(len(c.spared), "other partition") + " advanced during the stall."
	case len(c.first) < len(q.progress()): // the others may be idle
		stopped = "No partition has advanced since the stall began"
	case len(c.first) == 1:
		stopped = "The group's only partition stopped"
	case len(c.first) == 2:
		stopped = "Both partitions stopped together"
	default:
		stopped = fmt.Sprintf("All %d partitions stopped together", len(c.first))
	}
	owners, were := "member", "was"
	if len(c.incumbents) > 1 {
		owners, were = "members", "were"
	}
	switch {
	case c.onset == unknownOnset || len(c.first) < len(q.progress()):
		return stopped + "."
	case len(c.successors) == 0 && c.onset == underOldMembers && c.firstDeparture() == 0:
		return stopped + ", with no change of members."
	case q.wasDeployed():
		return fmt.Sprintf("%s when the %s %s replaced.", stopped, owners, were)
	case c.onset == withDeparture && c.wasHandedOver():
		return stopped + " at a change of owners."
	case c.onset == withDeparture:
		return fmt.Sprintf("%s when the old %s left.", stopped, owners)
	case c.onset == beforeExpiry:
		return stopped + "."
	}
	return fmt.Sprintf("%s, and the old %s stayed for %s.", stopped, owners, humanize.Seconds(c.firstDeparture()-c.heldAt))
}

// firstDeparture returns when the first incumbent lost its partition, or 0 if none has.
func (c *comparison) firstDeparture() (at int64) {
	for _, t := range c.incumbents {
		if t.until != 0 && (at == 0 || t.until < at) {
			at = t.until
		}
	}
	return at
}

// describeCommonFactors says what the stalled partitions share that the advancing ones lack. It names every factor that fits.
func (q *inquiry) describeCommonFactors() string {
	if engine.Every(q.affected, q.hasHealthySibling) {
		return q.Ask(onlySomePartitions).Text
	}
	var factors []string
	add := func(attribute func(partition) string, name func(partition) string) {
		set := isolate(q, attribute)
		if len(set) == len(q.affected) && len(engine.Distinct(set, attribute)) == 1 {
			factors = append(factors, name(set[0]))
		}
	}
	add(topicOf, func(p partition) string { return "topic " + humanize.Name(p.Topic) })
	add(ownerID, func(p partition) string { return "member " + namesOf(ownersOf(q.affected)) })
	if len(ownersOf(q.affected)) > 1 {
		add(hostOf, func(p partition) string { return "host " + humanize.Host(hostOf(p)) })
		add(rackOf, func(p partition) string { return "rack " + humanize.Name(rackOf(p)) })
	}
	add(func(p partition) string { return fmt.Sprint(p.leader) }, func(p partition) string { return fmt.Sprint("leader ", p.leader) })
	if factors == nil {
		return ""
	}
	return "No partition of " + humanize.Or(factors) + " advances, but others do."
}

func (q *inquiry) describeChange() string {
	c := q.compared()
	var change string
	switch {
	case c.onset == unknownOnset:
		return ""
	case c.firstDeparture() == 0:
		return "The owners were not replaced."
	case c.onset == underOldMembers:
		change = "The owners kept their partitions for " + humanize.Seconds(c.firstDeparture()-c.heldAt) + " after the stop."
	case c.overlaps():
		change = "New members joined before the old ones left, as in a rolling deployment."
	case c.onset == beforeExpiry:
		change = "The owners left " + humanize.Seconds(c.firstDeparture()-c.heldAt) + " after the stop, which fits their session timeout."
	case c.wasHandedOver():
		change = "The partitions were handed over when they stopped."
	case q.leftCaughtUp(greatestAge):
		change = "The owners left before any of the waiting messages was written."
	default:
		change = "The owners left when the partitions stopped."
	}
	if c.hasNewHosts() {
		change += " The new members run on other hosts."
	} else if c.hasNewClientIDs() {
		change += " The new members have other client IDs."
	}
	return change
}

// describeOutcome summarizes the attempts. It uses the past tense, so that it stays true in an incident.
func (q *inquiry) describeOutcome() string {
	c := q.compared()
	switch {
	case len(c.successors) == 0:
		return ""
	case len(c.failed) == 0 && q.Now-c.successors[0].from < max(engine.LateCommitLimit, c.slack): // its first commit is not due yet
		return ""
	case len(c.failed) == 0:
		return "No later owner advanced there."
	case !c.isLooping():
		return "One later owner lasted " + humanize.Seconds(max(c.failed[0].lasted(), second)) + "."
	}
	recent := c.recentFailures()
	owners := fmt.Sprintf("%d later owners each", len(recent))
	if len(recent) < len(c.failed) {
		owners = fmt.Sprintf("The last %d owners each", len(recent))
	}
	lengths := engine.Distinct(recent, tenure.lasted)
	shortest, longest := max(lengths[0], second), lengths[len(lengths)-1]
	isUniform := longest-shortest <= heartbeatSlack
	lasted := fmt.Sprintf("%s lasted %s to %s", owners, humanize.Seconds(shortest), humanize.Seconds(longest))
	if isUniform {
		lasted = fmt.Sprintf("%s lasted about %s", owners, humanize.Seconds((shortest+longest)/2))
	}
	switch {
	case c.isTied():
		return lasted + ", which fits both the poll interval and the session timeout."
	case c.attemptsAll(tenure.endsWithPollInterval):
		return lasted + ", and the poll interval is " + humanize.Millis(recent[0].left.RebalanceTimeout) + "."
	case c.attemptsAll(tenure.endsAtOnce):
		return fmt.Sprintf("%s left within %s.", owners, humanize.Seconds((longest/second+1)*second))
	case c.attemptsAll(tenure.endsWithSession):
		return lasted + ". They may have died early, because the session timeout is " + humanize.Millis(recent[0].left.Session.Ms) + "."
	case isUniform && len(recent) > minAttempts:
		return lasted + ", which suggests a timeout or a liveness probe."
	}
	return lasted + "."
}
