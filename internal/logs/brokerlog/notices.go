package brokerlog

import (
	"bytes"
	"net/netip"
	"slices"
	"strconv"
	"strings"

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

// noticeParser extracts the notices from one stream of log entries.
type noticeParser struct {
	layout logline.Parser
	// last is the latest notice. traceLines is how many more lines may belong to its stack trace.
	last       Notice
	traceLines int
	// previous holds the start of the line before the current one.
	previous []byte
}

const (
	// maxTraceLines covers a stack trace with several causes.
	maxTraceLines = 300
	// maxPrevious covers a collector's prefix and a timestamp.
	maxPrevious = 200
	// maxException limits the text of an exception that is examined, in bytes.
	maxException = 2000
)

const outOfMemoryError = "java.lang.OutOfMemoryError"

func (p *noticeParser) parse(line []byte, emit func(*Notice)) {
	if len(line) > MaxLine {
		line = line[:MaxLine]
	}
	if !p.continueTrace(line, emit) && !p.parseEntry(line, emit) && bytes.Contains(line, []byte(outOfMemoryError)) {
		p.parseOutOfMemory(line, emit)
	}
	p.previous = append(p.previous[:0], line[:min(len(line), maxPrevious)]...)
}

func (p *noticeParser) split(line []byte) *logline.Line {
	p.layout.MaxPrefix = maxPrefix
	return p.layout.Parse(line)
}

// continueTrace reports whether a line belongs to the stack trace of the last notice.
func (p *noticeParser) continueTrace(line []byte, emit func(*Notice)) bool {
	if p.traceLines == 0 {
		return false
	}
	l := p.split(line)
	text := bytes.TrimPrefix(withoutTime(l), []byte("Caused by: "))
	switch isEntry := l.Level != logline.NoLevel && l.When().Form >= logline.Local; {
	case startsWithException(text):
		p.last.exception = string(text[:min(len(text), maxException)])
		emit(&p.last)
	case isEntry:
		p.traceLines = 0
		return false
	}
	p.traceLines--
	return true
}

// withoutTime returns a line that is no entry, without the timestamp that a collector may have put before it.
func withoutTime(l *logline.Line) []byte {
	_, n := logline.ParseTime(l.Body)
	return bytes.TrimPrefix(l.Body[n:], []byte(" "))
}

// parseEntry reports whether a line is an entry with a known message.
func (p *noticeParser) parseEntry(line []byte, emit func(*Notice)) bool {
	var l *logline.Line
	for _, s := range sources {
		if !bytes.Contains(line, []byte(s.logger)) {
			continue
		}
		if l == nil {
			l = p.split(line)
		}
		for _, format := range s.formats {
			var c captures
			message, thrown, isFound := findMessage(l, s.logger, format.literals[0])
			if !isFound || !format.match(message, &c) {
				continue
			}
			n, isValid := newNotice(format.kind, l.When(), string(message), &c)
			if !isValid {
				return true
			}
			n.exception = string(thrown[:min(len(thrown), maxException)])
			p.last = n
			if n.hasTrace() && !l.IsObject {
				p.traceLines = maxTraceLines
			}
			emit(&p.last)
			return true
		}
	}
	return false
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

// parseOutOfMemory reads the error from any logger, and from the JVM's own output, which has no timestamp. It must not be a part of a
// message, where a client may have put it.
func (p *noticeParser) parseOutOfMemory(line []byte, emit func(*Notice)) {
	l := p.split(line)
	at, text := l.When(), withoutTime(l)
	for _, prefix := range []string{"Caused by: ", "Terminating due to ", "Exception: "} {
		text = bytes.TrimPrefix(text, []byte(prefix))
	}
	if rest, isUncaught := bytes.CutPrefix(text, []byte(`Exception in thread "`)); isUncaught {
		_, text, _ = bytes.Cut(rest, []byte(`" `))
	}
	switch {
	case l.IsObject && l.Level != logline.NoLevel:
		text = l.Thrown
	case !startsWithException(text) && l.Level >= logline.Warn && !bytes.Contains(l.Rest, []byte(" - ")): // a dash follows a leading logger
		_, text, _ = cutSuffixes(l.Rest, func(name []byte) bool { return bytes.Contains(name, []byte("kafka.")) })
	}
	if !startsWithException(text) || !bytes.Contains(text[:min(len(text), maxException)], []byte(outOfMemoryError)) {
		return
	}
	n := Notice{kind: outOfMemory, exception: string(text[:min(len(text), maxException)])}
	if at.Form < logline.Local {
		at = p.split(p.previous).When()
	}
	if at.Form >= logline.Local && isOutOfMemory(n.exception) {
		n.At = at.At
		n.IsLocal = at.Form == logline.Local
		emit(&n)
	}
}

// isOutOfMemory reports whether an exception is an OutOfMemoryError, or only wraps one.
func isOutOfMemory(exception string) bool {
	for part := range strings.SplitSeq(exception, ": ") {
		if strings.HasPrefix(part, outOfMemoryError) {
			return true
		}
		if !startsWithException([]byte(part)) {
			break
		}
	}
	return false
}
