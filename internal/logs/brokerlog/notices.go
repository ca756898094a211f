package brokerlog

import (
	"bytes"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file reads the messages about the broker itself. It knows the formats of Kafka 3.3 to 4.4.

// These are the kinds of notices. They are not events, and not API.
const (
	runStarted        Kind = "runStarted"
	runReady          Kind = "runReady"
	recoveryStarted   Kind = "recoveryStarted"
	logLoaded         Kind = "logLoaded"
	logsLoaded        Kind = "logsLoaded"
	directoryFailed   Kind = "directoryFailed"
	acceptFailed      Kind = "acceptFailed"
	outOfMemory       Kind = "outOfMemory"
	halted            Kind = "halted"
	startFailed       Kind = "startFailed"
	cleanerGaveUp     Kind = "cleanerGaveUp"
	connectionRefused Kind = "connectionRefused"
	writeDenied       Kind = "writeDenied"
	appendFailed      Kind = "appendFailed"
)

// Notice is what one entry says about the broker, for Status.Add.
type Notice struct {
	// At and IsLocal are as in Event.
	At      int64
	IsLocal bool

	kind Kind
	// name is a log directory, a partition, a topic or an address. done and total count a directory's logs, or total is a connection
	// limit.
	name, principal string
	done, total     int
	// exception is the first line of the stack trace, or of one of its causes. An entry yields another notice for each of those.
	exception string
}

// source holds the messages of a logger, which is identified by a part of its class name. Several classes have changed their package.
type source struct {
	logger  string
	formats []*template
}

const deniedProduce = " from host = {} on resource = Topic:LITERAL:{name} for request = Produce with resourceRefCount = {}"

var sources = []source{
	{"BrokerServer", slices.Concat(
		compile(runStarted, "Transition from SHUTDOWN to STARTING"),
		compile(runReady, "Transition from STARTING to STARTED"),
		compile(startFailed, "Fatal error during broker startup{}"))},
	{"LogManager", slices.Concat(
		compile(recoveryStarted,
			"Recovering {total} logs from {name} since no clean shutdown file was found",
			"Attempting recovery for all logs in {name} since no clean shutdown file was found"),
		compile(logLoaded,
			"Completed load of {}ms ({done}/{total} completed in {name})",
			"Completed load of {}ms ({done}/{total} loaded in {name})"),
		compile(logsLoaded, "Loaded {total} logs in {}"),
		compile(halted, "Shutdown broker because {}"))},
	{"LogDirFailureChannel", compile(directoryFailed, "Error while {}", "Exception while {}", "Disk error while {}", "Failed to {}")},
	{"ReplicaManager", slices.Concat(
		compile(halted, "Shutdown broker because {}"),
		compile(appendFailed, "Error processing append operation on partition {name}"))},
	{"logger", compile(writeDenied, // kafka.authorizer.logger
		"Principal = {principal} is Denied operation = WRITE"+deniedProduce,
		"Principal = {principal} is Denied Operation = Write"+deniedProduce)},
	{"Kafka$", compile(startFailed, "Exiting Kafka due to fatal exception{}")},
	{"TerminatingFaultHandler", compile(halted, "Encountered fatal fault: {}")},
	{"ExitingFaultHandler", compile(halted, "Encountered fatal fault: {}")},
	{"LogCleaner", compile(cleanerGaveUp, "Unexpected exception thrown when cleaning log {}. Marking its partition ({name}) as uncleanable")},
	{"Acceptor", slices.Concat(
		compile(connectionRefused, "Rejected connection from {name}, address already has the configured maximum of {total} connections."),
		compile(acceptFailed, "Error while accepting connection"))},
}

// maxException limits the text of an exception that is examined, in bytes.
const maxException = 2000

const outOfMemoryError = "java.lang.OutOfMemoryError"

// parseNotice reports whether an entry has a known message.
func (p *Parser) parseNotice(l *logline.Line) bool {
	for _, s := range sources {
		if !bytes.Contains(l.Body, []byte(s.logger)) {
			continue
		}
		for _, format := range s.formats {
			var c captures
			message, thrown, isFound := findMessage(l, s.logger, format.literals[0])
			if !isFound || !format.match(message, &c) {
				continue
			}
			if p.notice, p.isNoticed = newNotice(format.kind, l.When(), string(message), &c); p.isNoticed {
				p.notify(thrown)
			}
			return true
		}
	}
	return false
}

func (p *Parser) notify(exception []byte) {
	p.notice.exception = string(exception[:min(len(exception), maxException)])
	p.Notify(&p.notice)
}

// noticeException takes a line of the current entry's stack trace.
func (p *Parser) noticeException(text []byte) {
	if p.isNoticed && p.notice.hasTrace() {
		p.notify(text)
	} else if p.Notify != nil {
		p.noticeOutOfMemory(text)
	}
}

func (n *Notice) hasTrace() bool {
	return slices.Contains([]Kind{directoryFailed, acceptFailed, halted, startFailed, cleanerGaveUp, appendFailed}, n.kind)
}

// findMessage returns an entry's message if it is from a logger, and starts with some text after an optional context. thrown is the
// exception if the entry has it on the same line.
func findMessage(l *logline.Line, logger string, start []byte) (message, thrown []byte, isFound bool) {
	at := bytes.Index(l.Rest, start)
	if at < 0 {
		return nil, nil, false
	}
	fields := withoutContext(l.Rest[:at])
	if l.IsObject {
		return l.Rest[at:], l.Thrown, len(fields) == 0
	}
	isOwn := func(name []byte) bool {
		return bytes.Contains(name, []byte(logger)) && !bytes.Contains(name, []byte(" "))
	}
	hasLogger, isLayout := readFields(fields, isOwn)
	if l.Level == logline.NoLevel || !isLayout {
		return nil, nil, false
	}
	if hasLogger {
		return l.Rest[at:], nil, true
	}
	return cutSuffixes(l.Rest[at:], isOwn)
}

// contexts lists the starts of the prefixes that the sources put before their messages.
var contexts = []string{"[BrokerServer ", "[ReplicaManager ", "[SocketServer ", "[kafka-log-cleaner-thread-"}

func withoutContext(fields []byte) []byte {
	trimmed := bytes.TrimRight(fields, ": ")
	open := bytes.LastIndexByte(trimmed, '[')
	for _, context := range contexts {
		if open >= 0 && bytes.HasPrefix(trimmed[open:], []byte(context)) && bytes.HasSuffix(trimmed, []byte("]")) {
			return fields[:open]
		}
	}
	return fields
}

func newNotice(kind Kind, at logline.Time, message string, c *captures) (n Notice, isValid bool) {
	n = Notice{At: at.At, IsLocal: at.Form == logline.Local, kind: kind, name: c.of(name, message)}
	isValid = at.Form >= logline.Local && len(n.name) <= maxText
	number := func(f field) int {
		text := c.of(f, message)
		value, err := strconv.ParseUint(text, 10, 31)
		isValid = isValid && (text == "" || err == nil)
		return int(value)
	}
	n.done = number(done)
	n.total = number(total)
	switch kind {
	case connectionRefused: // Java prints an address as NAME/ADDRESS
		n.name = n.name[strings.IndexByte(n.name, '/')+1:]
		_, err := netip.ParseAddr(n.name)
		isValid = isValid && err == nil
	case cleanerGaveUp:
		isValid = isValid && isPartition(n.name)
	case appendFailed: // Kafka 4 puts the topic ID first
		n.name = n.name[strings.IndexByte(n.name, ':')+1:]
		isValid = isValid && isPartition(n.name)
		n.name = n.name[:max(0, strings.LastIndexByte(n.name, '-'))]
	case writeDenied:
		n.principal = strings.Clone(c.of(principal, message))
		isValid = isValid && n.principal != "" && len(n.principal) <= maxText
	}
	n.name = strings.Clone(n.name)
	return n, isValid
}

// noticeOutOfMemory reads the error from any logger, and from the JVM's own output, which has no timestamp.
func (p *Parser) noticeOutOfMemory(exception []byte) {
	if p.at.Form >= logline.Local && bytes.Contains(exception, []byte(outOfMemoryError)) && isOutOfMemory(string(exception)) {
		p.notice = Notice{At: p.at.At, IsLocal: p.at.Form == logline.Local, kind: outOfMemory}
		p.notify(exception)
	}
}

// isOutOfMemory reports whether an exception is an OutOfMemoryError, or only wraps one.
func isOutOfMemory(exception string) bool {
	for part := range strings.SplitSeq(exception, ": ") {
		if strings.HasPrefix(part, outOfMemoryError) {
			return true
		}
		if !logentry.IsExceptionLine([]byte(part)) {
			break
		}
	}
	return false
}
