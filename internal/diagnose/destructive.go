package diagnose

import "github.com/kraftside/kraftside/internal/text/kafkacmd"

// This file is the gate for advice that deletes, skips or replays data. TestDestructiveAdviceIsGated fails if such a sentence or
// command appears anywhere but in the first argument of offer.

// step is advice in complete sentences. command, if set, carries out the last one.
type step struct {
	text    string
	command kafkacmd.Command
}

// precondition is something that must be true before a destructive step is advised.
type precondition struct {
	// isShown is false both if the condition is violated and if a fact that it needs is missing.
	isShown bool
	// otherwise replaces the step, in complete sentences. It names the check that supplies a missing fact, or says what the step
	// would destroy. It is empty if the rest of the advice is complete without the step.
	otherwise string
}

// offer returns a destructive step if its cause and all further preconditions are shown to hold. Otherwise, it returns the advice of
// the first one that is not.
func offer(destructive step, cause precondition, further ...precondition) step {
	for _, p := range append([]precondition{cause}, further...) {
		if !p.isShown {
			return step{text: p.otherwise}
		}
	}
	return destructive
}
