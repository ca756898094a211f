package unwrap

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file detects what a tool has put in front of every line. Such a prefix ends where something begins that an application prints at
// the start of a line. Its values change with the pod and the time, but its punctuation does not.

// anchor is something with which an application's line begins.
type anchor uint8

const (
	noAnchor anchor = iota
	// levelAnchor is weak evidence, because many layouts put a thread or a time before the level.
	levelAnchor
	// headerAnchor is a timestamp or a JSON object.
	headerAnchor
	// traceAnchor is a line of a stack trace, to which no layout adds anything.
	traceAnchor
)

func anchorAt(b []byte) anchor {
	switch {
	case hasAnyPrefix(b, "\tat ", "    at ", tracebackStart, `  File "`) || isGoroutine(b):
		return traceAnchor
	case logline.StartsWithTime(b) || isJSONEntry(b):
		return headerAnchor
	case logline.StartsWithLevel(b):
		return levelAnchor
	}
	return noAnchor
}

func isJSONEntry(b []byte) bool {
	if !hasAnyPrefix(b, `{"`) {
		return false
	}
	l := new(logline.Parser).Parse(b)
	return l.IsObject && len(l.Rest) > 0
}

// A shape is a prefix in which these stand for each word and for a time, and in which each run of spaces is one space.
const wordMark, timeMark = 0, 1

// maxPrefix limits the length of a prefix.
const maxPrefix = 512

// nextToken returns the length of the token that b starts with, and the byte that stands for it in a shape.
func nextToken(b []byte) (n int, mark byte) {
	if t, n := logline.ParseTime(b); n > 0 && t.Form != logline.Absent {
		return n, timeMark
	}
	if end := bytes.IndexByte(b[:min(len(b), maxPrefix)], '}'); b[0] == '{' && end > 0 { // Loki's labels
		return end + 1, wordMark
	}
	for n < len(b) && isWordByte(b[n]) {
		n++
	}
	if n > 0 {
		return n, wordMark
	}
	return 1, b[0]
}

func isWordByte(c byte) bool {
	isLetter := 'a' <= c|0x20 && c|0x20 <= 'z' || c >= 0x80
	return isLetter || '0' <= c && c <= '9' || bytes.IndexByte([]byte("-_./@+"), c) >= 0
}

// findAnchor returns the first anchor in a line, and the shape of what precedes it. A time at the very start is the anchor only if no
// other follows it directly, because it may be the collector's.
func findAnchor(line []byte) (shape []byte, found anchor) {
	line = bytes.TrimLeft(line, " ") // cat -n pads its numbers
	first := anchorAt(line)
	const maxTokens = 32
	for at := 0; at < min(len(line), maxPrefix) && len(shape) < maxTokens; {
		n, mark := nextToken(line[at:])
		if at == 0 && first != noAnchor && mark != timeMark {
			break
		}
		isRepeatedSpace := mark == ' ' && len(shape) > 0 && shape[len(shape)-1] == ' '
		if !isRepeatedSpace {
			shape = append(shape, mark)
		}
		at += n
		if mark == wordMark || mark == timeMark || isBeforeTimeCell(shape, line[at:]) {
			continue
		}
		found = anchorAt(line[at:])
		// No layout starts with a number and a tab, so that ends a prefix as certainly as a header does.
		if isNumberColumn := mark == '\t' && len(shape) == 2 && isNumber(line[:at-1]); isNumberColumn {
			found = max(found, headerAnchor)
		}
		if found != noAnchor {
			return shape, found
		}
	}
	return nil, first
}

// isBeforeTimeCell reports whether the first cell of a Markdown table follows, and holds only a time.
func isBeforeTimeCell(shape, rest []byte) bool {
	if string(bytes.TrimSpace(shape)) != "|" {
		return false
	}
	cell, _, hasEnd := bytes.Cut(rest, []byte("|"))
	return hasEnd && logline.ParseValue(cell).Form != logline.Absent
}

// prefix cuts one shape from lines.
type prefix struct {
	shape []byte
	// isCollectors is set if the prefix is certainly no part of the application's layout. A line without it then continues the entry
	// before. Otherwise the prefix is cut only from lines in which it hides the header, and does not name a source.
	isCollectors bool
	// isOnEveryLine is set if the sample has no line without the prefix. Otherwise a line without a header must have known names, since
	// any text can fit a shape.
	isOnEveryLine bool
	known         map[string]bool

	parser       logline.Parser
	plain, names []byte
}

// maxKnown limits the sets of names that a prefix remembers.
const maxKnown = 1000

// shapeCount holds how often each anchor follows a shape.
type shapeCount struct {
	shape    string
	byAnchor [traceAnchor + 1]int
	total    int
}

// detectPrefix returns nil unless most of the anchors in a sample follow the same shape.
func detectPrefix(sample []byte) *prefix {
	var bodies [][]byte
	var counts []*shapeCount
	var anchored, bareTraces int
	const maxLines, maxShapes = 2000, 32
	for line := range bytes.Lines(sample) {
		_, _, body := logline.CutCollector(logline.AppendWithoutColors(nil, bytes.TrimRight(line, "\r\n")))
		if len(bodies) == maxLines {
			break
		}
		if len(body) > 0 {
			bodies = append(bodies, body)
		}
		shape, found := findAnchor(body)
		switch {
		case found == noAnchor:
			continue
		case len(shape) == 0 && found == traceAnchor:
			bareTraces++
			continue
		}
		anchored++
		i := slices.IndexFunc(counts, func(c *shapeCount) bool { return c.shape == string(shape) })
		if i < 0 && len(counts) < maxShapes {
			i, counts = len(counts), append(counts, &shapeCount{shape: string(shape)})
		}
		if i >= 0 {
			counts[i].byAnchor[found]++
			counts[i].total++
		}
	}
	// An application can add a prefix of its own to some lines, so the shortest common shape is the tool's.
	slices.SortStableFunc(counts, func(a, b *shapeCount) int { return cmp.Compare(len(a.shape), len(b.shape)) })
	for _, c := range counts {
		covered := 0
		for _, longer := range counts {
			if strings.HasPrefix(longer.shape, c.shape) {
				covered += longer.total
			}
		}
		isStray := c.total == 1 && covered > 1 && c.byAnchor[traceAnchor] == 0
		if c.shape != "" && !isStray && 2*covered > anchored {
			return newPrefix(c, bodies, bareTraces > 0)
		}
	}
	return nil
}

