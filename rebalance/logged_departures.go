package rebalance

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// loggedReasons holds the reasons that each way of departing allows. Only some clients say why they leave (KIP-800), and none
// does so with KIP-848.
var loggedReasons = map[wording.LoggedDeparture]departure.Reasons{
	wording.SentLeave:            departure.Left | departure.PollTimeout,
	wording.ClosedConsumer:       departure.Left,
	wording.ExceededPollInterval: departure.PollTimeout,
	wording.SessionExpired:       departure.SessionTimeout | departure.Failover,
	wording.MissedJoin:           departure.JoinTimeout,
	wording.MissedSync:           departure.JoinTimeout,
	wording.MissedRevocation:     departure.RevokeTimeout,
}

// normalLeaves lists the reasons with which the Java client and franz-go leave when the application ends its subscription.
var normalLeaves = []string{
	"the consumer is being closed", "the consumer unsubscribed from all topics", "client leaving group per normal operation",
}

// departureIn returns the way of departing that an event describes, or 0.
func departureIn(e *brokerlog.Event) wording.LoggedDeparture {
	kind := e.Kind
	if kind == brokerlog.RebalanceStarted {
		kind = e.Trigger
	}
	switch {
	case kind == brokerlog.MemberLeft && strings.HasSuffix(e.Reason, " poll timeout has expired"):
		return wording.ExceededPollInterval
	case kind == brokerlog.MemberLeft && slices.Contains(normalLeaves, e.Reason):
		return wording.ClosedConsumer
	}
	return departureKinds[kind]
}

var departureKinds = map[brokerlog.Kind]wording.LoggedDeparture{
	brokerlog.MemberLeft: wording.SentLeave, brokerlog.SessionExpired: wording.SessionExpired,
	brokerlog.JoinTimedOut: wording.MissedJoin, brokerlog.SyncTimedOut: wording.MissedSync,
	brokerlog.RevokeTimedOut: wording.MissedRevocation,
}

// departureLines returns the most specific line about each member's departure. It is nil if the lines contradict each other.
func departureLines(lines []brokerlog.Event) map[string]*brokerlog.Event {
	found := make(map[string]*brokerlog.Event)
	for i := range lines {
		e := &lines[i]
		how := departureIn(e)
		switch earlier, seen := found[e.Member]; {
		case how == 0 || seen && earlier == nil:
		case !seen:
			found[e.Member] = e
		case !loggedReasons[how].Has(loggedReasons[departureIn(earlier)]):
			found[e.Member] = nil
		case departureIn(earlier) == wording.SentLeave && how != wording.SentLeave:
			found[e.Member] = e
		}
	}
	return found
}

// confirmDepartures applies the lines about the members that past[i] removed to out, in which out[i] may be modified.
func (t *timeline) confirmDepartures(out []*Rebalance, i int, lines []brokerlog.Event) {
	r, byMember := out[i], departureLines(lines)
	for n := range r.Members {
		m := &r.Members[n]
		e := byMember[m.MemberID]
		if !m.Left || e == nil {
			continue
		}
		evidence := t.evidence(i, m)
		evidence.Logged = loggedReasons[departureIn(e)]
		if !recordsAllow(evidence, r) {
			continue
		}
		d := departure.Explain(evidence)
		m.departed, d.At = departureIn(e), min(e.At, d.At)
		for at := range r.Causes {
			if c := &r.Causes[at]; c.Member == m.MemberID && (c.Kind == MemberLeft || c.Kind == MemberTimedOut) {
				c.confirmDeparture(m, &d, e)
			}
		}
		correctPauses(out[i:], &d)
	}
}

// recordsAllow reports whether the records leave room for a logged reason, given the last time that they prove the member alive.
func recordsAllow(e departure.Evidence, r *Rebalance) bool {
	for i := range r.Pauses {
		if p := &r.Pauses[i]; p.Member == e.Member.ID && p.Epoch == r.Epoch && p.Earliest < e.At {
			e.Commit = max(e.Commit, p.Earliest)
		}
	}
	return departure.Explain(e).IsLogged
}

func (c *Cause) confirmDeparture(m *Member, d *departure.Departure, e *brokerlog.Event) {
	if c.confirm(e); c.followsFailover() && d.Likely.Has(departure.Failover) {
		return
	}
	c.Kind, c.Trigger, c.Summary = MemberTimedOut, nil, wording.MemberDeparted(wording.MemberInFull(m.Identity()), m.departed)
	if e.Kind == brokerlog.MemberLeft || e.Trigger == brokerlog.MemberLeft {
		c.Kind = MemberLeft
	}
}

// correctPauses updates the pauses that began when a member departed in list[0]. Later rebalances may have inherited them.
func correctPauses(list []*Rebalance, d *departure.Departure) {
	epoch := list[0].Epoch
	isOurs := func(p Pause) bool { return p.Member == d.Member.ID && p.Epoch == epoch }
	for i := 0; i < len(list) && slices.ContainsFunc(list[i].Pauses, isOurs); i++ {
		if i > 0 {
			list[i] = new(*list[i])
		}
		list[i].Pauses = slices.Clone(list[i].Pauses)
		for at := range list[i].Pauses {
			switch p := &list[i].Pauses[at]; {
			case !isOurs(*p):
			case d.Tied, d.Stall() != 0 && d.Timeout(d.Stall()) > 0:
				p.timedOut(d)
			case p.Timeout > 0: // the timing suggested a timeout that the log rules out
				p.Reason, p.Timeout, p.From, p.RemovedAt = PauseLeft, 0, max(p.Earliest, d.At), 0
			default:
				p.From = min(p.From, max(p.Earliest, d.At))
			}
		}
	}
}
