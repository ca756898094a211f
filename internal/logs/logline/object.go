package logline

import (
	"bytes"
	"cmp"

	"github.com/buger/jsonparser"
)

// parseObject handles a line that is a JSON object. It knows the fields of Log4j's layouts, Logstash, ECS, zap, slog, pino, Serilog
// and the Python formatters. An object that is cut off after its level still counts.
func (p *Parser) parseObject(b []byte) bool {
	if !hasShape(b, `{"`) && !hasShape(b, `{ "`) {
		return false
	}
	l := &p.line
	before := *l
	l.Rest, p.thrown, p.fields = nil, p.thrown[:0], p.fields[:0]
	if err := jsonparser.ObjectEach(b, p.takeField); err != nil && l.Level == NoLevel {
		*l = before
		return false
	}
	l.Body, l.IsObject, l.Thrown, l.Fields = b, true, p.thrown, p.fields
	return true
}

func (p *Parser) takeField(key, value []byte, kind jsonparser.ValueType, _ int) error {
	var lower [len("__realtime_timestamp")]byte
	n := copy(lower[:], key)
	for i, c := range lower[:n] {
		if 'A' <= c && c <= 'Z' {
			lower[i] |= 0x20
		}
	}
	switch l := &p.line; string(lower[:n]) {
	case "@timestamp", "timestamp", "timemillis", "instant", "time", "ts", "@t", "asctime", "__realtime_timestamp":
		if t := parseJSONTime(value, kind); t.Form > l.Time.Form {
			l.Time = t
		}
	case "level", "log.level", "severity", "levelname", "level_name", "loglevel", "lvl", "@l", "severitytext", "severity_text":
		l.Level = cmp.Or(parseJSONLevel(value), l.Level)
	case "status": // Datadog's level, or an HTTP status
		l.Level = cmp.Or(l.Level, levelNamed(value))
		if levelNamed(value) == NoLevel {
			p.addField(key, value, kind)
		}
	case "message", "msg", "log", "@m", "@mt", "event", "formattedmessage", "body", "fields":
		if kind == jsonparser.Object { // ECS nests the level, and Rust's tracing the message
			l.Level, value = cmp.Or(l.Level, levelNamed(firstString(value, "level"))), firstString(value, "message")
		}
		// A request's body may precede the message.
		if isMessage := l.Rest == nil || lower[0] == 'm'; isMessage && (kind == jsonparser.String || kind == jsonparser.Object && value != nil) {
			p.message = appendUnescaped(p.message[:0], value)
			l.Rest = bytes.TrimRight(p.message, "\r\n")
		}
	case "error", "err", "exception", "thrown", "error.type", "error.message", "error.stack_trace", "stack_trace", "stack", "exc_info", "@x":
		p.addThrown(value, kind)
	case "logger", "logger_name", "loggername", "log.logger", "name", "caller", "thread", "thread_name", "pid", "hostname", "v", "@version",
		"level_value": // these describe the writer
	default:
		p.addField(key, value, kind)
	}
	return nil
}

// addField omits a long value instead of cutting it, because the rest of a credential may be what identifies it.
func (p *Parser) addField(key, value []byte, kind jsonparser.ValueType) {
	const maxField, maxFields = 200, 1 << 10
	if !p.KeepsFields || len(key)+len(value) > maxField || len(p.fields) > maxFields {
		return
	}
	p.fields = append(append(append(p.fields, ' '), key...), '=')
	// Some exports turn numbers into strings.
	if isNumber := len(value) > 0 && len(bytes.TrimLeft(value, "0123456789")) == 0; kind == jsonparser.String && !isNumber {
		p.fields = append(append(append(p.fields, '"'), value...), '"')
	} else {
		p.fields = append(p.fields, value...)
	}
}

// addThrown adds a field's text to p.thrown, as a line. An object yields "CLASS: MESSAGE", and the same for its causes.
func (p *Parser) addThrown(value []byte, kind jsonparser.ValueType) {
	const maxCauses = 8
	if kind == jsonparser.String {
		p.thrown = append(appendUnescaped(p.thrown, value), '\n')
	}
	for depth := 0; kind == jsonparser.Object && depth < maxCauses; depth++ {
		if depth > 0 {
			p.thrown = append(p.thrown, "Caused by: "...)
		}
		if class := firstString(value, "name", "exception_class", "type"); class != nil {
			p.thrown = append(appendUnescaped(p.thrown, class), ": "...)
		}
		p.thrown = append(appendUnescaped(p.thrown, firstString(value, "message", "exception_message")), '\n')
		value, kind, _, _ = jsonparser.Get(value, "cause")
	}
}

func firstString(object []byte, keys ...string) []byte {
	for _, key := range keys {
		if value, kind, _, _ := jsonparser.Get(object, key); kind == jsonparser.String {
			return value
		}
	}
	return nil
}

// appendUnescaped appends the content of a JSON string. It keeps the escapes if one is invalid.
func appendUnescaped(dst, value []byte) []byte {
	from := len(dst)
	dst = append(dst, value...)
	if unescaped, err := jsonparser.Unescape(value, dst[from:]); err == nil {
		return append(dst[:from], unescaped...)
	}
	return append(dst[:from], value...)
}

func parseJSONTime(value []byte, kind jsonparser.ValueType) Time {
	if kind != jsonparser.Object {
		t, _ := parseFieldTime(value, true)
		return t
	}
	seconds, _, _, _ := jsonparser.Get(value, "epochSecond")
	t, _ := parseEpoch(seconds)
	if nanos, err := jsonparser.GetInt(value, "nanoOfSecond"); err == nil && t.Form != Absent {
		t.At += nanos % 1e9 / 1e6
	}
	return t
}

func parseJSONLevel(value []byte) Level {
	if len(value) == 2 && hasShape(value, "00") { // pino and Bunyan count from 10 for TRACE to 60 for FATAL
		return min(max(Level(number(value)/10), 2)-1, Fatal)
	}
	return levelNamed(value)
}

// AppendShortFields appends the top-level fields of an object as KEY=VALUE, with spaces in between. It cuts long values.
func AppendShortFields(dst, object []byte) []byte {
	const maxValue = 300
	_ = jsonparser.ObjectEach(object, func(key, value []byte, _ jsonparser.ValueType, _ int) error { // it may be cut off
		dst = append(append(append(append(dst, key...), '='), value[:min(len(value), maxValue)]...), ' ')
		return nil
	})
	return dst
}

// isWrapper reports whether an object is certainly a collector's, so that its message is a whole line of the application.
func isWrapper(object []byte) bool {
	return firstString(object, "log", "MESSAGE") != nil
}
