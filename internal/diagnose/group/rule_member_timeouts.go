package group

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "memberTimeouts", Rank: 150, Problem: engine.StabilityProblem, LooksBack: true, Symptom: rebalancing,
	Needs: engine.State,
	Was:   "kept losing members{for}",
	Check: (*diagnosis).checkMemberTimeouts,
	Manual: engine.Manual{
		Stage:   engine.Stability,
		Meaning: "The coordinator keeps removing one client, although the group makes progress.",
		Evidence: "The same client has dropped out of the group at least 3 times in 15 min, and the last time was " +
			"within the past 5 min. At least 2 of those departures happened when one of the client's timeouts was due to " +
			"expire.",
		Confirm: "The coordinator's log says why it removed the member.",
		Fix:     "It depends on the [cause](root-causes.md). Healthy clients time out too if their coordinator is slow.",
		FalseAlarms: "Kafka writes the same records whether a member leaves or times out, so a departure can match a " +
			"timeout by chance.",
	},
})

// A client keeps timing out if it left the group at least evictionDepartures times within stormWindow, and at least
// evictionTimeouts of those departures were timeouts. Timing does not reveal every timeout. The finding ends after
// evictionsEnd without a departure.
const (
	evictionDepartures = 3
	evictionTimeouts   = 2
	evictionsEnd       = 5 * minute
)

// checkMemberTimeouts reports a client that the coordinator keeps removing, although the group makes progress.
func (d *diagnosis) checkMemberTimeouts() {
	if len(d.rebalances) < evictionDepartures || d.Now-d.rebalances[0].StartedAt > evictionsEnd {
		return
	}
	for _, e := range d.departuresByClient() {
		if e.Departures < evictionDepartures || e.Timeouts < evictionTimeouts || d.Now-e.Last > evictionsEnd {
			continue
		}
		// Only recent departures are counted, so the timeouts may have begun earlier.
		d.add(engine.Finding{Severity: engine.Warning, Confidence: rebalance.Likely, Since: e.First, SinceIsBound: true, Until: e.Last},
			describeMemberTimeouts(d.ID, e))
		return
	}
}

// departuresByClient counts each client's departures within stormWindow. The result is ordered by the last departure,
// newest first.
func (d *diagnosis) departuresByClient() (all []evictions) {
	index := make(map[departure.Key]int)
	// The timeouts that a slow coordinator has caused are no reason to expect more once it has recovered.
	stalls := slices.DeleteFunc(d.replicationStalls(), func(s writeStall) bool { return !s.isCertain })
	hasRecovered := d.hasRecoveredFrom(stalls)
	for _, left := range rebalance.Departures(d.rebalances) {
		// A timeout after a coordinator change is not the client's fault.
		if d.Now-left.At > stormWindow || left.Likely.Has(departure.Failover) || hasRecovered && d.wasDuring(stalls, left.At) {
			continue
		}
		client := departure.Client(left.Member)
		if _, counted := index[client]; !counted {
			index[client] = len(all)
			all = append(all, evictions{Client: left.Member, Last: left.At})
		}
		e := &all[index[client]]
		if e.First == left.At { // several members can have one client ID and host, and dropping out together is one event
			continue
		}
		e.Departures, e.First = e.Departures+1, left.At
		if left.Stall() != 0 || left.Tied {
			e.Timeouts++
		}
	}
	return all
}

// evictions describes a client that keeps leaving its group.
type evictions struct {
	Client wording.GroupMember
	// Departures counts how often it left between First and Last, and Timeouts how often that was probably a timeout.
	Departures, Timeouts int
	First, Last          int64
}

// describeMemberTimeouts describes a client that the coordinator keeps removing from its group.
func describeMemberTimeouts(group string, e evictions) findingText {
	return findingText{
		Summary: fmt.Sprintf("%s dropped out of %s %d times within %s", wording.MemberInBrief(e.Client), humanize.Name(group), e.Departures,
			humanize.Seconds(e.Last-e.First)),
		Evidence: fmt.Sprintf("The timing of %d departures matches a timeout.", e.Timeouts),
	}
}
