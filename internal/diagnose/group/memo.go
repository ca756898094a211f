package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/steady"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"hash/crc32"
	"iter"
	"slices"
)

// This file reuses the diagnosis of a healthy group until one of its inputs changes or a deadline expires. The lag tracker watches the
// commits and the lag, and recall compares the rest. A rule that can report a group that keeps up must have its inputs in memoInputs,
// and the time at which it may fire in holdsUntil. TestMemoAgreesWithFullSweep checks that.

// lastingKinds are the findings that only a change of a memo's inputs, or its deadline, can end.
var lastingKinds = []engine.Kind{"brokerInterruption", "commitsWithoutMembers", "idleMembers", "subscriptionsDiffer", "unevenAssignment"}

// A memo lasts for one to two times memoLifetime. That limits the harm of a deadline that holdsUntil lacks.
const memoLifetime = 5 * minute

// memo is the diagnosis of a group without a problem. It is immutable.
type memo struct {
	inputs      memoInputs
	topics      []string // that the group consumes
	from, until int64
	kinds       []engine.Kind // all informational
}

// memoInputs holds what can give a group a finding while it keeps up. A new input about the group alone must also be watched by
// roster.changedGroups.
type memoInputs struct {
	group           *pipeline.Group
	newestRebalance *rebalance.Rebalance
	rebalances      int
	lastOffsetEvent int64
	home            homeInputs
	topics          uint64 // the sum of their shapes
}

// homeInputs holds the inputs that all groups of one __consumer_offsets partition and coordinator share.
type homeInputs struct {
	rules            *grouprules.List
	offsetsRetention int64
	brokerStops      int64 // the sum of their times
}

// home is where a group is stored and coordinated.
type home struct {
	partition   int32
	coordinator kafka.NodeID
}

func homeOf(g *pipeline.Group) home { return home{g.Partition, g.Coordinator} }

// homeInputsOf returns the inputs of the groups at h. isReusable is false if the state of their partition rules out a memo.
func (c *Checker) homeInputsOf(h home) (in homeInputs, isReusable bool) {
	offsets := c.shared.Availability.Of(c.shared.View.Image.Topics(), kafka.OffsetsTopic)
	if !c.shared.Freshness.IsCurrent(h.partition) || slices.Contains(offsets.BelowMinISR, h.partition) {
		return in, false
	}
	in = homeInputs{rules: c.shared.GroupRules, offsetsRetention: c.offsetsRetention(h.coordinator)}
	for _, s := range c.brokerStops {
		in.brokerStops += s.At + s.Back
	}
	return in, true
}

// shapeOf returns a topic's TopicAvailability.shape, or 0 if the state of the topic rules out a memo.
func (c *Checker) shapeOf(topic string) uint64 {
	a := c.shared.Availability.Of(c.shared.View.Image.Topics(), topic)
	if a.Offline != nil || a.BelowMinISR != nil {
		return 0
	}
	return a.Shape
}

// inputsOf returns the inputs of a group that consumes the given topics. isReusable is false if the state of the cluster rules out a memo.
func (c *Checker) inputsOf(g *pipeline.Group, topics []string) (in memoInputs, isReusable bool) {
	in.group = g
	if in.home, isReusable = c.homeInputsOf(homeOf(g)); !isReusable {
		return in, false
	}
	for _, name := range topics {
		shape := c.shapeOf(name)
		if shape == 0 {
			return in, false
		}
		in.topics += shape
	}
	if list := c.shared.View.Rebalances(g.ID); len(list) > 0 {
		in.newestRebalance, in.rebalances = list[0], len(list)
	}
	for _, e := range c.shared.View.OffsetEvents(g.Partition)[g.ID] {
		in.lastOffsetEvent = max(in.lastOffsetEvent, e.Last)
	}
	return in, true
}

// usesMemos reports whether c may read and write memos. A memo is made from commits and lag, and without the facts of a request.
func (c *Checker) usesMemos() bool {
	hasRequestFacts := c.shared.View.ClientFacts != nil || c.shared.View.PodFacts != nil
	return c.reuses && c.commits != nil && c.shared.Tracker != nil && !hasRequestFacts
}

// recall returns a group's memo if it still holds. Otherwise it returns what remember needs after the next check.
func (c *Checker) recall(g *pipeline.Group) (*memo, steady.Group) {
	if !c.usesMemos() {
		return nil, steady.Group{}
	}
	s, isSteady := c.shared.Tracker.Steady(g.ID)
	if !isSteady {
		return nil, s
	}
	if m, _ := s.Memo.Load().(*memo); m != nil && m.inputs.group == g && m.from <= c.shared.Now && c.shared.Now < m.until {
		if in, isReusable := c.inputsOf(g, m.topics); isReusable && in == m.inputs {
			return m, s
		}
	}
	return nil, s
}

