package brokerlog

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// This file reads the messages that name a partition or a host instead of a group. Kafka writes that name before any text that a
// client chooses, so a framed entry cannot be attributed to another partition or host.

// These are the contexts of ReplicaManager and of SocketServer's Selector, and the starts of their messages of interest.
var (
	replicaManagerContext = []byte("[ReplicaManager ")
	socketServerContext   = []byte("[SocketServer ")

	fetchError             = []byte("] Error processing fetch with max size ")
	failedAuthentication   = []byte("] Failed authentication with ")
	failedReauthentication = []byte("] Failed re-authentication with ")
)

// maxContext limits the search for the end of a context, which keeps findMarker linear.
const maxContext = 80

func startsWith(b, context, message []byte) bool {
	if !bytes.HasPrefix(b, context) {
		return false
	}
	end := bytes.IndexByte(b[:min(len(b), maxContext)], ']')
	return end >= 0 && bytes.HasPrefix(b[end:], message)
}

func isFetchError(b []byte) bool { return startsWith(b, replicaManagerContext, fetchError) }

func isFailedAuthentication(b []byte) bool {
	return startsWith(b, socketServerContext, failedAuthentication) || startsWith(b, socketServerContext, failedReauthentication)
}

var (
	fetchErrorFormat = compile(FetchFailed, "Error processing fetch with max size {} from {request} on partition {partition}: {}")[0]

	authenticationFormats = compile(AuthenticationFailed,
		"Failed {}authentication with {host} (channelId={}) ({reason})",
		"Failed {}authentication with {host} ({reason})")

	// The partition of a timeout is in the context. A timer's write times out if the high watermark does not reach it.
	timeoutFormats = compile(WriteFailed,
		"The write event {} failed due to {} timed out after {}ms. Ignoring it",
		"The write event {} failed due to {} timed out after {}ms. Rescheduling it")

	appendFormats = compile(WriteFailed,
		"Writing records to {partition} failed due to: {reason}",
		"Failed to write records to {partition} due to an unexpected error: {reason}",
		"Failed to write the transaction marker to {partition} due to an unexpected error: {reason}",
		"Failed to flush the pending records to {partition}: {reason}")
)

// storageErrors lists the starts of the errors that mean that a partition cannot store or replicate a write. Other errors follow
// a leader change, or concern only one client, such as a fenced producer.
var storageErrors = []string{
	"Messages are rejected since there are fewer in-sync replicas", // NOT_ENOUGH_REPLICAS
	"Messages are written to the log, but to fewer in-sync replicas",
	"The size of the current ISR",
	"Disk error when trying to access log file", // KAFKA_STORAGE_ERROR
	"Error while appending records to",
	"The server experienced an unexpected error", // UNKNOWN_SERVER_ERROR
}

func matchAny(formats []*template, message []byte, c *captures) bool {
	return slices.ContainsFunc(formats, func(t *template) bool { return t.match(message, c) })
}

// interpretFetchError emits the event immediately if the entry is complete. Otherwise it waits for the next line, which has the exception.
func (p *Parser) interpretFetchError(e *entry, message []byte) {
	var c captures
	if !fetchErrorFormat.match(message, &c) {
		p.Unrecognized++
		return
	}
	if string(message[c[request].from:c[request].to]) != "consumer" {
		p.Ignored++
		return
	}
	event := p.begin(FetchFailed, e.timestamp, message)
	name := c.of(partition, event.Line)
	if event.Topic = name[strings.IndexByte(name, ':')+1:]; !isPartition(event.Topic) { // a topic ID may precede the name
		p.Unrecognized++
		return
	}
	p.Understood++
	if p.awaitsException = true; e.isComplete {
		p.finishFetchError(e.thrown)
	}
}

// finishFetchError emits the FetchFailed that waits for its exception, if there is one.
func (p *Parser) finishFetchError(thrown []byte) {
	if !p.awaitsException {
		return
	}
	p.awaitsException = false
	if line, _, _ := bytes.Cut(thrown, []byte("\n")); logentry.IsExceptionLine(line) {
		class := logentry.LeadingName(line)
		p.event.Reason = string(class[bytes.LastIndexAny(class, ".$")+1:])
	}
	p.Emit(&p.event)
}

func (p *Parser) interpretFailedAuthentication(at timestamp, context, message []byte) {
	if bytes.Contains(context, []byte("=CONTROLLER")) { // consumers do not connect to that listener
		p.Ignored++
		return
	}
	var c captures
	if !matchAny(authenticationFormats, message, &c) {
		p.Unrecognized++
		return
	}
	e := p.begin(AuthenticationFailed, at, message)
	// Java prints an address as NAME/ADDRESS, where the name is empty unless it has been resolved.
	address := c.of(host, e.Line)
	e.Host, e.Reason = address[strings.IndexByte(address, '/')+1:], c.of(reason, e.Line)
	if _, err := netip.ParseAddr(e.Host); err != nil {
		p.Rejected++
		return
	}
	p.Understood++
	p.Emit(e)
}

// interpretFailedWrite emits an event if a coordinator's message says that a partition failed a write, and reports whether it does.
func (p *Parser) interpretFailedWrite(at timestamp, context, message []byte) bool {
	var c captures
	var name, why string
	switch message = bytes.TrimRight(message, ". "); {
	case matchAny(timeoutFormats, message, &c):
		_, where, _ := bytes.Cut(context, []byte(" topic="))
		name = strings.Replace(string(where), " partition=", "-", 1)
		why = string(message[lastIndex(message, []byte("timed out after ")):bytes.LastIndexByte(message, '.')])
	case matchAny(appendFormats, message, &c) && isStorageError(message[c[reason].from:]):
		name, why = string(message[c[partition].from:c[partition].to]), string(message[c[reason].from:])
	}
	if !isPartition(name) {
		return false
	}
	e := p.begin(WriteFailed, at, message)
	e.Topic, e.Reason = name, why
	p.Understood++
	p.Emit(e)
	return true
}

func isStorageError(text []byte) bool {
	return slices.ContainsFunc(storageErrors, func(start string) bool { return bytes.HasPrefix(text, []byte(start)) })
}

// isPartition reports whether name has the form TOPIC-PARTITION.
func isPartition(name string) bool {
	withoutNumber := strings.TrimRight(name, "0123456789")
	isIllegal := func(r rune) bool {
		return r > unicode.MaxASCII || !logentry.IsAlphanumeric(byte(r)) && !strings.ContainsRune("._-", r)
	}
	return withoutNumber != name && strings.HasSuffix(withoutNumber, "-") && !strings.ContainsFunc(name, isIllegal)
}
