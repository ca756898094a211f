package advice

import (
	"slices"

	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance/internal/episode"
	"github.com/kraftside/kraftside/rebalance/internal/turnover"
)

// restarts recommends static membership for members that restart in place and return within the session timeout.
func (h *History) restarts() Remedy {
	r := Remedy{Kind: "restarts", Setting: "group.instance.id"}
	if !h.Libraries.Supports(clients.InstanceID) {
		return r
	}
	var members int
	var away, took int64
	for i := range h.Episodes {
		e := &h.Episodes[i]
		if !h.Static && 0 < e.LongestRestart && e.LongestRestart < h.Session.Ms {
			h.addEpisode(&r, e)
			members, away = max(members, e.Returned), max(away, e.LongestRestart)
			took = max(took, h.Rebalances[e.End-1].StartedAt-h.Rebalances[e.First].StartedAt)
		}
	}
	r.Text = wording.RemedyForRestarts(wording.Restarts{
		Members: members, WithinMs: took, LongestMs: away, InstanceSetting: h.Libraries.Describe(clients.InstanceID), Session: h.Session,
	})
	return r
}

// slowMembers recommends a longer poll interval for members that exceeded it and then rejoined. A member that never
// rejoins may be hung, and a longer interval would make that worse.
func (h *History) slowMembers() Remedy {
	r := Remedy{Kind: "slowMembers", Setting: "max.poll.interval.ms"}
	if !h.Libraries.Any(clients.SendsPollInterval) {
		return r
	}
	var slow affectedMembers
	for _, m := range h.addMembers(&r, h.exceededPollInterval) {
		stalledMs := int64(m.Member.Poll.Ms) + m.LongestAway
		if m.Member.InstanceID != "" && !m.Held() {
			stalledMs += h.Session.Ms // its absence began only when its session expired
		}
		slow.add(m.Member.GroupMember, stalledMs)
	}
	r.Text = wording.RemedyForSlowMembers(
		slow.members, h.Libraries.PollLimit(h.PollMs), h.Libraries.PollSettings(), slow.longest)
	return r
}

// exceededPollInterval reports whether a member exceeded a poll interval that has not been raised since.
func (h *History) exceededPollInterval(_ *episode.Episode, m *turnover.History) bool {
	isCurrent := m.Member.Poll.IsPollInterval && m.Member.Poll.Ms >= h.PollMs
	return isCurrent && (m.Stalls.Has(departure.PollTimeout) || m.Held())
}

// slowHandlers is the counterpart of slowMembers for libraries that have no background heartbeat.
func (h *History) slowHandlers() Remedy {
	r := Remedy{Kind: "slowMembers", Setting: wording.SessionSetting("classic"), raisesSession: true}
	if !h.Libraries.All(clients.HeartbeatsBetweenMessages) {
		return r
	}
	var slow affectedMembers
	for _, m := range h.addMembers(&r, h.stalledForSession) {
		slow.add(m.Member.GroupMember, h.Session.Ms+m.LongestAway)
	}
	r.Text = wording.RemedyForSlowHandlers(slow.members, h.session(true), h.Session, slow.longest)
	return r
}

// stalledForSession reports whether a member may have kept running while the current session timeout expired.
func (h *History) stalledForSession(_ *episode.Episode, m *turnover.History) bool {
	return m.MayHaveStalled() && m.Stalls.Has(departure.SessionTimeout) && m.ExpiredSessionMs == h.Session.Ms
}

// lateStaticMembers recommends a longer session timeout for static members that returned after it had expired.
func (h *History) lateStaticMembers() Remedy {
	r, where := Remedy{Kind: "lateStaticMembers", raisesSession: true}, h.session(h.Classic)
	var late affectedMembers
	for _, m := range h.addMembers(&r, h.returnedLate) {
		where = h.session(m.Member.SessionMs > 0)
		late.add(m.Member.GroupMember, m.LongestAway)
	}
	r.Setting = wording.SessionSetting(where.GroupType)
	r.Text = wording.RemedyForLateStaticMembers(late.members, late.longest, where, h.Session)
	return r
}

// returnedLate reports whether a static member rejoined after the current session timeout had expired, and a longer
// timeout would have kept it in the group.
func (h *History) returnedLate(e *episode.Episode, m *turnover.History) bool {
	instance := m.Member.InstanceID
	// A longer session would only delay the failover of a member that keeps failing, or that polls too late.
	isFailing := m.Held() || m.KeepsLeaving() || m.Stalls.Has(departure.PollTimeout)
	expired := m.ExpiredSessionMs == h.Session.Ms && !isFailing
	unreleased := func(r Rebalance) bool { return slices.Contains(r.Unreleased, instance) }
	// A member with the same client ID, but a new instance ID, would not have taken the old member's place.
	departed := func(r Rebalance) bool { return slices.Contains(r.Departed, instance) }
	isSameInstance := instance != "" && slices.ContainsFunc(h.Rebalances[:e.End], departed)
	return isSameInstance && expired && !slices.ContainsFunc(h.Rebalances[e.First:e.End], unreleased)
}

