package unwrap

import (
	"bufio"
	"bytes"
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
	row, err := newCSVReader(bytes.NewReader(line), delimiter).Read()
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

func newCSVReader(r io.Reader, delimiter rune) *csv.Reader {
	rows := csv.NewReader(r)
	rows.Comma = delimiter
	rows.LazyQuotes = true
	rows.FieldsPerRecord = -1
	rows.ReuseRecord = true
	return rows
}

// maxRow is lower than maxRecord, because each delimiter in a row costs the reader 40 bytes.
const maxRow = 1 << 20

var errLongRow = errors.New("one of its rows exceeds 1 MiB, or lacks a closing quote")

func readCSV(input *bufio.Reader, h *header, add func(*Line) error) error {
	if _, err := input.Discard(h.end); err != nil {
		return err
	}
	var left int64
	rows := newCSVReader(&limitedReader{r: input, left: &left, err: errLongRow}, h.delimiter)
	rows.TrimLeadingSpace = h.isSpaced
	var r record
	var cell []byte
	var unwrapper wrapperReader
	for {
		left = maxRow
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		r.reset()
		for i, text := range h.rejoin(row) {
			cell = append(cell[:0], text...)
			r.set(h.columns[i], cell)
		}
		if len(r.get(message)) == 0 {
			continue
		}
		unwrapper.open(&r)
		if err := add(r.line()); err != nil {
			return err
		}
	}
}

// rejoin adds surplus cells to the last column. Not every tool quotes a message that contains the delimiter.
func (h *header) rejoin(row []string) []string {
	last := len(h.columns) - 1
	if len(row) <= len(h.columns) {
		return row
	}
	delimiter := string(h.delimiter)
	row[last] = strings.TrimRight(strings.Join(row[last:], delimiter), delimiter)
	return row[:last+1]
}
