package pipeline

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
)

// Rebalancing is the coordinator's report on a classic group whose next generation is not complete yet. The offsets
// topic records only completed generations.
type Rebalancing struct {
	State groups.State // PreparingRebalance or CompletingRebalance
	// Since is when the coordinator first reported the rebalance, in Unix milliseconds. The rebalance started shortly
	// before, unless Late is set.
	Since int64
	// Members lists the members that the coordinator knows: the remaining members of the last generation, and those
	// that are joining.
	Members []Joining

	// Late is set if the coordinator was not being polled just before Since.
	Late bool
	// Restarts counts the times that the group was seen to return from CompletingRebalance to PreparingRebalance. Each is an
	// attempt that did not produce a generation. Attempts between two reports are missed.
	Restarts int
	// SeenAt is when the coordinator last reported the rebalance, in Unix milliseconds, or 0 if that is not recorded.
	SeenAt int64

	after int32 // the last generation; the report is obsolete once the next one is read
}

// Joining identifies a member of a classic group generation that is not complete yet.
type Joining struct{ MemberID, InstanceID, ClientID, ClientHost string }

func (r *Rebalancing) equal(o *Rebalancing) bool {
	return r == o || r != nil && o != nil && r.State == o.State && r.Since == o.Since && r.after == o.after &&
		r.Restarts == o.Restarts && r.SeenAt == o.SeenAt && slices.Equal(r.Members, o.Members)
}

// CurrentState returns the group's state, preferring the coordinator's report of a rebalance in progress.
func (g *Group) CurrentState() groups.State {
	if g.Rebalancing != nil {
		return g.Rebalancing.State
	}
	if g.MembersProblem() != "" {
		return stateUnknown
	}
	return g.State
}

// CoordinatorTold records which of the groups that broker id coordinates are currently rebalancing. The map is keyed by
// group ID. Each Rebalancing.Since should be the time of the query. A group that was already rebalancing keeps its
// earlier Since, unless it has completed a generation in between. A nil map means that the query failed.
func (p *Pipeline) CoordinatorTold(id kafka.NodeID, rebalancing map[string]*Rebalancing) {
	// The callback never returns an error.
	_ = p.update(func(s *state) error {
		for group := range s.verdicts.rebalancing {
			if g, there := s.viewBuilder.index.Get(group); rebalancing[group] == nil && (!there || g.Coordinator == id) {
				s.verdicts.setRebalancing(group, nil)
				if rebalancing != nil {
					s.explainer.NotRebalancing(group, s.now.UnixMilli())
				}
			}
		}
		for group, r := range rebalancing {
			if g, there := s.viewBuilder.index.Get(group); there {
				r.after = g.Epoch
			}
			if old := s.verdicts.rebalancing[group]; old != nil && old.after == r.after {
				r.Since, r.Late, r.Restarts = old.Since, old.Late, old.Restarts
				if old.State == groups.CompletingRebalance && r.State == groups.PreparingRebalance {
					r.Restarts++
				}
			}
			s.verdicts.setRebalancing(group, r)
			if r.Late {
				s.explainer.AlreadyRebalancing(group, r.Since)
			} else {
				s.explainer.Rebalancing(group, r.Since)
			}
		}
		return nil
	})
}

// rebalancingNow returns the coordinator's report on a group, or nil if the group is no longer rebalancing.
func (v *verdicts) rebalancingNow(g *groups.Group) *Rebalancing {
	if r := v.rebalancing[g.ID]; r != nil && g.Type == groups.Classic && r.after == g.Epoch {
		return r
	}
	return nil
}

func (v *verdicts) setRebalancing(group string, r *Rebalancing) {
	if r == nil {
		delete(v.rebalancing, group)
	} else {
		v.rebalancing[group] = r
	}
	if g, there := v.viewBuilder.index.Get(group); there {
		v.mark(g.Partition, group)
	}
}
