package unwrap

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"io"
	"slices"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

var (
	errIncompleteJSON = errors.New("its JSON ends in the middle of a value")
	errInvalidJSON    = errors.New("its JSON has a syntax error, so some entries may be missing")
	errDeepJSON       = errors.New("its JSON has more than 4 MiB that are nested over 64 levels deep")
)

// findJSONExport returns where an export begins, or -1. A title, a command or a Markdown fence may precede it, but no line of a log.
func findJSONExport(sample []byte) (start int) {
	for range maxTitleLines + 1 {
		line, _, hasNext := bytes.Cut(sample[start:], []byte("\n"))
		if hasAnyPrefix(bytes.TrimSpace(line), "{", "[") && isJSONExport(sample[start:]) {
			return start
		}
		if _, found := findAnchor(line); found != noAnchor || !hasNext {
			break
		}
		start += len(line) + 1
	}
	return -1
}

// endsInLongJSONLine reports whether a sample may be JSON in which one long value hides the records.
func endsInLongJSONLine(sample []byte) bool {
	lastLine := sample[bytes.LastIndexByte(sample, '\n')+1:]
	return len(sample) == sampleSize && len(lastLine) > MaxLine && hasAnyPrefix(bytes.TrimSpace(sample), "{", "[")
}

// isJSONExport reports whether an input is a JSON document with records, or a sequence of a log service's records. An application's own
// JSON lines are text.
func isJSONExport(sample []byte) bool {
	sample = bytes.TrimSpace(sample)
	if hasOwnJSONLines(sample) {
		return false
	}
	var records, wrapped int
	var w jsonWalker
	w.emit = func(r *record, isInArray bool) error {
		records++
		namesWholeLine := slices.Contains([]string{"log", "line", "@message", "_raw"}, r.values[message].name)
		if isInArray || r.isOfExport || namesWholeLine || isApplicationsLine(r.get(message)) {
			wrapped++
		}
		return nil
	}
	_ = w.walk(bytes.NewReader(sample)) // the sample can end anywhere
	firstLine, _, _ := bytes.Cut(sample, []byte("\n"))
	isIndented := len(bytes.TrimSpace(firstLine)) == 1
	return 2*wrapped > records || isIndented && records > 0
}

// hasOwnJSONLines reports whether most objects on a line of their own are entries as an application logs them. Their other fields are
// data, which can have any name, and can hold lists of texts.
func hasOwnJSONLines(sample []byte) bool {
	var objects, own int
	var parser logline.Parser
	w := jsonWalker{emit: func(*record, bool) error { return nil }}
	for line := range bytes.Lines(sample) {
		if !hasAnyPrefix(line, `{"`, `{ "`) {
			continue
		}
		objects++
		line = bytes.TrimSpace(line)
		l := parser.Parse(line)
		isWrapper := len(l.Body) < len(line) || isApplicationsLine(l.Rest)
		if !l.IsObject || isWrapper || len(l.Rest) == 0 || l.Time.Form == logline.Absent {
			continue
		}
		w.records[0].reset()
		w.reset(bytes.NewReader(line))
		if err := w.readValue(position{}); err == nil && !w.records[0].isOfExport {
			own++
		}
	}
	return 2*own > objects
}

// readJSON passes the records of one or more JSON values to add. After a syntax error, it also returns the input that it has buffered,
// and errInvalidJSON unless the error is at the start of a value, as in a line of text.
func readJSON(input io.Reader, add func(*Line) error) (unread []byte, _ error) {
	var unwrapper wrapperReader
	var w jsonWalker
	w.emit = func(r *record, _ bool) error {
		unwrapper.open(r)
		return add(r.line())
	}
	err := w.walk(input)
	var syntax *jsontext.SyntacticError
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errIncompleteJSON
	case errors.As(err, &syntax):
		unread = append([]byte{}, w.decoder.UnreadBuffer()...)
		// A line such as "[2027-01-03 02:00:00] INFO" starts like an array with one element.
		if kind, length := w.decoder.StackIndex(w.decoder.StackDepth()); kind == 0 || w.decoder.StackDepth() == 1 && length <= 1 {
			return unread, nil
		}
		return unread, errInvalidJSON
	}
	return nil, err
}

