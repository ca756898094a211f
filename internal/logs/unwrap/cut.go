package unwrap

import (
	"errors"
	"io"
)

// maxValue is the length at which a cell of a table or a string in JSON is cut.
const maxValue = 1 << 20

var errSkippedLines = errors.New("one of its entries exceeds 1 MiB or lacks a closing quote, so that entry's last lines were skipped")

// overflow watches the bytes that are cut from values. Cutting a long line is no error, as in a plain log, but losing whole lines is.
type overflow struct {
	// isPastLine is set if a line feed was cut from the current value.
	isPastLine bool
	// err is errSkippedLines once any value has lost a line that is not blank.
	err error
}

func (o *overflow) skip(c byte) {
	if c == '\n' {
		o.isPastLine = true
	} else if o.isPastLine && c > ' ' {
		o.err = errSkippedLines
	}
}

// jsonCutter cuts each string, each run of digits and each run of white space in JSON at maxValue bytes, because the decoder holds a whole
// token in memory. Valid JSON stays valid. The cutter buffers nothing, so its input can be read directly afterward.
type jsonCutter struct {
	r io.Reader
	// run is what the latest bytes are, and length is their number.
	run    jsonRun
	length int
	// isEscaped is set after a backslash. hexDigits is the number of digits that a \u escape still needs.
	isEscaped bool
	hexDigits int
	// isCutting is set while the rest of a string is skipped.
	isCutting bool
	overflow  overflow
}

type jsonRun uint8

const (
	otherRun jsonRun = iota
	stringRun
	digitRun
	spaceRun
)

func (j *jsonCutter) Read(b []byte) (int, error) {
	for {
		n, err := j.r.Read(b)
		kept := 0
		for _, c := range b[:n] {
			if j.keeps(c) {
				b[kept] = c
				kept++
			}
		}
		if kept > 0 || n == 0 || err != nil {
			return kept, err
		}
	}
}

// keeps takes the next byte, and reports whether it is passed on.
func (j *jsonCutter) keeps(c byte) bool {
	if j.run == stringRun {
		return j.keepsInString(c)
	}
	run := otherRun
	switch {
	case c == '"':
		run = stringRun
	case '0' <= c && c <= '9':
		run = digitRun
	case c == ' ' || c == '\n' || c == '\r' || c == '\t':
		run = spaceRun
	}
	if run != j.run {
		j.run, j.length = run, 0
	}
	j.length++
	return run == otherRun || j.length <= maxValue
}

// keepsInString takes a byte of a string, and reports whether it is passed on. It never cuts inside an escape sequence.
func (j *jsonCutter) keepsInString(c byte) bool {
	// No string has a line feed, so a missing quote affects only its own line.
	if c == '"' && !j.isEscaped || c == '\n' {
		*j = jsonCutter{r: j.r, overflow: overflow{err: j.overflow.err}}
		return true
	}
	j.length++
	j.isCutting = j.isCutting || j.length > maxValue && !j.isEscaped && j.hexDigits == 0
	switch {
	case j.isEscaped:
		j.isEscaped = false
		if c == 'u' {
			j.hexDigits = 4
		} else if c == 'n' && j.isCutting {
			j.overflow.skip('\n')
		}
	case c == '\\':
		j.isEscaped = true
	case j.hexDigits > 0:
		j.hexDigits--
	case j.isCutting:
		j.overflow.skip(c)
	}
	return !j.isCutting
}
