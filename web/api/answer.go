package api

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

// FindingAnswer is the short form of a finding: what a reader needs first. Its wording may change.
type FindingAnswer struct {
	// What says what is wrong, as a sentence without a final period.
	What string `json:"what"`
	// Impact is a phrase that can follow What after a comma. It is absent if What says how much is affected.
	Impact string `json:"impact,omitempty"`
	// Effects says what clients experience, in complete sentences.
	Effects string `json:"effects,omitempty"`
	// Scope names the affected partitions, if there are any.
	Scope string `json:"scope,omitempty"`
	// Where says where the fault lies, with the strongest evidence for that.
	Where string `json:"where,omitempty"`
	// Why gives the cause, or else the possible causes.
	Why string `json:"why,omitempty"`
	// Next is the one step to take next.
	Next string `json:"next,omitempty"`
	// Command carries out that step, or a part of it. It is one line for a POSIX shell.
	Command string `json:"command,omitempty"`
}

func newFindingAnswer(a shortanswer.Answer) *FindingAnswer {
	if a.What == "" {
		return nil
	}
	return new(FindingAnswer(a))
}

// Answer is what a reader needs to know about a group, most important first. Its text is escaped, and its wording may change.
type Answer struct {
	// State is one of these. Later releases may add states.
	//   - critical, warning: the group has a problem.
	//   - info: it has no problem yet, but something needs a remark.
	//   - ok: the group was measured to be healthy.
	//   - noProblemSeen: all checks of a broker, a topic or the cluster passed, but they do not measure whether writes are slow or fail.
	//   - idle: no problem was found, but it has not been seen to make progress, or has nothing to consume.
	//   - unknown: its state is not known, some checks could not run, or the application's log has errors.
	//   - ignored: a group rule ignores it.
	//   - deleted: it no longer exists.
	State string `json:"state"`
	// Kind is the kind of the finding that the answer is about, if there is one.
	Kind string `json:"kind,omitempty"`
	// What says what is wrong, or that nothing is.
	What string `json:"what"`
	// Impact is the consumer lag, with the time to catch up. It is absent if the lag is not tracked, or if What includes it.
	Impact string `json:"impact,omitempty"`
	// Effects is as in [FindingAnswer].
	Effects string `json:"effects,omitempty"`
	// Owners names the members that own the affected partitions, if other partitions are not affected.
	Owners []string `json:"owners,omitempty"`
	// Where is as in [FindingAnswer].
	Where string `json:"where,omitempty"`
	// Why is as in [FindingAnswer].
	Why string `json:"why,omitempty"`
	// Exception is as in [Finding].
	Exception string `json:"exception,omitempty"`
	// Log says how often and since when the application has logged Quote, or that it has logged nothing of note. It and the next three
	// fields are present only in the output of explain with --client-log or --pods.
	Log string `json:"log,omitempty"`
	// Quote holds the telling line of the application's log and its root exception, with credentials masked.
	Quote []string `json:"quote,omitempty"`
	// Stack says what the consumer's thread is doing.
	Stack string `json:"stack,omitempty"`
	// LogNotes says what the application's files do not cover.
	LogNotes []string `json:"logNotes,omitempty"`
	// Next is as in [FindingAnswer].
	Next string `json:"next,omitempty"`
	// Command is as in [FindingAnswer].
	Command string `json:"command,omitempty"`
	// Pods names the group's Kubernetes workload, how it was found and its state, or says why none was. It is present only in the output
	// of explain with --pods.
	Pods string `json:"pods,omitempty"`
	// Also holds a sentence for each further problem, for a notable fact about a healthy group, and for an outage that has just ended.
	Also []string `json:"also,omitempty"`
	// NotChecked names the conditions that could not be checked, if no problem was found.
	NotChecked string `json:"notChecked,omitempty"`
	// NotSent says why a critical problem has not been sent as a notification.
	NotSent string `json:"notSent,omitempty"`
	// Rebalance is present if the last rebalances are the problem, or if nothing is wrong.
	Rebalance *RebalanceAnswer `json:"rebalance,omitempty"`

	// ShortWhere, ShortWhy and ShortNotChecked implement Shorter. They are empty in a decoded answer.
	ShortWhere, ShortWhy, ShortNotChecked string `json:"-"`
}

// Shorter returns the answer with less evidence in Where and Why, and no reasons in NotChecked, for an output that lacks room. It
// has an effect only on a result of NewAnswer.
func (a *Answer) Shorter() Answer {
	short := *a
	short.Where, short.Why = cmp.Or(a.ShortWhere, a.Where), cmp.Or(a.ShortWhy, a.Why)
	if a.NotChecked != "" {
		short.NotChecked = cmp.Or(a.ShortNotChecked, a.NotChecked)
	}
	return short
}

