// Package turnover tracks the members that join and leave a group during an episode. It recognizes a member that
// returns with a new member ID, and works out why the member may have been absent.
//
// Times are Unix milliseconds, and durations are milliseconds.
package turnover

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// Member is a group member with its timeouts.
type Member struct {
	wording.GroupMember
	Libraries clients.Set // the client libraries that the member may use
	Poll      wording.PollLimit
	SessionMs int32  // set only for members that use the classic protocol
	ProcessID string // set only for Kafka Streams threads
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
	// NewThreads counts how often Kafka Streams replaced the member with another thread of the same process.
	NewThreads int

	new     bool // joined during the episode, and has not rejoined since
	present bool
	alive   bool    // it last rejoined with its old member ID, so it kept running
	mixed   bool    // alive was true for some returns and false for others
	last    *Leaver // the most recent departure, or nil
	moves   int     // how often a member at another address took its place
	// hasHeir is set if another thread of its process had joined when it last left.
	hasHeir bool
	// possible and always hold the reasons that are possible, and likely, for every departure. once and ever hold the
	// reasons that are possible, and likely or tied, for any departure.
	possible, always, once, ever departure.Reasons
}

// Members holds the history of every member that joined or left.
type Members []History

// Tracker builds Members from the joins and departures of an episode. The zero value is empty.
type Tracker struct {
	Members Members
	// present and absent index the members, because thousands of them may join or leave.
	present index[string] // by member ID
	absent  index[departure.Key]
	// absentThreads and joinedThreads index the Kafka Streams threads that have left, and those that joined as new members.
	absentThreads, joinedThreads index[process]
}

// process identifies a Kafka Streams instance. Its ID alone does not, because it is stored in the state directory.
type process struct{ id, host string }

// process returns the member's Kafka Streams instance, if it has one.
func (m *Member) process() []process {
	if m.ProcessID == "" {
		return nil
	}
	return []process{{m.ProcessID, m.Host}}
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
	t.absentThreads.add(i, l.Member.process()...)
	h := &t.Members[i]
	h.hasHeir = t.hasHeir(&l.Member)
	if h.last == nil {
		h.possible, h.always = l.Possible, l.Likely
	}
	h.Member, h.present, h.last = l.Member, false, l
	h.possible, h.always = h.possible&l.Possible, h.always&l.Likely
	h.once, h.ever, h.Stalls = h.once|l.Possible, h.ever|l.Likely, h.Stalls|l.Likely
	if l.Tied {
		h.ever |= departure.SessionTimeout | departure.PollTimeout
	}
	h.ExpiredSessionMs = cmp.Or(l.expiredSession(), h.ExpiredSessionMs)
}

// hasHeir reports whether threads of m's process have joined during the episode, all of them with other names than m. A
// restarted process reuses its thread names.
func (t *Tracker) hasHeir(m *Member) bool {
	for _, p := range m.process() {
		joined := t.joinedThreads[p]
		return len(joined) > 0 && !slices.ContainsFunc(joined, func(i int) bool { return t.Members[i].Member.ClientID == m.ClientID })
	}
	return false
}

// expiredSession returns the session timeout if it most likely removed the member, and 0 otherwise.
func (l *Leaver) expiredSession() int64 {
	if !l.Likely.Has(departure.SessionTimeout) {
		return 0
	}
	return l.Session.Ms
}

// Join records that members joined in one rebalance at the given time, in Unix milliseconds. Each is either new or returning
// after a departure.
func (t *Tracker) Join(at int64, members ...Member) {
	var others []Member
	for _, m := range members {
		if i, returns := t.findAbsent(m); returns {
			t.rejoin(i, m, at)
		} else {
			others = append(others, m)
		}
	}
	// Only the threads that have not returned under their own names can have been replaced.
	for _, m := range others {
		if i, replaces := t.findAbsentThread(m); replaces {
			t.rejoin(i, m, at)
			continue
		}
		t.present.add(len(t.Members), m.ID)
		t.joinedThreads.add(len(t.Members), m.process()...)
		t.Members = append(t.Members, History{Member: m, new: true, present: true})
	}
}

