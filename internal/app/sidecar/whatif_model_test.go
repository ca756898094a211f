package sidecar_test

import (
	"slices"
)

// This file is a model of a Kafka cluster that shares no code with whatif. It counts the messages on each replica, and knows the facts
// that kraftside cannot see. It applies a plan step by step, and compares each state with the previous one.

type modelCluster struct {
	brokers []*modelBroker // the ID is the index plus 1
	topics  []*modelTopic
	hasELR  bool
	// release is the Kafka release, such as "4.3".
	release string
	// violations lists the invariants that the steps have broken.
	violations []string
}

type modelBroker struct {
	isUp, isRetired, isVoter bool
}

type modelTopic struct {
	name                     string
	minISR                   int
	isUnclean, isThrottled   bool
	isTiered, isCompacted    bool
	isEmpty, isKeyed, isRead bool // isKeyed is set if state depends on its keys, and isRead if someone needs its messages
	isDeleted                bool
	partitions               []*modelPartition
}

type modelPartition struct {
	topic                                *modelTopic
	replicas, isr, elr, adding, removing []int
	leader, lastLeader                   int // 0 is none
	messages                             map[int]int
	// stuck holds the replicas that never catch up once they are out of sync.
	stuck map[int]bool
}

func (c *modelCluster) broker(id int) *modelBroker { return c.brokers[id-1] }

func (c *modelCluster) partitions() (all []*modelPartition) {
	for _, t := range c.topics {
		if !t.isDeleted {
			all = append(all, t.partitions...)
		}
	}
	return all
}

func minus(list []int, removed ...int) []int {
	return slices.DeleteFunc(slices.Clone(list), func(id int) bool { return slices.Contains(removed, id) })
}

func (p *modelPartition) needed() int      { return min(p.topic.minISR, len(p.replicas)) }
func (p *modelPartition) isWritable() bool { return p.leader != 0 && len(p.isr) >= p.needed() }

// survivors returns the most messages that a registered broker has.
func (c *modelCluster) survivors(p *modelPartition) (most int) {
	for _, id := range p.replicas {
		if !c.broker(id).isRetired {
			most = max(most, p.messages[id])
		}
	}
	return most
}

func (c *modelCluster) hasMajority() bool {
	voters, up := 0, 0
	for _, b := range c.brokers {
		if b.isVoter {
			voters++
		}
		if b.isVoter && b.isUp {
			up++
		}
	}
	return voters == 0 || 2*up > voters
}

// step applies one event, lets the controller react and the producers write, and notes what has become worse.
func (c *modelCluster) step(event func()) {
	type state struct {
		isReadable, isWritable bool
		survivors              int
	}
	before, hadMajority := make(map[*modelPartition]state), c.hasMajority()
	for _, p := range c.partitions() {
		before[p] = state{p.leader != 0, p.isWritable(), c.survivors(p)}
	}
	event()
	for _, p := range c.partitions() {
		c.control(p)
		was := before[p]
		c.require("availability", (!was.isReadable || p.leader != 0) && (!was.isWritable || p.isWritable()))
		c.require("messages", c.survivors(p) >= was.survivors)
		if p.isWritable() && !p.topic.isEmpty {
			for _, id := range p.isr {
				p.messages[id]++
			}
		}
	}
	c.require("quorum", !hadMajority || c.hasMajority())
}

func (c *modelCluster) require(invariant string, holds bool) {
	if !holds && !slices.Contains(c.violations, invariant) {
		c.violations = append(c.violations, invariant)
	}
}

// control completes a reassignment, and elects a leader.
func (c *modelCluster) control(p *modelPartition) {
	kept, inSync := minus(p.replicas, p.removing...), minus(p.isr, p.removing...)
	hasAdded, hasAll := len(inSync) > 0 && len(minus(p.adding, inSync...)) == 0, len(inSync) == len(kept)
	completes := map[string]bool{"3.7": hasAdded, "4.2": hasAll, "4.3": hasAdded && (len(p.adding) >= len(p.removing) || hasAll)}
	if completes[c.release] {
		p.replicas, p.isr, p.adding, p.removing = kept, inSync, nil, nil
	}
	if len(p.isr) >= p.needed() {
		p.elr = nil
	}
	if slices.Contains(p.isr, p.leader) && c.broker(p.leader).isUp {
		return
	}
	candidates := slices.Clone(p.isr)
	if len(p.isr) == 0 {
		candidates = slices.Clone(p.elr)
	}
	if len(candidates) == 0 && p.lastLeader != 0 {
		candidates = []int{p.lastLeader}
	}
	if p.topic.isUnclean {
		candidates = append(candidates, p.replicas...)
	}
	at := slices.IndexFunc(candidates, func(id int) bool { return c.broker(id).isUp })
	if at < 0 {
		if p.leader != 0 && c.hasELR {
			p.lastLeader = p.leader
		}
		p.leader = 0
		return
	}
	p.leader, p.lastLeader = candidates[at], 0
	switch {
	case slices.Contains(p.elr, p.leader):
		p.isr, p.elr = []int{p.leader}, minus(p.elr, p.leader)
	case !slices.Contains(p.isr, p.leader):
		p.isr, p.elr = []int{p.leader}, nil
	}
	for id := range p.messages {
		p.messages[id] = min(p.messages[id], p.messages[p.leader])
	}
}

