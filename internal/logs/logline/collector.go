package logline

import "bytes"

// CutCollector splits a line without colors into the prefixes that Parse knows, and the rest.
func CutCollector(b []byte) (source []byte, collected Time, rest []byte) {
	var l Line
	rest = l.cutCollector(b)
	return l.Source, l.Collected, rest
}

// cutCollector removes the prefixes of kubectl, stern, Compose, container runtimes and journald.
func (l *Line) cutCollector(b []byte) []byte {
	b = l.cutSource(b)
	if len(b) <= len("2006-01-02") || b[len("2006-01-02")] != 'T' && b[len("Jan")] != ' ' {
		return b
	}
	t, n := ParseTime(b)
	if n == 0 || n < len(b) && b[n] != ' ' {
		return b
	}
	rest := b[min(n+1, len(b)):]
	unit, afterUnit, isJournal := cutUnit(rest)
	switch {
	case isJournal && (t.Form == Zoned || t.Form == NoYear):
		l.Source, rest = unit, afterUnit
	case t.Form != Zoned:
		return b
	case hasShape(rest, "stdout F") || hasShape(rest, "stderr F") || hasShape(rest, "stdout P") || hasShape(rest, "stderr P"):
		rest = rest[min(len("stdout F "), len(rest)):]
	}
	l.Collected = t
	return rest
}

// cutSource removes "[pod/NAME/CONTAINER] ", "SERVICE | " or "POD CONTAINER ".
func (l *Line) cutSource(b []byte) []byte {
	if rest, found := bytes.CutPrefix(b, []byte("[pod/")); found {
		if end := bytes.IndexByte(rest, ']'); end > 0 {
			l.Source = rest[:end]
			return cutSpace(rest[end+1:])
		}
	}
	n := nameLength(b)
	if n == 0 || isDigit(b[0]) || !hasShape(b[n:], " ") {
		return b
	}
	name, rest := b[:n], bytes.TrimLeft(b[n:], " ")
	if hasShape(rest, "|") && levelNamed(name) == NoLevel {
		l.Source = name
		return cutSpace(rest[1:])
	}
	// The name of a deployment's pod ends with a hash and five random characters.
	isPod := n > len("-12345") && name[n-len("-12345")] == '-' && bytes.Count(name, []byte("-")) >= 2
	if container := nameLength(rest); isPod && container > 0 && !isDigit(rest[0]) && (container == len(rest) || rest[container] == ' ') {
		l.Source = b[:len(b)-len(rest)+container]
		return cutSpace(rest[container:])
	}
	return b
}

func cutSpace(b []byte) []byte { return bytes.TrimPrefix(b, []byte(" ")) }

// nameLength returns the length of the prefix of b that can be the name of a pod, a container or a service.
func nameLength(b []byte) (n int) {
	for n < len(b) && ('a' <= b[n] && b[n] <= 'z' || isDigit(b[n]) || b[n] == '-' || b[n] == '_' || b[n] == '.') {
		n++
	}
	return n
}

// cutUnit removes "HOST UNIT[PID]: ", and returns it without the process ID.
func cutUnit(b []byte) (unit, rest []byte, ok bool) {
	host := nameLength(b)
	if host == 0 || !hasShape(b[host:], " ") {
		return nil, b, false
	}
	end := host + 1 + nameLength(b[host+1:])
	n := end + 1
	for n < len(b) && isDigit(b[n]) {
		n++
	}
	if !hasShape(b[end:], "[0") || !hasShape(b[n:], "]:") {
		return nil, b, false
	}
	return b[:end], cutSpace(b[n+2:]), true
}
