package sidecar_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// generator draws clusters and plans for the model.
type generator struct {
	*rand.Rand
	cluster *modelCluster
	// reassigned lists the partitions that the plan moves.
	reassigned []*modelPartition
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g *generator, all []T) T { return all[g.IntN(len(all))] }

// brokers returns the registered brokers in random order.
func (g *generator) brokers() (ids []int) {
	for _, i := range g.Perm(len(g.cluster.brokers)) {
		if !g.cluster.brokers[i].isRetired {
			ids = append(ids, i+1)
		}
	}
	return ids
}

// drawCluster degrades a healthy cluster through the model's own events, so that Kafka could be in the resulting state.
func (g *generator) drawCluster() {
	c := &modelCluster{release: pick(g, []string{"3.7", "4.2", "4.3"})}
	c.hasELR = c.release != "3.7" && !g.oneIn(3)
	g.cluster = c
	brokers, combined := 3+g.IntN(4), pick(g, []int{0, 0, 3, 3, 5})
	for i := range max(brokers, combined) {
		c.brokers = append(c.brokers, &modelBroker{isUp: true, isVoter: i < combined})
	}
	g.drawTopic(&modelTopic{name: kafka.OffsetsTopic, isCompacted: true, isKeyed: true, isRead: true}, 3, 2)
	g.drawTopic(&modelTopic{
		name: pick(g, []string{kafka.TransactionsTopic, kafka.ShareStateTopic, kafka.RemoteLogTopic}), isKeyed: true, isRead: true, isEmpty: g.oneIn(4),
	}, 3, 2)
	for i := range 1 + g.IntN(3) {
		t := &modelTopic{name: fmt.Sprint("topic-", i), isTiered: g.oneIn(3), isEmpty: g.oneIn(3), isUnclean: g.oneIn(4), isThrottled: g.oneIn(6)}
		t.isCompacted = !t.isTiered && g.oneIn(3)
		t.isKeyed, t.isRead = t.isCompacted && !g.oneIn(4), !t.isEmpty && !g.oneIn(4)
		shape := pick(g, [][2]int{{1, 1}, {1, 2}, {2, 1}, {2, 1}, {2, 2}, {3, 1}, {3, 2}, {3, 2}, {3, 2}, {3, 2}, {3, 3}, {4, 2}})
		g.drawTopic(t, min(shape[0], len(c.brokers)), shape[1])
	}
	c.step(func() {})
	for range g.IntN(5) {
		g.degrade()
	}
	c.violations = nil
}

func (g *generator) drawTopic(t *modelTopic, factor, minISR int) {
	t.minISR = minISR
	for range 1 + g.IntN(2) {
		replicas := g.brokers()[:factor]
		p := &modelPartition{
			topic: t, replicas: replicas, isr: slices.Clone(replicas), leader: replicas[0], messages: map[int]int{}, stuck: map[int]bool{},
		}
		for _, id := range g.brokers() {
			p.stuck[id] = t.isThrottled && g.oneIn(2)
		}
		t.partitions = append(t.partitions, p)
	}
	g.cluster.topics = append(g.cluster.topics, t)
}

func (g *generator) degrade() {
	c, broker, p := g.cluster, g.brokers()[0], pick(g, g.cluster.partitions())
	switch g.IntN(4) {
	case 0, 1: // a crash, which the controllers can record only while they have a majority
		b := c.broker(broker)
		wasUp := b.isUp
		b.isUp = false
		keepsMajority := c.hasMajority()
		b.isUp = wasUp
		if keepsMajority {
			c.stop(broker)
		}
	case 2: // a follower falls behind, which a restart may or may not repair
		if follower := pick(g, p.replicas); follower != p.leader && c.broker(follower).isUp && p.leader != 0 {
			c.step(func() { c.drop(p, follower) })
			p.stuck[follower] = p.topic.isThrottled || g.oneIn(2)
		}
	case 3:
		c.beginReassignment(map[*modelPartition][]int{p: g.drawTarget(p)})
	}
}

