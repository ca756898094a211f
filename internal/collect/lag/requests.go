package lag

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/kafka"
)

// questions holds the requests of one polling round, by partition leader.
type questions map[kafka.NodeID]*Question

func (all questions) of(leader kafka.NodeID) *Question {
	if all[leader] == nil {
		all[leader] = new(Question)
	}
	return all[leader]
}

// request identifies a question in flight. A leader has at most one about end offsets, and one with lookups.
type request struct {
	leader   kafka.NodeID
	isLookup bool
}

// response is the result of a question.
type response struct {
	*Answer
	err      error
	leader   kafka.NodeID
	question *Question
	at       int64 // when it arrived
}

// ask queries the leaders concurrently, except those that have yet to respond to an earlier question of the same kind. It
// passes each response to take, in this round or a later one.
func (t *Tracker) ask(ctx context.Context, all questions, take func(*response)) {
	for leader, q := range all {
		t.requests.Start(request{leader, len(q.Lookups) > 0}, func() func() {
			fault.Point("ends", "")
			a, err := t.Source(ctx, leader, q)
			r := &response{a, err, leader, q, t.now()}
			return func() {
				t.mu.Lock()
				defer t.mu.Unlock()
				take(r)
			}
		})
	}
	if t.deadline.IsZero() {
		t.requests.Finish()
	} else {
		t.requests.Collect(time.Until(t.deadline))
	}
}

func (t *Tracker) takeEnds(r *response) {
	var problem string
	if r.err != nil {
		problem, r.Answer = r.err.Error(), new(Answer)
	}
	// A late response may be from a former leader.
	for i := range r.Ends {
		if l := t.logs[r.Ends[i].Partition]; l != nil && l.leader == r.leader {
			l.take(&r.Ends[i], r.at)
		}
	}
	for _, p := range r.question.Ends {
		if l := t.logs[p]; l != nil && l.leader == r.leader {
			if l.isAwaited = false; r.err != nil {
				l.problem = problem
			}
		}
	}
}

// OldestEnd returns when the oldest of the current log end offsets was sampled, or the zero time if there are none.
func (t *Tracker) OldestEnd() (oldest time.Time) {
	if t == nil {
		return oldest
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.logs {
		if len(l.ends) > 0 && (oldest.IsZero() || l.ends.last().at < oldest.UnixMilli()) {
			oldest = time.UnixMilli(l.ends.last().at)
		}
	}
	return oldest
}
