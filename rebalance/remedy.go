package rebalance

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
)

// Remedy is a setting that would have avoided rebalances of a group, or made them cheaper. Its
// sentences hold names as they are in the logs.
type Remedy struct {
	// Kind is restarts, slowMembers, lateStaticMembers, deadMembers, eagerAssignor, racks or
	// connectDelay.
	Kind    string
	Setting string
	// Evidence is what the records show, Do what to change, and Price what is worse then.
	Evidence, Do, Price string
	Confidence          Confidence
	// Rebalances are those that it is about, oldest first, and Cost is that of their pauses that it is
	// about. Two remedies may be about the same ones.
	Rebalances []*Rebalance
	Cost       Cost

	pauses []Pause
}

// Remedies finds what helps against rebalances of a group, newest first, and puts first what cost
// most. What the group has changed since is not advised. Session is the timeout of members that have
// none of their own, in milliseconds; 0 if it is not known.
func Remedies(g *groups.Group, list []*Rebalance, session int64) (found []Remedy) {
	a := newAdviser(g, list, session)
	for _, find := range []func(*Remedy){a.restarts, a.slowMembers, a.lateStaticMembers, a.deadMembers, a.eagerAssignor, a.racks, a.connectDelay} {
		r := Remedy{Confidence: Likely}
		if find(&r); len(r.Rebalances) > 0 {
			r.Evidence = fmt.Sprintf("%d of %s of %s: %s", len(r.Rebalances), count(len(list), "rebalance"), g.ID, r.Evidence)
			r.Cost = CostOf(r.pauses)
			found = append(found, r)
		}
	}
	slices.SortStableFunc(found, func(a, b Remedy) int { return cmp.Compare(b.Cost.Total, a.Cost.Total) })
	return found
}

// adviser knows a group as it is now, and its rebalances of this type.
type adviser struct {
	*groups.Group
	past     []*Rebalance // oldest first
	episodes []Episode    // the same
	// The longest timeouts of its members, and whether all of them are static.
	session sessionTimeout
	poll    int32
	static  bool
}

func newAdviser(g *groups.Group, list []*Rebalance, session int64) *adviser {
	a := &adviser{Group: g, static: true}
	a.past = slices.DeleteFunc(slices.Clone(list), func(r *Rebalance) bool { return r.Type != g.Type || !r.Settled })
	a.episodes = Episodes(a.past)
	members := membersOf(nil, g)
	if len(members) == 0 && len(a.past) > 0 {
		members = a.past[0].Members // the last ones that it had
	}
	slices.Reverse(a.past)
	slices.Reverse(a.episodes)
	for i := range members {
		m := &members[i]
		a.session.ms = max(a.session.ms, cmp.Or(int64(m.SessionTimeoutMs), session))
		a.poll, a.static = max(a.poll, m.RebalanceTimeoutMs), a.static && m.InstanceID != ""
	}
	a.session = sessionTimeout{cmp.Or(a.session.ms, brokerconfig.DefaultSessionTimeout), a.session.ms > 0}
	return a
}

// sessionSetting is the name of the session timeout, and where it is set.
func (a *adviser) sessionSetting() (key, where string) {
	if a.Type == groups.Classic {
		return "session.timeout.ms", "in the client (in franz-go: SessionTimeout). Brokers allow from group.min.session.timeout.ms to group.max.session.timeout.ms."
	}
	kind := a.Type.String()
	return kind + ".session.timeout.ms", "with kafka-configs.sh --entity-type groups. Brokers allow from group." + kind +
		".min.session.timeout.ms to group." + kind + ".max.session.timeout.ms."
}

// whole adds rebalances that would not have been.
func (r *Remedy) whole(list ...*Rebalance) {
	r.Rebalances, r.pauses = append(r.Rebalances, list...), append(r.pauses, PausesOf(list...)...)
}

// part adds a rebalance that would have been cheaper by some pauses, if there are any.
func (r *Remedy) part(of *Rebalance, pauses []Pause) {
	if len(pauses) > 0 {
		r.Rebalances, r.pauses = append(r.Rebalances, of), append(r.pauses, pauses...)
	}
}

// pausesFor are the pauses of a reason that ended in some rebalances.
func pausesFor(reason PauseReason, list ...*Rebalance) []Pause {
	return only(PausesOf(list...), func(p *Pause) bool { return p.Reason == reason })
}

// owner is the member that a pause began with; the zero value if its rebalance is not kept.
func (a *adviser) owner(p *Pause) Member {
	for _, r := range a.past {
		if i, there := slices.BinarySearchFunc(r.Members, p.Member, byMemberID); there && r.Epoch == p.Epoch {
			return r.Members[i]
		}
	}
	return Member{}
}

func count(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// culprits are the members that a remedy is about, and the longest time that one of them took.
type culprits struct {
	names   []string
	longest int64
}

func (c *culprits) add(m *Member, ms int64) {
	if name := m.inShort(); !slices.Contains(c.names, name) {
		c.names = append(c.names, name)
	}
	c.longest = max(c.longest, ms)
}
