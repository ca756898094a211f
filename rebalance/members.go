package rebalance

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/sentence"
)

func compare(a, b string) int { return strings.Compare(a, b) }

// memberRecords maps each group type to its member metadata and current assignment record types.
var memberRecords = map[groups.Type][2]record.Type{
	groups.Consumer: {record.TypeConsumerGroupMemberMetadata, record.TypeConsumerGroupCurrentMemberAssignment},
	groups.Share:    {record.TypeShareGroupMemberMetadata, record.TypeShareGroupCurrentMemberAssignment},
	groups.Streams:  {record.TypeStreamsGroupMemberMetadata, record.TypeStreamsGroupCurrentMemberAssignment},
}

// members adds causes for the members that joined, left or changed their subscription.
func (x *extractor) members() {
	kind := memberRecords[x.op.after.Type][0]
	for _, m := range x.diff.joined {
		x.recorded(x.joined(m), x.proofOf(kind, false, m.ID)...)
	}
	for _, m := range x.diff.left {
		x.b.Departures = append(x.b.Departures, x.departure(m, x.proofOf(kind, true, m.ID)))
	}
	for _, c := range x.diff.changed {
		was, is := c[0], c[1]
		if !slices.Equal(was.SubscribedTopics, is.SubscribedTopics) {
			if last := x.track.current(); last != nil && is.SubscribedRegex == "" {
				x.b.Subscribed = last.StartedAt
			}
			x.recorded(Cause{
				Kind: SubscriptionChanged, Member: is.ID, Before: was.SubscribedTopics, After: is.SubscribedTopics,
				Summary: sentence.MemberResubscribed(memberName(is)),
			}, x.proofOf(kind, false, is.ID)...)
		}
		if was.SubscribedRegex != is.SubscribedRegex {
			x.recorded(Cause{
				Kind: RegexChanged, Member: is.ID, Before: nonEmpty(was.SubscribedRegex),
				After:   nonEmpty(is.SubscribedRegex),
				Summary: sentence.MemberChangedRegex(memberName(is)),
			}, x.proofOf(kind, false, is.ID)...)
		}
	}
}

// joined returns the Cause for a joining member, noting whether the member was in the group before. A restarted client
// gets a new member ID, so a member that rejoins with its old ID must have kept running and been removed by the
// coordinator. A static member is recognized by its instance ID.
func (x *extractor) joined(m *groups.Member) Cause {
	c := Cause{Kind: MemberJoined, Member: m.ID, Summary: sentence.MemberJoined(memberName(m))}
	was := x.removal(m)
	if was.At == 0 || was.At > x.op.timestamp {
		return c
	}
	away := x.op.timestamp - was.At
	libraries := x.op.after.Clients(m).Identify()
	c.Advice = adviseReturn(x.op.after.Type, m, libraries, was, away)
	c.Summary = sentence.MemberRejoined(memberName(m), sentence.Rejoin{
		AwayMs: away, Held: was.Held, SameID: m.InstanceID == "", Polled: was.Polled,
		Limit: libraries.PollLimit(m.RebalanceTimeoutMs),
	})
	return c
}

// gone describes a member that left its group or was removed from it.
type gone struct {
	Member   string `cbor:"Member"` // member ID
	Instance string `cbor:"Instance"`
	At       int64  `cbor:"At"`   // Unix milliseconds
	Held     bool   `cbor:"Held"` // the member did not revoke its partitions in time
	// Polled is set if the time of the removal matches the session timeout rather than the poll interval.
	Polled bool `cbor:"Polled"`
	// Unreleased is set if a static member was removed without having left temporarily, as after a crash.
	Unreleased bool `cbor:"Unreleased"`
}

// maxGone bounds the number of departed members remembered per group. A member that rejoins with its old ID does so
// quickly.
const maxGone = 16

// noteGone remembers the members that the coordinator operation removed, so that they can be recognized if they rejoin.
func (x *extractor) noteGone() {
	for i, m := range x.diff.left {
		g := gone{
			Member: m.ID, Instance: m.InstanceID, At: x.op.timestamp, Held: x.heldTooLong(m),
			Unreleased: m.InstanceID != "" && m.Epoch != staticAway,
		}
		if i < len(x.b.Departures) && !g.Held {
			// The group's own session timeout is in the metadata log, which may not have been read this far.
			d := &x.b.Departures[i]
			reason, _ := expired(g.At, d.Committed, cmp.Or(d.Session, brokerconfig.DefaultSessionTimeout), d.RebalanceTimeout)
			g.Polled = reason == PauseSilent
		}
		x.track.Gone = append(x.track.Gone, g)
	}
	if more := len(x.track.Gone) - maxGone; more > 0 {
		x.track.Gone = slices.Clone(x.track.Gone[more:])
	}
}

// heldTooLong reports whether a member still had partitions to revoke when its rebalance timeout expired.
func (x *extractor) heldTooLong(m *groups.Member) bool {
	last := x.track.current()
	return last != nil && last.Open() && m.State == groups.MemberUnrevokedPartitions &&
		m.RebalanceTimeoutMs > 0 && x.op.timestamp-last.StartedAt >= int64(m.RebalanceTimeoutMs)
}

