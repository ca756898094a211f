package pipeline

import "github.com/kraftside/kraftside/groups/offsetslog"

// followed holds the state of the __consumer_offsets partitions that are being read, and the set of partitions that the
// source has been assigned to read.
type followed struct {
	logs       map[int32]*groupLog
	assignment offsetslog.Assignment
	// unstarted holds why partitions could not be started. Views share it, so it is copied for each change.
	unstarted map[int32]*offsetslog.Problem
	// held lists extra topic subscriptions, one per element, in addition to the logs' own. A partition that is
	// loading may turn out to subscribe to these topics, and a topic's hash history is lost with its last subscriber.
	held []string
}

// loading reports whether any partition is loading or has yet to start loading.
func (f *followed) loading() bool {
	for _, l := range f.logs {
		if l.phase != loaded {
			return true
		}
	}
	for _, number := range f.assignment.Partitions {
		if f.logs[number] == nil {
			return true
		}
	}
	return !f.assignment.Known
}

// hold keeps the given topics subscribed in the hash cache until no __consumer_offsets partition is loading.
func (f *followed) hold(topics ...string) { f.held = append(f.held, topics...) }

// release returns the topics that were passed to hold, and forgets them. While any __consumer_offsets partition is
// still loading, it returns nil instead.
func (f *followed) release() []string {
	if len(f.held) == 0 || f.loading() {
		return nil
	}
	held := f.held
	f.held = nil
	return held
}