// jsonWalker finds the records in JSON values. A record is an element of an array, or a top-level value, that has a message. It can be:
//
//   - an object, whose fields may be nested;
//   - an array of {"field": NAME, "value": VALUE}, as CloudWatch Logs Insights returns;
//   - an array with a time and a text, as Loki returns;
//   - a string in a top-level array.
type jsonWalker struct {
	emit    func(r *record, isInArray bool) error
	decoder jsontext.Decoder
	// left is the number of bytes that the next token may have.
	left int64
	// records holds the record at each depth of arrays.
	records [maxArrayDepth + 1]record
	// path holds the names that lead to the current value, and text the current string or number.
	path, text []byte
	fields     map[string]field
	// pairName is the value of the latest member that is called "field".
	pairName []byte
}

const (
	maxArrayDepth  = 4
	maxObjectDepth = 32
	// maxToken limits the bytes that are read for one token, which jsonCutter keeps shorter, and for a whole value below maxSkippedDepth.
	// The decoder holds the name of each enclosing member in memory.
	maxToken        = 4 * maxValue
	maxSkippedDepth = 64
	// maxPaths limits the paths whose meaning is cached, and maxPath their length.
	maxPaths, maxPath = 4096, 256
)

func (w *jsonWalker) reset(input io.Reader) {
	limited := &limitedReader{r: input, left: &w.left, err: errDeepJSON}
	w.decoder.Reset(limited, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	w.path = w.path[:0]
}

func (w *jsonWalker) walk(input io.Reader) error {
	w.reset(input)
	for {
		r := &w.records[0]
		r.reset()
		err := w.readValue(position{})
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && len(r.get(message)) > 0 {
			err = w.emit(r, false)
		}
		if err != nil {
			return err
		}
	}
}

// position says which record a value belongs to.
type position struct {
	// depth is the record's index in jsonWalker.records, and pathStart is where its part of jsonWalker.path begins.
	depth, pathStart int
	// isInRow is set in a record that is an array.
	isInRow bool
}

func (w *jsonWalker) peek() jsontext.Kind {
	w.left = maxToken
	return w.decoder.PeekKind()
}

func (w *jsonWalker) readValue(at position) error {
	switch kind := w.peek(); {
	case kind != '{' && kind != '[':
		if err := w.readScalar(); err != nil {
			return err
		}
		w.takeScalar(at, kind == '"')
		return nil
	case w.decoder.StackDepth() > maxObjectDepth, kind == '[' && at.depth == maxArrayDepth:
		return w.skipValue()
	case kind == '{':
		return w.readObject(at)
	}
	return w.readArray(at)
}

// skipValue skips an object or an array of any size.
func (w *jsonWalker) skipValue() error {
	for depth := w.decoder.StackDepth(); ; {
		if w.decoder.StackDepth() <= maxSkippedDepth {
			w.left = maxToken
		}
		if _, err := w.decoder.ReadToken(); err != nil || w.decoder.StackDepth() == depth {
			return err
		}
	}
}

// readScalar sets w.text, which is empty unless the value is a string or a number.
func (w *jsonWalker) readScalar() error {
	raw, err := w.decoder.ReadValue()
	w.text = w.text[:0]
	switch {
	case err != nil:
		return err
	case raw.Kind() == '"':
		w.text, _ = jsontext.AppendUnquote(w.text, raw) // an error only says that invalid UTF-8 was replaced
	case raw.Kind() == '0':
		w.text = append(w.text, raw...)
	}
	return nil
}

func (w *jsonWalker) takeScalar(at position, isString bool) {
	r, path := &w.records[at.depth], w.path[at.pathStart:]
	switch {
	case at.isInRow && string(path) == "field":
		w.pairName = append(w.pairName[:0], w.text...)
	case at.isInRow && string(path) == "value":
		r.set(w.field(w.pairName), w.text)
	case at.isInRow && len(path) == 0:
		if logline.ParseValue(w.text).Form != logline.Absent {
			r.set(field{role: timestamp}, w.text)
		} else if isString { // the longest text is the message
			r.set(field{role: message, rank: -len(w.text)}, w.text)
		}
	default:
		// A number in a field called "line" is a position in the source code.
		if f := w.field(path); isString || f.role != message {
			r.set(f, w.text)
		}
	}
}

func (w *jsonWalker) field(path []byte) field {
	f, isKnown := w.fields[string(path)]
	if isKnown || len(path) > maxPath {
		return f
	}
	if w.fields == nil || len(w.fields) == maxPaths {
		w.fields = make(map[string]field)
	}
	f = classify(string(path))
	w.fields[string(path)] = f
	return f
}

func (w *jsonWalker) readObject(at position) error {
	if _, err := w.decoder.ReadToken(); err != nil {
		return err
	}
	parentEnd := len(w.path)
	for w.peek() != '}' {
		if err := w.readScalar(); err != nil {
			return err
		}
		if parentEnd > at.pathStart {
			w.path = append(w.path, '.')
		}
		w.path = append(w.path, w.text[:min(len(w.text), maxPath)]...)
		if err := w.readValue(at); err != nil {
			return err
		}
		w.path = w.path[:parentEnd]
	}
	_, err := w.decoder.ReadToken()
	return err
}

func (w *jsonWalker) readArray(at position) error {
	isTopLevel := w.decoder.StackDepth() == 0
	if _, err := w.decoder.ReadToken(); err != nil {
		return err
	}
	for kind := w.peek(); kind != ']'; kind = w.peek() {
		var err error
		if isRecord := kind == '{' || kind == '[' || kind == '"' && isTopLevel; isRecord {
			err = w.readRecord(at, kind)
		} else { // Elasticsearch returns each field as an array
			err = w.readValue(at)
		}
		if err != nil {
			return err
		}
	}
	_, err := w.decoder.ReadToken()
	return err
}

func (w *jsonWalker) readRecord(outer position, kind jsontext.Kind) error {
	at := position{depth: outer.depth + 1, pathStart: len(w.path), isInRow: kind != '{'}
	parent, r := &w.records[outer.depth], &w.records[at.depth]
	r.reset()
	r.inherit(parent)
	var err error
	if kind == '[' {
		err = w.readRow(at)
	} else {
		err = w.readValue(at)
	}
	// An array inside a record can have objects with a message too, such as a list of errors.
	isPartOfParent := len(parent.get(message)) > 0 || outer.depth > 0 && r.time.Form == logline.Absent
	if err != nil || len(r.get(message)) == 0 || isPartOfParent {
		return err
	}
	return w.emit(r, true)
}

func (w *jsonWalker) readRow(at position) error {
	if _, err := w.decoder.ReadToken(); err != nil {
		return err
	}
	for w.peek() != ']' {
		if err := w.readValue(at); err != nil {
			return err
		}
	}
	_, err := w.decoder.ReadToken()
	return err
}

// wrapperReader opens a message that is itself a collector's record, as when Fluent Bit forwards to CloudWatch.
type wrapperReader struct {
	walker jsonWalker
	input  bytes.Reader
}

// open replaces the record's message and process with those in the wrapper, if there is one.
func (u *wrapperReader) open(r *record) {
	text := r.get(message)
	if !hasAnyPrefix(text, "{") || !bytes.Contains(text, []byte(`"kubernetes"`)) {
		return
	}
	inner := &u.walker.records[0]
	inner.reset()
	u.input.Reset(text)
	u.walker.reset(&u.input)
	u.walker.emit = func(*record, bool) error { return nil }
	err := u.walker.readValue(position{})
	isLine := inner.values[message].name == "log" || len(inner.get(message)) == 0 && bytes.Contains(text, []byte(`"log":""`))
	if err != nil || !isLine {
		return
	}
	r.inherit(inner)
	r.values[message].text = append(text[:0], inner.get(message)...)
}
