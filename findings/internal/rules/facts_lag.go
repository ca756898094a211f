package rules

import (
	"cmp"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
)

// behindWarning is the time lag above which a growing lag is a warning rather than a burst.
const behindWarning = minute

// lagging yields the lag of each partition that the group consumes.
func (d *diagnosis) lagging(yield func(*lag.PartitionLag) bool) {
	if d.lag == nil {
		return
	}
	for i := range d.lag.Partitions {
		if p := &d.lag.Partitions[i]; p.Note != lag.Unsubscribed && !yield(p) {
			return
		}
	}
}

// isWorkingOff reports whether a partition has a backlog through which the group advances.
func isWorkingOff(p *lag.PartitionLag) bool { return p.State > lag.KeepsUp && p.State != lag.Stalled }

// partitionsWhere returns the consumed partitions whose lag matches.
func (d *diagnosis) partitionsWhere(matches func(*lag.PartitionLag) bool) (found partitions) {
	for p := range d.lagging {
		if matches(p) {
			found.add(p.Topic, p.Number)
		}
	}
	return found
}

// eachAssigned calls f with each partition that a member owns, and its lag. The lag is nil if there is no committed offset.
func (d *diagnosis) eachAssigned(m *groups.Member, f func(lag.Partition, *lag.PartitionLag)) {
	var measured []lag.PartitionLag
	if d.lag != nil {
		measured = d.lag.Partitions
	}
	for i := range m.Assigned {
		topic := topicName(d.topics, &m.Assigned[i])
		if topic == "" {
			continue
		}
		for _, number := range m.Assigned[i].Partitions {
			partition := lag.Partition{Topic: topic, Number: number}
			at := sort.Search(len(measured), func(i int) bool { return measured[i].Compare(partition) >= 0 })
			if at < len(measured) && measured[at].Partition == partition {
				f(partition, &measured[at])
			} else {
				f(partition, nil)
			}
		}
	}
}

// inState returns the partitions that are in a lag state, their combined rates, and their number.
func (d *diagnosis) inState(state lag.State) (found partitions, rates combinedRates, count int) {
	for p := range d.lagging {
		if p.State == state {
			count++
			found.add(p.Topic, p.Number)
			if d.starved.contains(p.Topic, p.Number) {
				(*partitions)(&rates.Starved).add(p.Topic, p.Number)
			}
			rates.Consumed, rates.Produced = rates.Consumed+p.ReadRate, rates.Produced+p.WriteRate
			// For a group that commits rarely, the current age mostly measures the commit interval.
			rates.AgeMs = max(rates.AgeMs, cmp.Or(p.AgeAtCommit, p.Age.Likely))
		}
	}
	return found, rates, count
}

// growingLag returns the finding for partitions that fall behind.
func (d *diagnosis) growingLag(falling partitions, rates combinedRates) Finding {
	ids, _ := describeMembers(d.owners(falling))
	return Finding{Severity: byDuration(rates.AgeMs, behindWarning, never), Partitions: falling, Members: ids}
}

// combinedRates describes partitions whose lag is growing. The rates are in messages per second, and AgeMs is the time lag.
type combinedRates struct {
	Consumed, Produced float64
	AgeMs              int64
	// Starved lists the partitions that do not advance while their owners work through a backlog in other partitions.
	Starved map[string][]int32
}

func (r combinedRates) evidence() string {
	var sentences []string
	if consumed, unit := sentence.Rate(r.Consumed), " messages"; r.Consumed > 0 {
		if consumed == "1" {
			unit = " message"
		}
		sentences = append(sentences,
			"It consumes "+consumed+unit+" per second there, while producers write "+sentence.Rate(r.Produced)+".")
	}
	if r.Starved != nil {
		sentences = append(sentences, "It is not advancing in "+somePartitions(r.Starved)+
			", probably because the same member is working through another partition's backlog.")
	}
	return strings.Join(sentences, " ")
}
