package rebalance

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/facts/departure"
	"github.com/kraftside/kraftside/internal/text/wording"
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
		x.b.Departures = append(x.b.Departures, x.departed(m, x.proofOf(kind, true, m.ID)))
	}
	for _, c := range x.diff.changed {
		was, is := c[0], c[1]
		if !slices.Equal(was.SubscribedTopics, is.SubscribedTopics) {
			if last := x.track.current(); last != nil && is.SubscribedRegex == "" {
				x.b.Subscribed = last.StartedAt
			}
			x.recorded(Cause{
				Kind: SubscriptionChanged, Member: is.ID, Before: was.SubscribedTopics, After: is.SubscribedTopics,
				Summary: wording.MemberResubscribed(memberName(is)),
			}, x.proofOf(kind, false, is.ID)...)
		}
		if was.SubscribedRegex != is.SubscribedRegex {
			x.recorded(Cause{
				Kind: RegexChanged, Member: is.ID, Before: nonEmpty(was.SubscribedRegex),
				After:   nonEmpty(is.SubscribedRegex),
				Summary: wording.MemberChangedRegex(memberName(is)),
			}, x.proofOf(kind, false, is.ID)...)
		}
	}
}

// joined returns the Cause for a joining member, noting whether the member was in the group before. A restarted client
// gets a new member ID, so a member that rejoins with its old ID must have kept running and been removed by the
// coordinator. A static member is recognized by its instance ID.
func (x *extractor) joined(m *groups.Member) Cause {
	c := Cause{Kind: MemberJoined, Member: m.ID, Summary: wording.MemberJoined(memberName(m))}
	was := x.removal(m)
	if was.At == 0 || was.At > x.op.timestamp {
		return c
	}
	away := x.op.timestamp - was.At
	libraries := x.op.after.Clients(m).Identify()
	if !x.polledTooLate(was.Member) { // a longer session timeout is no fix for that
		c.Advice, c.LongerTimeoutHelps = adviseReturn(x.op.after.Type, m, libraries, was, away)
	}
	c.Summary = wording.MemberRejoined(memberName(m), wording.Rejoin{
		AwayMs: away, Held: was.Held, SameID: m.InstanceID == "", Polled: was.Polled,
		Limit: libraries.PollLimit(m.RebalanceTimeoutMs),
	})
	return c
}

// polledTooLate reports whether a member of a classic group most likely dropped out because it exceeded its poll interval. For
// other groups, that conclusion waits for the metadata log, so it may not have been drawn yet.
func (x *extractor) polledTooLate(member string) bool {
	isSlow := func(p Pause) bool { return p.Member == member && p.Reason == PauseSlow }
	return slices.ContainsFunc(x.track.rebalances, func(r *Rebalance) bool {
		return r.Type == groups.Classic && slices.ContainsFunc(r.Pauses, isSlow)
	})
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
			Member: m.ID, Instance: m.InstanceID, At: x.op.timestamp, Unreleased: m.InstanceID != "" && m.Epoch != staticAway,
		}
		if i < len(x.b.Departures) {
			// The group's own session timeout is in the metadata log, which may not have been read this far.
			d := departure.Explain(x.b.evidence(&x.b.Departures[i]))
			g.Held = d.Likely.Has(departure.RevokeTimeout)
			g.Polled = d.Likely == departure.SessionTimeout && d.Commit > 0 // without a commit, it may never have polled
		}
		x.track.Gone = append(x.track.Gone, g)
	}
	if more := len(x.track.Gone) - maxGone; more > 0 {
		x.track.Gone = slices.Clone(x.track.Gone[more:])
	}
}

// removal returns the member's most recent departure, or the zero value if none is known.
func (x *extractor) removal(m *groups.Member) gone {
	for _, g := range slices.Backward(x.track.Gone) {
		if departure.Compare(wording.GroupMember{ID: g.Member, InstanceID: g.Instance}, identityOf(m)) >= departure.SameInstance {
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
func memberName(m *groups.Member) string { return wording.MemberInFull(identityOf(m)) }

func identityOf(m *groups.Member) wording.GroupMember {
	return wording.GroupMember{ID: m.ID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// briefName returns the short name of a removed member, with part of its ID if another member had the same name.
func (x *extractor) briefName(m *groups.Member) string {
	removed := identityOf(m)
	if x.op.before != nil {
		for _, other := range x.op.before.Members {
			if other.ID != m.ID && identityOf(other).Key() == removed.Key() {
				return wording.MembersInBrief(removed, identityOf(other))[0]
			}
		}
	}
	return wording.MemberInBrief(removed)
}