// AnswerFacts holds what an Answer is built from.
type AnswerFacts struct {
	// Group is the group ID.
	Group string
	// Now is the group's current state, or nil.
	Now *Group
	// Unanswered means that Now is nil because no instance reported the group, and not because it no longer exists.
	Unanswered bool
	// Rebalances and Episodes are the group's latest, newest first.
	Rebalances []Rebalance
	Episodes   []Episode
	Incidents  []Incident
	Gaps       []Gap
}

// NoProblemSeen is the [Answer.State] of a subject whose checks have passed, but whose health was not measured.
const NoProblemSeen = "noProblemSeen"

// maxAlso limits the further problems in an answer.
const maxAlso = 2

// NewAnswer selects the answer for a group. Several symptoms of one problem are one answer.
func NewAnswer(clock humanize.Clock, facts *AnswerFacts) *Answer {
	a, g, name := &Answer{State: "unknown"}, facts.Now, humanize.Name(facts.Group)
	state, lead, date := isNotCurrent, (*Finding)(nil), datingOf(clock)
	if g != nil {
		state, lead = g.standing()
	}
	switch {
	case g == nil && !facts.Unanswered:
		a.State, a.What = "deleted", name+" no longer exists."
	case state == hasProblem:
		a.describeFinding(g, lead, date)
		a.Also = otherProblems(lead, g.Diagnosis.Findings[1:], date)
	case state == isNotCurrent:
		a.What = "The current state of " + name + " is not known."
		a.describeLastKnown(clock, g)
	case state == isUndiagnosed:
		a.What, a.NotChecked = "The health of "+name+" is not known.", "the instance is too old to diagnose groups"
	default:
		a.describeCalm(g, date)
	}
	earlier := facts.Incidents
	if state == isImplicated {
		earlier = g.Diagnosis.withoutSettling(earlier)
	}
	if recent := recentIncident(clock, earlier); recent != "" {
		a.Also = append(a.Also, recent)
	}
	if len(facts.Episodes) > 0 && (state != hasProblem || lead.needsEpisode(&facts.Episodes[0])) {
		a.Rebalance = newRebalanceAnswer(clock, facts)
	}
	return a
}

func (a *Answer) describeFinding(g *Group, f *Finding, date shortanswer.Dating) {
	s := f.short()
	a.State, a.Kind, a.What = f.Severity, f.Kind, humanize.Escape(s.What)+didYouMean(g, f)+"."
	if f.Outlook != "" {
		a.What += " " + humanize.Escape(f.Outlook) + "."
	}
	saysDuration := s.Impact != "" && g.Lag != nil && g.Lag.State == lag.Stalled.String() && f.Kind != "crashLoop"
	saysLag := s.Impact == "" && f.Messages != nil && diagnose.Kind(f.Kind).Problem() == incident.Progress
	if a.Impact, a.Owners = "", describeOwners(g, f); !saysLag {
		a.Impact = cmp.Or(describeLeftBehind(g, f), describeImpact(g, !saysDuration))
	}
	a.Where, a.Why, a.Exception = humanize.Escape(s.Where), humanize.Escape(s.Why), humanize.Escape(f.Exception)
	a.Next, a.Command, a.NotSent = humanize.Escape(s.Next), humanize.Escape(s.Command), f.WhyNotSent()
	a.Effects = humanize.Escape(s.Effects)
	parts := f.parts()
	why, _ := parts.Only(shortanswer.Suspect, shortanswer.Why).Shorter(shortanswer.OtherGuess)
	a.ShortWhere = humanize.Escape(parts.UpTo(shortanswer.Essential).Text(shortanswer.Where, date))
	a.ShortWhy = humanize.Escape(why.Reason(date))
}

