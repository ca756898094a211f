package api

// BrokerLog holds what the brokers' application logs say about a group. Clients choose parts of these lines, and can forge
// whole lines in a plain text file.
type BrokerLog struct {
	// Events lists the events, newest first. A response about a group has at most 50.
	Events []LogEvent `json:"events"`
}

// LogEvent is what one line of a broker's application log says. Fields that the line lacks are absent.
type LogEvent struct {
	// Kind is rebalanceStarted, memberLeft, sessionExpired, joinTimedOut, syncTimedOut, revokeTimedOut, memberFenced,
	// joinRefused, writeFailed, recordTooLarge, loadFailed, fetchFailed, authenticationFailed or denied.
	Kind string `json:"kind"`
	// At is the time of the line, or of its last repetition.
	At Time `json:"at"`
	// Since is the time of the first occurrence of a refusal, a denial or a failure.
	Since *Time `json:"since,omitempty"`
	// Topic is set if a denial concerns a topic rather than the group. It is TOPIC-PARTITION for loadFailed,
	// fetchFailed, and a writeFailed that concerns a whole partition of __consumer_offsets.
	Topic string `json:"topic,omitempty"`
	// MemberID is the member ID.
	MemberID string `json:"memberId,omitempty"`
	// InstanceID is the group.instance.id of a static member.
	InstanceID string `json:"instanceId,omitempty"`
	// Generation is the generation that a rebalance replaces.
	Generation int32 `json:"generation,omitempty"`
	// Trigger is what started a rebalance: memberJoined, memberRejoined, memberLeft, sessionExpired, syncTimedOut or writeFailed.
	Trigger string `json:"trigger,omitempty"`
	// Reason is the client's reason for joining or leaving (KIP-800), or the coordinator's for a refusal or a failed write.
	// For fetchFailed it is the exception's class name, and for authenticationFailed the broker's error message.
	Reason string `json:"reason,omitempty"`
	// Principal is the principal whose request was denied.
	Principal string `json:"principal,omitempty"`
	// Host is the address from which a denied request or a failed authentication came.
	Host string `json:"host,omitempty"`
	// Operation is the ACL operation that was denied.
	Operation string `json:"operation,omitempty"`
	// Line quotes the message, up to 600 bytes.
	Line string `json:"line"`
}

// IsRefusal reports whether the event is about something that Kafka refused, which therefore has no record.
func (e *LogEvent) IsRefusal() bool { return e.Since != nil }
