package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/aclset"
	"github.com/kraftside/kraftside/internal/brokerlog"
	"github.com/kraftside/kraftside/internal/departure"
	"github.com/kraftside/kraftside/internal/human"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// This file has the tests that need the broker's application log. A missing line proves nothing, so only lines about departures
// that the records confirm can rule a cause out.

var _ = defineCause(cause{
	Name: "accessDenied", Title: "denied requests", Origin: inCluster, Rank: 12, Symptoms: symptoms{stalled, cannotJoin, rebalancing},
	Evidence: "Since the problem began, the [broker's log](broker-log.md) shows a denied request for the group or an affected topic, " +
		"from a member's host, and the group has not advanced there since.",
	Confirm: "Search the client's log for an authorization error.",
	Test:    (*inquiry).testAccessDenied,
})

var _ = defineCause(cause{
	Name: "groupIdChanged", Title: "a changed group ID", Origin: inGroup, Rank: 114, Symptoms: symptoms{cannotJoin},
	Evidence: "A candidate if the members left normally. It is supported if the broker's log shows that the group's principal has " +
		"been denied a nonexistent group since then.",
	Confirm: "Compare the application's group.id with this group, and look for a new group on the same topics.",
	Test:    (*inquiry).testGroupIDChanged,
})

func (q *inquiry) testGroupIDChanged() outcome {
	if q.isSimple() || q.lastMemberTimedOut() || q.connector() != "" {
		return outcome{}
	}
	principals, result := q.access().principals(), cannotTell("No record links a new group to its predecessor.")
	for _, e := range q.surroundings.brokerLog.DeniedGroups(q.earliest, q.latest+deploymentGap) {
		switch {
		case !slices.Contains(principals, e.Principal) || q.surroundings.hasGroup(e.Group):
		case !q.surroundings.seesGroup(e.Group):
			result = suspect("The group's principal was denied group " + human.Name(e.Group) + ", which may be new. " + q.quote(&e))
		default:
			return supported("the application now uses the group ID "+human.Name(e.Group)+", which it may not read", q.quote(&e),
				"Restore the application's group.id. A new group has no offsets, so allowing it would skip or repeat messages.")
		}
	}
	return result
}

func (q *inquiry) readLines() {
	if q.surroundings.brokerLog == nil {
		return
	}
	topics := []string{human.Partition(kafka.OffsetsTopic, q.Partition)} // see brokerlog.LoadFailed
	for _, r := range q.neededResources()[1:] {
		topics = append(topics, r.name)
	}
	q.lines = q.surroundings.brokerLog.Of(q.ID, topics...)
}

// lastLine returns the latest event of a kind since the problem began that also matches, or nil.
func (q *inquiry) lastLine(kind brokerlog.Kind, matches func(*brokerlog.Event) bool) *brokerlog.Event {
	for i := len(q.lines) - 1; i >= 0 && q.earliest != 0 && q.lines[i].At >= q.earliest; i-- {
		if e := &q.lines[i]; e.Kind == kind && matches(e) {
			return e
		}
	}
	return nil
}

func (q *inquiry) quote(e *brokerlog.Event) string {
	return "The broker logged " + human.Seconds(max(0, q.now-e.At)) + " ago: " + human.Name(e.Line) + "."
}

// deniedResource returns the resource of a denial, and the affected partitions that depend on it.
func (q *inquiry) deniedResource(e *brokerlog.Event) (resource, []place) {
	if e.Topic == "" {
		return resource{aclset.Group, q.ID}, q.affected
	}
	return resource{aclset.Topic, e.Topic}, where(q.affected, func(p place) bool { return p.Topic == e.Topic })
}

