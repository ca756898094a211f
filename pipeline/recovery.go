package pipeline

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// Begun lists a group's newly started rebalances, and the group's committed offsets when the first of them started. The
// offsets must be captured at that point, because the new partition owners soon commit and overwrite the evidence of
// how far behind the old owners were.
type Begun struct {
	Bumps   []kafka.Offset // the Offset of each rebalance's ID
	Offsets []groups.CommittedOffset
}

// TakeBegun returns the rebalances that started since the last call, by group. Nothing is recorded before the first
// call, or for partitions that are loading.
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

// ConfirmTimeout calls rebalance.Explainer.ConfirmTimeout.
func (p *Pipeline) ConfirmTimeout(of *rebalance.Rebalance, member string) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		s.explainer.ConfirmTimeout(of, member)
		return nil
	})
}

// SetRecoveries attaches lag recoveries to their rebalances. A recovery in a final state is never overwritten, and is
// exported if the sidecar is responsible for the group.
func (p *Pipeline) SetRecoveries(all map[*rebalance.Rebalance]rebalance.Recovery) {
	if len(all) == 0 {
		return
	}
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		for of, r := range all {
			r.Due = r.State != rebalance.CatchingUp && s.Exports != nil && s.answers(of.ID.Partition)
			if s.explainer.SetRecovery(of, r) && r.Due {
				s.outbox.addRecovery(of)
			}
		}
		return nil
	})
}
