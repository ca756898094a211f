package advice

import (
	"github.com/kraftside/kraftside/internal/sentence"
)

// restarts recommends static membership for rebalances caused by member restarts.
func (h *History) restarts() Remedy {
	r := Remedy{Kind: "restarts", Setting: "group.instance.id"}
	var members int
	var away, took int64
	for i := range h.Episodes {
		e := &h.Episodes[i]
		// In a classic group, a slow member that rejoins looks like a restarted one.
		if !h.Static && e.StaticMembershipHelps && !h.hasPause(e, func(p Pause) bool { return p.PollTimedOut }) {
			h.addEpisode(&r, e)
			members, away = max(members, e.Restarted, 1), max(away, e.Members.LongestRestart())
			took = max(took, h.Rebalances[e.End-1].StartedAt-h.Rebalances[e.First].StartedAt)
		}
	}
	r.Text = sentence.RemedyForRestarts(sentence.Restarts{
		Members: members, WithinMs: took, LongestMs: away,
		GroupType: h.Group.Type.String(), Session: h.Session, LongerThanSession: away >= h.Session.Ms,
	})
	return r
}

// slowMembers recommends a longer poll interval for members that exceeded it and then rejoined. A member that never
// rejoins may be hung, and a longer interval would make that worse.
func (h *History) slowMembers() Remedy {
	r := Remedy{Kind: "slowMembers", Setting: "max.poll.interval.ms"}
	var slow affectedMembers
	for i := range h.Episodes {
		e, found := &h.Episodes[i], false
		for n := range e.Members {
			history := &e.Members[n]
			m := &history.Member
			timedOut := h.hasPause(e, func(p Pause) bool { return p.PollTimedOut && p.Owner.Key() == m.Key() })
			if history.Returns > 0 && (timedOut || history.Held) && m.Poll.Ms >= h.PollMs && m.Poll.IsPollInterval {
				slow.add(m.GroupMember, int64(m.Poll.Ms)+history.LongestAway)
				found = true
			}
		}
		if found {
			h.addEpisode(&r, e)
		}
	}
	r.Text = sentence.RemedyForSlowMembers(slow.members, h.PollMs, slow.longest)
	return r
}

// lateStaticMembers recommends a longer session timeout for static members that returned after it had expired.
func (h *History) lateStaticMembers() Remedy {
	groupType := h.Group.Type.String()
	r := Remedy{Kind: "lateStaticMembers", Setting: sentence.SessionSetting(groupType)}
	var late affectedMembers
	for i := range h.Episodes {
		e, found := &h.Episodes[i], false
		for n := range e.Members {
			history := &e.Members[n]
			instance := history.Member.InstanceID
			timedOut := func(p Pause) bool { return h.isCurrentSessionTimeout(p) && p.Owner.InstanceID == instance }
			if history.Returns > 0 && instance != "" && !history.Held && h.hasPause(e, timedOut) {
				late.add(history.Member.GroupMember, history.LongestAway)
				found = true
			}
		}
		if found {
			h.addEpisode(&r, e)
		}
	}
	r.Text = sentence.RemedyForLateStaticMembers(late.members, late.longest, groupType, h.Session)
	return r
}

// isCurrentSessionTimeout reports whether a pause was caused by a session timeout equal to the group's current timeout.
func (h *History) isCurrentSessionTimeout(p Pause) bool {
	return p.SessionTimedOut && p.TimeoutMs == h.Session.Ms
}

// minSessionMs is the default minimum session timeout of classic groups. No remedy recommends a lower value.
const minSessionMs = 6000

// deadMembers recommends a shorter session timeout for members that stopped without leaving the group.
func (h *History) deadMembers() Remedy {
	if h.Static || h.Session.Ms <= minSessionMs {
		return Remedy{} // waiting for static members is intentional
	}
	groupType := h.Group.Type.String()
	r := Remedy{Kind: "deadMembers", Setting: sentence.SessionSetting(groupType)}
	var dead affectedMembers
	for i := range h.Rebalances {
		var pauses []Pause
		for _, p := range h.Rebalances[i].Pauses {
			if h.isCurrentSessionTimeout(p) && p.Owner.ID != "" && p.Owner.InstanceID == "" {
				dead.add(p.Owner, 0)
				pauses = append(pauses, p)
			}
		}
		if len(pauses) > 0 {
			r.add(i, pauses)
		}
	}
	r.Text = sentence.RemedyForDeadMembers(dead.members, groupType, h.Session)
	return r
}

// eagerAssignor recommends cooperative rebalancing for partitions that were paused although they kept their owner.
func (h *History) eagerAssignor() Remedy {
	r := Remedy{
		Kind: "eagerAssignor", Setting: "partition.assignment.strategy", Certain: true,
		Text: sentence.RemedyForEagerAssignor(h.Group.Assignor),
	}
	for i := range h.Rebalances {
		if pauses := h.Rebalances[i].EagerPauses; len(pauses) > 0 {
			r.add(i, pauses)
		}
	}
	return r
}

// racks recommends removing client.rack for rebalances caused only by replica rack changes. The remedy applies only to
// classic groups. For other group types, no setting removes racks from the metadata hash.
func (h *History) racks() Remedy {
	if !h.Group.WatchesRacks() {
		return Remedy{}
	}
	r := Remedy{Kind: "racks", Setting: "client.rack", Text: sentence.RemedyForRacks()}
	for i := range h.Episodes {
		if e := &h.Episodes[i]; h.Rebalances[e.First].RacksOnly {
			h.addEpisode(&r, e)
		}
	}
	return r
}

// connectDelay recommends a shorter scheduled rebalance delay for Kafka Connect tasks that waited for a departed worker.
func (h *History) connectDelay() Remedy {
	r := Remedy{Kind: "connectDelay", Setting: "scheduled.rebalance.max.delay.ms", Certain: true}
	var latest string
	for i := range h.Rebalances {
		one := &h.Rebalances[i]
		if one.ConnectDelay == "" {
			continue
		}
		if latest = one.ConnectDelay; len(one.Pauses) > 0 {
			r.add(i, one.Pauses)
		}
	}
	r.Text = sentence.RemedyForConnectDelay(latest)
	return r
}