// removal returns the member's most recent departure, or the zero value if none is known.
func (x *extractor) removal(m *groups.Member) gone {
	for _, g := range slices.Backward(x.track.Gone) {
		if g.Member == m.ID || g.Instance != "" && g.Instance == m.InstanceID {
			return g
		}
	}
	return gone{}
}

func nonEmpty(s string) []string {
	if s == "" {
		return nil
	}
	return []string{s}
}

// memberName returns a member's name as it appears in cause summaries.
func memberName(m *groups.Member) string { return sentence.MemberInFull(identityOf(m)) }

func identityOf(m *groups.Member) sentence.GroupMember {
	return sentence.GroupMember{ID: m.ID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// departure describes the removal of a member from its group. __consumer_offsets does not record the reason for a
// removal.
type departure struct {
	Member string `cbor:"Member"` // member ID
	Name   string `cbor:"Name"`   // short name, because Episode.Why may quote the summary
	Epoch  int32  `cbor:"Epoch"`
	// RebalanceTimeout is the member's rebalance timeout in milliseconds, or 0 if it has none.
	RebalanceTimeout int64      `cbor:"RebalanceTimeout"`
	Proof            []Evidence `cbor:"Proof"`
	// Alive is the last time at which a record proves that the member was alive, or 0 if none does.
	Alive int64 `cbor:"Alive"`
	// Committed equals Alive if that record is a commit, and is 0 otherwise.
	Committed int64 `cbor:"Committed"`
	// Since is the start time of the rebalance in which the member still had partitions to revoke, or 0 if there was
	// none.
	Since int64 `cbor:"Since"`
	// Session is the member's session timeout in milliseconds, or 0 if the group's timeout applies.
	Session int64  `cbor:"Session"`
	Key     string `cbor:"Key"` // config name of the group's session timeout
	Group   string `cbor:"Group"`
}

// briefName returns the short name of a removed member, with part of its ID if another member had the same name.
func (x *extractor) briefName(m *groups.Member) string {
	if m.InstanceID == "" && x.op.before != nil {
		for _, other := range x.op.before.Members {
			if other.ID != m.ID && other.InstanceID == "" &&
				other.ClientID == m.ClientID && other.ClientHost == m.ClientHost {
				return sentence.MembersInBrief(identityOf(m), identityOf(other))[0]
			}
		}
	}
	return sentence.MemberInBrief(identityOf(m))
}

// departure collects what is known about a removed member.
func (x *extractor) departure(m *groups.Member, proof []Evidence) departure {
	d := departure{
		Member: m.ID, Name: x.briefName(m), Epoch: m.Epoch,
		RebalanceTimeout: int64(m.RebalanceTimeoutMs), Proof: proof, Session: int64(m.SessionTimeoutMs),
		Group: x.op.group, Key: x.op.after.Type.String() + ".session.timeout.ms",
	}
	alive := func(at int64) {
		if at <= x.op.timestamp { // a later time is from another coordinator whose clock was ahead
			d.Alive = max(d.Alive, at)
		}
	}
	for _, r := range x.track.rebalances {
		i, found := r.findMember(m.ID)
		if !found || r.RecordsMissing {
			continue
		}
		alive(r.Members[i].ReconciledAt)
		// The coordinator checks for changes only on a heartbeat, so a bump of a single-member group proves that the
		// member was alive.
		if r.Members[i].Joined || len(r.Members) == 1 {
			alive(r.StartedAt)
		}
	}
	if last := x.track.current(); last != nil && last.Open() &&
		(m.State == groups.MemberUnrevokedPartitions || m.State == groups.MemberUnrevokedTasks) {
		d.Since = last.StartedAt
	}
	d.Committed = x.lastRead(m, d.Alive).commit
	d.Alive = max(d.Alive, d.Committed)
	return d
}

// slack returns the margin, in milliseconds, by which a timed-out member's apparent silence may exceed the session
// timeout. Heartbeats leave no record and may have continued for up to a commit interval. A larger margin would
// misclassify more clean departures as timeouts.
func slack(session int64) int64 { return min(10_000, session/4) }

// departures distinguishes members that left from members that timed out, as far as timing allows. Kafka writes the
// same tombstone for both. However, a member that timed out was silent for its whole session timeout, while a member
// that left may have been alive a moment earlier.
func (s *settlement) departures() {
	for i := range s.b.Departures {
		// Half of the usual skew is enough here, because only the controllers' clocks are involved.
		if !s.force && !s.e.passed(s.waitingAt()-Skew/2) {
			s.open = true
			return
		}
		d := &s.b.Departures[i]
		timeout := s.sessionTimeout(d)
		kind, clue, elapsed := s.judge(d, timeout.Ms)
		s.noteTimeout(d, kind, timeout.Ms)
		c := Cause{Kind: kind, Confidence: Likely, Member: d.Member, Partition: -1, Evidence: d.Proof}
		c.Reason = sentence.DepartureReason(sentence.Departure{
			MemberID: d.Member, Clue: clue, Removed: len(s.b.Departures), ElapsedMs: elapsed,
			RebalanceTimeoutMs: d.RebalanceTimeout, Session: timeout,
		})
		if kind == MemberTimedOut && clue != sentence.ClueNotRevoked && clue != sentence.ClueStaticAway {
			c.Trigger = s.failover(d, timeout.Ms, slack(timeout.Ms))
		}
		switch {
		case c.Trigger != nil:
			c.Summary = sentence.MemberTimedOutAfter(d.Name, c.Trigger.Summary)
		case kind == MemberTimedOut:
			c.Summary = sentence.MemberTimedOut(d.Name)
		case s.mayHaveTimedOut(d, timeout):
			c.Summary = sentence.MemberLeftOrTimedOut(d.Name)
		default:
			c.Summary = sentence.MemberLeft(d.Name)
		}
		s.causes = append(s.causes, c)
	}
}

// mayHaveTimedOut reports whether a departed member may have timed out, because no record shows that it was alive
// during the session timeout before its removal.
func (s *settlement) mayHaveTimedOut(d *departure, t sentence.SessionTimeout) bool {
	session := t.Ms
	if !t.Known {
		session = shortestSession // server.properties may set a shorter timeout than Kafka's default
	} else if len(s.b.Departures) > 1 {
		return false // each timeout causes its own rebalance
	}
	return d.Alive == 0 || s.b.time-d.Alive >= session
}

// waitingAt returns a time shortly before the epoch bump, in Unix milliseconds, at which the coordinator was already
// waiting for the removed member's heartbeat. The session timeout configured at that time is the one that applies. The
// metadata log has usually been read past that time when the bump arrives, so using it instead of the bump's own time
// avoids waiting for the next metadata record, which can take over a second in an idle cluster.
func (s *settlement) waitingAt() int64 { return s.b.time - 3*Skew/2 }

// judge determines from a member's last recorded activity whether the member left or timed out. It also returns the
// evidence that decided the result, and the duration that the evidence refers to. That duration and the session timeout
// are in milliseconds. Heartbeats leave no record, so the last recorded activity may be much older than the last
// heartbeat. If the activity is too old to be conclusive, the result is MemberLeft and the cause's summary names both
// possibilities.
func (s *settlement) judge(d *departure, session int64) (Kind, sentence.DepartureClue, int64) {
	silent := s.b.time - d.Alive
	stopped, _ := expired(s.b.time, d.Committed, session, d.RebalanceTimeout)
	switch {
	case len(s.b.Departures) > 1:
		return MemberLeft, sentence.ClueRemovedTogether, 0
	case d.Since > 0 && d.RebalanceTimeout > 0 && s.b.time-d.Since >= d.RebalanceTimeout:
		return MemberTimedOut, sentence.ClueNotRevoked, s.b.time - d.Since
	case d.Epoch == staticAway:
		return MemberTimedOut, sentence.ClueStaticAway, 0
	case d.Alive == 0:
		return MemberLeft, sentence.ClueNone, 0
	case silent < session && stopped != PauseSilent: // a commit may follow the last heartbeat
		return MemberLeft, sentence.ClueRecentlyAlive, silent
	case silent < session+slack(session):
		return MemberTimedOut, sentence.ClueSilentForSession, silent
	}
	for _, e := range s.e.past.Elections(s.b.id.Partition) {
		moved := e.Image.AppendTime
		if waited := s.b.time - moved; moved > d.Alive && moved <= s.waitingAt() &&
			waited >= session && waited < session+slack(session) {
			return MemberTimedOut, sentence.ClueCoordinatorMoved, waited
		}
	}
	return MemberLeft, sentence.ClueSilentForLonger, silent
}

// sessionTimeout returns a departed member's session timeout. If the timeout is unknown, it returns Kafka's default,
// which server.properties may override.
func (s *settlement) sessionTimeout(d *departure) sentence.SessionTimeout {
	if d.Session > 0 {
		return sentence.SessionTimeout{Ms: d.Session, Known: true}
	}
	configs := brokerconfig.Configs{Log: s.e.past.AsOf(s.waitingAt()).Configs(), Told: s.e.brokerConfigs}
	if ms, known := configs.Group(s.coordinator(), d.Group, d.Key); known {
		return sentence.SessionTimeout{Ms: ms, Known: true}
	}
	return sentence.SessionTimeout{Ms: brokerconfig.DefaultSessionTimeout}
}

// shortestSession is a lower bound on any realistic session timeout, in milliseconds. Clients send heartbeats seconds
// apart.
const shortestSession = 1000

// coordinator returns the broker that was the group's coordinator shortly before the bump (see waitingAt), or
// kafka.NoNode if it is unknown.
func (s *settlement) coordinator() kafka.NodeID {
	for _, e := range slices.Backward(s.e.past.Elections(s.b.id.Partition)) {
		if e.Image.AppendTime <= s.waitingAt() {
			return e.Leader
		}
	}
	return groups.Coordinator(s.e.past.AsOf(s.waitingAt()), s.b.id.Partition) // no election is known before that time
}

// staticAway is the member epoch of a static member that has left temporarily (LEAVE_GROUP_STATIC_MEMBER_EPOCH).
const staticAway = -2
