package group

import (
	"cmp"
	"fmt"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/twmb/franz-go/pkg/kerr"
)

// This file holds the remedies that follow from an application's log alone, whatever the brokers show.

const (
	fixOrRollBack = "Fix that error, or roll back the deployment that introduced it."
	// A broker closes the connection after a request of a version that KIP-896 has removed, and the client logs no more than that.
	checkClientVersion = "If the broker disconnects each fetch, check for a client or a pinned version before 2.1, which Kafka 4.0 rejects."
	fixRetriedError    = "Fix the error that it retries. If none is logged, the error handler may log it only at DEBUG."
	restartConsumer    = "Fix that error, and then restart the consumer. Its process may still be running."
	findConsumersEnd   = "Fix the error that ended the consumer, which the application should have logged, and then restart it."
	takeAnotherDump    = "Take another thread dump. If the thread is in the same call, find out what it waits for."
	limitBlockedCall   = "Find out what that call waits for, and give it a timeout."
	resolveDeadlock    = "Keep the dump, and restart the process, because a deadlock does not end by itself. Then make those threads " +
		"take their locks in the same order."
	checkNextMessages = "Before you skip a message, check that the next ones can be decoded. If not, check the latest consumer and " +
		"producer releases, and the systems that the consumer calls."
)

// checkApplicationChanges is the step that remains after a log has been searched.
const checkApplicationChanges = "Check what changed in the application, or in a system that it calls, when the problem began."

// unlessLogIsSupplied returns a step that searches the application's log, or another if kraftside has searched it.
func (d *diagnosis) unlessLogIsSupplied(search string) string {
	if supplied := d.clientFacts(); supplied != nil && supplied.HasLog {
		return checkApplicationChanges
	}
	return search
}

// adviseOnClientError returns "" if the remedy depends on more than the event. library may be 0.
func adviseOnClientError(e *clientfacts.Event, library clients.Set) string {
	switch e.Kind {
	case clientfacts.TLSRequired:
		return "Enable TLS in the client, or correct the port in its bootstrap servers or in advertised.listeners."
	case clientfacts.TLSFailed:
		return "Check that the client's security protocol matches the listener, and that the listener's certificate is valid and trusted."
	case clientfacts.AuthenticationFailed:
		return "Check the client's credentials and its SASL mechanism."
	case clientfacts.NotKafka:
		return "Check the client's bootstrap servers, advertised.listeners, and any proxy in between."
	case clientfacts.Unreachable:
		return "Test the connection from the application's host. Check DNS, firewalls, advertised.listeners and the security protocol."
	case clientfacts.Denied:
		return adviseOnDenial(deniedResource(e))
	case clientfacts.JoinRefused:
		return adviseOnRefusal(e.Code, library)
	case clientfacts.UnsupportedProtocol: // KIP-848, KIP-932 and KIP-1071
		return "Set group.protocol=classic in the client, or enable its protocol in the cluster. The consumer protocol needs Kafka 4.0, " +
			"and share and streams groups need 4.2."
	case clientfacts.UnsupportedVersion: // KIP-896
		return "Upgrade the older side, or remove a protocol version that the client's settings pin. Since Kafka 4.0, brokers and the " +
			"Java client need the other side to be 2.1 or later."
	case clientfacts.TooLarge:
		return "Raise the client's limit for that size, and check that it has enough memory."
	case clientfacts.ReceiveOutOfMemory: // the start of a TLS alert reads as a size of 336 MiB
		return "Check security.protocol and the port first, because a plaintext client on a TLS or HTTP port fails like this. " +
			"If both are correct, fetch less at a time."
	case clientfacts.CommitRejected:
		return "Commit less metadata with each offset, or raise offset.metadata.max.bytes on the brokers. A restart repeats the messages " +
			"since the last commit."
	case clientfacts.Paused:
		return "Find out what the application waits for before it resumes, such as a full queue or an open circuit breaker."
	}
	return ""
}

func deniedResource(e *clientfacts.Event) string {
	if e.Code == kerr.GroupAuthorizationFailed.Code {
		return "the group"
	}
	return "a topic"
}

func adviseOnDenial(resource string) string {
	return "Allow the application's principal to read " + resource + ". Then restart the members that have stopped."
}

func adviseOnRefusal(code int16, library clients.Set) string {
	fix := "Compare the client's group.protocol and assignor with the members' settings, and with the assignors that the brokers offer."
	switch code {
	case kerr.InvalidSessionTimeout.Code:
		setting := "the client's session timeout"
		if library.Name() != "" {
			setting = library.Describe(clients.SessionTimeout)
		}
		fix = "Set " + setting + " between the brokers' group.min.session.timeout.ms and group.max.session.timeout.ms."
	case kerr.GroupMaxSizeReached.Code:
		fix = "Run fewer members, or raise the brokers' limit for the size of a group."
	case kerr.FencedInstanceID.Code, kerr.UnreleasedInstanceID.Code:
		fix = "Check whether two consumers have the same group.instance.id. A dead member holds its ID until its session expires."
	case kerr.InvalidRegularExpression.Code, kerr.InvalidGroupID.Code:
		fix = "Correct the application's topic pattern or its group ID."
	}
	return fix
}

// adviseOnPollSettings names the settings in the client's own terms, with the values that it has logged.
func adviseOnPollSettings(logged *clientfacts.Facts, library clients.Set) string {
	names := library.PollSettings()
	lower, raise := "process fewer messages between two polls", "raise "+cmp.Or(names.Interval, "the poll interval")
	switch {
	case logged.PollRecords == 1:
		lower = "speed up the handler"
	case logged.PollRecords > 1 && names.Records != "":
		lower = fmt.Sprintf("lower %s from %d", names.Records, logged.PollRecords)
	case names.Records != "" && names.RecordsLibrary == "":
		lower = "lower " + names.Records
	}
	if logged.PollIntervalMs > 0 {
		raise += fmt.Sprint(" from ", logged.PollIntervalMs)
	}
	return "If processing is only slow, " + lower + ", or " + raise + "."
}