func newPrefix(c *shapeCount, bodies [][]byte, hasBareTraces bool) *prefix {
	p := &prefix{shape: []byte(c.shape), known: make(map[string]bool)}
	fitting, hasNames, hasCapitals := 0, false, false
	isProse := strings.Trim(c.shape, " "+string(rune(wordMark))) == ""
	for _, body := range bodies {
		_, rest, fits := p.match(body)
		if !fits {
			continue
		}
		fitting++
		hasNames = hasNames || len(p.names) > 0
		if !p.isKnownOrPrecedesAnchor(rest) {
			continue
		}
		isProse = isProse && !bytes.ContainsAny(p.names, "0123456789-_./{")
		hasCapitals = hasCapitals || bytes.ContainsFunc(p.names, unicode.IsUpper)
	}
	precedesTraces := c.byAnchor[traceAnchor] > 0
	if isProse && !precedesTraces { // as in "Request failed at 02:00:23"
		return nil
	}
	precedesHeaders := 2*c.byAnchor[headerAnchor] > c.total
	// Some layouts start with the thread's name. A service that stores a stack trace as one entry leaves its lines bare too, but it adds a time.
	mayBeThread := hasBareTraces || p.shape[0] == '['
	// Others start with a class, a level's initial or logfmt fields. The names of pods and containers are in lowercase.
	mayBeField := hasCapitals || strings.Contains(c.shape, "=")
	// Many names with few lines each are the IDs of requests or traces.
	const manyNames, fewLines = 10, 10
	mayBeRequest := len(p.known) >= manyNames && fitting < fewLines*len(p.known)
	mayBeLayout := hasNames && p.shape[0] != timeMark && (mayBeThread || mayBeField || mayBeRequest)
	p.isCollectors = precedesTraces || precedesHeaders && !mayBeLayout
	p.isOnEveryLine = precedesTraces && 20*fitting >= 19*len(bodies)
	return p
}

// match sets p.names to the words of a line's prefix that can name a process, and returns its time and what follows it.
func (p *prefix) match(line []byte) (t logline.Time, rest []byte, fits bool) {
	p.names, rest = p.names[:0], bytes.TrimLeft(line, " ")
	for i, want := range p.shape {
		isLast := i == len(p.shape)-1
		if len(rest) == 0 {
			return t, rest, isLast && (want == ' ' || want == '\t') // the line is empty, and its trailing space was removed
		}
		n, mark := nextToken(rest)
		switch {
		case mark != want:
			return t, rest, false
		case mark == timeMark && t.Form == logline.Absent:
			t, _ = logline.ParseTime(rest)
		case mark == wordMark && isName(rest[:n]):
			p.names = append(append(p.names, ' '), rest[:n]...)
		case mark == ' ' && !isLast: // tools pad names to one width
			n = len(rest) - len(bytes.TrimLeft(rest, " "))
		}
		rest = rest[n:]
	}
	return t, rest, true
}

// isName reports whether a word of a prefix is the same for all lines of a process.
func isName(word []byte) bool {
	isStream := slices.Contains([]string{"stdout", "stderr", "out", "OUT", "ERR"}, string(word))
	return !isNumber(word) && !isStream && logline.ParseLevel(word) == logline.NoLevel
}

func isNumber(word []byte) bool { return len(bytes.TrimLeft(word, "0123456789.")) == 0 }

// isKnownOrPrecedesAnchor reports whether the names of the last match have preceded an anchor, and remembers them if so.
func (p *prefix) isKnownOrPrecedesAnchor(rest []byte) bool {
	if p.known[string(p.names)] {
		return true
	}
	_, found := findAnchor(rest)
	if found != noAnchor && len(p.known) < maxKnown {
		p.known[string(p.names)] = true
	}
	return found != noAnchor
}

// cut moves the prefix of a line's text to its source and time, and reports whether it had one.
func (p *prefix) cut(line *Line) bool {
	p.plain = logline.AppendWithoutColors(p.plain[:0], bytes.TrimRight(line.Text, "\r"))
	source, collected, body := logline.CutCollector(p.plain)
	t, rest, fits := p.match(body)
	if !fits || !p.isOnEveryLine && !p.isKnownOrPrecedesAnchor(rest) {
		return false
	}
	if !p.isCollectors {
		if whole := p.parser.Parse(body); whole.Level != logline.NoLevel || whole.Time.Form != logline.Absent {
			return false
		}
	}
	if isTableRow := p.shape[0] == '|'; isTableRow {
		rest = bytes.TrimSuffix(bytes.TrimRight(rest, " "), []byte("|"))
	}
	if len(source) == 0 && p.isCollectors {
		source = bytes.TrimSpace(p.names)
	}
	// Grafana's second column is the time again, and a stack trace can follow it.
	if column, n := logline.ParseTime(rest); column.Form == logline.Zoned && bytes.HasSuffix(p.shape, []byte("\t")) && hasAnyPrefix(rest[n:], "\t") {
		t, rest = column, rest[n+1:]
	}
	*line = Line{Source: source, Time: cmp.Or(collected, t), Text: rest}
	return true
}
