package whatif

// lostBy is how often workers of Kafka Connect may join again because a step moves their coordinator.
// A consumer just goes on with the new one. A worker that does not find it soon gives up its tasks, so
// that none runs twice (WorkerCoordinator.poll). It adds why.
func (w *walk) lostBy(out *Prediction, number int) int {
	step := &w.p.steps[number]
	if w.g.Classic == nil || w.g.Classic.ProtocolType != "connect" || !step.moves(w.g.Partition) {
		return 0
	}
	out.Why = add(out.Why, "its coordinator moves: a worker that finds none for its heartbeat.interval.ms (3 s) stops its tasks and joins again")
	if step.rolls {
		return 2 * w.p.numRestarts() * len(w.g.Members)
	}
	return len(w.g.Members)
}
