package unwrap

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// header is the row that names a table's columns.
type header struct {
	// end is the position after the row, which may follow a title.
	end       int
	delimiter rune
	columns   []field
	// isSpaced is set if a space follows each delimiter.
	isSpaced bool
}

func (h *header) has(wanted role) bool {
	return slices.ContainsFunc(h.columns, func(f field) bool { return f.role == wanted })
}

// isOfLog reports whether the table holds a log, even if no column has the messages.
func (h *header) isOfLog() bool {
	if len(h.columns) == 1 { // a line of a log can be a single word such as "log" too
		return slices.Contains([]string{"message", "@message", "@timestamp"}, strings.ToLower(h.columns[0].name))
	}
	return h.has(timestamp) || h.has(message) && (h.has(level) || h.has(instance))
}

// findHeader returns nil unless one of the first lines names the columns of a log. A table that follows an entry is the application's output.
func findHeader(sample []byte) *header {
	var parser logline.Parser
	end, number := 0, 0
	for line := range bytes.Lines(sample) {
		end += len(line)
		number++
		parsed := parser.Parse(line)
		isEntry := parsed.Level != logline.NoLevel && parsed.When().Form != logline.Absent
		if number > maxTitleLines || isEntry || hasAnyPrefix(bytes.TrimSpace(line), "{", "[") {
			break
		}
		for _, delimiter := range ",;\t" {
			h := &header{end: end, delimiter: delimiter, columns: parseHeader(line, delimiter)}
			h.isSpaced = delimiter != '\t' && bytes.Contains(line, []byte{byte(delimiter), ' '})
			if h.isOfLog() {
				return h
			}
		}
	}
	return nil
}

func parseHeader(line []byte, delimiter rune) (columns []field) {
	rows := csv.NewReader(bytes.NewReader(line))
	rows.Comma, rows.LazyQuotes = delimiter, true
	row, err := rows.Read()
	if err != nil {
		return nil
	}
	for _, name := range row {
		name = strings.TrimSpace(name)
		const maxSpaces = 2
		isData := strings.Count(name, " ") > maxSpaces || strings.ContainsAny(name, ":=,;\t") || logline.ParseValue([]byte(name)).Form != logline.Absent
		if isData {
			return nil
		}
		columns = append(columns, classify(name))
	}
	return columns
}

var errUnclosedQuote = errors.New("one of its cells lacks a closing quote, so the rows after it may be missing")

// readCSV continues after a row from which lines were lost, and reports the loss at the end.
func readCSV(input *bufio.Reader, h *header, add func(*Line) error) error {
	if _, err := input.Discard(h.end); err != nil {
		return err
	}
	rows := rowReader{columns: h.columns, cells: cellReader{input: input, delimiter: byte(h.delimiter), isSpaced: h.isSpaced}}
	var r record
	var unwrapper wrapperReader
	for {
		readErr := rows.read(&r)
		if len(r.get(message)) > 0 {
			unwrapper.open(&r)
			if err := add(r.line()); err != nil {
				return err
			}
		}
		if errors.Is(readErr, io.EOF) {
			return cmp.Or(rows.quoteErr, rows.cells.overflow.err)
		}
		if readErr != nil {
			return readErr
		}
	}
}

// rowReader reads the rows of a table as records.
type rowReader struct {
	columns []field
	cells   cellReader
	// quoteErr is errUnclosedQuote once a cell has ended at a quote of a later row, and is not the message, which would keep that text.
	quoteErr error
}

// read sets r to the next row, or to the part of the row that precedes an error.
func (t *rowReader) read(r *record) error {
	r.reset()
	for i, column := range t.columns {
		t.cells.reset()
		hasNext, err := t.cells.read()
		if hasNext && i == len(t.columns)-1 {
			hasNext, err = false, t.readSurplus()
		}
		if t.cells.hasStrayQuote && bytes.Contains(t.cells.text, []byte("\n")) && column.role != message {
			t.quoteErr = errUnclosedQuote
		}
		r.set(column, t.cells.text)
		if !hasNext {
			return err
		}
	}
	return nil
}

// readSurplus adds the remaining cells to the last column. Not every tool quotes a message that contains the delimiter.
func (t *rowReader) readSurplus() (err error) {
	for hasNext := true; hasNext; {
		t.cells.append(t.cells.delimiter)
		hasNext, err = t.cells.read()
	}
	t.cells.text = bytes.TrimRight(t.cells.text, string(rune(t.cells.delimiter)))
	return err
}