// drawTarget usually replaces one replica, and otherwise changes the replication factor or repeats a reassignment in progress.
func (g *generator) drawTarget(p *modelPartition) []int {
	target := slices.DeleteFunc(minus(p.replicas, p.removing...), func(id int) bool { return g.cluster.broker(id).isRetired })
	free := minus(g.brokers(), target...)
	isRepeated := len(p.adding) > 0 && g.oneIn(2)
	switch kind := g.IntN(6); {
	case len(target) == 0:
		return free[:1]
	case isRepeated:
		return target
	case len(target) > 1 && (kind == 0 || len(free) == 0):
		return minus(target, pick(g, target))
	case kind == 1 && len(free) > 0:
		return append(target, free[0])
	case len(free) > 0:
		target[g.IntN(len(target))] = free[0]
	}
	return target
}

// drawPlan draws changes, and applies each to the model.
func (g *generator) drawPlan() (changes []whatif.Change) {
	c := g.cluster
	if g.oneIn(15) {
		c.upgrade(g.brokers())
		return []whatif.Change{{Kind: whatif.Upgrade, From: c.release}}
	}
	for range pick(g, []int{1, 1, 1, 2, 2, 3}) {
		broker := g.brokers()[0]
		if down := slices.DeleteFunc(g.brokers(), func(id int) bool { return c.broker(id).isUp }); len(down) > 0 && g.oneIn(2) {
			broker = down[0]
		}
		id := new(kafka.NodeID(broker))
		topic := pick(g, c.topics[1:]) // whatif rejects such changes to __consumer_offsets
		switch kind := g.IntN(10); {
		case kind < 3:
			changes = append(changes, whatif.Change{Kind: whatif.RestartBroker, Broker: id})
			c.restart(broker)
		case kind < 5 && len(g.brokers()) > 2:
			if g.oneIn(2) {
				changes = append(changes, g.drain(broker))
			}
			changes = append(changes, whatif.Change{Kind: whatif.UnregisterBroker, Broker: id})
			c.unregister(broker)
		case kind < 8 || topic.isDeleted:
			p := pick(g, c.partitions())
			changes = append(changes, g.reassign(map[*modelPartition][]int{p: g.drawTarget(p)}))
		case kind == 8:
			changes = append(changes, whatif.Change{Kind: whatif.DeleteTopic, Topic: topic.name})
			c.delete(topic)
		default: // the model does not place new partitions, so no change can follow
			c.addPartitions(topic)
			return append(changes, whatif.Change{Kind: whatif.AddPartitions, Topic: topic.name, Partitions: 7})
		}
	}
	return changes
}

// drain moves every replica off a broker, and lowers the replication factor where no other broker is free.
func (g *generator) drain(broker int) whatif.Change {
	targets := make(map[*modelPartition][]int)
	for _, p := range g.cluster.partitions() {
		kept := minus(p.replicas, append(slices.Clone(p.removing), broker)...)
		kept = slices.DeleteFunc(kept, func(id int) bool { return g.cluster.broker(id).isRetired })
		free := minus(g.brokers(), append(slices.Clone(kept), broker)...)
		if len(free) > 0 && (len(kept) == 0 || slices.Contains(p.replicas, broker)) {
			kept = append(kept, free[0])
		}
		targets[p] = kept
	}
	return g.reassign(targets)
}

func (g *generator) reassign(targets map[*modelPartition][]int) whatif.Change {
	var partitions []map[string]any
	for _, p := range g.cluster.partitions() {
		if target := targets[p]; target != nil {
			partitions = append(partitions, map[string]any{"topic": p.topic.name, "partition": slices.Index(p.topic.partitions, p), "replicas": target})
			g.reassigned = append(g.reassigned, p)
		}
	}
	plan, _ := json.Marshal(map[string]any{"partitions": partitions}) // strings and numbers cannot fail
	g.cluster.reassign(targets)
	return whatif.Change{Kind: whatif.Reassign, Plan: plan}
}
