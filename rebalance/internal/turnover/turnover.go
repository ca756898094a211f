// Package turnover tracks the members that join and leave a group during an episode. It recognizes a member that
// returns with a new member ID, and works out why the member may have been absent.
//
// Times are Unix milliseconds, and durations are milliseconds.
package turnover

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/internal/departure"
	"github.com/kraftside/kraftside/internal/sentence"
)

// Member is a group member with its timeouts.
type Member struct {
	sentence.GroupMember
	Libraries clients.Set // the client libraries that the member may use
	Poll      sentence.PollLimit
	SessionMs int32 // set only for members that use the classic protocol
}

// Leaver is a member that a rebalance removed from the group.
type Leaver struct {
	Member Member
	departure.Departure
	// CoordinatorChange describes the coordinator change if the likely reasons include departure.Failover.
	CoordinatorChange string
}

// History tracks one logical member across restarts, which change its member ID.
type History struct {
	Member      Member // as last seen
	Returns     int    // how often the member rejoined
	LongestAway int64  // the longest absence that ended with a return
	// ExpiredSessionMs is the session timeout that last removed the member, or 0 if none did.
	ExpiredSessionMs int64
	// Stalls holds the likely reasons of the member's departures since it last changed hosts. A process that was merely
	// slow would still be on the same host.
	Stalls departure.Reasons

	new     bool // joined during the episode, and has not rejoined since
	present bool
	alive   bool    // it last rejoined with its old member ID, so it kept running
	mixed   bool    // alive was true for some returns and false for others
	last    *Leaver // the most recent departure, or nil
	// possible and always hold the reasons that are possible, and likely, for every departure. ever holds the reasons
	// that are likely for any departure.
	possible, always, ever departure.Reasons
	// longestRestart is like LongestAway, but includes the session timeout that passed before a removal.
	longestRestart int64
}

// Members holds the history of every member that joined or left.
type Members []History

// Tracker builds Members from the joins and departures of an episode. The zero value is empty.
type Tracker struct {
	Members Members
	// present and absent index the members, because thousands of them may join or leave.
	present index[string] // by member ID
	absent  index[departure.Key]
}

// index holds ascending indexes in Tracker.Members under each key.
type index[K comparable] map[K][]int

func (x *index[K]) add(i int, keys ...K) {
	if *x == nil {
		*x = make(index[K])
	}
	for _, k := range keys {
		at, _ := slices.BinarySearch((*x)[k], i)
		(*x)[k] = slices.Insert((*x)[k], at, i)
	}
}

func (x index[K]) remove(i int, keys ...K) {
	for _, k := range keys {
		at, _ := slices.BinarySearch(x[k], i)
		x[k] = slices.Delete(x[k], at, at+1)
	}
}

// Leave records that a member left the group, and retains l. For each rebalance, call Leave for all departures before
// calling Join.
func (t *Tracker) Leave(l *Leaver) {
	i := len(t.Members)
	if found := t.present[l.Member.ID]; len(found) > 0 {
		i = found[0]
		t.present.remove(i, l.Member.ID)
	} else {
		t.Members = append(t.Members, History{})
	}
	t.absent.add(i, departure.Keys(l.Member.GroupMember)...)
	h := &t.Members[i]
	if h.last == nil {
		h.possible, h.always = l.Possible, l.Likely
	}
	h.Member, h.present, h.last = l.Member, false, l
	h.possible, h.always = h.possible&l.Possible, h.always&l.Likely
	h.ever, h.Stalls = h.ever|l.Likely, h.Stalls|l.Likely
	h.ExpiredSessionMs = cmp.Or(l.expiredSession(), h.ExpiredSessionMs)
}

// expiredSession returns the session timeout if it most likely removed the member, and 0 otherwise.
func (l *Leaver) expiredSession() int64 {
	if !l.Likely.Has(departure.SessionTimeout) {
		return 0
	}
	return l.Session.Ms
}