// remember keeps the last diagnosis if it can be reused, and reports whether it did. s must be older than that diagnosis.
func (c *Checker) remember(s steady.Group) bool {
	d := &c.current
	if s.Memo == nil || !d.isSettled() {
		return false
	}
	m := memo{from: c.shared.Now, until: d.holdsUntil(), topics: d.SubscribedTopics}
	if len(m.topics) == 0 {
		d.eachConsumedTopic(func(name string) { m.topics = append(m.topics, name) })
	}
	for i := range d.Findings {
		m.kinds = append(m.kinds, d.Findings[i].Kind)
	}
	var isReusable bool
	if m.inputs, isReusable = c.inputsOf(d.Group, m.topics); !isReusable || m.until <= c.shared.Now ||
		c.shared.Now-m.inputs.lastOffsetEvent <= eventWindow {
		return false
	}
	s.Memo.Store(new(m))
	return true
}

// isSettled reports whether the group has only lasting findings, and no rule is waiting for a recent event to become old.
func (d *diagnosis) isSettled() bool {
	isFullyKnown := d.lag != nil && d.knowsCommits && !d.NoMetadata && d.MembersProblem() == "" && d.StandIn.Reason == ""
	if !isFullyKnown || slices.ContainsFunc(d.Findings, func(f engine.Finding) bool { return !slices.Contains(lastingKinds, f.Kind) }) {
		return false
	}
	isRebalancing := d.Rebalancing != nil || d.State != groups.Stable && d.State != groups.Empty || len(d.rebalances) > 0 && d.rebalances[0].Open()
	hasRecentTakeover := len(d.Takeovers) > 0 && d.Now-d.Takeovers[0].Last <= groups.TakeoverPause
	hasJustChanged := d.changedWithin(stormEnd) || d.Now-d.Answer.Since <= minute || hasRecentTakeover
	return !isRebalancing && !hasJustChanged && !d.mayBelongToConnect()
}

// holdsUntil returns the earliest time at which a settled group's findings may change, although it keeps up.
func (d *diagnosis) holdsUntil() int64 {
	// The memos of all groups begin together, and must not expire together.
	until := d.Now + memoLifetime + int64(crc32.ChecksumIEEE([]byte(d.ID)))%memoLifetime
	if d.commitsWithoutMembers() {
		until = min(until, d.lastCommit()+activeCommits)
	}
	// The lag that a graceful stop causes shows afterward. The finding is informational, so it may be a minute late.
	if slices.ContainsFunc(d.brokerStops, func(s engine.BrokerStop) bool { return !s.IsCrash && d.Now-max(s.At, s.Back) < 2*minute }) {
		until = min(until, d.Now+minute)
	}
	if d.objective() > 0 && d.lag.Age.Most == lag.None {
		return 0
	} else if d.objective() > 0 {
		until = min(until, d.lag.At+d.objective()-d.lag.Age.Most)
	}
	for i := 0; i < len(d.offsets) && d.expiresOffsets() && !d.Polled; i++ {
		o := &d.offsets[i]
		if p := d.retentionOf(o); len(d.Members) == 0 || !d.subscribes(o.Topic) {
			until = min(until, p.reportedFrom())
		}
	}
	return until
}

// HasProblem reports whether Check would return a warning or a critical finding, at the cost of Kinds.
func (c *Checker) HasProblem(g *pipeline.Group) bool {
	if s := c.surveyed[g]; s != nil {
		return s.Severity != ""
	}
	for _, worst := range c.Kinds(g) {
		return worst != engine.Info
	}
	return false
}

// Kinds yields the kind and severity of each finding that Check would return, at a lower cost. The Checker must not be
// used during the iteration.
func (c *Checker) Kinds(g *pipeline.Group) iter.Seq2[engine.Kind, engine.Severity] {
	return func(yield func(engine.Kind, engine.Severity) bool) { c.kinds(g, yield) }
}

func (c *Checker) kinds(g *pipeline.Group, yield func(engine.Kind, engine.Severity) bool) {
	m, s := c.recall(g)
	if m != nil {
		for _, kind := range m.kinds {
			if !yield(kind, engine.Info) {
				return
			}
		}
		return
	}
	found := c.checkBriefly(g).Findings
	c.remember(s)
	for i := 0; i < len(found) && yield(found[i].Kind, found[i].Severity); i++ {
	}
}
