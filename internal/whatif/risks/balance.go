package risks

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file finds the brokers that carry far more than their share.

// minImbalance is the smallest difference in partitions that is worth a move.
const minImbalance = 10

// imbalance returns the brokers with the highest and the lowest count, if one has twice the mean or the other a third of it.
func imbalance(brokers []kafka.NodeID, counts map[kafka.NodeID]int) (most, least kafka.NodeID, isBad bool) {
	if len(brokers) == 0 {
		return most, least, false
	}
	most, least = slices.MaxFunc(brokers, byCount(counts)), slices.MinFunc(brokers, byCount(counts))
	total := 0
	for _, id := range brokers {
		total += counts[id]
	}
	isExtreme := counts[most]*len(brokers) >= 2*total || 3*counts[least]*len(brokers) <= total
	return most, least, isExtreme && counts[most]-counts[least] >= minImbalance
}

// isSettled reports whether all brokers are running. Otherwise an imbalance is temporary.
func (c *Cluster) isSettled() bool {
	for b := range c.Image.Cluster().Brokers() {
		if b.Fenced || b.InControlledShutdown {
			return false
		}
	}
	return true
}

func (c *Cluster) leaders() []Risk {
	const kind = "leadersUnbalanced"
	l := c.Layout
	brokers := slices.DeleteFunc(c.usableBrokers(), func(id kafka.NodeID) bool { return l.replicas[id] == 0 })
	most, least, isBad := imbalance(brokers, l.leaders)
	if !isBad || !c.isSettled() || len(c.unaccepted(kind, []kafka.NodeID{most})) == 0 {
		return nil
	}
	return []Risk{{FindFix: func() Fix { return c.balanceLeaders(brokers) },
		Kind: kind, Count: 1, Brokers: []kafka.NodeID{most},
		Summary: fmt.Sprintf("Broker %d leads %s, and broker %d leads %d.", most, humanize.Count(l.leaders[most], "partition"), least, l.leaders[least]),
		Trigger: "The traffic grows.", Effect: fmt.Sprintf("Broker %d is overloaded first, and delays the clients of its partitions.", most)}}
}

func (c *Cluster) balanceLeaders(brokers []kafka.NodeID) Fix {
	var fix Fix
	counts := maps.Clone(c.Layout.preferredLeaders)
	if _, _, isBad := imbalance(brokers, counts); isBad {
		if _, _, needsMoves := c.unevenRack(); needsMoves { // two plans for the same partitions would undo each other
			return advice("First balance the replicas, and then run kraftside risks again.")
		}
		moves := c.rearrange(func(replicas []kafka.NodeID) bool {
			best := slices.Index(replicas, slices.MinFunc(replicas, byCount(counts)))
			if counts[replicas[0]]-counts[replicas[best]] < 2 {
				return false
			}
			counts[replicas[0]]--
			counts[replicas[best]]++
			replicas[0], replicas[best] = replicas[best], replicas[0]
			return true
		})
		if moves == nil {
			return advice("First fix the risks of the topics, and then run kraftside risks again.")
		}
		c.addReassignment(&fix, "Change the preferred leaders of "+humanize.Count(len(moves), "partition")+", which copies no data:", moves, "leadersUnbalanced")
		fix.Changes = []whatif.Change{reassignment(moves)}
	}
	fix.Steps = append(fix.Steps, c.step("Elect the preferred leaders:", kafkacmd.ElectPreferredLeaders()))
	fix.Changes = append(fix.Changes, whatif.Change{Kind: whatif.ElectLeaders})
	return fix
}

// rearrange returns the moves that change makes in a copy of each partition's replicas. It leaves out the partitions that another
// reassignment or another fix may move.
func (c *Cluster) rearrange(change func(replicas []kafka.NodeID) (isChanged bool)) (moves []whatif.NewReplicas) {
	prober, usable := whatif.NewProber(c.Image, c.Configs.Told), c.usableBrokers()
	isUnusable := func(id kafka.NodeID) bool { _, found := slices.BinarySearch(usable, id); return !found }
	isMovable := func(topic image.Topic, p *image.Partition) bool {
		worst := prober.Probe(topic, p.Replicas).Worst()
		isWellPlaced := len(p.Replicas) >= goodReplicas && (worst >= whatif.SingleCopyWrites || c.isRepaired(whatif.NoWeakness, worst))
		return isWellPlaced && len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 && !slices.ContainsFunc(p.Replicas, isUnusable)
	}
	for _, topic := range c.Image.Topics().Sorted() {
		for number, p := range topic.Partitions() {
			if len(moves) == maxMovedPartitions {
				return moves
			}
			if replicas := slices.Clone(p.Replicas); isMovable(topic, p) && change(replicas) {
				moves = append(moves, whatif.NewReplicas{Topic: topic.Name(), Partition: &number, Replicas: replicas})
			}
		}
	}
	return moves
}

