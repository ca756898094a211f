package safety

import (
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
)

// This file judges the findings that the simulation cannot see. It does see the brokers that are down, and the replicas that are out
// of sync.

// blockingKinds are the findings during which the controllers cannot move a leader, or apply any other change.
var blockingKinds = []diagnose.Kind{"clusterUnreachable", "quorumLost", "brokerUnresponsive"}

// isUnreliable reports whether a finding is about a broker that the metadata shows as working, but that may fail at any time, or that
// clients cannot use.
func isUnreliable(f *diagnose.Finding) bool {
	switch f.Kind {
	case "brokerFlapping", "isrFlapping", "leaderUnreachable", "clientsCannotConnect":
		return true
	case "diskFilling", "certificateExpiring", "brokerNearLimit", "writesSlow":
		return f.Severity == diagnose.Critical
	}
	return false
}

func (c *Cluster) problems(simulated *whatif.Plan, p plan) (all []check) {
	var others []string
	for i := range c.Findings {
		f := &c.Findings[i]
		summary := humanize.Escape(f.Text.Summary)
		switch {
		case slices.Contains(blockingKinds, f.Kind) && !c.onlyStarts(p):
			all = append(all, unsafe(problems, summary+". The controllers cannot apply a change", "repair that first; see kraftside status"))
		case f.Subject.Kind == subject.Broker && isUnreliable(f) && c.reliesOn(simulated, p, f):
			all = append(all, unknown(problems, summary+". The change relies on that broker",
				fmt.Sprintf("repair that first; see kraftside explain --broker %d", f.Subject.NodeID())))
		case f.Severity != diagnose.Info:
			others = append(others, summary)
		}
	}
	switch len(others) {
	case 0:
		return orSafe(all, problems, "the cluster has no known problem")
	case 1:
		return orSafe(all, problems, "the verdict takes this problem into account: "+others[0])
	}
	return orSafe(all, problems, fmt.Sprintf("the verdict takes %d problems into account, such as: %s", len(others), others[0]))
}

// onlyStarts reports whether a plan does nothing but restart brokers that have already failed.
func (c *Cluster) onlyStarts(p plan) bool {
	hasFailed := func(id kafka.NodeID) bool {
		return slices.Contains(c.Health.Down, id) || slices.ContainsFunc(c.Findings, func(f diagnose.Finding) bool {
			return f.Kind == "brokerUnresponsive" && f.Subject.NodeID() == id
		})
	}
	return !slices.ContainsFunc(p, func(change whatif.Change) bool {
		return change.Kind != whatif.RestartBroker || !hasFailed(*change.Broker)
	})
}

// reliesOn reports whether a plan needs the unreliable broker that a finding is about.
func (c *Cluster) reliesOn(simulated *whatif.Plan, p plan, f *diagnose.Finding) bool {
	broker, stopped := f.Subject.NodeID(), p.stopped(c.Image)
	// Restarting a broker with a fault does not depend on it, but a broker with a full disk does not start again.
	mayStayDown := f.Kind == "diskFilling" && slices.Contains(stopped, broker) && !p.unregisters(broker)
	receives := slices.ContainsFunc(Copies(c.Image, p), func(one Copy) bool { return one.To == broker })
	takesOver := slices.ContainsFunc(p, func(c whatif.Change) bool { return c.Kind == whatif.MoveCoordinator && *c.Broker == broker })
	if mayStayDown || receives || takesOver {
		return true
	}
	// The simulation counts on a broker that is down only once the plan has restarted it.
	if slices.Contains(c.Health.Down, broker) && !slices.Contains(stopped, broker) {
		return false
	}
	return !c.onlyStarts(p) && (c.needsVoter(p, broker) || standsIn(simulated, broker, stopped))
}

// standsIn reports whether a broker shares a partition with another one that a plan stops, before or after its reassignments.
func standsIn(simulated *whatif.Plan, broker kafka.NodeID, stopped []kafka.NodeID) bool {
	isOtherStopped := func(id kafka.NodeID) bool { return id != broker && slices.Contains(stopped, id) }
	for _, topic := range slices.Concat(simulated.Start().Topics().Sorted(), simulated.End().Topics().Sorted()) {
		for _, p := range topic.Partitions() {
			if slices.Contains(p.Replicas, broker) && slices.ContainsFunc(p.Replicas, isOtherStopped) {
				return true
			}
		}
	}
	return false
}
