// Package turnover tracks the members that join and leave a group during an episode. It recognizes a member that
// returns with a new member ID, and works out why the member may have been absent.
//
// Times are Unix milliseconds, and durations are milliseconds.
package turnover

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/clients"
	"github.com/kraftside/kraftside/internal/sentence"
)

// Member is a group member with its timeouts.
type Member struct {
	sentence.GroupMember
	Libraries clients.Set // the client libraries that the member may use
	Poll      sentence.PollLimit
	SessionMs int32 // set only for members that use the classic protocol
}

// Unbounded is the value of a duration's upper bound when no bound is known.
const Unbounded = math.MaxInt64

// Departure describes how a member left its group.
type Departure struct {
	At int64
	// Held is set if the member was removed because it did not revoke its partitions in time.
	Held bool
	// MaxSilence is an upper bound on the time since the member's last heartbeat, and MaxPollGap on the time since its
	// last poll. Either may be Unbounded.
	MaxSilence, MaxPollGap int64
	// SessionMs is the session timeout if its expiry best explains the time of the removal, and 0 otherwise. PollExpired
	// is set if the rebalance timeout does.
	SessionMs   int64
	PollExpired bool
	// CoordinatorChange describes the coordinator change after which the member timed out, or is empty.
	CoordinatorChange string
}

// History tracks one logical member across restarts, which change its member ID.
type History struct {
	Member      Member // as last seen
	Returns     int    // how often the member rejoined
	LongestAway int64  // the longest absence that ended with a return
	Held        bool   // every departure was due to not revoking partitions in time

	new     bool // joined during the episode, and has not rejoined since
	present bool
	since   int64 // when the member last left
	alive   bool  // it last rejoined with its old member ID, so it kept running
	mixed   bool  // alive was true for some returns and false for others
	// maxSilence and maxPollGap are the minimum of the corresponding Departure fields over all departures.
	maxSilence, maxPollGap int64
	last                   Departure // the most recent departure
	// longestRestart is like LongestAway, but includes the session timeout that passed before a removal.
	longestRestart int64
	expired        bool // the session expired in some departure
	notSlow        bool // the session expired in every departure
}

// Members holds the history of every member that joined or left.
type Members []History

// Tracker builds Members from the joins and departures of an episode. The zero value is empty.
type Tracker struct {
	Members Members
	// index holds the ascending indexes in Members under each key, because thousands of members may join or leave.
	index map[key][]int
}

// key is a value by which a History can be found.
type key struct {
	kind       keyKind
	name, host string
}

type keyKind uint8

const (
	presentID keyKind = iota
	absentID
	absentInstance
	absentClientOnHost
	absentClient
)

// absentKeys returns the ways to recognize member m when it returns, most reliable first. A restarted container may have
// a different address.
func absentKeys(m *Member) []key {
	keys := append(make([]key, 0, 4), key{kind: absentID, name: m.ID})
	if m.InstanceID != "" {
		keys = append(keys, key{kind: absentInstance, name: m.InstanceID})
	}
	return append(keys, key{absentClientOnHost, m.ClientID, m.Host}, key{kind: absentClient, name: m.ClientID})
}

func presentKey(id string) key { return key{kind: presentID, name: id} }

// list adds Members[i] to the index under the given keys.
func (t *Tracker) list(i int, keys ...key) {
	if t.index == nil {
		t.index = make(map[key][]int)
	}
	for _, k := range keys {
		at, _ := slices.BinarySearch(t.index[k], i)
		t.index[k] = slices.Insert(t.index[k], at, i)
	}
}

// unlist undoes list.
func (t *Tracker) unlist(i int, keys ...key) {
	for _, k := range keys {
		at, _ := slices.BinarySearch(t.index[k], i)
		t.index[k] = slices.Delete(t.index[k], at, at+1)
	}
}