// changingInstanceIDs finds the static members that left permanently, while members with other instance IDs took their place. A static
// member sends no LeaveGroup request, so its partitions wait for its session to expire.
func (h *History) changingInstanceIDs() Remedy {
	r := Remedy{Kind: "changingInstanceIds", Setting: "group.instance.id"}
	var replaced affectedMembers
	for i := range h.Rebalances {
		var pauses []Pause
		for _, p := range h.Rebalances[i].Pauses {
			if p.ExpiredSessionMs > 0 && p.Owner.InstanceID != "" && h.wasReplaced(p.Owner.InstanceID, h.Rebalances[i].StartedAt, p.ExpiredSessionMs) {
				pauses = append(pauses, p)
				replaced.add(p.Owner, p.ExpiredSessionMs)
			}
		}
		if len(pauses) > 0 {
			r.add(i, pauses)
		}
	}
	r.Text = wording.RemedyForChangingInstanceIDs(replaced.members, replaced.longest, h.Libraries.Describe(clients.InstanceID))
	return r
}

// wasReplaced reports whether an instance whose session expired at the given time never returned, and an instance that the group
// had never had joined around the time when it stopped.
func (h *History) wasReplaced(instance string, expiredAt, sessionMs int64) bool {
	const deploymentMs = 2 * 60_000
	seen, hasSuccessor := make(map[string]bool), false
	for i, r := range h.Rebalances {
		if r.StartedAt > expiredAt && slices.Contains(r.Instances, instance) {
			return false
		}
		isNear := r.StartedAt >= expiredAt-sessionMs-deploymentMs && r.StartedAt <= expiredAt+deploymentMs
		isFirst := func(id string) bool { return !seen[id] && id != instance }
		hasSuccessor = hasSuccessor || i > 0 && seen[instance] && isNear && slices.ContainsFunc(r.NewInstances, isFirst)
		for _, id := range r.Instances {
			seen[id] = true
		}
	}
	return hasSuccessor
}

// minSessionMs is the default minimum session timeout of classic groups. No remedy recommends a lower value.
const minSessionMs = 6000

// deadMembers recommends a shorter session timeout for members that stopped without leaving the group. raised is set if
// another remedy recommends a longer one.
func (h *History) deadMembers(raised bool) Remedy {
	if h.Static || h.Session.Ms <= minSessionMs {
		return Remedy{} // waiting for static members is intentional
	}
	r, where := Remedy{Kind: "deadMembers"}, h.session(h.Classic)
	var dead affectedMembers
	for n := range h.Episodes {
		e := &h.Episodes[n]
		if e.CoordinatorFault || e.NewThreads > 0 {
			continue
		}
		back := cameBack(e)
		for i := e.First; i < e.End; i++ {
			var pauses []Pause
			for _, p := range h.Rebalances[i].Pauses {
				dynamicOwner := p.Owner.ID != "" && p.Owner.InstanceID == ""
				if p.ExpiredSessionMs == h.Session.Ms && dynamicOwner && !back[departure.Client(p.Owner)] {
					dead.add(p.Owner, 0)
					pauses, where = append(pauses, p), h.session(p.OwnerIsClassic)
				}
			}
			if len(pauses) > 0 {
				r.add(i, pauses)
			}
		}
	}
	shorten := !raised && !h.Libraries.All(clients.HeartbeatsBetweenMessages)
	r.Setting = wording.SessionSetting(where.GroupType)
	r.Text = wording.RemedyForDeadMembers(dead.members, h.Libraries.LeaveOnShutdown(where.GroupType == "classic"), where, h.Session, shorten)
	return r
}

// cameBack returns the keys of the members that rejoined during episode e, and either keep failing or may not have stopped at
// all. A shorter session timeout would remove such members more often.
func cameBack(e *episode.Episode) map[departure.Key]bool {
	keys := make(map[departure.Key]bool)
	for i := range e.Members {
		if h := &e.Members[i]; h.MayHaveStalled() || h.KeepsLeaving() {
			keys[departure.Client(h.Member.GroupMember)] = true
		}
	}
	return keys
}

// eagerAssignor recommends cooperative rebalancing for partitions that were paused although they kept their owner.
func (h *History) eagerAssignor() Remedy {
	// A member that is alone loses all of its partitions in a restart with any assignor.
	hadPeers := slices.ContainsFunc(h.Rebalances, func(r Rebalance) bool { return r.Members > 1 })
	hasPeers := len(h.Group.Members) > 1 || len(h.Group.Members) == 0 && hadPeers
	if !h.Libraries.Supports(clients.CooperativeAssignor) || !hasPeers {
		return Remedy{}
	}
	r := Remedy{
		Kind: "eagerAssignor", Setting: "partition.assignment.strategy", Certain: true,
		Text: wording.RemedyForEagerAssignor(
			h.Group.Assignor, h.Libraries.Describe(clients.CooperativeAssignor), h.Libraries.AssignorMigration()),
	}
	for n := range h.Episodes {
		for e, i := &h.Episodes[n], h.Episodes[n].First; i < e.End && !e.CoordinatorFault; i++ {
			if pauses := h.Rebalances[i].EagerPauses; len(pauses) > 0 {
				r.add(i, pauses)
			}
		}
	}
	return r
}

// racks recommends removing client.rack for rebalances caused only by replica rack changes. The remedy applies only to
// classic groups. For other group types, no setting removes racks from the metadata hash.
func (h *History) racks() Remedy {
	if !h.Group.WatchesRacks() || !h.Libraries.Any(clients.RejoinsOnRacks) {
		return Remedy{}
	}
	r := Remedy{Kind: "racks", Setting: "client.rack", Text: wording.RemedyForRacks()}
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
		if !one.EndsConnectDelay {
			continue
		}
		if latest = one.ConnectDelayAdvice; len(one.Pauses) > 0 {
			r.add(i, one.Pauses)
		}
	}
	r.Text = wording.RemedyForConnectDelay(latest)
	return r
}
