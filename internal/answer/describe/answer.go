package describe

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/web/api"
)

// Shorter returns the answer about a group with less evidence in Where and Why, and no reasons in NotChecked, for an output that
// lacks room. g may be nil.
func Shorter(a api.Answer, g *api.Group, clock humanize.Clock) api.Answer {
	if g == nil || g.Diagnosis == nil {
		return a
	}
	if state, lead := standingOf(g); state == hasProblem || state == isInDoubt {
		parts, date := Parts(lead), datingOf(clock)
		why, _ := parts.Only(shortanswer.Suspect, shortanswer.Why).Shorter(shortanswer.OtherGuess)
		a.Where = humanize.Escape(parts.UpTo(shortanswer.Essential).Text(shortanswer.Where, date))
		a.Why = humanize.Escape(why.Reason(date))
	}
	if a.NotChecked != "" {
		a.NotChecked = cmp.Or(describeUnchecked(g.Diagnosis), a.NotChecked)
	}
	return a
}

// AnswerFacts holds what an Answer is built from.
type AnswerFacts struct {
	// Group is the group ID.
	Group string
	// Now is the group's current state, or nil.
	Now *api.Group
	// Unanswered means that Now is nil because no instance reported the group, and not because it no longer exists.
	Unanswered bool
	// Rebalances and Episodes are the group's latest, newest first.
	Rebalances []api.Rebalance
	Episodes   []api.Episode
	Incidents  []api.Incident
	Gaps       []api.Gap
}

// maxAlso limits the further problems in an answer.
const maxAlso = 2

// Answer selects the answer for a group. Several symptoms of one problem are one answer.
func Answer(clock humanize.Clock, facts *AnswerFacts) *api.Answer {
	a, g, name := &api.Answer{State: "unknown"}, facts.Now, humanize.Name(facts.Group)
	state, lead, date := isNotCurrent, (*api.Finding)(nil), datingOf(clock)
	if g != nil {
		state, lead = standingOf(g)
	}
	switch {
	case g == nil && !facts.Unanswered:
		a.State, a.What = "deleted", name+" no longer exists."
	case state == hasProblem:
		describeFinding(a, g, lead, date)
		a.Also = otherProblems(lead, g.Diagnosis.Findings[1:], date)
	case state == isNotCurrent:
		a.What = "The current state of " + name + " is not known."
		describeLastKnown(a, clock, g)
	default:
		describeCalm(a, g, date)
	}
	earlier := facts.Incidents
	if state == isImplicated {
		earlier = withoutSettling(g.Diagnosis, earlier)
	}
	if recent := recentIncident(clock, earlier); recent != "" {
		a.Also = append(a.Also, recent)
	}
	if len(facts.Episodes) > 0 && (state != hasProblem || needsEpisode(lead, &facts.Episodes[0])) {
		a.Rebalance = newRebalanceAnswer(clock, facts)
	}
	return a
}

func describeFinding(a *api.Answer, g *api.Group, f *api.Finding, date shortanswer.Dating) {
	parts := Parts(f)
	s := parts.Answer(date)
	a.State, a.Kind, a.What = f.Severity, f.Kind, humanize.Escape(s.What)+didYouMean(g, f)+"."
	a.What = shortanswer.Join(a.What, humanize.Escape(parts.Text(shortanswer.Remark, date)))
	saysDuration := s.Impact != "" && g.Lag != nil && g.Lag.State == lag.Stalled.String() && f.Kind != "crashLoop"
	saysLag := s.Impact == "" && f.Messages != nil && diagnose.Kind(f.Kind).Problem() == incident.Progress
	if a.Impact, a.Owners = "", describeOwners(g, f); !saysLag {
		a.Impact = cmp.Or(describeLeftBehind(g, f), describeImpact(g, !saysDuration))
	}
	a.Where, a.Why, a.Exception = humanize.Escape(s.Where), humanize.Escape(s.Why), humanize.Escape(f.Exception)
	a.Next, a.Command, a.NotSent = humanize.Escape(s.Next), humanize.Escape(s.Command), WhyNotSent(f)
	a.Effects = humanize.Escape(s.Effects)
	if row := evidence.Leader(f.EvidenceRows); row != nil {
		a.Quote = row.UntrustedText
	}
}