// describeCalm describes a diagnosed group that has no problem.
func (a *Answer) describeCalm(g *Group, date shortanswer.Dating) {
	d, name := g.Diagnosis, humanize.Name(g.Group)
	a.Impact = describeImpact(g, true)
	a.NotChecked, a.ShortNotChecked = humanize.Escape(strings.Join(d.Unchecked, "; ")), d.describeUnchecked()
	state, lead := g.standing()
	switch {
	case state == isIgnored:
		a.State, a.What, a.NotSent = "ignored", name+" is ignored by a group rule.", lead.WhyNotSent()
	case state == isInDoubt:
		a.describeFinding(g, lead, date)
		a.Also = append(a.Also, d.reservations()...)
		return
	case state == isPartlyChecked:
		a.What = "No problem was found in " + name + ", but some checks could not run."
	case state == isIdle && d.idleReason() != "":
		a.State, a.What = "idle", name+" is idle"+d.idleReason()+"."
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
	if f := d.remark(); f != nil {
		a.Also = []string{humanize.Escape(f.short().What) + didYouMean(g, f) + "."}
		if !g.Ignored {
			a.Next = humanize.Escape(f.short().Next)
		}
	}
	if state == isImplicated { // the reservations include any silent topic
		a.State, a.Also = "info", append(d.reservations(), a.Also...)
		return
	}
	a.describeSilentTopics(d.SilentTopics, state == isIdle)
}

// otherProblems describes the findings that are not symptoms of the leading one: a loss, and anything with a cause of its own.
func otherProblems(lead *Finding, others []Finding, date shortanswer.Dating) (all []string) {
	leadProblem := diagnose.Kind(lead.Kind).Problem()
	for i := range others {
		f := &others[i]
		problem := diagnose.Kind(f.Kind).Problem()
		isOtherLoss := incident.IsLoss(problem) != incident.IsLoss(leadProblem)
		hasOwnCause := f.cause() != "" && !lead.Supports(f.cause())
		if f.Severity == string(diagnose.Info) || !isOtherLoss && !hasOwnCause && f.Differential != nil || len(all) == maxAlso {
			continue
		}
		s := f.short()
		if s.What += "."; hasOwnCause && f.Answer != nil {
			s.What += " " + f.parts().UpTo(shortanswer.OtherGuess).Reason(date)
		}
		all = append(all, humanize.Escape(s.What))
	}
	return all
}

// Supports reports whether a cause is among the supported causes of the finding.
func (f *Finding) Supports(cause string) bool {
	isSupported := func(c Candidate) bool { return c.Cause == cause && c.Verdict == string(rootcause.Supported) }
	return f.cause() == cause || f.Differential != nil && slices.ContainsFunc(f.Differential.Candidates, isSupported)
}

// cause returns [Differential.Cause], or "".
func (f *Finding) cause() string {
	if f.Differential == nil || f.Differential.Cause == nil {
		return ""
	}
	return *f.Differential.Cause
}

// needsEpisode reports whether a finding is about the newest episode of rebalances, and has no cause for it. A classic rebalance in
// progress is in no episode yet.
func (f *Finding) needsEpisode(e *Episode) bool {
	kind := diagnose.Kind(f.Kind)
	isAboutIt := kind.Overlaps() == diagnose.PastRebalances || kind.Overlaps() == diagnose.OpenRebalance && e.CompletedAt == nil
	return isAboutIt && f.cause() == ""
}

// describeImpact returns the lag in messages and in time, and how long it will take to catch up.
func describeImpact(g *Group, withAge bool) string {
	l, isAboutLag := g.Lag, func(u shortanswer.Unchecked) bool { return u.Condition == shortanswer.ConsumerLag }
	switch {
	case l == nil:
		return ""
	case l.Messages == nil || l.AgeMs == nil || l.MinAgeMs == nil:
		return "not known"
	case *l.Messages == 0 && (len(g.Unread) > 0 || l.UncommittedPartitions > 0 || slices.ContainsFunc(g.Diagnosis.unchecked(), isAboutLag)):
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
func describeLeftBehind(g *Group, f *Finding) string {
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
func isLeftBehind(p PartitionLag) bool {
	return p.Note == string(lag.Unsubscribed) && p.Messages != nil && *p.Messages > 0
}

// maxOwners limits the members that an answer lists with their partitions.
const maxOwners = 3

// describeOwners implements Answer.Owners.
func describeOwners(g *Group, f *Finding) (all []string) {
	isAffected := func(topic string, partition int32) bool { return slices.Contains(f.Partitions[topic], partition) }
	hasOthers := g.Lag != nil && slices.ContainsFunc(g.Lag.Partitions, func(p PartitionLag) bool { return !isAffected(p.Topic, p.Partition) })
	var only *Member
	for i := 0; hasOthers && g.Type != "share" && i < len(g.Members); i++ {
		m, owned := &g.Members[i], make(Assignment)
		for topic, partitions := range m.Assigned {
			for _, p := range partitions {
				if isAffected(topic, p) {
					owned[topic] = append(owned[topic], p)
				}
			}
		}
		if len(owned) > 0 {
			all, only = append(all, m.inBrief()+" has "+humanize.PartitionsInBrief(owned)), m
		}
	}
	if len(all) == 1 { // What names the partitions
		return []string{only.inBrief()}
	}
	if more := len(all) - maxOwners; more > 0 {
		all = append(all[:maxOwners], "and "+humanize.Count(more, "other member"))
	}
	return all
}
