package engine

import (
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
)

// This file is the gate for advice that deletes, skips or replays data. TestDestructiveAdviceIsGated fails if such a sentence or
// command appears anywhere but in the first argument of offer.

// Step is advice in complete sentences. Command, if set, carries out the last one.
type Step struct {
	Text    string
	Command kafkacmd.Command
}

// Precondition is something that must be true before a destructive step is advised.
type Precondition struct {
	// IsShown is false both if the condition is violated and if a fact that it needs is missing.
	IsShown bool
	// Otherwise replaces the step, in complete sentences. It names the check that supplies a missing fact, or says what the step
	// would destroy. It is empty if the rest of the advice is complete without the step.
	Otherwise string
}

// Offer returns a destructive step if its cause and all further preconditions are shown to hold. Otherwise, it returns the advice of
// the first one that is not.
func Offer(destructive Step, cause Precondition, further ...Precondition) Step {
	for _, p := range append([]Precondition{cause}, further...) {
		if !p.IsShown {
			return Step{Text: p.Otherwise}
		}
	}
	return destructive
}