// describeCalm describes a diagnosed group that has no problem.
func describeCalm(a *api.Answer, g *api.Group, date shortanswer.Dating) {
	d, name := g.Diagnosis, humanize.Name(g.Group)
	a.Impact = describeImpact(g, true)
	a.NotChecked = NotChecked(d)
	state, lead := standingOf(g)
	switch {
	case state == isIgnored:
		a.State, a.What, a.NotSent = "ignored", name+" is ignored by a group rule.", WhyNotSent(lead)
	case state == isInDoubt:
		describeFinding(a, g, lead, date)
		a.Also = append(a.Also, reservations(d, date)...)
		return
	case state == isPartlyChecked:
		a.What = "No problem was found in " + name + ", but some checks could not run."
	case state == isIdle && idleReason(d) != "":
		a.State, a.What = "idle", name+" is idle"+idleReason(d)+"."
	case state == isIdle:
		a.State, a.What = "idle", "No problem was found in "+name+", but no recent progress shows that its consumers work."
	case g.Lag != nil && g.Lag.State == lag.KeepsUp.String() && g.Lag.AgeMs != nil && len(g.Members) > 0:
		a.State, a.Impact = "ok", ""
		a.What = fmt.Sprintf("%s is keeping up: %s, %s, %s of lag.", name, humanize.Count(len(g.Members), "member"),
			humanize.Count(len(g.Lag.Partitions), "partition"), humanize.Seconds(*g.Lag.AgeMs))
	case state == isImplicated:
		a.What = name + " has no problem of its own."
	default:
		a.State, a.What = "ok", name+" is healthy."
	}
	if f := remarkOf(d); f != nil {
		a.Also = []string{what(f, date) + didYouMean(g, f) + "."}
		if !g.Ignored {
			a.Next = humanize.Escape(Parts(f).Text(shortanswer.Next, date))
		}
	}
	if state == isImplicated { // the reservations include any silent topic
		a.State, a.Also = "info", append(reservations(d, date), a.Also...)
		return
	}
	describeSilentTopics(a, d.SilentTopics, state == isIdle)
}

// otherProblems describes the findings that are not symptoms of the leading one: a loss, and anything with a cause of its own.
func otherProblems(lead *api.Finding, others []api.Finding, date shortanswer.Dating) (all []string) {
	leadProblem := diagnose.Kind(lead.Kind).Problem()
	for i := range others {
		f := &others[i]
		problem := diagnose.Kind(f.Kind).Problem()
		isOtherLoss := incident.IsLoss(problem) != incident.IsLoss(leadProblem)
		hasOwnCause := causeOf(f) != "" && !lead.Supports(causeOf(f))
		isSymptom := !isOtherLoss && !hasOwnCause && f.Differential != nil
		if f.Severity == string(diagnose.Info) || isSymptom || len(all) == maxAlso {
			continue
		}
		sentence := what(f, date) + "."
		if hasOwnCause {
			sentence = shortanswer.Join(sentence, humanize.Escape(shortanswer.Parts(f.Parts).UpTo(shortanswer.OtherGuess).Reason(date)))
		}
		all = append(all, sentence)
	}
	return all
}

// causeOf returns [api.Differential.Cause], or "".
func causeOf(f *api.Finding) string {
	if f.Differential == nil || f.Differential.Cause == nil {
		return ""
	}
	return *f.Differential.Cause
}

// needsEpisode reports whether a finding is about the newest episode of rebalances, and has no cause for it. A classic rebalance in
// progress is in no episode yet.
func needsEpisode(f *api.Finding, e *api.Episode) bool {
	kind := diagnose.Kind(f.Kind)
	isAboutIt := kind == group.RebalanceStorm || kind == group.RebalanceWaiting && e.CompletedAt == nil
	return isAboutIt && causeOf(f) == ""
}

