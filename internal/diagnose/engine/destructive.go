package engine

import (
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// This file is the gate for advice that deletes, skips or replays data. TestDestructiveAdviceIsGated fails if such a sentence or
// command appears anywhere but in the first argument of Offer.

// Step is advice in complete sentences. Command, if set, carries out the last one.
type Step struct {
	Text    string
	Command kafkacmd.Command
}

// Precondition is something that must be true before a destructive step is advised.
type Precondition struct {
	// isShown is false both if the condition is violated and if a fact that it needs is missing.
	isShown bool
	// otherwise replaces the step, in complete sentences. It names the check that supplies a missing fact, or says what the step
	// would destroy. It is empty if the rest of the advice is complete without the step.
	otherwise string
}

// OnlyIf returns the Precondition with the given fields.
func OnlyIf(isShown bool, otherwise string) Precondition { return Precondition{isShown, otherwise} }

// Offer returns a destructive step if its cause and all further preconditions are shown to hold. Otherwise, it returns the advice of
// the first one that is not.
func Offer(destructive Step, cause Precondition, further ...Precondition) Step {
	for _, p := range append([]Precondition{cause}, further...) {
		if !p.isShown {
			return Step{Text: p.otherwise}
		}
	}
	return destructive
}
