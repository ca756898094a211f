// Package rootcause holds the result of testing a symptom's candidate causes against the evidence. The tests are in
// internal/diagnose, and docs/root-causes.md describes them.
package rootcause

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Symptom is what a group's users notice, whatever its cause. Released names are API.
type Symptom string

// These are the symptoms.
const (
	Stalled     Symptom = "stalled"     // members own partitions, but commit no new offset
	Slow        Symptom = "slow"        // commits advance, but not fast enough
	CannotJoin  Symptom = "cannotJoin"  // the group has no members
	Rebalancing Symptom = "rebalancing" // rebalances do not end, or keep recurring
	Repeating   Symptom = "repeating"   // messages are consumed again
	Skipping    Symptom = "skipping"    // messages are never consumed
	BrokerDown  Symptom = "brokerDown"  // a broker is fenced or shutting down
	OutOfSync   Symptom = "outOfSync"   // a running broker's replicas are outside their ISRs
	FewerWrites Symptom = "fewerWrites" // a topic receives few messages or none
)

// Verdict is the outcome of a test. Released names are API.
type Verdict string

// These are the verdicts.
const (
	Supported  Verdict = "supported"
	CannotTell Verdict = "cannotTell"
	RuledOut   Verdict = "ruledOut"
)

// Candidate is one possible cause of a symptom. Names from Kafka are escaped in all of its text.
type Candidate struct {
	// Cause identifies the cause, such as "accessRevoked". Title is a noun phrase for it, such as "an ACL change".
	Cause, Title string
	Verdict      Verdict
	// IsProven is set for a supported cause that is certain rather than likely.
	IsProven bool
	// IsSuspect is set for the undecided causes that the answer names, of which there are at most three.
	IsSuspect bool
	// Evidence gives the reason for the verdict, and Confirm the quickest way to confirm the cause. Both are complete
	// sentences. Confirm is empty if the cause is ruled out.
	Evidence, Confirm string
	// SharedID identifies a supported cause that can affect other groups too, such as one broker. Findings with the same
	// SharedID have the same cause. It is empty for a cause within the group.
	SharedID string
}

// Result holds the candidate causes of one finding.
type Result struct {
	Symptom Symptom
	// Candidates lists the supported causes, then the undecided ones, then those that are ruled out. Within a
	// verdict, the most probable cause is first.
	Candidates []Candidate
}

// Leading returns the cause that the finding leads with, or nil if the cause is unknown. r may be nil.
func (r *Result) Leading() *Candidate {
	if r == nil || len(r.Candidates) == 0 || r.Candidates[0].Verdict != Supported {
		return nil
	}
	return &r.Candidates[0]
}

// With returns the candidates that have a verdict, in order. r may be nil.
func (r *Result) With(v Verdict) []Candidate {
	if r == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(r.Candidates), func(c Candidate) bool { return c.Verdict != v })
}

// Prose returns what the finding's own text does not say, as sentences: the further supported causes or, if there is no
// leading cause, the suspects. r may be nil.
func (r *Result) Prose() string {
	var parts []string
	if r.Leading() != nil {
		for _, c := range r.With(Supported)[1:] {
			parts = append(parts, c.Evidence)
		}
		return strings.Join(parts, " ")
	}
	for _, c := range r.With(CannotTell) {
		if c.IsSuspect {
			parts = append(parts, c.Title)
		}
	}
	switch {
	case r == nil:
		return ""
	case parts == nil:
		return "The cause is unknown."
	}
	return "The cause is unknown. It may be " + humanize.Alternatives(parts) + "."
}