// describeImpact returns the lag in messages and in time, and how long it will take to catch up.
func describeImpact(g *api.Group, withAge bool) string {
	l, isAboutLag := g.Lag, func(u api.UncheckedCondition) bool { return u.Condition == shortanswer.ConsumerLag }
	switch {
	case l == nil:
		return ""
	case l.Messages == nil || l.AgeMs == nil || l.MinAgeMs == nil:
		return "not known"
	case *l.Messages == 0 && (len(g.Unread) > 0 || l.UncommittedPartitions > 0 || slices.ContainsFunc(g.Diagnosis.UncheckedConditions, isAboutLag)):
		return "none where it could be measured"
	case *l.Messages == 0 && l.Problem == "" && slices.ContainsFunc(l.Partitions, isLeftBehind):
		return "none in the subscribed topics"
	case *l.Messages == 0 && l.Problem == "":
		return "none"
	}
	text, age := humanize.Count(*l.Messages, "message"), humanize.Seconds(*l.AgeMs)
	if l.Problem != "" || l.UncommittedPartitions > 0 {
		text = "at least " + text
	}
	if l.Problem == "" && l.MaxAgeMs == nil {
		age = "at least " + humanize.Seconds(*l.MinAgeMs)
	}
	if withAge {
		text += ", " + age
	}
	if l.CatchUpInMs != nil && l.State != lag.KeepsUp.String() {
		text += "; about " + humanize.Seconds(*l.CatchUpInMs) + " to catch up"
	}
	return text
}

// describeLeftBehind counts the messages that a finding is about if the group's lag omits them, and otherwise returns "".
func describeLeftBehind(g *api.Group, f *api.Finding) string {
	var messages int64
	var topics []string
	for i := 0; g.Lag != nil && i < len(g.Lag.Partitions); i++ {
		if p := g.Lag.Partitions[i]; isLeftBehind(p) && slices.Contains(f.Partitions[p.Topic], p.Partition) {
			messages, topics = messages+*p.Messages, append(topics, p.Topic)
		}
	}
	if topics == nil {
		return ""
	}
	names := humanize.And(humanize.Limit(humanize.Names(slices.Compact(topics)), 3))
	return humanize.Count(messages, "message") + " in " + names + ", to which no member subscribes"
}

// isLeftBehind reports whether messages are waiting in a partition that the group's lag omits.
func isLeftBehind(p api.PartitionLag) bool {
	return p.Note == string(lag.Unsubscribed) && p.Messages != nil && *p.Messages > 0
}

// maxOwners limits the members that an answer lists with their partitions.
const maxOwners = 3

// describeOwners implements Answer.Owners.
func describeOwners(g *api.Group, f *api.Finding) (all []string) {
	isAffected := func(topic string, partition int32) bool { return slices.Contains(f.Partitions[topic], partition) }
	hasOthers := g.Lag != nil && slices.ContainsFunc(g.Lag.Partitions, func(p api.PartitionLag) bool { return !isAffected(p.Topic, p.Partition) })
	var only *api.Member
	for i := 0; hasOthers && g.Type != "share" && i < len(g.Members); i++ {
		m, owned := &g.Members[i], make(api.Assignment)
		for topic, partitions := range m.Assigned {
			for _, p := range partitions {
				if isAffected(topic, p) {
					owned[topic] = append(owned[topic], p)
				}
			}
		}
		if len(owned) > 0 {
			all, only = append(all, memberInBrief(m)+" has "+humanize.PartitionsInBrief(owned)), m
		}
	}
	if len(all) == 1 { // What names the partitions
		return []string{memberInBrief(only)}
	}
	if more := len(all) - maxOwners; more > 0 {
		all = append(all[:maxOwners], "and "+humanize.Count(more, "other member"))
	}
	return all
}
