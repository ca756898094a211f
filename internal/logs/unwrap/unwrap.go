// Package unwrap recovers an application's lines from the forms in which people have them: archives, the JSON and CSV exports of log
// services, and text with a prefix on each line. It yields them oldest first, in one pass and with bounded memory, and never writes to disk.
//
// No service's layout is listed. Fields are found by their names (fields.go), and prefixes by their position (prefix.go).
package unwrap

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// Line is a line of the application, with what its wrapper said about it. Its slices are valid only during the call that receives it.
type Line struct {
	// Source names the process, such as a pod and a container, or is empty.
	Source []byte
	// Time is when the line was collected. Its form is Absent if that is not known.
	Time logline.Time
	// Level is the level that a log service stores for the entry that this line begins. The service may have guessed it.
	Level logline.Level
	Text  []byte
}

// Summary says what Read could not do.
type Summary struct {
	// IsBinary is set if the input is not text with line feeds, so that nothing was read.
	IsBinary bool
	// LacksMessages is set for a table in which no column is known to hold the messages. It was read as text.
	LacksMessages bool
	// IsUnsorted is set if the input exceeds the 48 MiB that can be sorted. The lines past that limit were yielded in the input's order.
	IsUnsorted bool
	// IsCut is set if the input exceeds the 48 MiB that can be sorted and starts with its newest line. The lines past that limit were skipped.
	IsCut bool
}

const (
	// MaxLine is the length at which a line is cut.
	MaxLine = 64 << 10
	// sampleSize is how much of an input decides its format.
	sampleSize = 256 << 10
	// longSampleSize replaces sampleSize for JSON that starts with a long value.
	longSampleSize = 4 * maxValue
	// maxTitleLines is the number of lines that may precede a table or a JSON document.
	maxTitleLines = 10
)

// Reader unwraps texts. The zero value is ready to use. It is not safe for concurrent use.
type Reader struct {
	sorter sorter
	input  bufio.Reader
}

// Read passes each line of a text to take. After an error, the lines before it have been passed. A line that is too long is cut, which is
// no error. If an oversized or malformed entry of an export loses whole lines, Read continues, and returns an error at the end.
func (r *Reader) Read(text io.Reader, take func(*Line)) (Summary, error) {
	if r.input.Size() == 0 {
		r.input = *bufio.NewReaderSize(nil, sampleSize)
	}
	r.input.Reset(&stickyReader{r: text})
	sample, _ := r.input.Peek(sampleSize) // the last read returns the error
	if !isText(sample) {
		return Summary{IsBinary: true}, nil
	}
	r.sorter.reset(take)
	var err error
	input, cutter := &r.input, &jsonCutter{r: &r.input}
	header, jsonStart := findHeader(sample), findJSONExport(sample)
	if header == nil && jsonStart < 0 && endsInLongJSONLine(sample) {
		input = bufio.NewReaderSize(&stickyReader{r: cutter}, longSampleSize)
		longSample, _ := input.Peek(longSampleSize) // the last read returns the error
		jsonStart = findJSONExport(longSample)
		sample = longSample[:min(len(longSample), sampleSize)]
	}
	switch {
	case header != nil && header.has(message):
		err = readCSV(input, header, r.sorter.add)
	case jsonStart >= 0:
		_, _ = input.Discard(jsonStart) // the bytes are buffered
		err = cmp.Or(r.readJSON(input), cutter.overflow.err)
	default:
		r.sorter.summary.LacksMessages = header != nil
		err = readText(input, detectLayout(sample), &r.sorter)
	}
	r.sorter.flush()
	if errors.Is(err, errEnough) {
		err = nil
	}
	return r.sorter.summary, err
}

// readJSON reads the input as text from its first syntax error on, because a file with one object per line can have other lines too.
func (r *Reader) readJSON(input io.Reader) error {
	cutter := &jsonCutter{r: input}
	unread, err := readJSON(cutter, r.sorter.add)
	if unread == nil {
		return cmp.Or(err, cutter.overflow.err)
	}
	rest := bufio.NewReaderSize(&stickyReader{r: io.MultiReader(bytes.NewReader(unread), input)}, MaxLine)
	switch start, _ := rest.Peek(MaxLine); {
	case string(bytes.TrimSpace(start)) == "```": // the end of a Markdown fence
		_, _ = rest.Discard(len(start)) // the bytes are buffered
	case len(start) == MaxLine && !bytes.Contains(start, []byte("\n")):
		err = errInvalidJSON // the line is cut, and can hold any number of records
	}
	return cmp.Or(readText(rest, layout{}, &r.sorter), err, cutter.overflow.err)
}

func isBinary(sample []byte) bool {
	// A log that was truncated while it was open starts with zeros, so those alone prove nothing.
	start := bytes.TrimLeft(sample[:min(len(sample), 512)], "\x00")
	zeros := bytes.Count(start, []byte{0})
	controls := 0
	for _, c := range start {
		if c < ' ' && !strings.ContainsRune("\t\n\r\b\f\x1b", rune(c)) {
			controls++
		}
	}
	return controls > 1 && 20*controls > len(start) || zeros > 1 && !utf8.Valid(start[:len(start)/2])
}

// lacksLineFeeds reports whether the lines end with carriage returns alone, which would make the whole log one line. The cells of
// such a table can still contain line feeds.
func lacksLineFeeds(sample []byte) bool {
	firstLine, _, hasLineFeed := bytes.Cut(sample, []byte("\n"))
	if !hasLineFeed {
		return bytes.Count(sample, []byte("\r")) > 1
	}
	firstRow, _, hasNextRow := bytes.Cut(bytes.TrimSpace(firstLine), []byte("\r"))
	return hasNextRow && findHeader(firstRow) != nil
}

// layout is what tools have added to the lines of a text.
type layout struct {
	// isNumbered is set for the output of grep -n.
	isNumbered bool
	// prefix follows any line number, and may be nil.
	prefix *prefix
}

func detectLayout(sample []byte) layout {
	if bare, isNumbered := withoutLineNumbers(sample); isNumbered {
		return layout{isNumbered: true, prefix: detectPrefix(bare)}
	}
	return layout{prefix: detectPrefix(sample)}
}

// add passes a line to the sorter, without what the tools have added.
func (l layout) add(line *Line, s *sorter) error {
	if l.isNumbered {
		if isGroupSeparator(line.Text) {
			return nil
		}
		line.Source, _, line.Text = cutLineNumber(line.Text)
	}
	if isContinuation := l.prefix != nil && !l.prefix.cut(line) && l.prefix.isCollectors; isContinuation {
		return s.extend(line)
	}
	return s.add(line)
}

func readText(input *bufio.Reader, l layout, s *sorter) error {
	var line Line
	for isCut := false; ; {
		text, readErr := input.ReadSlice('\n')
		if !isCut && len(text) > 0 {
			line = Line{Text: bytes.TrimSuffix(text[:min(len(text), MaxLine)], []byte("\n"))}
			if err := l.add(&line, s); err != nil {
				return err
			}
		}
		isCut = errors.Is(readErr, bufio.ErrBufferFull)
		if errors.Is(readErr, io.EOF) {
			return nil
		}
		if readErr != nil && !isCut {
			return readErr
		}
	}
}

func isText(sample []byte) bool { return !isBinary(sample) && !lacksLineFeeds(sample) }

// Text returns the whole input and true if it begins as text with line feeds.
func Text(input io.Reader) (io.Reader, bool) {
	buffered := bufio.NewReaderSize(&stickyReader{r: input}, sampleSize)
	sample, _ := buffered.Peek(sampleSize) // the last read returns the error
	return buffered, isText(sample)
}
