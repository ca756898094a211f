package whatif

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// nodeID is shorthand for kafka.NodeID.
type nodeID = kafka.NodeID

// Group is the state of a group before the plan.
type Group struct {
	*groups.Group
	// Partition is the group's __consumer_offsets partition.
	Partition int32
	// Answer is the verdict on the group's hash in the plan's initial image.
	Answer topichash.Answer
}

// Bump indicates whether a group's epoch will be bumped.
type Bump string

const (
	// Certain means that the epoch is bumped regardless of heartbeat timing.
	Certain Bump = "certain"
	// Likely takes the place of Certain for a polled group, which may have changed since the last poll.
	Likely Bump = "likely"
	// IfHeartbeatFallsInside means that a bump depends on whether a member heartbeats between certain steps. A heartbeat
	// can reveal a temporary change, or cache a hash that a later step outdates. For a classic group, it means that the
	// outcome depends on the clients.
	IfHeartbeatFallsInside Bump = "ifHeartbeatFallsInside"
	// AtNextEvent means that the plan makes the coordinator's cached hash stale. The coordinator does not notice until
	// something else changes the topic's metadata or moves the coordinator.
	AtNextEvent Bump = "atNextEvent"
	// No means that the epoch is not bumped.
	No Bump = "no"
)

// Prediction is the effect of a plan on a group.
type Prediction struct {
	Bump Bump
	// Min and Max bound the number of epoch bumps, including the deferred bump of AtNextEvent.
	Min, Max int
	// Ends is set if the group is a Kafka Streams application that will shut down with an exception. Why then starts
	// with the reason.
	Ends bool
	// Advice suggests an alternative if the application will shut down or be unable to restart. Otherwise it is empty.
	Advice string
	// Moves describes the partition movement. It is nil if that is unknown or the group does not rebalance.
	Moves *Moves
	// Steps lists the bumps that occur if a member heartbeats after every step of the plan.
	Steps []Step
	// Before is the stored hash, or nil if there is none.
	Before *int64
	// After is the group's final hash. If the hash cannot be predicted, After is nil and Reason says why.
	After  *int64
	Reason string
	// Why has one sentence for each cause of a bump, or explains why there is no bump.
	Why []string
}

// Step is one predicted epoch bump. After describes the plan step that precedes the bump. Hash is the group's new
// metadata hash, or nil if the hash depends on a controller decision, such as replica placement.
type Step struct {
	After string
	Hash  *int64
}

// Predict returns the effect of the plan on a group. It returns false if the plan does not concern the group.
func (p *Plan) Predict(g Group) (*Prediction, bool) {
	if g.Undescribed() || g.Unreadable.Members {
		return &Prediction{
			Bump: IfHeartbeatFallsInside, Max: len(p.steps), Reason: wording.PlanMembersUnknown,
			Why: []string{wording.PlanMembersUnknown},
		}, true
	}
	if g.Polled {
		return p.predictPolled(g)
	}
	return p.predictKnown(g)
}

func (p *Plan) predictKnown(g Group) (*Prediction, bool) {
	w := p.newWalk(g)
	instead := ""
	w.end, instead = w.ends()
	out, concerned := w.outcome()
	out, concerned = w.acrossReleases(out, concerned)
	if concerned && w.end == "" && out.Bump != No {
		if out.Moves = w.moves(); out.Moves != nil && isCooperative(w.g.Group) {
			out.Max += out.Moves.Stopped
		}
	}
	out, concerned = w.inPreview(out, concerned)
	if !concerned || w.end == "" {
		return out, concerned
	}
	out.Advice = instead
	switch out.Bump {
	case No:
		out.Why = slices.Insert(out.Why, 0, wording.PlanApplicationFails(w.end, false))
	default:
		out.Ends, out.Why = true, slices.Insert(out.Why, 0, wording.PlanApplicationFails(w.end, true))
	}
	return out, concerned
}

func (w *walk) outcome() (*Prediction, bool) {
	g, p := &w.g, w.p
	switch {
	case g.Type == groups.Classic:
		return w.classic()
	case g.Answer.Verdict == topichash.None && g.Type == groups.Share:
		return w.noBump(wording.PlanShareGroupHasNoHash, p.resizes)
	case !w.concerned():
		return nil, false
	case !w.hasMembers():
		return w.noBump(wording.PlanNoMembersToCompare, p.changes)
	}
	return w.predict()
}

// noBump returns a prediction that the group's epoch will not be bumped, with the given reason. The describe callback
// lists the planned changes to a topic that a user might expect to cause a bump. noBump returns false if none of the
// group's topics has such a change.
func (w *walk) noBump(why string, describe func(topic string) []string) (*Prediction, bool) {
	out := &Prediction{Bump: No}
	if h := w.g.Hash; h != nil && w.g.Answer.Verdict != topichash.None {
		out.Before, out.After = &h.Value, &h.Value
	}
	for _, name := range w.topics() {
		out.Why = addAll(out.Why, describe(name))
	}
	if len(out.Why) == 0 {
		return nil, false
	}
	out.Why = add(out.Why, why)
	return out, true
}

// resizes returns descriptions of the plan steps that create or delete a topic, or change its partition count.
func (p *Plan) resizes(topic string) (why []string) {
	l := p.timeline(timelineKey{topic, true})
	for i := range p.steps {
		if l.at[i+1] != l.at[i] {
			why = addAll(why, p.steps[i].why[topic])
		}
	}
	return why
}

// changes describes the changes that the plan makes to a topic's hash.
func (p *Plan) changes(topic string) (why []string) {
	l := p.timeline(timelineKey{topic, false})
	for i := range p.steps {
		if l.at[i+1] != l.at[i] {
			why = addAll(why, p.steps[i].reasons(topic))
		}
	}
	return why
}

// reasons returns the reasons why this plan step changes a topic's hash.
func (s *step) reasons(topic string) []string {
	if why := s.why[topic]; len(why) > 0 {
		return why
	}
	if s.cause != "" {
		return []string{s.cause}
	}
	return nil
}

// maxWhy bounds the length of Prediction.Why.
const maxWhy = 12

// add appends a reason unless it is a duplicate or the list is full.
func add(why []string, reason string) []string {
	if slices.Contains(why, reason) {
		return why
	}
	if len(why) >= maxWhy {
		return why
	}
	return append(why, reason)
}

func addAll(why, reasons []string) []string {
	for _, s := range reasons {
		why = add(why, s)
	}
	return why
}
