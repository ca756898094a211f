package cluster

import (
	"cmp"
	"maps"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// Brokers that crash in turn usually do so under a load that a restart does not remove, so their next crashes belong to the same outage.
var brokersUnstable = defineForCluster(rule{
	Kind: "brokersUnstable", Place: rootcause.InCluster, Rank: 45, Problem: severalDown, LacksCause: true,
	Needs: engine.Health, Was: "had brokers that crashed in turn{for}",
	Check: (*diagnosis).checkBrokersUnstable,
	Manual: engine.Manual{
		Meaning: "Several brokers have crashed one after another, as they do when they run out of heap, and have only just returned. " +
			"This finding continues the incident and the alert of their outage, so that further crashes do not page again.",
		Evidence: "The brokers were fenced between 9 s and 2 min apart, without a controlled shutdown, and partitions were unavailable. " +
			"The last of them returned less than 6 min ago.",
		Confirm: "`kraftside history` shows the brokers' outages.",
		Fix:     "Find out why the brokers crashed. Another restart does not help.",
		Limits:  "With polled metadata, a crash looks like a planned restart, so this is not reported.",
	},
})

const (
	// sessionTimeout is the default broker.session.timeout.ms. Brokers that fail in one event, such as a power failure, are fenced
	// within less than that of each other.
	sessionTimeout = 9 * second
	// probation is how long brokers that have crashed in turn must run to end their outage. The same load needs minutes to fill their
	// heaps again.
	probation = 6 * minute
)

func (d *diagnosis) checkBrokersUnstable() {
	if slices.ContainsFunc(d.cluster.Down, func(id kafka.NodeID) bool { return d.cluster.outageOf(id).UnderMinISR.Count > 0 }) {
		return // the finding about that broker says what to do now
	}
	involved, since, latest := d.cluster.crashesInTurn()
	if len(involved) == 0 || d.IsExplainedAnywhere() || d.Now-latest >= probation {
		return
	}
	brokers := engine.SomeNodes("broker", involved)
	f := engine.Finding{Severity: engine.Critical, Confidence: rebalance.Likely, Since: since, Brokers: involved}
	if !slices.ContainsFunc(involved, d.cluster.isDown) {
		f.Until = latest // the incident's duration excludes the probation
	}
	f.Clause, f.Reach = brokers+" have crashed one after another", d.reachOfSeveral(involved, false)
	d.Add(f, wording.Diagnosis{
		Summary: engine.Capitalized(f.Clause) + ", and may fail again",
		Impact:  "Partitions were unavailable while they were down.",
		Remedy:  "Read the log of each one's last run, and check whether it ran out of memory. Undo any recent change to them or their clients.",
	})
}

// crashesInTurn returns the brokers that have crashed separately, but were then down together for long enough to be sent as an outage.
// since is when that first happened, and latest is when one of them last failed or returned from a failure.
func (s *State) crashesInTurn() (brokers []kafka.NodeID, since, latest int64) {
	var crashes []engine.BrokerStop
	for _, id := range slices.Sorted(maps.Keys(s.Episodes)) {
		crashes = append(crashes, s.Episodes[id]...)
	}
	crashes = slices.DeleteFunc(crashes, func(stop engine.BrokerStop) bool { return !stop.IsCrash || stop.Back == 0 })
	sorting.StableFunc(crashes, func(a, b engine.BrokerStop) int { return cmp.Compare(a.At, b.At) })
	for i, later := range crashes {
		for _, earlier := range crashes[:i] {
			isInTurn := later.At-earlier.At > sessionTimeout && later.At-earlier.At <= engine.RoutineOutage
			wasOutage := later.HadImpact && min(earlier.Back, later.Back)-later.At >= engine.OutagePending
			if isInTurn && wasOutage {
				brokers, since = append(brokers, earlier.Broker, later.Broker), cmp.Or(since, later.At)
			}
		}
	}
	brokers = engine.Distinct(brokers, func(id kafka.NodeID) kafka.NodeID { return id })
	for _, id := range brokers {
		for _, stop := range s.Episodes[id] {
			if !stop.IsControlled { // a planned restart is no relapse
				latest = max(latest, stop.At, stop.Back)
			}
		}
	}
	return brokers, since, latest
}
