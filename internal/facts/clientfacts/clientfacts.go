// Package clientfacts defines what a consumer application's log and thread dump say, without any of their text. The command line
// extracts these facts on the user's machine, and a sidecar uses them for one request. Times are Unix milliseconds.
package clientfacts

import "github.com/kraftside/kraftside/internal/protocol/clients"

// Kind says what an event is about. The values are API.
type Kind string

// These kinds are errors of the application itself.
const (
	Failed           Kind = "failed"
	Undecodable      Kind = "undecodable"      // something cannot be parsed or deserialized
	DependencyFailed Kind = "dependencyFailed" // a call to another system fails
)

// These kinds are what the Kafka client reports.
const (
	ClientError            Kind = "clientError" // none of the other kinds
	DeserializerFailed     Kind = "deserializerFailed"
	PollTimeout            Kind = "pollTimeout"
	Evicted                Kind = "evicted" // the member learns that it is no longer in the group
	CommitRejected         Kind = "commitRejected"
	JoinRefused            Kind = "joinRefused"
	Denied                 Kind = "denied"
	AuthenticationFailed   Kind = "authenticationFailed"
	TLSFailed              Kind = "tlsFailed"
	TLSRequired            Kind = "tlsRequired" // a plaintext connection has received a TLS alert
	NotKafka               Kind = "notKafka"    // a connection has received another protocol, such as HTTP
	Unreachable            Kind = "unreachable"
	CoordinatorUnavailable Kind = "coordinatorUnavailable"
	Throttled              Kind = "throttled"
	Seek                   Kind = "seek"
	OffsetReset            Kind = "offsetReset"
	OutOfRange             Kind = "outOfRange"
	Corrupt                Kind = "corrupt"
	MissingCodec           Kind = "missingCodec"
	TooLarge               Kind = "tooLarge"
	ReceiveOutOfMemory     Kind = "receiveOutOfMemory" // the Java client cannot allocate the size with which a response begins
	UnknownTopic           Kind = "unknownTopic"
	UnsupportedVersion     Kind = "unsupportedVersion"  // the client and a broker have no version of a request in common
	UnsupportedProtocol    Kind = "unsupportedProtocol" // the cluster does not offer the client's group protocol
	Paused                 Kind = "paused"
	Restoring              Kind = "restoring"
	// OtherGroup is the start of a consumer of another group, after the last line about this group.
	OtherGroup Kind = "otherGroup"
)

// These kinds are the states of a consumer's thread in a dump.
const (
	Polling Kind = "polling"
	// Blocked is a thread that waits in a call of the application.
	Blocked Kind = "blocked"
	// Busy is a thread that is not polling, or not visibly so, but for which waiting may be normal.
	Busy Kind = "busy"
	Gone Kind = "gone"
)

// IsFromApplication reports whether k is an error of the application itself.
func (k Kind) IsFromApplication() bool {
	return k == Failed || k == Undecodable || k == DependencyFailed
}

// IsThreadState reports whether k comes from a thread dump.
func (k Kind) IsThreadState() bool { return k == Polling || k == Blocked || k == Busy || k == Gone }

// IsRoutine reports whether a healthy consumer logs events of this kind too.
func (k Kind) IsRoutine() bool {
	return k == Seek || k == OffsetReset || k == Restoring || k == OtherGroup || k == Paused
}

// Dependency is a kind of system that an application calls. The values are API.
type Dependency string

// These are the dependencies that an error can identify.
const (
	SchemaRegistry Dependency = "schemaRegistry"
	HTTPService    Dependency = "httpService"
)

// Event stands for similar entries of one process's log, or for one thread.
type Event struct {
	Kind Kind
	// Code is the Kafka error code that the entries name, or 0.
	Code int16
	// Dependency is the system whose call has failed. It is empty unless Kind is DependencyFailed and the entries identify the system.
	Dependency Dependency
	// Count is the number of entries in the latest run, which began at Since and ended at Last. For entries without a timestamp, Since
	// is 0, and Last is a lower bound, or 0. For a thread, Last is the time of the dump.
	Count       int64
	Since, Last int64
	// Repeats is set if the entries were still recurring at the end of the log. For a thread, it is set if the thread has provably
	// been in its call for a while.
	Repeats bool
	// IsFinal is set if nothing shows that the consumer has joined its group or resumed since the last entry. For a thread, it is set
	// if the dump leaves no doubt about its state.
	IsFinal bool
	// IsCrash is set if the error ended the process or the consumer's thread. SparesProcess is set if it ended only the thread, although
	// the application may then exit by itself.
	IsCrash, SparesProcess bool
	// IsDeadlocked is set if the JVM reports a deadlock that holds up the thread. Kind is Busy if it may not be the consumer's thread.
	IsDeadlocked bool
	// IsAnonymous is set if nothing in the log or the dump identifies the group.
	IsAnonymous bool
	// Topic is set if the entries name one of the group's partitions. Offset is -1 if they name no offset that is waiting there.
	Topic     string
	Partition int32
	Offset    int64
	// Members holds the IDs of the current members that the process may be. It is empty if that is not known.
	Members []string
}

// MaxEvents limits Facts.Events.
const MaxEvents = 200

// Facts holds the events about one group, the most telling first.
type Facts struct {
	Group  string
	Events []Event
	// HasLog is set if the facts come from a log that may belong to an affected member.
	HasLog bool
	// Library is the library that wrote the log, or 0.
	Library clients.Set
	// PollRecords and PollIntervalMs are the settings that the client logged when it last started, or 0.
	PollRecords, PollIntervalMs int64
}
