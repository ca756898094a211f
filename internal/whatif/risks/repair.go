package risks

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

// This file finds the fixes for the weaknesses of replication.

const (
	// These are the replication factor and min.insync.replicas that Kafka's documentation recommends.
	goodReplicas = 3
	goodMinISR   = 2
	// One fix is limited, so that it can be reviewed, and fits in one plan of whatif.
	maxFixedTopics     = 40
	maxMovedPartitions = 1000
)

// usableBrokers returns the brokers that can take new replicas now.
func (c *Cluster) usableBrokers() (ids []kafka.NodeID) {
	for b := range c.Image.Cluster().Brokers() {
		if !b.Fenced && !b.InControlledShutdown && !whatif.IsCordoned(b) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// placer chooses brokers for replicas, and keeps count of them.
type placer struct {
	cluster *image.ClusterImage
	usable  []kafka.NodeID
	load    map[kafka.NodeID]int
}

// spread returns at least three replicas in as many racks as possible. It keeps the current ones where it can, and their order.
func (p *placer) spread(current []kafka.NodeID) (chosen []kafka.NodeID) {
	inRack := make(map[string]int)
	rank := func(id kafka.NodeID) []int {
		rack, _ := p.cluster.Rack(id)
		position := slices.Index(current, id)
		if position < 0 {
			position = len(current)
		}
		return []int{inRack[rack], position, p.load[id]}
	}
	candidates := slices.Clone(p.usable)
	for len(chosen) < max(goodReplicas, len(current)) && len(candidates) > 0 {
		best := slices.MinFunc(candidates, func(a, b kafka.NodeID) int { return slices.Compare(rank(a), rank(b)) })
		chosen, candidates = append(chosen, best), slices.DeleteFunc(candidates, func(id kafka.NodeID) bool { return id == best })
		rack, _ := p.cluster.Rack(best)
		if inRack[rack]++; !slices.Contains(current, best) {
			p.load[best]++
		}
	}
	return chosen
}

// repairPlan is a reassignment between two changes of min.insync.replicas.
type repairPlan struct {
	moves []whatif.NewReplicas
	// lowered lists the topics that need a min.insync.replicas of 1 during the reassignment. A leader caps that setting at the number
	// of replicas, which includes those that are still being copied.
	lowered []string
	// reset lists the topics that get goodMinISR in the end.
	reset []string
}

func (p *repairPlan) changes() (all []whatif.Change) {
	all = settingChanges(whatif.MinISRSetting, "1", p.lowered)
	if p.moves != nil {
		all = append(all, reassignment(p.moves))
	}
	return append(all, settingChanges(whatif.MinISRSetting, fmt.Sprint(goodMinISR), p.reset)...)
}

func settingChanges(setting, value string, topics []string) (all []whatif.Change) {
	for _, topic := range topics {
		all = append(all, whatif.Change{Kind: whatif.SetConfig, Topic: topic, Name: setting, Value: &value})
	}
	return all
}

func reassignment(moves []whatif.NewReplicas) whatif.Change {
	plan, _ := json.Marshal(whatif.Reassignment{Version: new(1), Partitions: moves}) // it has only strings and numbers
	return whatif.Change{Kind: whatif.Reassign, Plan: plan}
}

// repair returns the fix for the first of some topics that have a weakness.
func (c *Cluster) repair(w whatif.Weakness, topics []string, id string) Fix {
	placer := &placer{c.Image.Cluster(), c.usableBrokers(), maps.Clone(c.Layout.replicas)}
	switch unusable := c.Layout.unusable(c.Image, placer.usable); {
	case len(placer.usable) < goodReplicas:
		return advice("Run at least three brokers, and then run kraftside risks again.")
	case len(unusable) > 0:
		return advice("First bring back, or empty, " + nameNodes("broker", unusable) + ". Then run kraftside risks again.")
	}
	plan, fixed := c.planMoves(placer, topics)
	moved := c.worstAfter(plan, fixed)
	for _, topic := range fixed {
		if moved[topic] != whatif.NoWeakness || slices.Contains(plan.lowered, topic) {
			plan.reset = append(plan.reset, topic)
		}
	}
	after := c.worstAfter(plan, fixed)
	if slices.ContainsFunc(fixed, func(topic string) bool { return !c.isRepaired(w, after[topic]) }) {
		return advice("Add brokers in a third rack, and then run kraftside risks again.")
	}
	fix := Fix{Changes: plan.changes()}
	if plan.lowered != nil {
		fix.Steps = append(fix.Steps, c.step("Let writes continue while the new replicas are copied:",
			kafkacmd.SetTopicConfig(whatif.MinISRSetting, "1", plan.lowered)))
	}
	if plan.moves != nil {
		c.addReassignment(&fix, "Give "+humanize.Count(len(plan.moves), "partition")+" at least three replicas, in as many racks as possible:", plan.moves, id)
	}
	if plan.reset != nil {
		fix.Steps = append(fix.Steps, c.step("Require two in-sync replicas:",
			kafkacmd.SetTopicConfig(whatif.MinISRSetting, fmt.Sprint(goodMinISR), plan.reset)))
	}
	fix.addRest(len(fixed) < len(topics) || len(plan.moves) >= maxMovedPartitions)
	return fix
}

// unusable returns the registered brokers that have replicas, but cannot take new ones. A fix would move all replicas off them.
func (l *Layout) unusable(m *image.MetadataImage, usable []kafka.NodeID) (ids []kafka.NodeID) {
	for b := range m.Cluster().Brokers() {
		if l.replicas[b.ID] > 0 && !slices.Contains(usable, b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// isRepaired reports whether a fix for weakness w may leave another one. With two racks, one has two of three replicas.
func (c *Cluster) isRepaired(w, left whatif.Weakness) bool {
	return left == whatif.NoWeakness || left == whatif.RackMajority && w != left && len(c.racksOf(c.usableBrokers())) == 2
}

// planMoves spreads the weak partitions of as many topics as one fix can hold, and returns those topics.
func (c *Cluster) planMoves(placer *placer, topics []string) (plan repairPlan, fixed []string) {
	prober, minISR := whatif.NewProber(c.Image, c.Configs.Told), c.Configs.MinISR()
	for _, topicName := range topics {
		if len(fixed) == maxFixedTopics || len(plan.moves) >= maxMovedPartitions {
			break
		}
		topic, _ := c.Image.Topics().ByName(topicName)
		blocksWrites := false
		for number, p := range topic.Partitions() {
			current := whatif.TargetReplicas(p)
			if prober.Probe(topic, current).Worst() == whatif.NoWeakness {
				continue
			}
			if target := placer.spread(current); slices.ContainsFunc(target, func(id kafka.NodeID) bool { return !slices.Contains(current, id) }) {
				plan.moves = append(plan.moves, whatif.NewReplicas{Topic: topicName, Partition: &number, Replicas: target})
				configured, _ := minISR.Of(topicName, p.Leader)
				blocksWrites = blocksWrites || configured > len(p.Isr)
			}
		}
		fixed = append(fixed, topicName)
		if blocksWrites {
			plan.lowered = append(plan.lowered, topicName)
		}
	}
	return plan, fixed
}

// worstAfter returns the worst weakness of each of some topics after a plan. A plan that is empty or impossible changes nothing.
func (c *Cluster) worstAfter(plan repairPlan, topics []string) map[string]whatif.Weakness {
	end := c.Image
	if simulated, err := (whatif.Cluster{Image: c.Image, BrokerConfigs: c.Configs.Told}).Plan(plan.changes()); err == nil {
		end = simulated.End()
	}
	prober, worst := whatif.NewProber(end, c.Configs.Told), make(map[string]whatif.Weakness)
	for _, topicName := range topics {
		worst[topicName] = whatif.NoWeakness
		topic, _ := end.Topics().ByName(topicName)
		for _, p := range topic.Partitions() {
			worst[topicName] = min(worst[topicName], prober.Probe(topic, whatif.TargetReplicas(p)).Worst())
		}
	}
	return worst
}

// addReassignment adds the steps that run a reassignment, and wait for it.
func (c *Cluster) addReassignment(fix *Fix, text string, moves []whatif.NewReplicas, id string) {
	fix.File, fix.Reassignment = "kraftside-"+id+".json", reassignment(moves).Plan
	fix.Steps = append(fix.Steps, c.step(text, kafkacmd.Reassign(fix.File)),
		c.step("Repeat this until it reports every partition as completed:", kafkacmd.VerifyReassignment(fix.File)))
}

func (f *Fix) addRest(hasRest bool) {
	if hasRest {
		f.Steps = append(f.Steps, api.FixStep{Text: "Then run kraftside risks again for the rest."})
	}
}

func (c *Cluster) disableUncleanElections(topics []string) Fix {
	fixed := topics[:min(len(topics), maxFixedTopics)]
	fix := Fix{Changes: settingChanges(whatif.UncleanSetting, "false", fixed),
		Steps: []api.FixStep{c.step("Disable it:", kafkacmd.SetTopicConfig(whatif.UncleanSetting, "false", fixed))}}
	fix.addRest(len(fixed) < len(topics))
	return fix
}

// byCount orders brokers by a count.
func byCount(counts map[kafka.NodeID]int) func(a, b kafka.NodeID) int {
	return func(a, b kafka.NodeID) int { return cmp.Compare(counts[a], counts[b]) }
}
