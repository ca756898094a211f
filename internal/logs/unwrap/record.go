package unwrap

import (
	"bytes"
	"encoding/json/jsontext"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

const (
	// maxName limits the name of an instance or a process, and a detail.
	maxName = 120
	// maxDetails limits the details of one record together.
	maxDetails = 1 << 10
)

// record collects the fields of one row of a table, or of one JSON object.
type record struct {
	values [roleCount]value
	time   logline.Time
	// details holds members of a JSON object, each with a leading comma.
	details    []byte
	isOfExport bool

	// These are buffers for the result of line.
	source, text []byte
	result       Line
}

type value struct {
	field
	text []byte
}

func (r *record) reset() {
	for i := range r.values {
		r.values[i] = value{text: r.values[i].text[:0]}
	}
	r.time, r.details, r.isOfExport = logline.Time{}, r.details[:0], false
}

func (r *record) get(wanted role) []byte { return r.values[wanted].text }

// inherit copies the names of the process from the object that contains the record.
func (r *record) inherit(parent *record) {
	r.set(parent.values[instance].field, parent.get(instance))
	r.set(parent.values[process].field, parent.get(process))
}

// set keeps a field unless the record has a preferred one.
func (r *record) set(f field, text []byte) {
	r.isOfExport = r.isOfExport || f.isOfExport
	current := &r.values[f.role]
	isPreferred := current.role == ignored || f.rank < current.rank
	// Kibana writes a dash for a missing value.
	if f.role == ignored || len(text) == 0 || string(text) == "-" {
		return
	}
	switch f.role {
	case timestamp:
		t := logline.ParseValue(text)
		if t.Form == logline.Absent || t.Form < r.time.Form || t.Form == r.time.Form && !isPreferred {
			return
		}
		r.time = t
	case detail:
		if len(r.details) < maxDetails && len(text) <= maxName && len(f.name) <= maxName {
			r.details = appendMember(r.details, f.name, text)
		}
		return
	case instance, process:
		if strings.EqualFold(f.name, "tags") { // Datadog's host is the node
			var isPod bool
			if text, isPod = bytes.CutPrefix(text, []byte("pod_name:")); !isPod {
				return
			}
		}
		text = bytes.Trim(text[:min(len(text), maxName)], `"`) // Datadog quotes these twice
	}
	if isPreferred || f.role == timestamp {
		*current = value{f, append(current.text[:0], text[:min(len(text), maxValue)]...)}
	}
}

// appendMember appends a comma and a member of a JSON object.
func appendMember(dst []byte, name string, text []byte) []byte {
	if len(text) == 0 {
		return dst
	}
	// An error only says that invalid UTF-8 was replaced.
	dst, _ = jsontext.AppendQuote(append(dst, ','), name)
	dst, _ = jsontext.AppendQuote(append(dst, ':'), text[:min(len(text), MaxLine/4)])
	return dst
}

// level ignores the severity of Google Cloud's text entries, which only says whether a line was written to standard error.
func (r *record) level() logline.Level {
	if r.values[message].rank == 0 {
		return logline.NoLevel
	}
	return logline.ParseLevel(r.get(level))
}

// line returns the record as the application's text, which may have several lines. The result is valid until the next call.
func (r *record) line() *Line {
	r.source = append(r.source[:0], r.get(instance)...)
	r.source = append(append(r.source, ' '), r.get(process)...)
	r.result = Line{Source: bytes.TrimSpace(r.source), Time: r.time, Level: r.level(), Text: r.get(message)}

	stack := r.get(stackTrace)
	hasFields := len(r.details) > 0 || len(stack) > 0 || len(r.get(errorMessage)) > 0
	switch isRaw := isApplicationsLine(r.get(message)); {
	case hasFields && !isRaw && r.result.Level != logline.NoLevel:
		r.text = r.appendObject(r.text[:0])
		r.result.Text = r.text
		return &r.result
	case len(stack) > 0 && !bytes.Contains(r.get(message), stack):
		r.text = append(r.text[:0], bytes.TrimRight(r.get(message), "\r\n")...)
		r.text = append(append(r.text, '\n'), stack...)
		r.result.Text = r.text
	}
	// Datadog gives this status to everything that it cannot parse, which would hide the errors among that.
	if r.result.Level == logline.Info && strings.EqualFold(r.values[level].name, "status") {
		r.result.Level = logline.NoLevel
	}
	return &r.result
}

// appendObject restores the JSON line of a structured log, whose fields the service has mixed with its own.
func (r *record) appendObject(dst []byte) []byte {
	first, rest, _ := bytes.Cut(r.get(message), []byte("\n"))
	dst = appendMember(dst, "level", r.get(level))
	dst[0] = '{'
	dst = appendMember(dst, "message", first)
	dst = append(dst, r.details...)
	thrown := r.get(errorMessage)
	if class := r.get(errorClass); len(class) > 0 {
		thrown = bytes.Join([][]byte{class, thrown}, []byte(": "))
	}
	dst = appendMember(dst, "error", thrown)
	if stack := r.get(stackTrace); len(stack) > 0 {
		rest = stack
	}
	dst = appendMember(dst, "stack", rest)
	return append(dst, '}')
}

// isApplicationsLine reports whether a message is a whole line as the application printed it, rather than one field of its entry.
func isApplicationsLine(text []byte) bool { return anchorAt(text) != noAnchor }
