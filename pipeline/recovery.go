package pipeline

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// Begun is rebalances of a group, with the offsets that it had committed at the first of them. A
// moment later new owners commit, and nobody can tell any more how far behind the old ones were.
type Begun struct {
	Bumps   []kafka.Offset // as in their ids
	Offsets []groups.CommittedOffset
}

// TakeBegun returns the rebalances that have begun since the last call, by group. Nothing is kept
// before the first call, nor of partitions that load.
func (p *Pipeline) TakeBegun() map[string]*Begun {
	p.mu.Lock()
	defer p.mu.Unlock()
	begun := p.state.begun
	p.state.begun = make(map[string]*Begun)
	return begun
}

func (s *state) noteBegun(r *rebalance.Rebalance) {
	l := s.followed.logs[r.ID.Partition]
	if s.begun == nil || l == nil || l.phase != loaded || !r.PausesKnown {
		return
	}
	b := s.begun[r.Group]
	if b == nil {
		b = &Begun{Offsets: l.Offsets(r.Group)}
		s.begun[r.Group] = b
	}
	b.Bumps = append(b.Bumps, r.ID.Offset)
}

// SetRecoveries keeps with rebalances what they did to the lag. One that is final stays as it is, and is
// exported if the sidecar answers for its group.
func (p *Pipeline) SetRecoveries(all map[*rebalance.Rebalance]rebalance.Recovery) {
	if len(all) == 0 {
		return
	}
	// The error is that of the function, which has none.
	_ = p.turn(func(s *state) error {
		for of, r := range all {
			r.Due = r.State != rebalance.CatchingUp && s.Exports != nil && s.answers(of.ID.Partition)
			if s.explainer.SetRecovery(of, r) && r.Due {
				s.outbox.addRecovery(of)
			}
		}
		return nil
	})
}