// Leave records that member m left the group. For each rebalance, call Leave for all departures before calling Join.
func (t *Tracker) Leave(m Member, d Departure) {
	i := len(t.Members)
	if found := t.index[presentKey(m.ID)]; len(found) > 0 {
		i = found[0]
		t.unlist(i, presentKey(m.ID))
	} else {
		t.Members = append(t.Members, History{maxSilence: Unbounded, maxPollGap: Unbounded})
	}
	t.list(i, absentKeys(&m)...)
	h := &t.Members[i]
	h.Member, h.present, h.since = m, false, d.At
	h.last, h.expired, h.notSlow = d, h.expired || d.SessionMs > 0, (h.notSlow || h.Returns == 0) && d.SessionMs > 0
	h.Held = (h.Held || h.Returns == 0) && d.Held
	h.maxSilence, h.maxPollGap = min(h.maxSilence, d.MaxSilence), min(h.maxPollGap, d.MaxPollGap)
}

// Join records that a member joined at the given time, in Unix milliseconds. The member is either new or returning
// after a departure.
func (t *Tracker) Join(m Member, at int64) {
	for _, k := range absentKeys(&m) {
		if len(t.index[k]) == 0 {
			continue
		}
		i := t.index[k][0]
		h := &t.Members[i]
		t.unlist(i, absentKeys(&h.Member)...)
		t.list(i, presentKey(m.ID))
		h.new = false
		alive := m.ID == h.Member.ID
		h.mixed = h.mixed || h.Returns > 0 && alive != h.alive
		if h.alive = alive; !alive && m.Host != h.Member.Host {
			h.maxSilence, h.maxPollGap = 0, 0 // a process that was merely slow would still be on the same host
		}
		h.Member, h.present, h.Returns, h.LongestAway = m, true, h.Returns+1, max(h.LongestAway, at-h.since)
		if at > h.since { // otherwise the new process joined before the old one was removed, at an unknown time
			h.longestRestart = max(h.longestRestart, at-h.since+h.last.SessionMs)
		}
		return
	}
	t.list(len(t.Members), presentKey(m.ID))
	t.Members = append(t.Members, History{Member: m, new: true, present: true, maxSilence: Unbounded, maxPollGap: Unbounded})
}

// IsNewcomer reports whether a current member first joined during the episode, and has stayed since.
func (t *Tracker) IsNewcomer(id string) bool {
	return slices.ContainsFunc(t.index[presentKey(id)], func(i int) bool { return t.Members[i].new })
}

// IsAbsent reports whether Join would recognize m as a member that left during the episode.
func (t *Tracker) IsAbsent(m Member) bool {
	return slices.ContainsFunc(absentKeys(&m), func(k key) bool { return len(t.index[k]) > 0 })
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
	return slices.ContainsFunc(t, func(h History) bool { return h.Returns > 0 && h.expired })
}

// AnyExpiredRepeatedly reports whether any member rejoined several times, at least once after its session had expired.
func (t Members) AnyExpiredRepeatedly() bool {
	return slices.ContainsFunc(t, func(h History) bool { return h.Returns > 1 && h.expired })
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
	return h.Returns > 0 && (h.alive || h.mixed || h.LongestAway > 0 && h.reasons(h.Member.SessionMs > 0).Silent)
}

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
	absence := sentence.Absence{Returns: h.Returns, LongestMs: h.LongestAway, Gone: !h.present, ExpiredSessionMs: h.last.SessionMs}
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
		Held: h.Held, Limit: m.Poll, SessionMs: m.SessionMs, AnyClient: !m.Libraries.All(clients.SendsPollInterval),
	}
	if h.Held {
		return r
	}
	if h.Returns == 1 && h.last.CoordinatorChange != "" {
		r.CoordinatorChange = h.last.CoordinatorChange
		return r
	}
	r.Restarted = !h.alive
	if h.alive || classic {
		mayBeSlow := !h.notSlow && r.Limit.Ms > 0
		expired := mayBeSlow && h.maxPollGap >= int64(r.Limit.Ms)
		unsent := !r.Limit.IsPollInterval && r.Limit.Setting != "" // the client has a poll interval of unknown length
		r.Slow = expired && r.Limit.IsPollInterval || mayBeSlow && unsent && h.maxPollGap > 0
		r.Late = expired && !r.Limit.IsPollInterval && classic && h.last.PollExpired
		r.Silent = h.maxSilence >= int64(r.SessionMs) && (h.alive || r.SessionMs > 0)
	}
	return r
}