// Join records that a member joined at the given time, in Unix milliseconds. The member is either new or returning
// after a departure.
func (t *Tracker) Join(m Member, at int64) {
	i, returns := t.findAbsent(m)
	if !returns {
		t.present.add(len(t.Members), m.ID)
		t.Members = append(t.Members, History{Member: m, new: true, present: true})
		return
	}
	h := &t.Members[i]
	t.absent.remove(i, departure.Keys(h.Member.GroupMember)...)
	t.present.add(i, m.ID)
	alive := departure.Compare(m.GroupMember, h.Member.GroupMember) == departure.SameMember
	h.new, h.mixed = false, h.mixed || h.Returns > 0 && alive != h.alive
	if h.alive = alive; !alive && m.Host != h.Member.Host {
		h.possible, h.Stalls = departure.Left, 0
	}
	away := at - h.last.At
	h.Member, h.present, h.Returns, h.LongestAway = m, true, h.Returns+1, max(h.LongestAway, away)
	if away > 0 { // otherwise the new process joined before the old one was removed, at an unknown time
		h.longestRestart = max(h.longestRestart, away+h.last.expiredSession())
	}
}

// findAbsent returns the index of the departed member that best matches m, and whether there is one.
func (t *Tracker) findAbsent(m Member) (int, bool) {
	for _, k := range departure.Keys(m.GroupMember) {
		if found := t.absent[k]; len(found) > 0 {
			return found[0], true
		}
	}
	return 0, false
}

// IsNewcomer reports whether a current member first joined during the episode, and has stayed since.
func (t *Tracker) IsNewcomer(id string) bool {
	return slices.ContainsFunc(t.present[id], func(i int) bool { return t.Members[i].new })
}

// IsAbsent reports whether Join would recognize m as a member that left during the episode.
func (t *Tracker) IsAbsent(m Member) bool {
	_, found := t.findAbsent(m)
	return found
}

// PairReplacements matches departed members with replacements that joined before they left, as in a deployment that
// starts the new container first. Each pair then counts as one restarted member.
func (t *Members) PairReplacements() {
	replaced := make(map[string]int) // newcomers that replace a departed member, by client ID
	newcomers := make(map[string]int)
	for i := range *t {
		if h := &(*t)[i]; h.new && h.present {
			newcomers[h.Member.ClientID]++
		}
	}
	for i := range *t {
		if h := &(*t)[i]; !h.new && !h.present && replaced[h.Member.ClientID] < newcomers[h.Member.ClientID] {
			h.present = true
			replaced[h.Member.ClientID]++
		}
	}
	*t = slices.DeleteFunc(*t, func(h History) bool {
		replaces := h.new && h.present && replaced[h.Member.ClientID] > 0
		if replaces {
			replaced[h.Member.ClientID]--
		}
		return replaces
	})
}

// Count returns the numbers of members that restarted, joined and left. A member that joined and then left again is not
// counted.
func (t Members) Count() (restarted, joined, left int) {
	for i := range t {
		switch h := &t[i]; {
		case h.present && h.new:
			joined++
		case h.present:
			restarted++
		case !h.new:
			left++
		}
	}
	return restarted, joined, left
}

// JoinedAndLeft returns the members that joined and left, for an episode of a single rebalance.
func (t Members) JoinedAndLeft() (joined, left []sentence.GroupMember) {
	for i := range t {
		if h := &t[i]; h.present {
			joined = append(joined, h.Member.GroupMember)
		} else {
			left = append(left, h.Member.GroupMember)
		}
	}
	return joined, left
}

// AnyReturned reports whether any member rejoined.
func (t Members) AnyReturned() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.Returns > 0 })
}

// AnyKeptRunning reports whether any member last rejoined with its old member ID.
func (t Members) AnyKeptRunning() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.alive })
}

// AnySessionExpired reports whether any member rejoined after its session had expired.
func (t Members) AnySessionExpired() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.Returns > 0 && h.ExpiredSessionMs > 0 })
}

