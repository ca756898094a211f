package rules

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/health"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/humanize"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/kafka"
)

var _ = define(rule{
	Kind: "brokersDown", About: subject.Cluster, Stage: Infrastructure, Place: inCluster, Rank: 1,
	Needs: Health, Alert: Alerting{Kind: "brokerDown"}, Was: "had several brokers down{for}",
	Check: (*diagnosis).checkBrokersDown,
	Manual: manual{
		Meaning: "Several brokers are down, and partitions are unavailable. It is sent as `brokerDown` for the first of them.",
		Confirm: "`kraftside explain --broker ID` shows how each broker went down.",
		Fix:     "Start the brokers.",
	},
})

func (d *diagnosis) checkBrokersDown() {
	c := d.cluster
	areAllDown := len(c.Down) == c.Brokers && !c.hasNoTopics // the brokers of a new cluster are all fenced at first
	involved := slices.DeleteFunc(slices.Clone(c.Down), func(id kafka.NodeID) bool {
		return c.outageOf(id).UnderMinISR.Count == 0 && !areAllDown
	})
	if len(involved) < 2 {
		return
	}
	byStart := slices.SortedStableFunc(slices.Values(involved), func(a, b kafka.NodeID) int {
		return cmp.Compare(c.Stops[a].Latest, c.Stops[b].Latest)
	})
	began, latest, outage := c.Stops[byStart[1]], c.Stops[byStart[len(byStart)-1]], c.allPartitions()
	f := Finding{Severity: Critical, Since: began.Latest, SinceIsBound: !began.IsExact, Brokers: byStart}
	brokers := someNodes("broker", involved)
	if areAllDown && c.Brokers > 2 {
		brokers = "all " + humanize.Count(c.Brokers, "broker")
	}
	f.clause = brokers + " are down"
	f.numPartitions = outage.UnderMinISR.Count
	f.reach = reach{
		partition: func(_ string, p *image.Partition) bool {
			return slices.ContainsFunc(involved, func(id kafka.NodeID) bool { return health.Lacks(p, id) })
		},
		finding: func(effect *Finding) bool {
			isInvolved := effect.Kind == "brokerDown" && slices.Contains(involved, effect.Subject.NodeID())
			isBlocked := effect.Kind == reassignmentBlocked && areAllDown
			return isInvolved || isBlocked || d.isEffectOf(&outage, effect)
		},
	}
	text := findingText{
		Summary: withWorst(capitalized(brokers)+" "+d.describeDown("are", latest.Latest, latest.IsExact), &outage),
		Impact:  describeEffects(&outage), Evidence: d.describeStops(involved), Remedy: "Start " + brokers + ".",
	}
	if !areAllDown {
		text.Remedy = joinSentences(cmp.Or(describeRecovery(&outage), text.Remedy), checkBeforeRestart)
	} else if needed := recoveries(&outage); len(needed) == 1 {
		text.Remedy += " At a minimum, " + needed[0] + "."
	}
	d.add(f, text)
}

// describeStops returns a sentence on which of some brokers were shut down on purpose, or "" if no record shows that.
func (d *diagnosis) describeStops(brokers []kafka.NodeID) string {
	var controlled, failed []kafka.NodeID
	for _, id := range brokers {
		if stop := d.cluster.Stops[id]; stop.wasControlled() {
			controlled = append(controlled, id)
		} else if stop.wasFailure() {
			failed = append(failed, id)
		}
	}
	var clauses []string
	if failed != nil {
		clauses = append(clauses, someNodes("broker", failed)+" stopped sending heartbeats")
	}
	if controlled != nil {
		clauses = append(clauses, someNodes("broker", controlled)+" requested a controlled shutdown")
	}
	return asSentence(strings.Join(clauses, ", and "))
}
