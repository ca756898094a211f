package rules

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/differential"
)

// These are the symptoms that rules report.
const (
	stalled     = differential.Stalled
	slow        = differential.Slow
	cannotJoin  = differential.CannotJoin
	rebalancing = differential.Rebalancing
	repeating   = differential.Repeating
	skipping    = differential.Skipping
)

type symptoms = []differential.Symptom

// cause is the definition of one candidate cause.
type cause struct {
	// Name identifies the cause. Released names are API. Title is a noun phrase for it.
	Name, Title string
	// Symptoms lists what the cause can lead to.
	Symptoms symptoms
	Origin   origin
	// Rank orders the causes that have the same verdict, lowest first. Give a specific cause a lower rank than a general
	// cause that the same evidence supports.
	Rank int
	// Evidence is the manual's description of the test, in Markdown.
	Evidence string
	// Confirm is the quickest way to confirm the cause, as one sentence of plain text.
	Confirm string
	// Test runs only for a warning or a critical finding, so it may allocate. It returns the zero value if the cause does not
	// apply to the finding at all.
	Test func(*inquiry) outcome
}

// origin says where a cause lies.
type origin uint8

const (
	inCluster origin = iota + 1 // the brokers, their settings, or the network
	inGroup                     // the members, their traffic or their messages
	// inHandler is for causes that are inferred from the absence of others. They are tested last: see inquiry.mayBlameHandler.
	inHandler
)

// outcome is the result of a cause's test.
type outcome struct {
	verdict differential.Verdict
	// evidence gives the reason for the verdict, in complete sentences.
	evidence string
	// isSuspect puts an undecided cause before the others, because some evidence points to it.
	isSuspect bool
	// isBlind is set if a cause is undecided only because kraftside cannot see the records that would show it.
	isBlind bool

	// because is a clause that states a supported cause. If it is empty, the finding's own text already names the cause.
	because, remedy string
	// trigger is a clause that states an event at the start of the problem, which alone does not prove the cause.
	trigger string
	// covers holds the partitions that a supported cause explains. It is nil if that is all of the finding's.
	covers   []place
	sharedID string
}

func supported(because, evidence, remedy string) outcome {
	return outcome{verdict: differential.Supported, because: because, evidence: evidence, remedy: remedy}
}

// alreadyNamed is the outcome for a cause that the finding's own text names.
func alreadyNamed(evidence string) outcome { return supported("", evidence, "") }

func ruledOut(evidence string) outcome {
	return outcome{verdict: differential.RuledOut, evidence: evidence}
}

func cannotTell(evidence string) outcome {
	return outcome{verdict: differential.CannotTell, evidence: evidence}
}

func suspect(evidence string) outcome {
	return outcome{verdict: differential.CannotTell, evidence: evidence, isSuspect: true}
}

// triggeredBy is the outcome for a routine event in the group at the start of the problem. remedy may be empty. For an event
// in the cluster, which can be older than the group, use triggeredAt.
func triggeredBy(event, remedy string) outcome {
	o := suspect("The problem began when " + event + ".")
	o.trigger, o.remedy = event, remedy
	return o
}

func blind(evidence string) outcome {
	return outcome{verdict: differential.CannotTell, evidence: evidence, isBlind: true}
}

// mayWait is the outcome for a deliberate wait that kraftside cannot see. It keeps the application from being blamed.
func mayWait(evidence string) outcome {
	return outcome{verdict: differential.CannotTell, evidence: evidence, isSuspect: true, isBlind: true}
}

// in limits a supported cause to some partitions.
func (o outcome) in(covers []place) outcome {
	o.covers = covers
	return o
}

// sharedAs marks a supported cause as one that can affect other groups too.
func (o outcome) sharedAs(id string) outcome {
	o.sharedID = id
	return o
}

// order sorts outcomes from the most probable cause to the least.
func (o *outcome) order() int {
	switch {
	case o.verdict == differential.Supported:
		return 0
	case o.trigger != "":
		return 1
	case o.isSuspect:
		return 2
	case o.verdict == differential.CannotTell:
		return 3
	}
	return 4
}

// causes holds all causes. It does not change after package initialization.
var causes = make(map[string]*cause)

// defineCause adds a cause to the catalog. It must only be called to initialize a package-level variable.
func defineCause(c cause) string {
	if causes[c.Name] != nil {
		panic("cause " + c.Name + " is defined twice")
	}
	causes[c.Name] = &c
	return c.Name
}

// testOrder returns all causes in the order in which they are tested.
var testOrder = sync.OnceValue(func() []*cause {
	return slices.SortedFunc(maps.Values(causes), func(a, b *cause) int {
		return cmp.Or(cmp.Compare(a.Origin, b.Origin), cmp.Compare(a.Rank, b.Rank), cmp.Compare(a.Name, b.Name))
	})
})
