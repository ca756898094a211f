package rebalance

import (
	"cmp"
	"slices"
	"sort"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// BrokerLog is the value of Evidence.Log for a line of a broker's application log. Evidence.Detail quotes the line.
const BrokerLog = "broker"

// logSkew is how far a line's time may be from the time of its record, in milliseconds. Some layouts omit the milliseconds.
const logSkew = 2000

// WithLog returns a group's rebalances with the causes that the broker's log confirms. list and the result are ordered newest
// first, and events oldest first. Only one sidecar sees a line, so the result must be neither stored nor exported.
func WithLog(list []*Rebalance, events []brokerlog.Event) []*Rebalance {
	if len(events) == 0 {
		return list
	}
	past := slices.Clone(list)
	slices.Reverse(past)
	t, out := newTimeline(past, clients.Unknown), slices.Clone(past)
	for i, r := range past {
		lines := t.linesOf(i, events)
		if len(lines) == 0 || !r.Explained() && r.Type != groups.Classic || !r.Settled || !r.showsMemberChanges() {
			continue
		}
		edited := *out[i]
		edited.Causes, edited.Members, out[i] = slices.Clone(r.Causes), slices.Clone(r.Members), &edited
		t.confirmDepartures(out, i, lines)
		if r.Type == groups.Classic {
			edited.confirmStarts(lines)
		}
	}
	markFailedWrites(out, events)
	slices.Reverse(out)
	return out
}

// writeFailureReach is how long before or after a failed write a rebalance may be due to the same fault, in milliseconds. Only
// some of a stalled coordinator's writes are logged, and members notice the stall one session timeout later.
const writeFailureReach = departure.LongestSession

// markFailedWrites replaces the rebalances near a write that the coordinator logged as failed with marked copies. Heartbeats wait
// behind stalled commits, so healthy members time out, and the advice on their settings does not apply.
func markFailedWrites(list []*Rebalance, events []brokerlog.Event) {
	failures := slices.DeleteFunc(slices.Clone(events), func(e brokerlog.Event) bool {
		return e.Kind != brokerlog.WriteFailed && e.Trigger != brokerlog.WriteFailed
	})
	for i, r := range list {
		isNear := func(e brokerlog.Event) bool {
			return cmp.Or(e.Since, e.At)-writeFailureReach <= r.StartedAt && r.StartedAt <= e.At+writeFailureReach
		}
		if !slices.ContainsFunc(failures, isNear) {
			continue
		}
		marked := *r
		marked.writesFailed, marked.Causes, list[i] = true, slices.Clone(r.Causes), &marked
		for n := range marked.Causes {
			if c := &marked.Causes[n]; c.Kind == MemberJoined {
				c.Advice, c.LongerTimeoutHelps = "", false
			}
		}
	}
}

// linesOf returns the events that can belong to past[i]. A classic group's record ends a rebalance, and others start one.
func (t *timeline) linesOf(i int, events []brokerlog.Event) []brokerlog.Event {
	r := t.past[i]
	from := r.StartedAt
	switch {
	case r.Type != groups.Classic:
	case i > 0 && t.past[i-1].Epoch == r.PreviousEpoch:
		from = min(from, t.past[i-1].StartedAt)
	default:
		for n := range r.Members {
			from = min(from, r.StartedAt-int64(r.Members[n].RebalanceTimeoutMs)-int64(r.Members[n].SessionTimeoutMs))
		}
	}
	after := func(at int64) int { return sort.Search(len(events), func(n int) bool { return events[n].At > at }) }
	return events[after(from-logSkew):after(r.StartedAt+logSkew)]
}

func lineEvidence(e *brokerlog.Event) Evidence {
	return Evidence{Log: BrokerLog, Offset: -1, Timestamp: e.At, Record: "line", Detail: e.Line}
}

// cite adds a line to the cause's evidence.
func (c *Cause) cite(e *brokerlog.Event) {
	if line := lineEvidence(e); !slices.ContainsFunc(c.Evidence, func(o Evidence) bool { return o.Detail == line.Detail }) {
		c.Evidence = append(slices.Clip(c.Evidence), line)
	}
}

// confirm makes the cause certain because of a line whose member and generation the records confirm.
func (c *Cause) confirm(e *brokerlog.Event) {
	c.Confidence, c.Reason = Certain, ""
	c.cite(e)
}

// startsOf returns the lines that started generation r, one list per attempt. An attempt has several lines only if the same line
// names several members. The result is nil if the first attempt has no line, or has lines that contradict each other.
func (r *Rebalance) startsOf(lines []brokerlog.Event) (attempts [][]*brokerlog.Event) {
	first := max(r.PreviousEpoch, 0)
	for epoch := first; epoch < r.Epoch; epoch++ {
		var found []*brokerlog.Event
		for i := range lines {
			if e := &lines[i]; e.Kind == brokerlog.RebalanceStarted && e.Epoch == epoch {
				found = append(found, e)
			}
		}
		if found == nil || slices.ContainsFunc(found, func(e *brokerlog.Event) bool { return e.Line != found[0].Line }) {
			break
		}
		attempts = append(attempts, found)
	}
	return attempts
}

// confirmStarts puts the causes that started the attempts of a classic rebalance first, and dates its start.
func (r *Rebalance) confirmStarts(lines []brokerlog.Event) {
	attempts := r.startsOf(lines)
	if attempts == nil {
		return
	}
	r.SeenAt, r.SeenLate = min(attempts[0][0].At, r.StartedAt), false
	others, started := r.Causes, []Cause(nil)
	for n, attempt := range attempts {
		for _, e := range attempt {
			if i := r.confirmStart(others, e); i >= 0 {
				started, others = append(started, others[i]), slices.Delete(others, i, i+1)
			} else if c, found := r.causeOfStart(e); found && n == 0 {
				started = append(started, c)
			}
		}
	}
	if started == nil {
		return
	}
	for _, c := range others {
		if c.Confidence == Likely && c.Kind != Metadata && started[0].Confidence == Certain {
			c.Reason = wording.AfterLoggedStart
		}
		if c.Kind != Unknown && c.Kind != ClassicRebalance {
			started = append(started, c)
		}
	}
	r.Causes = started
}

// confirmStart returns the index of the cause that a line says started an attempt, or -1. It updates that cause.
func (r *Rebalance) confirmStart(causes []Cause, e *brokerlog.Event) int {
	find := func(kind Kind, member string) int {
		return slices.IndexFunc(causes, func(c Cause) bool { return c.Kind == kind && c.Member == member })
	}
	confirmed := func(i int) int {
		if i >= 0 {
			causes[i].confirm(e)
		}
		return i
	}
	_, isMember := r.findMember(e.Member)
	switch i := find(MemberJoined, e.Member); {
	case !isMember:
		return -1
	case e.Trigger == brokerlog.MemberJoined, e.Trigger == brokerlog.MemberRejoined && i >= 0:
		return confirmed(i)
	case e.Trigger != brokerlog.MemberRejoined && r.member(e.Member).departed != 0:
		return confirmed(max(find(MemberLeft, e.Member), find(MemberTimedOut, e.Member)))
	case e.Trigger != brokerlog.MemberRejoined:
		return -1
	}
	// The records show what gave a member a reason to rejoin, and the line shows that it was the first to do so.
	for _, kind := range []Kind{SubscriptionChanged, StreamsMemberChanged, FollowUp, ConnectorsChanged, ProbingRebalance, Metadata} {
		i := slices.IndexFunc(causes, func(c Cause) bool { return c.Kind == kind && (c.Member == "" || c.Member == e.Member) })
		switch {
		case i < 0:
		case r.provesRejoin(&causes[i], causes, e.Reason):
			return confirmed(i)
		default:
			causes[i].Reason = wording.LoggedRejoin
			causes[i].cite(e)
			return i
		}
	}
	return -1
}

// provesRejoin reports whether c must be why a member rejoined. reason is the member's own, and may be empty.
func (r *Rebalance) provesRejoin(c *Cause, all []Cause, reason string) bool {
	switch c.Kind {
	case SubscriptionChanged:
		return !c.citesMetadata() // a pattern is only assumed
	case FollowUp:
		return r.Continues > 0
	case ProbingRebalance:
		return strings.Contains(reason, "followup rebalance")
	case Metadata:
		isAlone := !slices.ContainsFunc(all, func(o Cause) bool { return o.Kind == Metadata && (o.Topic != c.Topic || o.Field != c.Field) })
		return isAlone && (strings.Contains(reason, "metadata") || strings.Contains(reason, "new partitions"))
	}
	return true
}

// causeOfStart returns the cause for a line that started a rebalance, if the records show no matching change.
func (r *Rebalance) causeOfStart(e *brokerlog.Event) (c Cause, found bool) {
	c = Cause{Confidence: Likely, Reason: wording.LoggedOnly, Member: e.Member, Partition: -1, Evidence: []Evidence{lineEvidence(e)}}
	_, isMember := r.findMember(e.Member)
	name := wording.MemberInFull(r.member(e.Member).Identity())
	switch {
	case e.Trigger == brokerlog.MemberRejoined && isMember:
		c.Kind, c.Summary = ClassicRebalance, wording.MemberRequestedRebalance(name, e.Reason)
		c.confirm(e)
	case e.Trigger == brokerlog.MemberJoined && !isMember:
		c.Kind, c.Summary = MemberJoined, wording.MemberJoined(name)
	default:
		return c, false
	}
	return c, true
}
