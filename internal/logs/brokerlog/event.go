// Package brokerlog turns the lines about consumers in a broker's application log into typed events, and retains them within a
// memory limit. They come from the group coordinator, the authorizer, the replica manager and the network layer. A Status
// follows what the log says about the broker itself, and Templates counts every entry, known or not.
//
// Clients choose parts of these lines, so an event is only a claim. The packages that use one check it against the records.
// Times are Unix milliseconds.
//
// Events are never stored. rebalance.WithLog applies them to copies of a group's rebalances when a query reads them, so backfill
// and rebalance traces never see them (invariant 9). Causes and informational findings may use them, but no severity depends on
// them, so a forged line cannot page. The events that explain --broker-log posts join only that request's view. So do the peers'
// events, which the owner fetches when a queried group has a problem. Incidents and alerts see only the local broker's events. A
// Status can support a cause of the broker's outage, but only if the same broker process wrote the lines.
package brokerlog

import "strings"

// Kind is the type of an event. The values are API.
type Kind string

// These are the kinds of events.
const (
	// RebalanceStarted is the start of a classic rebalance. Event.Trigger says what started it.
	RebalanceStarted Kind = "rebalanceStarted"
	// EpochReached is a new generation or group epoch. It only relates the log to the records, and is not retained.
	EpochReached Kind = "epochReached"

	MemberJoined   Kind = "memberJoined"   // only as a trigger
	MemberRejoined Kind = "memberRejoined" // only as a trigger
	MemberLeft     Kind = "memberLeft"     // the coordinator received a request to remove the member
	SessionExpired Kind = "sessionExpired"
	JoinTimedOut   Kind = "joinTimedOut"   // the member did not rejoin within the rebalance timeout
	SyncTimedOut   Kind = "syncTimedOut"   // the member did not request its assignment within the rebalance timeout
	RevokeTimedOut Kind = "revokeTimedOut" // the member did not revoke partitions within the rebalance timeout (KIP-848)

	MemberFenced   Kind = "memberFenced" // another member has taken over the member's instance ID
	JoinRefused    Kind = "joinRefused"
	WriteFailed    Kind = "writeFailed"    // the coordinator could not store a generation, or replicate a partition's writes
	RecordTooLarge Kind = "recordTooLarge" // like WriteFailed, because of max.message.bytes
	LoadFailed     Kind = "loadFailed"     // the coordinator could not load a __consumer_offsets partition
	Denied         Kind = "denied"         // the authorizer denied a request that a consumer sends

	FetchFailed          Kind = "fetchFailed"          // a broker could not read a partition for a consumer
	AuthenticationFailed Kind = "authenticationFailed" // a connection from Event.Host failed its TLS or SASL handshake
)

// repeats reports whether clients retry what the event describes, so that only its first and last occurrence matter.
func (k Kind) repeats() bool {
	switch k {
	case Denied, JoinRefused, MemberFenced, WriteFailed, RecordTooLarge, LoadFailed, FetchFailed, AuthenticationFailed:
		return true
	}
	return false
}

// IsFromCoordinator reports whether the group coordinator logs events of this kind.
func (k Kind) IsFromCoordinator() bool {
	return k != Denied && k != FetchFailed && k != AuthenticationFailed
}

// Event is what one line says. Fields that the line lacks are empty.
type Event struct {
	Kind Kind
	At   int64
	// IsLocal is set if the line has no time zone. At is then its wall clock time, read as UTC: see logline.Offset.
	IsLocal bool
	// Since is the time of the first occurrence of an event that repeats. Log sets it.
	Since int64

	// Group is the group ID. It is empty if Topic is set: to the topic of a denial, or to TOPIC-PARTITION for LoadFailed,
	// FetchFailed and a WriteFailed that names no group. Both are empty for AuthenticationFailed.
	Group, Topic     string
	Member, Instance string
	// Epoch is the generation that a rebalance replaces, or the epoch of an EpochReached.
	Epoch int32
	// Trigger is the kind of event that started a rebalance, or "" if it is another one.
	Trigger Kind
	// Reason is the client's own reason for joining or leaving (KIP-800), or the coordinator's for a refusal or a failed write.
	// For FetchFailed it is the exception's simple class name, and for AuthenticationFailed the broker's error message.
	Reason string
	// Host is a client's IP address, without the leading slash that a member's host has.
	Principal, Host, Operation string

	// Line is the message, without the layout's prefix and suffix. It may be shortened.
	Line string
}

// maxText is the length in bytes at which Line and all fields but Group are cut.
const maxText = 600

// bounded returns the event with all texts within maxText. The fields of a short line remain substrings of it.
func (e Event) bounded() Event {
	if e.size() <= overhead+2*maxText && len(e.Line) <= maxText {
		return e
	}
	for _, text := range []*string{&e.Line, &e.Topic, &e.Member, &e.Instance, &e.Reason, &e.Principal, &e.Host, &e.Operation} {
		if len(*text) > maxText {
			*text = strings.ToValidUTF8((*text)[:maxText], "") + "…"
		} else {
			*text = strings.Clone(*text)
		}
	}
	e.Group = strings.Clone(e.Group)
	return e
}

// overhead is the size of an Event in bytes, with its share of the structures that hold it.
const overhead = 400

// size returns an upper bound on the memory that the event occupies, in bytes.
func (e *Event) size() int {
	return overhead + len(e.Line) + len(e.Group) + len(e.Topic) + len(e.Member) + len(e.Instance) + len(e.Reason) +
		len(e.Principal) + len(e.Host) + len(e.Operation) + len(e.Kind) + len(e.Trigger)
}