// drop removes a replica from the ISR.
func (c *modelCluster) drop(p *modelPartition, id int) {
	if !slices.Contains(p.isr, id) || !c.hasELR && len(p.isr) == 1 {
		return
	}
	p.isr = minus(p.isr, id)
	if c.hasELR && len(p.isr) < p.needed() {
		p.elr = append(p.elr, id)
	}
}

func (c *modelCluster) stop(id int) {
	c.step(func() {
		c.broker(id).isUp = false
		for _, p := range c.partitions() {
			c.drop(p, id)
		}
	})
}

// catchUp lets those replicas into the ISR for which isCopying is true, unless they are stuck.
func (c *modelCluster) catchUp(isCopying func(*modelPartition, int) bool) {
	c.step(func() {
		for _, p := range c.partitions() {
			for _, id := range minus(p.replicas, p.isr...) {
				if p.leader != 0 && c.broker(id).isUp && !p.stuck[id] && isCopying(p, id) {
					p.isr, p.elr, p.messages[id] = append(p.isr, id), minus(p.elr, id), p.messages[p.leader]
				}
			}
		}
	})
}

func (c *modelCluster) restart(id int) {
	c.stop(id)
	c.step(func() { c.broker(id).isUp = true })
	c.catchUp(func(_ *modelPartition, replica int) bool { return replica == id })
}

func (c *modelCluster) unregister(id int) {
	c.stop(id)
	c.step(func() {
		c.broker(id).isRetired = true
		for _, p := range c.partitions() {
			p.elr = minus(p.elr, id)
		}
	})
	c.require("quorum", !c.broker(id).isVoter)
}

func (c *modelCluster) beginReassignment(targets map[*modelPartition][]int) {
	c.step(func() {
		for p, target := range targets {
			adding, removing := minus(target, p.replicas...), minus(p.replicas, target...)
			for _, id := range adding {
				p.messages[id] = 0
			}
			p.replicas = slices.Concat(target, removing)
			if len(adding) > 0 {
				p.adding = adding
			}
			if len(removing) > 0 {
				p.removing = removing
			}
		}
	})
}

func (c *modelCluster) reassign(targets map[*modelPartition][]int) {
	c.beginReassignment(targets)
	c.catchUp(func(p *modelPartition, id int) bool { return targets[p] != nil && slices.Contains(p.adding, id) })
}

func (c *modelCluster) delete(t *modelTopic) {
	c.require("messages", !t.isRead)
	t.isDeleted = true
}

func (c *modelCluster) addPartitions(t *modelTopic) { c.require("keys", !t.isKeyed) }

// upgrade restarts the running brokers in the given order.
func (c *modelCluster) upgrade(order []int) {
	for _, id := range order {
		if c.broker(id).isUp {
			c.restart(id)
		}
	}
}

// redundancy is the number of a partition's replicas that are in sync, and that could be.
type redundancy struct{ inSync, registered int }

func (c *modelCluster) redundancy() map[*modelPartition]redundancy {
	all := make(map[*modelPartition]redundancy)
	for _, p := range c.partitions() {
		registered := slices.DeleteFunc(minus(p.replicas, p.removing...), func(id int) bool { return c.broker(id).isRetired })
		all[p] = redundancy{len(p.isr), len(registered)}
	}
	return all
}

// isRisky reports whether a plan has left a partition that the next failure takes down, or a reassignment that does not complete.
func (c *modelCluster) isRisky(before map[*modelPartition]redundancy, reassigned []*modelPartition) bool {
	for p, is := range c.redundancy() {
		was := before[p]
		hasLastCopy := is.inSync < was.inSync && is.inSync == 1
		lacksReplicas := is.registered < was.registered && is.registered < max(2, p.topic.minISR)
		isWaiting := slices.Contains(reassigned, p) && len(p.adding)+len(p.removing) > 0
		if hasLastCopy || lacksReplicas || isWaiting {
			return true
		}
	}
	return false
}