// rejoin records that m took the place of the departed member at index i.
func (t *Tracker) rejoin(i int, m Member, at int64) {
	h := &t.Members[i]
	t.absent.remove(i, departure.Keys(h.Member.GroupMember)...)
	t.absentThreads.remove(i, h.Member.process()...)
	t.present.add(i, m.ID)
	alive := m.ID == h.Member.ID
	h.new, h.mixed, h.alive = false, h.mixed || h.Returns > 0 && alive != h.alive, alive
	switch sameProcess := m.ProcessID != "" && m.ProcessID == h.Member.ProcessID; {
	case alive:
	case m.Host != h.Member.Host:
		h.possible, h.Stalls, h.moves = departure.Left, 0, h.moves+1
	case sameProcess && (m.ClientID != h.Member.ClientID || h.hasHeir):
		h.NewThreads++
	}
	away := at - h.last.At
	h.Member, h.present, h.Returns, h.LongestAway = m, true, h.Returns+1, max(h.LongestAway, away)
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

// findAbsentThread returns the index of a departed thread of m's Kafka Streams instance, and whether there is one.
func (t *Tracker) findAbsentThread(m Member) (int, bool) {
	for _, p := range m.process() {
		if found := t.absentThreads[p]; len(found) > 0 {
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
// starts the new container first. Each pair then counts as one member that came back.
func (t *Members) PairReplacements() {
	t.pair(true)
	t.pair(false)
}

// pair matches departed members with newcomers that have the same client ID and, if sameHost is set, the same host.
func (t *Members) pair(sameHost bool) {
	type client struct{ id, host string }
	clientOf := func(h *History) client {
		if sameHost {
			return client{h.Member.ClientID, h.Member.Host}
		}
		return client{id: h.Member.ClientID}
	}
	newcomers, paired := make(map[client]int), make(map[client]int)
	for i := range *t {
		if h := &(*t)[i]; h.new && h.present {
			newcomers[clientOf(h)]++
		}
	}
	for i := range *t {
		if h := &(*t)[i]; !h.new && !h.present && paired[clientOf(h)] < newcomers[clientOf(h)] {
			h.present = true
			paired[clientOf(h)]++
			if !sameHost {
				h.moves++
			}
		}
	}
	*t = slices.DeleteFunc(*t, func(h History) bool {
		replaces := h.new && h.present && paired[clientOf(&h)] > 0
		if replaces {
			paired[clientOf(&h)]--
		}
		return replaces
	})
}

// Counts holds numbers of distinct members. A member that joined and then left again is not counted.
type Counts struct {
	// Returned counts the members that left and came back, except for replaced stream threads. Replaced counts the
	// returned members whose place a member at another address took.
	Returned, Replaced int
	Joined, Left       int
	// NewThreads counts the replacements of stream threads.
	NewThreads int
}

// Count counts the members by what happened to them.
func (t Members) Count() (c Counts) {
	for i := range t {
		h := &t[i]
		c.NewThreads += h.NewThreads
		switch {
		case h.present && h.new:
			c.Joined++
		case h.present && h.NewThreads == 0:
			c.Returned, c.Replaced = c.Returned+1, c.Replaced+min(h.moves, 1)
		case !h.present && !h.new:
			c.Left++
		}
	}
	return c
}

// JoinedAndLeft returns the members that joined and left, for an episode of a single rebalance.
func (t Members) JoinedAndLeft() (joined, left []wording.GroupMember) {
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

// LongestCleanRestart returns the longest absence in milliseconds if the members are being restarted in place, and 0 otherwise.
// Every member that came back must be dynamic and have done so once, at its old address and as a new consumer. No member may have
// timed out.
func (t Members) LongestCleanRestart() (away int64) {
	for i := range t {
		h := &t[i]
		inPlace := !h.alive && h.moves == 0 && h.NewThreads == 0
		switch {
		case h.ever != 0 || h.moves > 0:
			return 0
		case h.Returns == 0:
		case !inPlace || h.KeepsLeaving():
			return 0
		case h.Member.InstanceID == "":
			away = max(away, h.LongestAway)
		}
	}
	return away
}

// KeepsLeaving reports whether the member left again after it had come back. A deployment restarts each member once, so such a
// member is failing.
func (h *History) KeepsLeaving() bool { return h.Returns > 1 || h.Returns == 1 && !h.present }

// Libraries returns the client libraries that any of the members may use.
func (t Members) Libraries() (s clients.Set) {
	for i := range t {
		s |= t[i].Member.Libraries
	}
	return s
}

// MayHaveStalled reports whether the member rejoined, and may have kept running while its heartbeats did not arrive. With most
// libraries, a member that joins with a new ID before its old ID is removed is a new consumer.
func (h *History) MayHaveStalled() bool {
	keptRunning := h.alive || h.mixed
	mayHaveRejoined := h.LongestAway > 0 || h.Returns > 0 && h.Member.Libraries.Any(clients.ExpiresOwnSession)
	return keptRunning || mayHaveRejoined && h.reasons().Silent
}

// Held reports whether every departure of the member was due to not revoking partitions in time.
func (h *History) Held() bool { return h.always.Has(departure.RevokeTimeout) }

// Outages returns the possible reasons why the rejoined members were absent, and whether those members may have kept
// running. If one member must have restarted, and nothing suggests that another kept running or timed out, the episode is
// treated as a deployment that restarted all of them.
func (t Members) Outages() (r wording.AbsenceReasons, mayHaveRun bool) {
	first, anyRestarted, anyFailed := true, false, false
	for i := range t {
		h := &t[i]
		if h.Returns == 0 {
			continue
		}
		own := h.reasons()
		mustHaveRestarted := !h.alive && (own.Held || !own.MayHaveRun())
		anyRestarted = anyRestarted || mustHaveRestarted
		anyFailed = anyFailed || h.alive || !mustHaveRestarted && h.ever != 0
		if first {
			r, first = own, false
		}
		r = r.Or(own)
	}
	if anyRestarted && !anyFailed {
		return wording.AbsenceReasons{}, false
	}
	return r, anyFailed || r.MayHaveRun()
}

// Absence summarizes the member's absences from the group.
func (h *History) Absence() wording.Absence {
	absence := wording.Absence{
		Returns: h.Returns, LongestMs: h.LongestAway, Gone: !h.present, ExpiredSessionMs: h.last.expiredSession(),
		Replaced: h.moves >= h.Returns, MayHaveStalled: h.MayHaveStalled(),
	}
	if !h.mixed && h.moves == 0 {
		absence.Reasons, absence.KeptRunning = h.reasons(), h.alive
	}
	return absence
}

// reasons returns the possible reasons for the member's absence. With the classic protocol, a member gets a new ID both when
// it restarts and when it rejoins after being removed.
func (h *History) reasons() wording.AbsenceReasons {
	m := &h.Member
	r := wording.AbsenceReasons{
		Held: h.Held(), Limit: m.Poll, SessionMs: m.SessionMs, AnyClient: !m.Libraries.All(clients.SendsPollInterval),
	}
	if r.Held {
		return r
	}
	if h.Returns == 1 && h.last.Likely.Has(departure.Failover) {
		r.CoordinatorChange = h.last.CoordinatorChange
		return r
	}
	// If no reason fits every departure, each had its own.
	possible, classic := cmp.Or(h.possible, h.once), m.SessionMs > 0 || h.last.Classic
	// A process that stops either leaves the group or lets its session expire.
	r.Restarted = !h.alive && possible.Has(departure.Left|departure.SessionTimeout)
	if r.Restarted && !classic && !h.Stalls.Has(departure.PollTimeout) {
		return r
	}
	mayBeSlow := possible.Has(departure.PollTimeout) && !h.always.Has(departure.SessionTimeout)
	r.Slow = mayBeSlow && (r.Limit.IsPollInterval || r.Limit.IsHidden())
	missesRebalance := classic && !r.Limit.IsPollInterval // the client does not leave by itself
	r.Late = mayBeSlow && missesRebalance && h.last.Likely.Has(departure.PollTimeout) || h.always.Has(departure.JoinTimeout) && !r.Slow
	r.Silent = possible.Has(departure.SessionTimeout) && (h.alive || r.SessionMs > 0)
	return r
}
