package engine

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file lets a finding explain findings about other subjects, which then become its impact instead of problems of their own.

// Reach says what a finding about a broker or the cluster can explain. Any field may be nil.
type Reach struct {
	// Partition reports whether the finding accounts for a partition's missing leader or replicas. It thereby explains the findings
	// about the partition's topic, and about the groups that depend on the partition.
	Partition func(topic string, p *image.Partition) bool
	// Finding reports whether it accounts for another finding about a broker or the cluster.
	Finding func(*Finding) bool
	// ResultsFrom is the reverse: it reports whether another finding accounts for this one.
	ResultsFrom func(*Finding) bool
	// Group reports whether it accounts for a group's problem, although the metadata shows no unavailable partition.
	Group func(*pipeline.Group, *Finding) bool
	// Victim reports whether it blocks a group whose partitions the metadata shows as available.
	Victim func(*pipeline.Group) bool
}

// LinkCauses sets ExplainedBy in findings that are sorted by severity and rank. Only an earlier finding can explain a later one,
// so no finding hides a more severe one, and there are no cycles.
func LinkCauses(all []*Finding) {
	for i, effect := range all {
		explains := func(cause *Finding) bool {
			return cause.Reach.Finding != nil && cause.Reach.Finding(effect) || effect.Reach.ResultsFrom != nil && effect.Reach.ResultsFrom(cause)
		}
		if n := slices.IndexFunc(all[:i], explains); n >= 0 {
			effect.Cause = all[n].Root()
			effect.ExplainedBy = effect.Cause.ID()
		}
	}
}

// Root returns the finding about a broker or the cluster that is listed and sent in place of f, which may be f itself.
func (f *Finding) Root() *Finding { return cmp.Or(f.Cause, f) }

// ID identifies the finding among the findings of all subjects.
func (f *Finding) ID() subject.Finding {
	return subject.Finding{Subject: f.Subject, Kind: string(f.Kind)}
}

// Causes lists the findings about the cluster, its brokers and the traffic of topics, most severe first.
type Causes []*Finding

// Of returns the finding that accounts for any of some partitions, or nil. It is at least as severe as the given severity.
// Its root may concern other partitions, so only the finding itself may be stated as their cause.
func (all Causes) Of(topics *image.TopicsImage, affected Partitions, severity Severity) *Finding {
	for _, f := range all {
		if f.Severity.Compare(severity) <= 0 && f.reaches(topics, affected) {
			return f
		}
	}
	return nil
}

func (f *Finding) reaches(topics *image.TopicsImage, affected Partitions) bool {
	if f.Reach.Partition == nil {
		return false
	}
	for name, p := range affected.In(topics) {
		if f.Reach.Partition(name, p) {
			return true
		}
	}
	return false
}

// FencingDelay is how long before it is fenced a crashed or frozen broker may affect clients.
const FencingDelay = 30 * second

// IsProblem reports whether a finding is a warning or critical.
func IsProblem(f Finding) bool { return f.Severity != Info }

// LongestFuse is how long a client may endure an outage before it fails. The longest defaults, max.poll.interval.ms and
// task.timeout.ms, are 5 min, and a restart may follow.
const LongestFuse = 15 * minute

// Link makes a finding lead with its cause in another subject, which may be nil. afterward follows the cause's next step.
func (f *Finding) Link(cause *Finding, afterward string) {
	if cause == nil || f.Severity == Info {
		return
	}
	f.Cause, f.ExplainedBy = cause, cause.Root().ID()
	because := "Because "
	if !f.Rule.IsOutageEffect { // only the timing links it to the outage
		because = "Probably because "
	}
	reason := because + f.Cause.Clause + "."
	f.Place, f.PlaceEvidence, f.PlaceDetail = rootcause.InCluster, "", ""
	if f.Blame != nil && f.Cause.Reach.Group != nil { // its own answer names the same cause, with more evidence
		return
	}
	f.Differential, f.ClientEvent, f.Pods = nil, 0, nil
	f.What, f.Why, f.Next, f.Text = "", nil, "", f.RuleText
	f.Why.Add(shortanswer.Why, shortanswer.Essential, reason)
	f.Text.LeadWith(reason)
	f.Text.Remedy, f.Text.Command = JoinSentences(f.Cause.Answer().Next, afterward), kafkacmd.Command{}
}

// MaxVictims limits the groups that a finding names.
const MaxVictims = 200

// NamesBroker reports whether the finding says which brokers have the problem.
func (f *Finding) NamesBroker() bool {
	return f.Brokers != nil || slices.ContainsFunc(f.Involves, func(id subject.ID) bool { return id.Kind == subject.Broker })
}

func (f *Finding) InvolveBrokers(ids []kafka.NodeID) {
	for _, id := range ids {
		f.Involves = append(f.Involves, subject.OfBroker(id))
	}
}

// InvolveTopic may be called for each of a topic's partitions in turn.
func (f *Finding) InvolveTopic(name string) {
	if id, n := subject.OfTopic(name), len(f.Involves); n == 0 || f.Involves[n-1] != id {
		f.Involves = append(f.Involves, id)
	}
}

// StoppedWith reports whether a finding says that group g has stopped, for no other reason, since a broker that it depends on began
// to flap, or to hold up writes.
func (s *Shared) StoppedWith(g *pipeline.Group, f *Finding, broker kafka.NodeID, since int64) bool {
	lead := f.Differential.Leading()
	hasOwnCause := lead == nil && f.Rule.NamesCause || lead != nil && lead.Cause != "coordinatorFault"
	isExplainedByOther := f.Cause != nil && f.Cause.Subject != subject.OfBroker(broker)
	beganWithIt := f.Since >= since-LateCommitLimit && f.Since <= since+LongestFuse
	if !slices.Contains(Stopping, f.Rule.Symptom) || hasOwnCause || isExplainedByOther || !beganWithIt {
		return false
	}
	for _, needed := range []Partitions{f.Partitions, {kafka.OffsetsTopic: {g.Partition}}} {
		for _, p := range needed.In(s.Topics) {
			if slices.Contains(p.Replicas, broker) {
				return true
			}
		}
	}
	return false
}

// Blame is a root cause of a group's finding that lies in one broker's listeners.
type Blame struct {
	Broker             kafka.NodeID
	Cause, Clause, Fix string
	IsCommonFactor     bool // see fact
}

// MaxNamedVictims limits the groups that one instance names for one broker.
const MaxNamedVictims = 20

// These list the symptoms of a fault that stops a group, and of one that may only disrupt it.
var (
	Stopping   = []rootcause.Symptom{rootcause.Stalled, rootcause.CannotJoin}
	Disrupting = []rootcause.Symptom{rootcause.Stalled, rootcause.CannotJoin, rootcause.Rebalancing}
)
