package engine

import (
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
)

// Rule declares one kind of finding.
//
// Two things decide which of a subject's findings leads. A rule's findings remove those of the rules that it Supersedes, which all have
// a higher Rank. Of the rest, the most severe one leads, and on a tie the one with the lowest Rank. The effects of another subject's
// problem come after the subject's own problems of the same severity.
type Rule struct {
	Kind Kind
	// Rank is the order in which rules run, and in which findings of the same severity are listed. Give a cause a lower rank than its
	// symptoms.
	Rank int
	// Supersedes lists the rules whose findings would only repeat a finding of this rule. See Catalog.PerPartition.
	Supersedes []Kind
	// Needs lists the inputs without which the check does not run.
	Needs Input
	// LooksBack is set if the check needs only rebalances, offset events and takeovers, so that it also works for a past time.
	// Its findings must set Until.
	LooksBack bool

	// Symptom is set if the rule reports an effect that can have several causes. Its problems then get a differential diagnosis.
	Symptom rootcause.Symptom
	// NamesCause is set if the rule's text already gives a cause, which only a supported cause in the cluster replaces.
	NamesCause bool
	// LacksCause is set if the rule has no Symptom, and says what has happened but not why. A row of evidence may then show that.
	LacksCause bool
	// Place is where the fault lies, if the finding itself shows that.
	Place rootcause.Place
	// IsOutageEffect is set if the rule reports unavailable partitions, which a finding about a broker or the cluster explains.
	IsOutageEffect bool

	// Problem puts the rule's findings into the same incident as those of other rules. By default, a kind is its own problem.
	// Problems that overlap share an incident too, except for losses.
	Problem Problem
	// Alert says how a finding about a broker, a topic or the cluster is sent.
	Alert Alerting

	// Was is the predicate with which a resolution or a report describes the finding, after the subject's name. {for} stands for the
	// duration. Omit that if the rule reports events, because an incident's duration then says little.
	Was    string
	Manual Manual

	about subject.Kind
}

// IsFirsthand reports whether the rule's findings are current even if the metadata is not.
func (r *Rule) IsFirsthand() bool { return r.Needs&Probes != 0 }

// Stage is a group of conditions that must hold for a message to be processed once and on time.
type Stage string

// These are the stages, in the order in which a message depends on them.
const (
	Availability Stage = "Availability" // the partition and the coordinator are available
	Ownership    Stage = "Ownership"    // the partition has an owner that subscribes to it
	Stability    Stage = "Stability"    // members stay long enough to make progress
	Progress     Stage = "Progress"     // commits advance as fast as producers write
	Continuity   Stage = "Continuity"   // commits move only forward, without gaps, and will continue to do so
)

// Problem names several kinds of findings that are stages or views of the same trouble. Released names are API.
type Problem string

const (
	ProgressProblem  Problem = incident.Progress // messages are held up
	StabilityProblem Problem = "stability"       // the membership keeps changing
	LossProblem      Problem = "loss"            // messages will never be processed
)

// Alerting says how the findings of a rule are sent. With the zero value, they are sent if they reach notify.severity.
type Alerting struct {
	// IsAlwaysSent is set if a warning is sent whatever notify.severity says.
	IsAlwaysSent bool
	// SparesPartitions is set if a critical finding does not mean that partitions are unavailable, so that it holds back no group's alert.
	SparesPartitions bool
	// After is how long a warning's condition must last to be an incident or an alert, if that is longer than usual.
	After int64
}

// Delay returns After for a warning, and 0 for a critical finding.
func (a Alerting) Delay(severity Severity) int64 {
	if severity == Critical {
		return 0
	}
	return a.After
}

// Manual is a rule's section of docs/findings.md. Each text holds complete sentences in Markdown. FalseAlarms and
// Limits are empty if none are known, and Evidence if the meaning is read directly from the metadata.
type Manual struct {
	// Stage is the link in the chain of conditions that a rule about groups checks, and its chapter.
	Stage Stage

	Meaning, Evidence, Confirm, Fix, FalseAlarms, Limits string
}
