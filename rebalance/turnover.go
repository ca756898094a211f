package rebalance

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
)

// turnover is who came and went in an episode.
type turnover []attendance

// attendance is a member by what it keeps when it is started again.
type attendance struct {
	member  Member // as last seen
	new     bool   // it was not there at the beginning
	there   bool
	since   int64 // when it went, in milliseconds since 1970
	away    int64 // for how long it was gone at most, in milliseconds
	returns int
	alive   bool // it came back with its old id: it had not stopped
	mixed   bool // only sometimes
	// silent is for how long it may have said nothing before it went, the shortest of several times,
	// in milliseconds. A member of a classic group was alive when the last generation was complete.
	silent int64
	// busy is the same of asking for records. It has to do that to join a generation, which may be long
	// before that is complete, but not before the one before is.
	busy int64
	held bool // each time it went because it had not given up its partitions in time
}

// add takes who came and went in a rebalance. Earlier and last are the two before, nil if they are not known.
func (t *turnover) add(earlier, last, r *Rebalance) {
	for i := range r.Members {
		if m := &r.Members[i]; m.Left {
			a := t.leaves(m, r.StartedAt)
			a.held = (a.held || a.returns == 0) && r.afterHolding(last, m)
			if r.Type == groups.Classic && last != nil {
				a.silent = min(a.silent, r.StartedAt-last.StartedAt)
			}
			if r.Type == groups.Classic && earlier != nil {
				a.busy = min(a.busy, r.StartedAt-earlier.StartedAt)
			}
		}
	}
	for i := range r.Members {
		if m := &r.Members[i]; m.Joined {
			t.joins(m, r.StartedAt)
		}
	}
}

func (t *turnover) leaves(m *Member, at int64) *attendance {
	i := slices.IndexFunc(*t, func(a attendance) bool { return a.there && a.member.MemberID == m.MemberID })
	if i < 0 {
		i = len(*t)
		*t = append(*t, attendance{silent: math.MaxInt64, busy: math.MaxInt64})
	}
	a := &(*t)[i]
	a.member, a.there, a.since = *m, false, at
	return a
}

// afterHolding reports whether a member went because others had waited for its partitions for all
// the time that it had for that.
func (r *Rebalance) afterHolding(last *Rebalance, m *Member) bool {
	return last != nil && last.SupersededBy == r.Epoch && m.RebalanceTimeoutMs > 0 && r.StartedAt-last.StartedAt >= int64(m.RebalanceTimeoutMs) &&
		slices.ContainsFunc(last.Members, func(other Member) bool {
			return slices.ContainsFunc(other.WaitedFor, func(w Wait) bool { return w.MemberID == m.MemberID })
		})
}

// newLeaves reports whether a member leaves that first came here.
func (t turnover) newLeaves(r *Rebalance) bool {
	return slices.ContainsFunc(r.Members, func(m Member) bool {
		return m.Left && slices.ContainsFunc(t, func(a attendance) bool { return a.new && a.there && a.member.MemberID == m.MemberID })
	})
}

// returned reports whether a member came back.
func (t turnover) returned() bool {
	return slices.ContainsFunc(t, func(a attendance) bool { return a.returns > 0 })
}

// atOnce says who came and who went in one rebalance.
func (t turnover) atOnce() string {
	var joined, left []string
	for i := range t {
		if a := &t[i]; a.there {
			joined = append(joined, a.member.inShort())
		} else {
			left = append(left, a.member.inShort())
		}
	}
	var parts []string
	if len(joined) > 0 {
		parts = append(parts, few(joined)+" joined")
	}
	if len(left) > 0 {
		parts = append(parts, few(left)+" left or timed out")
	}
	return strings.Join(parts, "; ")
}

