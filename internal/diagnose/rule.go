package diagnose

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/manualurl"
)

// Kind identifies a rule, and the findings that it reports. Released kinds are API.
type Kind string

// rule is the definition of one kind of finding.
type rule struct {
	Kind Kind
	// About is the type of subject that the rule checks. It is a group by default.
	About subject.Kind
	// OrCluster is set if a rule about a broker runs for the cluster instead, when the facts do not come from a view. See CheckState.
	OrCluster bool
	// Stage is the link in the chain of conditions that the rule checks, and its section of the manual.
	Stage stage
	// Rank orders findings of the same severity, lowest first. Give a cause a lower rank than its symptoms.
	Rank int
	// Problem puts the rule's findings into the same incident as those of other rules. By default, a kind is its own problem.
	// Problems that overlap share an incident too, except for losses.
	Problem problem
	// Symptom is set if the rule reports an effect that can have several causes. Its problems then get a differential diagnosis.
	Symptom rootcause.Symptom
	// NamesCause is set if the rule's text already gives a cause, which only a supported cause in the cluster replaces.
	NamesCause bool
	// Place is where the fault lies, if the finding itself shows that.
	Place rootcause.Place
	// LooksBack is set if the check needs only rebalances, offset events and takeovers, so that it also works for a past time.
	// Its findings must set Until.
	LooksBack bool
	// Needs lists the inputs without which the check does not run.
	Needs input
	// SurvivesUnknownMembers is set if the check also works on the commits alone. See diagnosis.hasOnlyCommits.
	SurvivesUnknownMembers bool
	// IsFirsthand is set if the findings rest on readings, so that they are current even if the metadata is not.
	IsFirsthand bool
	// Uses lists further inputs that the check examines if they are available.
	Uses input
	// Overlaps says what else reports the same problem, if anything does.
	Overlaps Overlap
	// Alert says how a finding about a broker, a topic or the cluster is sent.
	Alert Alerting
	// Was is the kind's entry in pastTense, for a rule that is not listed there.
	Was string
	// Explains lists the rules that must omit the partitions of this rule's findings. They call diagnosis.isExplained.
	Explains []Kind
	// Replaces lists the rules that do not run if this rule has a finding.
	Replaces []Kind
	Manual   manual
	// Check calls diagnosis.add for each finding, and diagnosis.notChecked for what it cannot decide. It should not allocate
	// for a healthy group. If it can report a group that keeps up, see memo.
	Check func(*diagnosis)
}

// stage is a group of conditions that must hold for a message to be processed once and on time.
type stage string

// These are the stages, in the order in which a message depends on them.
const (
	Availability stage = "Availability" // the partition and the coordinator are available
	Ownership    stage = "Ownership"    // the partition has an owner that subscribes to it
	Stability    stage = "Stability"    // members stay long enough to make progress
	Progress     stage = "Progress"     // commits advance as fast as producers write
	Continuity   stage = "Continuity"   // commits move only forward, without gaps, and will continue to do so

	// Infrastructure holds the rules about other subjects than groups.
	Infrastructure stage = "Brokers and topics"
)

// problem names several kinds of findings that are stages or views of the same trouble. Released names are API.
type problem string

const (
	progress  problem = incident.Progress // messages are held up
	stability problem = "stability"       // the membership keeps changing
	loss      problem = "loss"            // messages will never be processed
)

// Overlap identifies a problem that is also reported outside a group's diagnosis. The zero value means none.
type Overlap uint8

// These are the overlaps.
const (
	Cluster        Overlap = iota + 1 // unavailable partitions, which a finding about a broker or the cluster explains
	PastRebalances                    // rebalances that an episode describes
	OpenRebalance                     // the rebalance in progress
)

// Alerting says how the findings of a rule are sent. With the zero value, they are sent under their own kind if they reach
// notify.severity.
type Alerting struct {
	// Kind replaces the rule's kind in the alert. It keeps a released alert kind that a rule about groups also has.
	Kind Kind
	// IsAlwaysSent is set if a warning is sent whatever notify.severity says.
	IsAlwaysSent bool
	// SparesPartitions is set if a critical finding does not mean that partitions are unavailable, so that it holds back no group's alert.
	SparesPartitions bool
	// After is how long the condition must last to be an incident or an alert, if that is longer than usual.
	After int64
	// CriticalKind, if set, is the alert kind of a critical finding. The other fields then apply only to warnings.
	CriticalKind Kind
}

// For returns how a finding of the given severity is sent.
func (a Alerting) For(severity Severity) Alerting {
	if severity == Critical && a.CriticalKind != "" {
		return Alerting{Kind: a.CriticalKind}
	}
	return a
}

// manual is a rule's section of docs/findings.md. Each field holds complete sentences in Markdown. FalseAlarms and
// Limits are empty if none are known, and Evidence if the meaning is read directly from the metadata.
type manual struct{ Meaning, Evidence, Confirm, Fix, FalseAlarms, Limits string }

// defined holds all rules. It does not change after package initialization.
var defined = make(map[Kind]*rule)

// define adds a rule to the catalog. It must only be called to initialize a package-level variable.
func define(r rule) Kind {
	if defined[r.Kind] != nil {
		panic("rule " + r.Kind + " is defined twice")
	}
	defined[r.Kind] = &r
	return r.Kind
}

// Kinds returns the kinds of all rules, sorted.
func Kinds() []Kind { return slices.Sorted(maps.Keys(defined)) }

// GroupKinds returns the kinds of the rules about groups, sorted.
func GroupKinds() []Kind {
	return slices.DeleteFunc(Kinds(), func(k Kind) bool { return k.About() != subject.Group })
}

// definition returns the kind's rule, which is empty if this release has none.
func (k Kind) definition() *rule { return cmp.Or(defined[k], noRule) }

var noRule = new(rule)

// About returns the type of subject that findings of this kind are about.
func (k Kind) About() subject.Kind { return k.definition().About }

// Overlaps returns what else reports the same problem as the kind's rule, or 0.
func (k Kind) Overlaps() Overlap { return k.definition().Overlaps }

// IsFirsthand reports whether findings of this kind are current even if the metadata is not.
func (k Kind) IsFirsthand() bool { return k.definition().IsFirsthand }

// Alerting returns how findings of this kind are sent.
func (k Kind) Alerting() Alerting { return k.definition().Alert }

// Problem returns the problem of the incidents that findings of this kind belong to.
func (k Kind) Problem() string {
	if r := defined[k]; r != nil && r.Problem != "" {
		return string(r.Problem)
	}
	return string(k)
}

// ManualURL returns the URL of the kind's section in the manual.
func (k Kind) ManualURL() string { return manualurl.Finding(string(k)) }
