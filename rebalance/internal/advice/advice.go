// Package advice finds the settings that would have avoided a group's rebalances or shortened their pauses. It sees only
// the facts in History, so it does not depend on package rebalance. docs/rebalance-cost.md lists the remedies.
//
// Times are Unix milliseconds, and durations are milliseconds.
package advice

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance/internal/episode"
	"github.com/kraftside/kraftside/rebalance/internal/turnover"
)

// History is a group's current configuration and its past rebalances.
type History struct {
	Group *groups.Group
	// Libraries holds the client libraries that the group may use.
	Libraries clients.Set
	// Classic is set if all members use the classic protocol, and so configure the session timeout in the client.
	Classic bool
	// Session and PollMs are the longest session timeout and rebalance timeout of any member. Static is set if all
	// members are static.
	Session wording.SessionTimeout
	PollMs  int32
	Static  bool
	// Rebalances and Episodes are ordered oldest first. The episodes refer to the rebalances by index.
	Rebalances []Rebalance
	Episodes   []episode.Episode
}

// Rebalance holds the facts about one rebalance that the remedies depend on.
type Rebalance struct {
	StartedAt int64
	// Pauses lists the consumption pauses that ended in the rebalance.
	Pauses []Pause
	// EagerPauses lists the parts of Pauses that only an eager assignor causes: a member revoked the partitions in order
	// to rejoin, and was then assigned them again. It is empty unless the group currently uses an eager assignor.
	EagerPauses []Pause
	// Unreleased lists the instance IDs of KIP-848 static members that rejoined, but that a longer session timeout would
	// not have helped.
	Unreleased []string
	// Members is the number of members after the rebalance. Instances lists their instance IDs, NewInstances the IDs of
	// the members that have just joined, and Departed the IDs of the members that have left.
	Members                           int
	Instances, NewInstances, Departed []string
	// RacksOnly is set if replica rack changes are the only cause.
	RacksOnly bool
	// EndsConnectDelay is set if the rebalance ended Kafka Connect's scheduled delay. ConnectDelayAdvice is then the
	// advice that was stored with it.
	EndsConnectDelay   bool
	ConnectDelayAdvice string
}

// Pause is a period during which some partitions were not consumed.
type Pause struct {
	// ID is chosen by the caller, and identifies the pause in Remedy.Pauses.
	ID int
	// Owner is the member whose departure started the pause, or the zero value if that member is unknown.
	Owner wording.GroupMember
	// OwnerIsClassic is set if the owner used the classic protocol.
	OwnerIsClassic bool
	// ExpiredSessionMs is the session timeout that removed the owner, or 0 if none did.
	ExpiredSessionMs int64
}

// Remedy is a setting that would have avoided some rebalances or made them cheaper.
type Remedy struct {
	Kind, Setting string
	Text          wording.Remedy
	// Certain is set if records prove that the remedy would have helped.
	Certain bool
	// Rebalances holds the indexes of the rebalances that the remedy addresses, in ascending order. Pauses holds the IDs
	// of the pauses that it would have avoided.
	Rebalances, Pauses []int

	raisesSession bool
}

// Remedies returns the remedies that address at least one rebalance.
func (h *History) Remedies() []Remedy {
	all := []Remedy{h.restarts(), h.slowMembers(), h.slowHandlers(), h.lateStaticMembers(), h.changingInstanceIDs()}
	// Advice must not both raise and lower the session timeout.
	raised := slices.ContainsFunc(all, func(r Remedy) bool { return r.raisesSession && len(r.Rebalances) > 0 })
	all = append(all, h.deadMembers(raised), h.eagerAssignor(), h.racks(), h.connectDelay())
	return slices.DeleteFunc(all, func(r Remedy) bool { return len(r.Rebalances) == 0 })
}

// session says where the session timeout of a member is configured. classic is set if it uses the classic protocol.
func (h *History) session(classic bool) wording.Session {
	if classic || h.Group.Type == groups.Classic {
		return h.Libraries.Session(h.PollMs)
	}
	return wording.Session{GroupType: h.Group.Type.String()}
}

// add records that the remedy would have avoided the given pauses of a rebalance.
func (r *Remedy) add(rebalance int, pauses []Pause) {
	r.Rebalances = append(r.Rebalances, rebalance)
	for _, p := range pauses {
		r.Pauses = append(r.Pauses, p.ID)
	}
}

// addEpisode records that remedy r would have avoided episode e entirely.
func (h *History) addEpisode(r *Remedy, e *episode.Episode) {
	for i := e.First; i < e.End; i++ {
		r.add(i, h.Rebalances[i].Pauses)
	}
}

// addMembers records that remedy r would have avoided each episode in which it helps a member that rejoined. Client
// settings do not help against a coordinator fault. It returns those members, oldest episode first.
func (h *History) addMembers(r *Remedy, helps func(*episode.Episode, *turnover.History) bool) (helped []*turnover.History) {
	for i := range h.Episodes {
		e, before := &h.Episodes[i], len(helped)
		for n := range e.Members {
			if m := &e.Members[n]; m.Returns > 0 && !e.CoordinatorFault && helps(e, m) {
				helped = append(helped, m)
			}
		}
		if len(helped) > before {
			h.addEpisode(r, e)
		}
	}
	return helped
}

// affectedMembers collects the members that a remedy concerns, and the longest time any of them took. A consumer that
// had several member IDs is listed once.
type affectedMembers struct {
	listed  map[departure.Key]bool
	members []wording.GroupMember
	longest int64
}

func (c *affectedMembers) add(m wording.GroupMember, ms int64) {
	if c.listed == nil {
		c.listed = make(map[departure.Key]bool)
	}
	if key := departure.Client(m); !c.listed[key] {
		c.members, c.listed[key] = append(c.members, m.Key()), true
	}
	c.longest = max(c.longest, ms)
}
