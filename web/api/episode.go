package api

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/rebalance"
)

// Episode is rebalances of a group that belong together, as the two steps in which a classic
// group with a cooperative protocol moves a partition.
type Episode struct {
	StartedAt   Time   `json:"startedAt"`
	CompletedAt *Time  `json:"completedAt"` // null: the last one is not over, or another step will follow
	DurationMs  *int64 `json:"durationMs"`
	Moved       int    `json:"moved"`
	// Why is who or what it was, in short; null if that is not known.
	Why        *string `json:"why"`
	Confidence *string `json:"confidence"`
	Advice     *string `json:"advice,omitempty"` // what makes it cheaper the next time
	// Restarted members left and came back, Joined ones were not there before, Left ones are not
	// any more. Each member counts once. MayHaveRun: those of Restarted may have run all the
	// time, and Why says what else it may have been.
	Restarted  int  `json:"restarted"`
	Joined     int  `json:"joined"`
	Left       int  `json:"left"`
	MayHaveRun bool `json:"mayHaveRun,omitempty"`
	// IdleMs is for how long the group had no member.
	IdleMs int64 `json:"idleMs"`
	// Cost is that of all steps, left out where records do not tell.
	Cost *Cost `json:"cost,omitempty"`
	// ProtocolType is that of the rebalances.
	ProtocolType string `json:"protocolType,omitempty"`
	Steps        []Step `json:"steps"` // oldest first
}

// Step is one rebalance of an episode in short.
type Step struct {
	ID        string `json:"id"`
	Epoch     int32  `json:"epoch"`
	StartedAt Time   `json:"startedAt"`
	// Continues says that it goes on with the step before.
	Continues bool `json:"continues,omitempty"`
	// Cause is the sentence of the deciding one, null until it is known.
	Cause      *string `json:"cause"`
	Confidence *string `json:"confidence"`
}

// NewEpisodes are the episodes of the rebalances of a group, both newest first.
func NewEpisodes(list []*rebalance.Rebalance) []Episode {
	all := []Episode{}
	for _, e := range rebalance.Episodes(list) {
		all = append(all, newEpisode(&e))
	}
	return all
}

func newEpisode(e *rebalance.Episode) Episode {
	first, last := e.Rebalances[0], e.Rebalances[len(e.Rebalances)-1]
	began := first.StartedAt
	if first.SeenAt > 0 {
		began = first.SeenAt
	}
	out := Episode{
		StartedAt: Time(first.StartedAt), CompletedAt: timeOf(last.CompletedAt), DurationMs: duration(began, last.CompletedAt),
		ProtocolType: last.ProtocolType, Why: text(e.Why), Confidence: text(string(e.Confidence)), Advice: text(e.Advice),
		Restarted: e.Restarted, Joined: e.Joined, Left: e.Left, MayHaveRun: e.MayHaveRun, IdleMs: e.Idle, Cost: newCost(e.Rebalances...),
	}
	if last.Unfinished {
		out.CompletedAt, out.DurationMs = nil, nil
	}
	for _, r := range e.Rebalances {
		out.Moved += r.Moved
		s := Step{ID: r.ID.String(), Epoch: r.Epoch, StartedAt: Time(r.StartedAt), Continues: r.Continues > 0}
		if r.Settled && len(r.Causes) > 0 {
			s.Cause, s.Confidence = &r.Causes[0].Summary, text(string(r.Causes[0].Confidence))
		}
		out.Steps = append(out.Steps, s)
	}
	return out
}

// Has reports whether a rebalance is a step of the episode.
func (e *Episode) Has(id string) bool {
	return slices.ContainsFunc(e.Steps, func(s Step) bool { return s.ID == id })
}

// EpisodesOf picks, from what several sidecars say, the episode of each rebalance, newest
// first. A sidecar that knows more steps of one knows better.
func EpisodesOf(rebalances []Rebalance, lists ...[]Episode) []Episode {
	all := []Episode{}
	for i := range rebalances {
		id := rebalances[i].ID
		if n := len(all); n > 0 && all[n-1].Has(id) {
			continue
		}
		var best *Episode
		for _, list := range lists {
			at := slices.IndexFunc(list, func(e Episode) bool { return e.Has(id) })
			if at >= 0 && (best == nil || cmp.Or(len(list[at].Steps)-len(best.Steps), list[at].Cost.knows()-best.Cost.knows()) > 0) {
				best = &list[at]
			}
		}
		if best != nil {
			all = append(all, *best)
		}
	}
	return all
}
