package rules

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/answer/incident"
	"github.com/kraftside/kraftside/internal/answer/manualurl"
	"github.com/kraftside/kraftside/internal/rules/rootcause"
)

// Kind identifies a rule, and the findings that it reports. Released kinds are API.
type Kind string

// rule is the definition of one kind of finding.
type rule struct {
	Kind Kind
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
	// Uses lists further inputs that the check examines if they are available.
	Uses input
	// Subject says what else reports the same problem, if anything does.
	Subject Subject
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
)

// problem names several kinds of findings that are stages or views of the same trouble. Released names are API.
type problem string

const (
	progress  problem = incident.Progress // messages are held up
	stability problem = "stability"       // the membership keeps changing
	loss      problem = "loss"            // messages will never be processed
)

// Subject identifies a problem that is also reported outside a group's diagnosis. The zero value means none.
type Subject uint8

// These are the subjects.
const (
	Cluster        Subject = iota + 1 // a problem that cluster health reports
	PastRebalances                    // rebalances that an episode describes
	OpenRebalance                     // the rebalance in progress
)

// manual is a rule's section of docs/findings.md. Each field holds complete sentences in Markdown. FalseAlarms and
// Limits are empty if none are known.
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

// Subject returns the subject of the kind's rule, or 0 if this release has no such rule.
func (k Kind) Subject() Subject {
	if r := defined[k]; r != nil {
		return r.Subject
	}
	return 0
}

// Problem returns the problem of the incidents that findings of this kind belong to.
func (k Kind) Problem() string {
	if r := defined[k]; r != nil && r.Problem != "" {
		return string(r.Problem)
	}
	return string(k)
}

// ManualURL returns the URL of the kind's section in the manual.
func (k Kind) ManualURL() string { return manualurl.Finding(string(k)) }