// mayDenyMember reports whether the records leave room for a denial having stopped one of the group's own members.
func (q *inquiry) mayDenyMember(e *brokerlog.Event) bool {
	r, covers := q.deniedResource(e)
	isFromMember := slices.ContainsFunc(q.hosts(), func(host string) bool { return host == "" || strings.TrimPrefix(host, "/") == e.Host })
	hasAdvanced := slices.ContainsFunc(covers, func(p place) bool { from, _ := q.stopped(p); return from > e.At })
	if r.kind == aclset.Group {
		// A member that is denied its group loses its session. New pods have new addresses.
		return len(q.Members) == 0 && !hasAdvanced || q.symptom == rebalancing && isFromMember
	}
	worksThere := slices.ContainsFunc(q.healthy, func(p place) bool { return p.Topic == e.Topic })
	return isFromMember && q.access().mayUse(e.Principal) && !hasAdvanced && !worksThere
}

func (q *inquiry) testAccessDenied() outcome {
	e := q.lastLine(brokerlog.Denied, q.mayDenyMember)
	if e == nil {
		return outcome{}
	}
	r, covers := q.deniedResource(e)
	return supported("the broker denies "+human.Name(e.Principal)+" "+human.Name(strings.ToUpper(e.Operation))+" on "+r.String(), q.quote(e),
		"If the group's members use that principal, allow it to read "+r.String()+" with kafka-acls.sh --add, or remove the ACL that "+
			"denies it. Then restart the members that have stopped.").in(covers)
}

// loggedRefusal returns the outcome for a join that was refused since a member last joined, or the zero value.
func (q *inquiry) loggedRefusal() outcome {
	e := q.lastLine(brokerlog.JoinRefused, func(e *brokerlog.Event) bool { return e.At > q.lastJoin() })
	if e == nil {
		return outcome{}
	}
	remedy := "Compare the refused client's group.protocol and assignor with the members' settings."
	if e.Instance != "" {
		remedy = "Check whether two consumers have the same group.instance.id. A dead member holds its ID until its session expires."
	}
	return supported("the coordinator refuses a member ("+human.Escape(e.Reason)+")", q.quote(e), remedy)
}

// loggedLoadFailure returns the outcome for a coordinator that has failed to load the group and has stored nothing since, or the
// zero value.
func (q *inquiry) loggedLoadFailure() outcome {
	e := q.lastLine(brokerlog.LoadFailed, func(e *brokerlog.Event) bool {
		return q.mayBeUnloaded() && e.At >= q.elections[len(q.elections)-1].Image.AppendTime-second // the clocks differ
	})
	if e == nil {
		return outcome{}
	}
	return supported(fmt.Sprintf("its coordinator, broker %d, failed to load %s", q.Coordinator, human.Name(e.Topic)), q.quote(e),
		"Read that broker's log, and make another in-sync replica the partition's leader. Do not restart the applications.").sharedAs(e.Topic)
}

// lastOversizedRecord returns the latest line about a generation that was too large, unless one has been stored since.
func (q *inquiry) lastOversizedRecord() *brokerlog.Event {
	return q.lastLine(brokerlog.RecordTooLarge, func(e *brokerlog.Event) bool {
		return len(q.rebalances) == 0 || e.At > q.rebalances[0].StartedAt
	})
}

// departuresSince returns the departures since a time, newest first, narrowed by the broker's log.
func (q *inquiry) departuresSince(since int64) (all []departure.Departure) {
	for _, left := range rebalance.Departures(rebalance.WithLog(q.rebalances, q.lines)) {
		if left.At < since || q.earliest == 0 {
			break
		}
		all = append(all, left)
	}
	return all
}

// logRulesOut reports whether the log accounts for every departure, and none can have one of the given reasons.
func logRulesOut(all []departure.Departure, reasons departure.Reasons) bool {
	return !slices.ContainsFunc(all, func(d departure.Departure) bool { return !d.IsLogged || d.Possible.Has(reasons) })
}

// describeTimeouts returns the evidence that departures were timeouts. limit refers to the timeout.
func describeTimeouts(found []departure.Departure, limit string) string {
	if logRulesOut(found, departure.Left) {
		return "The broker's log confirms that for " + human.Count(len(found), "departure") + "."
	}
	return "The timing of " + human.Count(len(found), "departure") + " matches " + limit + "."
}
