package whatif

import "github.com/kraftside/kraftside/internal/text/wording"

// lostBy returns how many times Kafka Connect workers may rejoin because the given plan step moves their coordinator,
// and adds the reason to out. A consumer simply switches to the new coordinator. A worker that does not find the new
// coordinator quickly revokes its tasks, so that no task runs twice (WorkerCoordinator.poll).
func (w *walk) lostBy(out *Prediction, stepIndex int) int {
	step := &w.p.steps[stepIndex]
	if w.g.Classic == nil || w.g.Classic.ProtocolType != "connect" || !step.moves(w.g.Partition) {
		return 0
	}
	out.Why = add(out.Why, wording.PlanConnectLosesCoordinator)
	if step.rolls {
		return 2 * step.restarts * len(w.g.Members)
	}
	return len(w.g.Members)
}