// AnyExpiredRepeatedly reports whether any member rejoined several times, at least once after its session had expired.
func (t Members) AnyExpiredRepeatedly() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.Returns > 1 && h.ExpiredSessionMs > 0 })
}

// AnySlow reports whether any member most likely exceeded its poll interval.
func (t Members) AnySlow() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.ever.Has(departure.PollTimeout) })
}

// Libraries returns the client libraries that any of the members may use.
func (t Members) Libraries() (s clients.Set) {
	for i := range t {
		s |= t[i].Member.Libraries
	}
	return s
}

// MayHaveStalled reports whether the member rejoined, and may have kept running while it sent no heartbeats. A
// member that joins with a new ID before its old ID is removed is a new consumer.
func (h *History) MayHaveStalled() bool {
	keptRunning := h.alive || h.mixed
	return keptRunning || h.LongestAway > 0 && h.reasons(h.Member.SessionMs > 0).Silent
}

// Held reports whether every departure of the member was due to not revoking partitions in time.
func (h *History) Held() bool { return h.always.Has(departure.RevokeTimeout) }

// LongestRestart returns the duration in milliseconds of the longest restart of a non-static member, or 0 if there was
// none.
func (t Members) LongestRestart() (away int64) {
	for i := range t {
		if h := &t[i]; h.Returns > 0 && !h.alive && h.Member.InstanceID == "" {
			away = max(away, h.longestRestart)
		}
	}
	return away
}

// Outages returns the possible reasons why the rejoined members were absent, and whether those members may have kept
// running. If any member must have restarted, the episode is treated as a deployment that restarted all of them.
// classic indicates whether the group uses the classic protocol.
func (t Members) Outages(classic bool) (r sentence.AbsenceReasons, mayHaveRun bool) {
	first := true
	for i := range t {
		h := &t[i]
		if h.Returns == 0 {
			continue
		}
		own := h.reasons(classic)
		if !h.alive && (own.Held || !own.MayHaveRun()) {
			return sentence.AbsenceReasons{}, false
		}
		if first {
			r, first = own, false
		}
		r = r.Or(own)
	}
	return r, r.MayHaveRun()
}

// Absence summarizes the member's absences from the group. classic indicates whether the group uses the classic
// protocol.
func (h *History) Absence(classic bool) sentence.Absence {
	absence := sentence.Absence{Returns: h.Returns, LongestMs: h.LongestAway, Gone: !h.present, ExpiredSessionMs: h.last.expiredSession()}
	if !h.mixed {
		absence.Reasons = h.reasons(classic)
	}
	return absence
}

// reasons returns the possible reasons for the member's absence. In a classic group, a member gets a new ID both when
// it restarts and when it rejoins after being removed.
func (h *History) reasons(classic bool) sentence.AbsenceReasons {
	m := &h.Member
	r := sentence.AbsenceReasons{
		Held: h.Held(), Limit: m.Poll, SessionMs: m.SessionMs, AnyClient: !m.Libraries.All(clients.SendsPollInterval),
	}
	if r.Held {
		return r
	}
	if h.Returns == 1 && h.last.Likely.Has(departure.Failover) {
		r.CoordinatorChange = h.last.CoordinatorChange
		return r
	}
	r.Restarted = !h.alive
	if r.Restarted && !classic {
		return r
	}
	mayBeSlow := h.possible.Has(departure.PollTimeout) && !h.always.Has(departure.SessionTimeout)
	r.Slow = mayBeSlow && (r.Limit.IsPollInterval || r.Limit.IsHidden())
	missesRebalance := classic && !r.Limit.IsPollInterval // the client does not leave by itself
	r.Late = mayBeSlow && missesRebalance && h.last.Likely.Has(departure.PollTimeout)
	r.Silent = h.possible.Has(departure.SessionTimeout) && (h.alive || r.SessionMs > 0)
	return r
}
