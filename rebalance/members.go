package rebalance

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/kafka"
)

func compare(a, b string) int { return strings.Compare(a, b) }

// memberRecords are the record types of members, by type of group: metadata
// and current assignment.
var memberRecords = map[groups.Type][2]record.Type{
	groups.Consumer: {record.TypeConsumerGroupMemberMetadata, record.TypeConsumerGroupCurrentMemberAssignment},
	groups.Share:    {record.TypeShareGroupMemberMetadata, record.TypeShareGroupCurrentMemberAssignment},
	groups.Streams:  {record.TypeStreamsGroupMemberMetadata, record.TypeStreamsGroupCurrentMemberAssignment},
}

// members finds the members that came, went and changed.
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
		proof := x.proofOf(kind, false, is.ID)
		if !slices.Equal(was.SubscribedTopics, is.SubscribedTopics) {
			if last := x.track.current(); last != nil && is.SubscribedRegex == "" {
				x.b.Subscribed = last.StartedAt
			}
			x.recorded(Cause{
				Kind: SubscriptionChanged, Member: is.ID, Before: was.SubscribedTopics, After: is.SubscribedTopics,
				Summary: memberName(is) + " changed the topics that it subscribes to",
			}, proof...)
		}
		if was.SubscribedRegex != is.SubscribedRegex {
			x.recorded(Cause{
				Kind: RegexChanged, Member: is.ID, Before: nonEmpty(was.SubscribedRegex), After: nonEmpty(is.SubscribedRegex),
				Summary: memberName(is) + " changed the regular expression that it subscribes with",
			}, proof...)
		}
	}
}

// joined says whether the member was there before. A client that is started again has another
// id. So one that comes back with its old id had not stopped: the coordinator had removed it. A
// static member is known by its instance id.
func (x *extractor) joined(m *groups.Member) Cause {
	c := Cause{Kind: MemberJoined, Member: m.ID, Summary: memberName(m) + " joined"}
	was := x.removal(m)
	if was.At == 0 || was.At > x.op.timestamp {
		return c
	}
	away := x.op.timestamp - was.At
	c.Advice = adviseReturn(x.op.after.Type, m, away)
	c.Summary = memberName(m) + " came back, " + seconds(away) + " after it had left or was removed"
	switch {
	case was.Held:
		c.Summary += ": " + heldReason(m.ID, m.RebalanceTimeoutMs)
	case m.InstanceID == "":
		c.Summary += "; it had not stopped, since it has its old id: " + outReason(m.ID, m.RebalanceTimeoutMs)
	}
	return c
}

// outReason is why a member that runs may be out of its group. Clients of Java and librdkafka
// leave by themselves if the application does not ask for records. Others, such as franz-go, have
// no max.poll.interval.ms.
func outReason(id string, rebalanceTimeoutMs int32) string {
	if rebalanceTimeoutMs <= 0 || isFranz(id) {
		return "its heartbeats may not have arrived"
	}
	return "it may have processed records for longer than its max.poll.interval.ms (" + inShort(int64(rebalanceTimeoutMs)) + "), or its heartbeats did not arrive"
}

// heldReason is why a member had to go that others waited for.
func heldReason(id string, rebalanceTimeoutMs int32) string {
	timeout := "max.poll.interval.ms"
	if isFranz(id) {
		timeout = "rebalance timeout"
	}
	return "it did not give up its partitions within its " + timeout + " (" + inShort(int64(rebalanceTimeoutMs)) + ")"
}

// isFranz reports whether franz-go made the id of a member: in base64 with padding. Java and
// librdkafka leave the padding out.
func isFranz(id string) bool { return strings.HasSuffix(id, "==") }

// gone is a member that left or was removed.
type gone struct {
	Member   string `cbor:"Member"` // its id
	Instance string `cbor:"Instance"`
	At       int64  `cbor:"At"`   // in milliseconds since 1970
	Held     bool   `cbor:"Held"` // it had not given up its partitions in time
}

// maxGone bounds how many members a group remembers that are gone. One that comes back with its
// old id does so soon.
const maxGone = 16

// noteGone remembers the members that are gone.
func (x *extractor) noteGone() {
	for _, m := range x.diff.left {
		x.track.Gone = append(x.track.Gone, gone{m.ID, m.InstanceID, x.op.timestamp, x.heldTooLong(m)})
	}
	if more := len(x.track.Gone) - maxGone; more > 0 {
		x.track.Gone = slices.Clone(x.track.Gone[more:])
	}
}