// byRack groups the usable brokers. Those without a rack count as one rack.
func (c *Cluster) byRack() map[string][]kafka.NodeID {
	all := make(map[string][]kafka.NodeID)
	for _, id := range c.usableBrokers() {
		rack, _ := c.Image.Cluster().Rack(id)
		all[rack] = append(all[rack], id)
	}
	return all
}

// unevenRack compares brokers only within a rack, because spreading replicas over racks of different sizes loads them unevenly.
func (c *Cluster) unevenRack() (most, least kafka.NodeID, isBad bool) {
	racks := c.byRack()
	for _, rack := range slices.Sorted(maps.Keys(racks)) {
		if most, least, isBad = imbalance(racks[rack], c.Layout.replicas); isBad {
			break
		}
	}
	return most, least, isBad
}

func (c *Cluster) data() []Risk {
	r := Risk{Kind: "dataUnbalanced", Count: 1, Trigger: "The traffic or the data grows."}
	most, least, isBad := c.unevenRack()
	if isBad {
		counts := c.Layout.replicas
		r.Summary = fmt.Sprintf("Broker %d has %s, and broker %d has %d.", most, humanize.Count(counts[most], "replica"), least, counts[least])
		r.FindFix = c.balanceReplicas
	} else if used := c.diskUsage(); len(used) > 1 {
		const minPercentGap = 40
		brokers := slices.Sorted(maps.Keys(used))
		most, least = slices.MaxFunc(brokers, byCount(used)), slices.MinFunc(brokers, byCount(used))
		isBad = used[most]-used[least] >= minPercentGap
		r.Summary = fmt.Sprintf("A disk of broker %d is %d%% full, and broker %d's disks at most %d%%.", most, used[most], least, used[least])
		r.FindFix = advising(fmt.Sprintf("Move large partitions from broker %d to broker %d. Find them with kraftside topics --sort size, "+
			"and check the plan with kraftside whatif --reassign.", most, least))
	}
	if !isBad || !c.isSettled() || len(c.unaccepted(r.Kind, []kafka.NodeID{most})) == 0 {
		return nil
	}
	r.Brokers, r.Effect = []kafka.NodeID{most}, fmt.Sprintf("Broker %d runs out of capacity while broker %d has plenty.", most, least)
	return []Risk{r}
}

// diskUsage returns the percentage in use of each measured broker's fullest disk.
func (c *Cluster) diskUsage() map[kafka.NodeID]int {
	used := make(map[kafka.NodeID]int)
	for _, id := range c.usableBrokers() {
		disks := readings.DisksOf(c.Readings[id], c.Now)
		for i := 0; disks != nil && i < len(disks.Dirs); i++ {
			if d := &disks.Dirs[i]; d.Total > 0 {
				used[id] = max(used[id], int(100*(d.Total-d.Available)/d.Total))
			}
		}
	}
	return used
}

// balanceReplicas moves replicas within their racks, which keeps every partition's spread.
func (c *Cluster) balanceReplicas() Fix {
	counts, racks := maps.Clone(c.Layout.replicas), c.byRack()
	moves := c.rearrange(func(replicas []kafka.NodeID) bool {
		bestGain, position, target := 1, -1, kafka.NoNode
		for i, from := range replicas {
			rack, _ := c.Image.Cluster().Rack(from)
			for _, to := range racks[rack] {
				if gain := counts[from] - counts[to]; gain > bestGain && !slices.Contains(replicas, to) {
					bestGain, position, target = gain, i, to
				}
			}
		}
		if position < 0 {
			return false
		}
		counts[replicas[position]]--
		counts[target]++
		replicas[position] = target
		return true
	})
	if moves == nil {
		return advice("First fix the risks of the topics, and then run kraftside risks again.")
	}
	fix := Fix{Changes: []whatif.Change{reassignment(moves)}}
	c.addReassignment(&fix, "Move one replica each of "+humanize.Count(len(moves), "partition")+":", moves, "dataUnbalanced")
	fix.addRest(len(moves) == maxMovedPartitions)
	return fix
}
