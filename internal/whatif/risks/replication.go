package risks

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file words the weaknesses that whatif.Prober finds.

// weaknessText holds the wording of a weakness. In trigger, %s stands for the brokers or the racks. summary and effect are predicates
// about the partitions.
type weaknessText struct {
	kind, summary, trigger, effect string
	isOfRack, isOutage             bool
}

const (
	goesOffline  = "Those partitions go offline."
	blocksWrites = "Those partitions reject writes with acks=all, and deliver no new messages."
)

var weaknessTexts = [whatif.NoWeakness]weaknessText{
	whatif.SingleReplica: {
		kind: "singleReplica", summary: "Only one replica exists of %s", trigger: "%s stops, even for a restart", isOutage: true,
		effect: goesOffline + " If a disk fails, their messages are lost.",
	},
	whatif.NoSpareReplica: {
		kind: "noSpareReplica", summary: "min.insync.replicas requires every replica of %s", trigger: "%s stops, even for a restart",
		isOutage: true, effect: blocksWrites,
	},
	whatif.SingleRack: {
		kind: "singleRack", summary: "One rack holds all replicas of %s", trigger: "%s fails", isOfRack: true, isOutage: true, effect: goesOffline,
	},
	whatif.RackMajority: {
		kind: "rackMajority", summary: "One rack holds too many replicas of %s", trigger: "%s fails", isOfRack: true, isOutage: true,
		effect: blocksWrites,
	},
	whatif.SingleCopyWrites: {
		kind: "singleCopyWrites", summary: "min.insync.replicas is 1 for %s", trigger: "a disk of %s fails while the followers are out of sync",
		effect: "Messages are lost that were acknowledged with acks=all.",
	},
	whatif.UncleanElections: {
		kind: "uncleanElection", summary: "Unclean leader election is enabled for %s", trigger: "%s stops while the followers are out of sync",
		effect: "A follower takes over, and the messages that it lacks are lost.",
	},
}

// stateTopicVictims says who suffers while one of Kafka's own topics is unavailable.
var stateTopicVictims = map[string]string{
	kafka.OffsetsTopic:      "The groups that they store can neither commit nor rebalance.",
	kafka.TransactionsTopic: "The transactional producers that they store can neither begin nor commit.",
}

// replication returns one risk per weakness. Kafka's own topics have risks of their own, because they have other victims.
func (c *Cluster) replication() (all []Risk) {
	for w := range whatif.NoWeakness {
		var others []weakTopic
		for _, t := range c.Layout.weak[w] {
			switch {
			case c.accepts(c.Rules.ForTopic(t.name).AcceptedRisks, weaknessTexts[w].kind):
			case weaknessTexts[w].isOutage && stateTopicVictims[t.name] != "":
				r := c.weakness(w, []weakTopic{t}, weaknessTexts[w].kind+"-"+t.name)
				r.Effect += " " + stateTopicVictims[t.name]
				all = append(all, r)
			default:
				others = append(others, t)
			}
		}
		if others != nil {
			all = append(all, c.weakness(w, others, weaknessTexts[w].kind))
		}
	}
	return all
}

// weakness returns the risk of some topics. id distinguishes it from all other risks.
func (c *Cluster) weakness(w whatif.Weakness, topics []weakTopic, id string) Risk {
	var names []string
	var brokers []kafka.NodeID
	partitions := 0
	for _, t := range topics {
		names, brokers, partitions = append(names, t.name), append(brokers, t.triggers...), partitions+t.partitions
	}
	brokers = slices.Clone(distinct(brokers))
	text, failed := &weaknessTexts[w], anyOf("broker", nodeTexts(brokers))
	if text.isOfRack {
		failed = anyOf("rack", c.racksOf(brokers))
	}
	r := Risk{HarmsConsumers: true,
		Kind: text.kind, Count: len(names), Topics: listed(names), Brokers: brokers, Effect: text.effect,
		Summary: fmt.Sprintf(text.summary, humanize.Count(partitions, "partition")+" of "+name("topic", names)) + ".",
		Trigger: humanize.Sentence(fmt.Sprintf(text.trigger, failed))}
	r.FindFix = func() Fix { return c.repair(w, names, id) }
	if w == whatif.UncleanElections {
		r.FindFix = func() Fix { return c.disableUncleanElections(names) }
	}
	return r
}

func (c *Cluster) racksOf(brokers []kafka.NodeID) (racks []string) {
	for _, id := range brokers {
		if rack, hasRack := c.Image.Cluster().Rack(id); hasRack {
			racks = append(racks, rack)
		}
	}
	return distinct(racks)
}

// controllers fails each voter, and each rack. The metadata has the racks only of combined nodes.
func (c *Cluster) controllers() []Risk {
	const kind = "controllerFailure"
	var voters []kafka.NodeID
	byRack := make(map[string][]kafka.NodeID)
	for _, v := range c.Quorum.Voters {
		voters = append(voters, v.ID)
		if rack, hasRack := c.Image.Cluster().Rack(v.ID); hasRack {
			byRack[rack] = append(byRack[rack], v.ID)
		}
	}
	r := Risk{Kind: kind, Effect: "The quorum loses its majority, so no partition can elect a leader, and no broker can start."}
	if len(voters) > 0 && !c.Quorum.Survives(1) {
		r.Brokers, r.Summary = voters, "The controller quorum has only "+humanize.Count(len(voters), "voter")+"."
		r.Trigger = humanize.Sentence(anyOf("controller", nodeTexts(voters)) + " stops, even for a restart")
		r.FindFix = advising("Run three controllers. In a dynamic quorum, add each with kafka-metadata-quorum.sh add-controller.")
	}
	racks := c.racksOf(c.usableBrokers())
	for _, rack := range racks {
		if r.Brokers == nil && len(racks) > 1 && len(byRack[rack]) > 0 && !c.Quorum.Survives(len(byRack[rack])) {
			r.Brokers, r.Trigger = byRack[rack], "Rack "+humanize.Name(rack)+" fails."
			r.Summary = fmt.Sprintf("One rack holds %d of the %d voters of the controller quorum.", len(r.Brokers), len(voters))
			r.FindFix = advising("Spread the controllers over three racks.")
		}
	}
	if r.Count = len(c.unaccepted(kind, r.Brokers)); r.Count == 0 {
		return nil
	}
	return []Risk{r}
}
