package safety

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
)

// This file checks that no election or unregistration loses messages. deletion.go covers deleted topics.

func lostMessages(simulated *whatif.Plan, p plan) (all []check) {
	if !p.changesReplicas() && !p.has(whatif.SetConfig) {
		return nil
	}
	for _, l := range simulated.MessageLosses() {
		affected := whatif.PlannedCount(l.Partitions, l.First)
		partitions := humanize.Count(l.Partitions, "partition")
		switch l.Kind {
		case whatif.UncleanElection:
			all = append(all, unsafe(messages, fmt.Sprintf("acknowledged messages will be lost, because unclean leader election is enabled. "+
				"Broker %d is out of sync, and will become the leader of %s%s", l.Broker, partitions, affecting(&affected)),
				"first restore the ISRs, or set unclean.leader.election.enable to false"))
		case whatif.LastCopy:
			all = append(all, unsafe(messages, fmt.Sprintf("broker %d has the only complete copy of %s, whose messages are lost with its disk%s",
				l.Broker, partitions, affecting(&affected)),
				fmt.Sprintf("keep that disk, and reassign the partitions while broker %d is running", l.Broker)))
		case whatif.NewestMessages:
			all = append(all, unknown(messages, fmt.Sprintf("broker %d may have acknowledged messages of %s that no other replica has%s",
				l.Broker, partitions, affecting(&affected)),
				fmt.Sprintf("first let another replica catch up while broker %d is running", l.Broker)))
		}
	}
	return orSafe(all, messages, "no election or unregistration loses a message")
}