// heldTooLong reports whether a member had to give up partitions, and the time for that is over.
func (x *extractor) heldTooLong(m *groups.Member) bool {
	last := x.track.current()
	return last != nil && last.Open() && m.State == groups.MemberUnrevokedPartitions &&
		m.RebalanceTimeoutMs > 0 && x.op.timestamp-last.StartedAt >= int64(m.RebalanceTimeoutMs)
}

// removal is how a member was last gone, the zero value if that is not known.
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

// memberName is a member in a sentence.
func memberName(m *groups.Member) string { return nameOf(m.ID, m.InstanceID, m.ClientID, m.ClientHost) }

func nameOf(id, instanceID, clientID, clientHost string) string {
	s := "member " + id
	if instanceID != "" {
		s = "static member " + instanceID
	}
	var known []string
	if clientID != "" && !strings.Contains(s, clientID) { // the id of a classic member begins with it
		known = append(known, "client "+clientID)
	}
	if host := strings.TrimPrefix(clientHost, "/"); host != "" {
		known = append(known, "host "+host)
	}
	if len(known) > 0 {
		s += " (" + strings.Join(known, ", ") + ")"
	}
	return s
}

// departure is a member that is gone. The log does not say why.
type departure struct {
	Member string `cbor:"Member"` // its id
	Name   string `cbor:"Name"`   // in a sentence
	Epoch  int32  `cbor:"Epoch"`
	// RebalanceTimeout in milliseconds, 0 if it has none.
	RebalanceTimeout int64      `cbor:"RebalanceTimeout"`
	Proof            []Evidence `cbor:"Proof"`
	// Alive is the last time that a record proves the member alive, 0 for
	// never.
	Alive int64 `cbor:"Alive"`
	// Committed is Alive if that record is a commit, else 0.
	Committed int64 `cbor:"Committed"`
	// Since is when the rebalance began in which it had yet to give up
	// partitions, 0 if there was none.
	Since int64 `cbor:"Since"`
	// Session is its session timeout in milliseconds. 0 stands for the timeout of the
	// group.
	Session int64  `cbor:"Session"`
	Key     string `cbor:"Key"` // of the configuration of that
	Group   string `cbor:"Group"`
}

