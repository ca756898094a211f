package safety

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/throttle"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file checks that a verdict does not rest on what the simulation had to assume.

// violations returns the results of a simulation that are not safe, apart from those about the quorum, which no assumption affects.
func (c *Cluster) violations(simulated *whatif.Plan, p plan) []check {
	outages, _ := simulated.Outages(c.Configs.Told)
	facts := Facts{Outages: whatif.OutagesToAPI(outages)}
	all := slices.Concat(lostMessages(simulated, p), facts.outages(), lastCopies(simulated, p))
	return slices.DeleteFunc(all, func(one check) bool { return one.Verdict != Unsafe })
}

// assumptions returns a result if a plan violates an invariant only in its worst case. It is unknown, unless that case has already begun.
func (c *Cluster) assumptions(simulated *whatif.Plan, p plan) []check {
	if len(simulated.Assumptions()) == 0 || len(c.violations(simulated, p)) > 0 {
		return nil
	}
	worst, err := simulated.WorstCase()
	var found []check
	if err != nil {
		found = []check{{Name: availability, Text: "The change is then not possible."}}
	} else if found = c.violations(worst, p); len(found) == 0 {
		return nil
	}
	if f := c.heldBack(simulated.Assumptions()[0]); f != nil {
		return []check{unsafe(found[0].Name, fmt.Sprintf("a replication throttle has kept broker %d out of sync for %s, which this change does "+
			"not repair. %s", f.Subject.NodeID(), humanize.Seconds(c.Now-f.Since), found[0].Text), removeThrottle)}
	}
	var doubts, advice []string
	for _, kind := range []whatif.AssumptionKind{whatif.OutrunsThrottle, whatif.RestartRepairs, whatif.FinishesFirst, whatif.ElectsCleanly} {
		var brokers []kafka.NodeID
		for _, a := range simulated.Assumptions() {
			if a.Kind == kind {
				brokers = append(brokers, a.Broker)
			}
		}
		if len(brokers) > 0 {
			doubt, remedy := describeAssumption(kind, brokers...)
			doubts, advice = append(doubts, humanize.Sentence(doubt)), append(advice, humanize.Sentence(remedy))
		}
	}
	return []check{unknown(found[0].Name, strings.Join(doubts, " ")+" In the worst case: "+found[0].Text, strings.Join(advice, " "))}
}

func describeAssumption(kind whatif.AssumptionKind, ids ...kafka.NodeID) (doubt, advice string) {
	brokers := wording.Brokers(ids)
	switch kind {
	case whatif.OutrunsThrottle:
		return "a replication throttle may keep " + brokers + " from catching up", removeThrottle
	case whatif.RestartRepairs:
		return "a restart may not bring " + brokers + " back in sync", "check each step separately, once the previous one is done"
	case whatif.FinishesFirst:
		return "the reassignment may complete before the one in progress has finished copying to " + brokers,
			"first wait until the reassignment in progress has finished"
	}
	return "unclean leader election may be enabled, and would elect " + brokers, "check unclean.leader.election.enable on the controllers"
}

const removeThrottle = "first remove the throttle, or raise it and wait until the replicas are in sync"

// heldBack returns the finding about a broker that a throttle has kept out of sync for long enough to show a trend, or nil.
func (c *Cluster) heldBack(a whatif.Assumption) *diagnose.Finding {
	if a.Kind != whatif.OutrunsThrottle || !c.lagsUnderThrottle(a.Broker) {
		return nil
	}
	for i := range c.Findings {
		f := &c.Findings[i]
		isLasting := f.Since != 0 && c.Now-f.Since >= readings.TrendSpan
		if f.Kind == "replicaLagging" && f.Subject.NodeID() == a.Broker && isLasting {
			return f
		}
	}
	return nil
}

func (c *Cluster) lagsUnderThrottle(broker kafka.NodeID) bool {
	for p := range c.Health.OutOfSync {
		isLagging := slices.Contains(p.Replicas, broker) && !slices.Contains(p.Isr, broker)
		if isLagging && throttle.Between(c.Configs, p.Topic, p.Number, p.Leader, broker) > 0 {
			return true
		}
	}
	return false
}

func controllerRelease(simulated *whatif.Plan) []check {
	if !simulated.DependsOnRelease() {
		return nil
	}
	return []check{unknown(completion, "a reassignment keeps a replica that is out of sync. Whether it waits for that replica depends on the "+
		"active controller's Kafka version, which is not known", "first bring that replica back in sync, or replace it too")}
}