// few are some members by name, or how many there are.
func few(names []string) string {
	last := len(names) - 1
	switch {
	case last >= fewMembers:
		return fmt.Sprintf("%d members", len(names))
	case last <= 0:
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func (t *turnover) joins(m *Member, at int64) {
	for _, same := range sameMember {
		i := slices.IndexFunc(*t, func(a attendance) bool { return !a.there && same(&a.member, m) })
		if i < 0 {
			continue
		}
		a := &(*t)[i]
		alive := m.MemberID == a.member.MemberID
		a.mixed = a.mixed || a.returns > 0 && alive != a.alive
		if a.alive = alive; !alive && m.ClientHost != a.member.ClientHost {
			a.silent, a.busy = 0, 0 // a process that was only slow would be on the same host
		}
		a.member, a.there, a.returns, a.away = *m, true, a.returns+1, max(a.away, at-a.since)
		return
	}
	*t = append(*t, attendance{member: *m, new: true, there: true, silent: math.MaxInt64, busy: math.MaxInt64})
}

// pair finds members in whose place a new one had come before they left, as in a deployment that
// starts the new container first.
func (t *turnover) pair() {
	for i := 0; i < len(*t); i++ {
		old := &(*t)[i]
		if old.new || old.there {
			continue
		}
		n := slices.IndexFunc(*t, func(a attendance) bool { return a.new && a.there && a.member.ClientID == old.member.ClientID })
		if n < 0 {
			continue
		}
		old.there = true
		*t = slices.Delete(*t, n, n+1)
		if n < i {
			i--
		}
	}
}

// sameMember are the ways to know a member again, the surest first. A container that is started
// again may have another address.
var sameMember = []func(a, b *Member) bool{
	func(a, b *Member) bool { return a.MemberID == b.MemberID },
	func(a, b *Member) bool { return a.InstanceID != "" && a.InstanceID == b.InstanceID },
	func(a, b *Member) bool { return a.ClientID == b.ClientID && a.ClientHost == b.ClientHost },
	func(a, b *Member) bool { return a.ClientID == b.ClientID },
}

// text says what became of the only member that was gone.
func (a *attendance) text(kind groups.Type) string {
	text := a.member.inShort() + " was out of the group for " + inShort(max(a.away, 100))
	switch {
	case a.returns > 1 && a.there:
		text = fmt.Sprintf("%s left and came back %d times, for up to %s", a.member.inShort(), a.returns, inShort(a.away))
	case !a.there:
		return fmt.Sprintf("%s left %d times, and is gone now", a.member.inShort(), a.returns+1)
	}
	if a.mixed {
		return text // each time for another reason
	}
	if a.alive {
		text += " and had not stopped"
	}
	return text + ": " + strings.Join(a.reasons(kind), ", or ")
}

// reasons are why it may have been gone. In a classic group each start brings another id, and so
// does each time that a member was out of the group.
func (a *attendance) reasons(kind groups.Type) (list []string) {
	m := &a.member
	if a.held {
		return []string{heldReason(m.MemberID, m.RebalanceTimeoutMs)}
	}
	if !a.alive {
		list = append(list, "it was started again")
	}
	if !a.alive && kind != groups.Classic {
		return list
	}
	if timeout := int64(m.RebalanceTimeoutMs); timeout > 0 && !isFranz(m.MemberID) && a.busy >= timeout {
		client := ""
		if kind == groups.Classic {
			client = " in Java and librdkafka"
		}
		list = append(list, "it processed records for longer than its max.poll.interval.ms ("+inShort(timeout)+client+")")
	}
	if session := int64(m.SessionTimeoutMs); a.silent >= session && (a.alive || session > 0) {
		timeout := ""
		if session > 0 {
			timeout = " within its session timeout (" + inShort(session) + ")"
		}
		list = append(list, "its heartbeats did not arrive"+timeout)
	}
	return list
}

// plural is what is said of each of several members, said of all.
var plural = strings.NewReplacer("it was ", "they were ", "it processed", "they processed", "its ", "their ")

// outages are why members may have been gone that came back. It is empty if one of them must have been
// started again: then it was a deployment, and the others were, too.
func (t turnover) outages(kind groups.Type) (text string) {
	for i := range t {
		a := &t[i]
		if a.returns == 0 {
			continue
		}
		reasons := a.reasons(kind)
		if !a.alive && len(reasons) == 1 {
			return ""
		}
		text = plural.Replace(strings.Join(reasons, ", or "))
	}
	return text
}

// heldUp names the member that others waited for, if that took long; else it is empty.
func (r *Rebalance) heldUp() string {
	var last *Member
	for i := range r.Members {
		if m := &r.Members[i]; len(m.WaitedFor) > 0 && (last == nil || m.ReconciledAt > last.ReconciledAt) {
			last = m
		}
	}
	if r.Type == groups.Classic || last == nil || last.ReconciledAt-r.StartedAt < longWait {
		return ""
	}
	i, there := slices.BinarySearchFunc(r.Members, last.WaitedFor[0].MemberID, byMemberID)
	if !there {
		return ""
	}
	return ", and " + r.Members[i].inShort() + " took " + inShort(last.ReconciledAt-r.StartedAt) + " to give up its partitions"
}

// longWait is from when on it is worth a name, in milliseconds: members learn of a rebalance by
// their next heartbeat, by default within 5 s.
const longWait = 6000

// inShort is a member by the names that people gave it.
func (m *Member) inShort() string {
	name, host := m.ClientID, strings.TrimPrefix(m.ClientHost, "/")
	if m.InstanceID != "" {
		name = m.InstanceID
	}
	if name == "" {
		name = "member " + m.MemberID
	}
	if host == "" {
		return name
	}
	return name + " (" + host + ")"
}

// inShort is the sentence of a cause with its member by the names that people gave it.
func (r *Rebalance) inShort(c *Cause) string {
	if i, there := slices.BinarySearchFunc(r.Members, c.Member, byMemberID); there {
		m := &r.Members[i]
		return strings.Replace(c.Summary, nameOf(m.MemberID, m.InstanceID, m.ClientID, m.ClientHost), m.inShort(), 1)
	}
	return c.Summary
}

// inShort is a time for people, who read 5 min faster than 300 s.
func inShort(ms int64) string {
	const second, minute = 1000, 60_000
	switch {
	case ms >= minute && ms%minute == 0:
		return fmt.Sprintf("%d min", ms/minute)
	case ms >= 10*second:
		return fmt.Sprintf("%d s", ms/second)
	}
	return seconds(ms / 100 * 100)
}