// departure notes what is known about a member that is gone.
func (x *extractor) departure(m *groups.Member, proof []Evidence) departure {
	d := departure{
		Member: m.ID, Name: memberName(m), Epoch: m.Epoch, RebalanceTimeout: int64(m.RebalanceTimeoutMs), Proof: proof, Session: int64(m.SessionTimeoutMs),
		Group: x.op.group, Key: x.op.after.Type.String() + ".session.timeout.ms",
	}
	alive := func(at int64) {
		if at <= x.op.timestamp { // else it is of another coordinator, whose clock was ahead
			d.Alive = max(d.Alive, at)
		}
	}
	for _, r := range x.track.rebalances {
		for i := range r.Members {
			if r.Members[i].MemberID != m.ID {
				continue
			}
			alive(r.Members[i].ReconciledAt)
			// Only a heartbeat makes the coordinator compare: that of a group's
			// only member was its own.
			if r.Members[i].Joined || len(r.Members) == 1 {
				alive(r.StartedAt)
			}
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

// slack is how much later than its session timeout after the last sign of life
// a member is removed, in milliseconds: it may have sent heartbeats, which leave
// no record, for as long as commits are apart. The longer, the more of those
// that left fall into it.
func slack(session int64) int64 { return min(10_000, session/4) }

const noRecord = "Kafka does not record whether a member left or timed out"

// departures tells members that left from those that timed out, as far as time
// tells. Kafka writes the same tombstone for both. But a member that timed out was silent for
// its whole session timeout, while one that left may have been alive a moment before.
func (s *settlement) departures() {
	for i := range s.b.Departures {
		// Half of what passed allows for: only clocks of controllers differ.
		if !s.force && !s.e.passed(s.counting()-Skew/2) {
			s.open = true
			return
		}
		d := &s.b.Departures[i]
		timeout := s.sessionTimeout(d)
		kind, reason := s.judge(d, timeout)
		s.noteTimeout(d, kind, timeout.ms)
		c := Cause{Kind: kind, Confidence: Likely, Reason: noRecord + reason, Member: d.Member, Partition: -1, Evidence: d.Proof}
		c.Summary = d.Name + " left"
		switch {
		case kind == MemberTimedOut:
			c.Summary = d.Name + " timed out"
		case s.mayHaveTimedOut(d, timeout):
			c.Summary += " or timed out"
		}
		s.causes = append(s.causes, c)
	}
}

// mayHaveTimedOut reports whether no record shows the member alive within its session timeout.
func (s *settlement) mayHaveTimedOut(d *departure, t sessionTimeout) bool {
	session := t.ms
	if !t.known {
		session = shortestSession // a broker's own file may have a shorter timeout than Kafka's default
	} else if len(s.b.Departures) > 1 {
		return false // each timeout is a rebalance of its own
	}
	return d.Alive == 0 || s.b.time-d.Alive >= session
}

// counting is a time at which the coordinator was already waiting for the member. The
// timeout that counts is the one of that time. Unless the metadata log is far behind, it
// has been read up to there before the bump. So we need not wait for its next record,
// which may take more than a second in a quiet cluster.
func (s *settlement) counting() int64 { return s.b.time - 3*Skew/2 }

// judge decides by the last sign of life. Heartbeats leave no record, so that sign may be much older
// than the last heartbeat. Where it is too old to tell, the kind is MemberLeft, and the summary names both.
func (s *settlement) judge(d *departure, t sessionTimeout) (Kind, string) {
	session, timeout := t.ms, t.String()
	silent := s.b.time - d.Alive
	stopped, _ := expired(s.b.time, d.Committed, session, d.RebalanceTimeout)
	switch {
	case len(s.b.Departures) > 1:
		return MemberLeft, fmt.Sprintf("; %d members were removed at once, as an administrator does", len(s.b.Departures))
	case d.Since > 0 && d.RebalanceTimeout > 0 && s.b.time-d.Since >= d.RebalanceTimeout:
		return MemberTimedOut, "; it had not given up its partitions for " + seconds(s.b.time-d.Since) +
			", and the rebalance timeout is " + seconds(d.RebalanceTimeout)
	case d.Epoch == staticAway:
		return MemberTimedOut, "; it had left for a while, and did not come back within the session timeout of " + timeout
	case d.Alive == 0:
		return MemberLeft, "; no record shows when it was last alive"
	case silent < session && stopped != PauseSilent: // a commit may follow the last heartbeat
		return MemberLeft, "; it was alive " + seconds(silent) + " before, and the session timeout is " + timeout
	case silent < session+slack(session):
		return MemberTimedOut, "; the last sign of it is " + seconds(silent) + " old, and the session timeout is " + timeout
	}
	for _, e := range s.e.past.Elections(s.b.id.Partition) {
		moved := e.Image.AppendTime
		if waited := s.b.time - moved; moved > d.Alive && moved <= s.counting() && waited >= session && waited < session+slack(session) {
			return MemberTimedOut, "; the coordinator moved " + seconds(waited) + " before, which starts the session timeout of " + timeout + " anew"
		}
	}
	return MemberLeft, "; the last sign of it is " + seconds(silent) + " old, so that the session timeout of " + timeout + " may have passed as well"
}

// sessionTimeout is that of a member, in milliseconds. If it is not known it is Kafka's default, and the
// broker's own file may have another.
type sessionTimeout struct {
	ms    int64
	known bool
}

func (t sessionTimeout) String() string {
	if t.known {
		return seconds(t.ms)
	}
	return seconds(t.ms) + " (Kafka's default, unless the broker's own file says otherwise)"
}

func (s *settlement) sessionTimeout(d *departure) sessionTimeout {
	if d.Session > 0 {
		return sessionTimeout{d.Session, true}
	}
	configs := brokerconfig.Configs{Log: s.e.past.AsOf(s.counting()).Configs(), Told: s.e.told}
	if ms, known := configs.Group(s.coordinator(), d.Group, d.Key); known {
		return sessionTimeout{ms, true}
	}
	return sessionTimeout{ms: brokerconfig.DefaultSessionTimeout}
}

// shortestSession is less than anybody sets, in milliseconds: clients send heartbeats seconds apart.
const shortestSession = 1000

// coordinator is who waited for the member, or kafka.NoNode if that is not known.
func (s *settlement) coordinator() kafka.NodeID {
	for _, e := range slices.Backward(s.e.past.Elections(s.b.id.Partition)) {
		if e.Image.AppendTime <= s.counting() {
			return e.Leader
		}
	}
	return groups.Coordinator(s.e.past.AsOf(s.counting()), s.b.id.Partition) // nobody was elected since
}

// staticAway is the epoch of a static member that left for a while
// (LEAVE_GROUP_STATIC_MEMBER_EPOCH).
const staticAway = -2

func seconds(ms int64) string { return strconv.FormatFloat(float64(ms)/1000, 'f', -1, 64) + " s" }
