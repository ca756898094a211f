package cluster

import (
	"fmt"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"slices"
	"strings"
)

// This file has the wording that the rules about brokers, topics and the cluster share.

const checkBeforeRestart = "Run kraftside status before restarting another broker."

// describePartitions returns a clause about some partitions, with the predicate that fits their number.
func describePartitions(p *health.Partitions, singular, plural string) string {
	sample := wording.PartitionSample{Count: p.Count}
	if len(p.First) > 0 {
		sample.Topic, sample.Number = p.First[0].Topic, p.First[0].Number
	}
	return sample.Describe(singular, plural)
}

// describeWorst returns a clause about the most severe problem of some partitions, or "" if they have none.
func describeWorst(o *health.Outage) string {
	switch {
	case o.Leaderless.Count > 0:
		return describePartitions(&o.Leaderless, "is offline", "are offline")
	case o.UnderMinISR.Count > 0:
		return describePartitions(&o.UnderMinISR, "is below min.insync.replicas", "are below min.insync.replicas")
	case o.UnderReplicated.Count > 0:
		return describePartitions(&o.UnderReplicated, "is under-replicated", "are under-replicated")
	}
	return ""
}

// withWorst appends describeWorst to a clause.
func withWorst(clause string, o *health.Outage) string {
	if worst := describeWorst(o); worst != "" {
		return clause + ", and " + worst
	}
	return clause
}

// describeEffects returns the sentences on what clients experience. A notification has all of them, so they are brief.
func describeEffects(o *health.Outage) (text string) {
	if o.Leaderless.Count > 0 {
		text = "Offline partitions reject reads and writes."
	}
	if n := o.UnderMinISR.Count - o.Leaderless.Count; n > 0 {
		text = engine.JoinSentences(text, "Writes with acks=all fail on "+humanize.Count(n, "partition")+".")
	}
	if o.OffsetsUnderMinISR.Count > 0 {
		text = engine.JoinSentences(text, "Some groups cannot commit offsets.")
	}
	return text
}

// describeSingleReplica returns a sentence on the first offline partition that is not replicated, or "".
func (d *diagnosis) describeSingleReplica(o *health.Outage) string {
	if d.Image == nil {
		return ""
	}
	var state image.Partition
	for _, p := range o.Leaderless.First {
		topic, exists := d.Image.Topics().ByName(p.Topic)
		if exists && topic.Partition(p.Number, &state) && len(state.Replicas) == 1 {
			return fmt.Sprintf("Partition %s-%d has no other replica.", humanize.Name(p.Topic), p.Number)
		}
	}
	return ""
}

// describeRecovery returns the sentence on which brokers can bring the first offline partitions back, or "".
func describeRecovery(o *health.Outage) string {
	return humanize.Sentence(strings.Join(recoveries(o), "; "))
}

// recoveries returns a clause for each set of brokers that can bring one of the first offline partitions back.
func recoveries(o *health.Outage) (clauses []string) {
	for i, p := range o.Leaderless.First {
		isAlike := func(other health.Partition) bool {
			return slices.Equal(other.Mends, p.Mends) && slices.Equal(other.AfterCrash, p.AfterCrash)
		}
		clause := wording.PartitionRecovery(p.Topic, p.Number, p.Mends, p.AfterCrash)
		if clause != "" && !slices.ContainsFunc(o.Leaderless.First[:i], isAlike) {
			clauses = append(clauses, clause)
		}
	}
	return clauses
}

// describeDown returns the predicate for brokers that went down at a time, which may be 0. be is "is" or "are".
func (d *diagnosis) describeDown(be string, since int64, isExact bool) string {
	if since == 0 || d.Offline || d.OutdatedMetadata { // the present may be long after the data
		return be + " down"
	}
	lasted := measure.AtLeast(max(0, d.Now-since))
	if isExact {
		lasted = measure.Exact(max(0, d.Now-since))
	}
	if be == "are" {
		return "have been down for " + engine.Roughly(lasted)
	}
	return "has been down for " + engine.Roughly(lasted)
}
