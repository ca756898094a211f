package unwrap

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/kraftside/kraftside/internal/logs/logline"
)

// This file removes the line numbers of grep -n. They are no constant prefix, because a colon follows the number of a matching line, and
// a hyphen follows the number of a context line. Both also read as the start of a timestamp.

// lineNumber matches a line number, which may follow the name of a file with an extension.
var lineNumber = regexp.MustCompile(`^(?:([^\s:]+?\.[a-z]+(?:\.\d+)?)[:-])?([1-9]\d{0,8})[:-]`)

// cutLineNumber returns the number 0 and the whole line if it has no number.
func cutLineNumber(line []byte) (file []byte, number int, rest []byte) {
	match := lineNumber.FindSubmatch(line[:min(len(line), maxPrefix)])
	if match == nil {
		return nil, 0, line
	}
	number, _ = strconv.Atoi(string(match[2])) // it has at most nine digits
	return match[1], number, line[len(match[0]):]
}

func isGroupSeparator(line []byte) bool { return string(bytes.TrimRight(line, "\r\n")) == "--" }

// withoutLineNumbers reports whether each line of a sample has a number that rises within its file, and returns the rest if so.
func withoutLineNumbers(sample []byte) (bare []byte, isNumbered bool) {
	var previousFile []byte
	var previous int
	rises, mayBeTimes := false, true
	for line := range bytes.Lines(sample) {
		file, number, rest := cutLineNumber(line)
		isCutOff := number == 0 && !bytes.HasSuffix(line, []byte("\n"))
		if isCutOff || isGroupSeparator(line) {
			continue
		}
		isSameFile := previous > 0 && bytes.Equal(file, previousFile)
		if number == 0 || isSameFile && number <= previous {
			return nil, false
		}
		rises = rises || isSameFile
		mayBeTimes = mayBeTimes && logline.StartsWithTime(line)
		previousFile, previous = file, number
		bare = append(bare, rest...)
	}
	return bare, rises && !mayBeTimes
}
