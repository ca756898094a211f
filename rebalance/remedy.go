package rebalance

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance/internal/advice"
)

// Remedy is a setting that would have avoided some of a group's rebalances or made them cheaper. Its text contains
// names from the logs, which are quoted if necessary.
type Remedy struct {
	// Kind is restarts, slowMembers, lateStaticMembers, changingInstanceIds, deadMembers, eagerAssignor, racks or
	// connectDelay.
	Kind    string
	Setting string
	// Evidence is what the records show, Do is the change to make, and Price is the trade-off.
	Evidence, Do, Price string
	Confidence          Confidence
	// Rebalances lists the rebalances that the remedy addresses, oldest first, and Cost is the cost of the pauses that
	// it addresses. Two remedies may address the same rebalances.
	Rebalances []*Rebalance
	Cost       Cost

	_ struct{} // requires keyed literals, so that fields can be added
}

// Remedies returns the remedies for a group's rebalances, costliest first. list must be ordered newest first. Settings
// that the group has changed since those rebalances are not advised. session is the session timeout, in milliseconds,
// for members that do not set their own, or 0 if it is unknown.
func Remedies(g *groups.Group, list []*Rebalance, session int64) (found []Remedy) {
	past := slices.DeleteFunc(slices.Clone(list), func(r *Rebalance) bool {
		// Whether a setting still applies cannot be checked for a polled group, whose timeouts are unknown.
		return r.Type != g.Type || !r.Settled || g.Polled != (r.Polled != nil)
	})
	slices.Reverse(past)
	h := currentSettings(g, past, session)
	h.Episodes = splitEpisodes(past, h.Libraries)
	pauses := pauseIndex{past: past}
	for _, r := range past {
		h.Rebalances = append(h.Rebalances, r.adviceFacts(g, &pauses))
	}
	for _, a := range h.Remedies() {
		r := Remedy{
			Kind: a.Kind, Setting: a.Setting, Do: a.Text.Do, Price: a.Text.TradeOff, Confidence: Likely,
			Evidence:   wording.RemedyEvidence(g.ID, len(a.Rebalances), len(list), a.Text.Finding),
			Rebalances: pick(past, a.Rebalances), Cost: CostOf(pick(pauses.byID, a.Pauses)),
		}
		if a.Certain && !g.Polled {
			r.Confidence = Certain
		}
		found = append(found, r)
	}
	sorting.StableFunc(found, func(a, b Remedy) int { return cmp.Compare(b.Cost.Total, a.Cost.Total) })
	return found
}

// currentSettings returns an advice.History that holds only the group's current settings. If the group is empty, they
// are taken from the members of its last rebalance in past, which is ordered oldest first.
func currentSettings(g *groups.Group, past []*Rebalance, defaultSessionMs int64) advice.History {
	h := advice.History{Group: g, Static: true, Classic: true, Libraries: g.Clients(g.Members...).Identify()}
	members := membersOf(nil, g)
	if len(members) == 0 && len(past) > 0 {
		last := past[len(past)-1]
		members, h.Libraries = last.Members, clients.Set(0)
		for i := range members {
			h.Libraries |= last.librariesOf(&members[i])
		}
	}
	var sessionMs int64
	for i := range members {
		m := &members[i]
		h.Classic = h.Classic && m.SessionTimeoutMs > 0
		sessionMs = max(sessionMs, cmp.Or(int64(m.SessionTimeoutMs), defaultSessionMs))
		h.PollMs, h.Static = max(h.PollMs, m.RebalanceTimeoutMs), h.Static && m.InstanceID != ""
	}
	h.Session = wording.SessionTimeout{Ms: cmp.Or(sessionMs, brokerconfig.DefaultSessionTimeout), Known: sessionMs > 0}
	return h
}

// adviceFacts returns the facts about the rebalance that remedies depend on, and adds its pauses to index. g is the
// group's current state.
func (r *Rebalance) adviceFacts(g *groups.Group, index *pauseIndex) advice.Rebalance {
	facts := advice.Rebalance{
		StartedAt: r.StartedAt, Pauses: index.add(PausesOf(r)),
		RacksOnly: r.Explained() && !slices.ContainsFunc(r.Causes, func(c Cause) bool { return c.Field != FieldRacks }),
	}
	for _, m := range r.Members {
		if m.Left {
			facts.Departed = append(facts.Departed, m.InstanceID)
			continue
		}
		facts.Members, facts.Instances = facts.Members+1, append(facts.Instances, m.InstanceID)
		if m.InstanceID != "" && m.Joined {
			facts.NewInstances = append(facts.NewInstances, m.InstanceID)
		}
	}
	for i := range r.Causes {
		c := &r.Causes[i]
		if c.EndsConnectDelay {
			facts.EndsConnectDelay, facts.ConnectDelayAdvice = true, c.Advice
		}
		m := r.member(c.Member)
		staticKIP848 := m.InstanceID != "" && r.Type == groups.Consumer && !r.isClassic(m)
		if c.Kind == MemberJoined && staticKIP848 && !c.LongerTimeoutHelps {
			facts.Unreleased = append(facts.Unreleased, m.InstanceID)
		}
	}
	if g.Type == groups.Classic && slices.Contains(eagerAssignors, g.Assignor) {
		facts.EagerPauses = index.add(r.eagerPauses())
	}
	return facts
}

// eagerPauses returns the pauses of the partitions that members revoked in order to rejoin, and were assigned again.
func (r *Rebalance) eagerPauses() (pauses []Pause) {
	sameOwner := setOfEach(r.Members, func(m Member) []groups.TopicPartitions { return within(m.Before, setOf(m.After)) })
	for _, p := range PausesOf(r) {
		p.Partitions = within(p.Partitions, sameOwner)
		if p.Reason == PauseRejoined && len(p.Partitions) > 0 && p.Until > p.From {
			pauses = append(pauses, p)
		}
	}
	return pauses
}

// pauseIndex numbers the pauses of a group's rebalances, so that package advice can refer to them by ID.
type pauseIndex struct {
	past []*Rebalance
	byID []Pause
}

// add assigns IDs to the pauses, and returns them in the form that package advice uses.
func (x *pauseIndex) add(pauses []Pause) (added []advice.Pause) {
	for _, p := range pauses {
		owner := x.owner(&p)
		a := advice.Pause{ID: len(x.byID), Owner: owner.Identity(), OwnerIsClassic: owner.SessionTimeoutMs > 0}
		if p.Reason == PauseSilent {
			a.ExpiredSessionMs = p.Timeout
		}
		added = append(added, a)
		x.byID = append(x.byID, p)
	}
	return added
}

// owner returns the member whose departure started a pause, or the zero value if that rebalance is not retained.
func (x *pauseIndex) owner(p *Pause) *Member {
	for _, r := range x.past {
		if r.Epoch != p.Epoch {
			continue
		}
		if i, found := r.findMember(p.Member); found {
			return &r.Members[i]
		}
	}
	return new(Member)
}

// pick returns the elements of list at the given indexes.
func pick[T any](list []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for n, i := range indexes {
		picked[n] = list[i]
	}
	return picked
}
