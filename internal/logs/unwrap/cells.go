package unwrap

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// cellReader reads CSV one cell at a time. It accepts what encoding/csv accepts with LazyQuotes, but that package holds a whole row in
// memory, and does not report a missing closing quote.
type cellReader struct {
	input     *bufio.Reader
	delimiter byte
	// isSpaced is set if the spaces at the start of a cell are skipped.
	isSpaced bool

	// text holds the cells that were read since the last reset, up to maxValue bytes.
	text []byte
	// hasStrayQuote is set if a quoted cell in text has a quote that is neither doubled nor at its end.
	hasStrayQuote bool
	overflow      overflow
}

func (c *cellReader) reset() {
	c.text, c.hasStrayQuote, c.overflow.isPastLine = c.text[:0], false, false
}

func (c *cellReader) append(text ...byte) {
	n := min(len(text), maxValue-len(c.text))
	c.text = append(c.text, text[:n]...)
	for _, skipped := range text[n:] {
		c.overflow.skip(skipped)
	}
}

// read appends the next cell to c.text, and reports whether the row has another. The error is io.EOF after the input's last cell.
func (c *cellReader) read() (hasNext bool, _ error) {
	first, err := c.input.ReadByte()
	for err == nil && c.isSpaced && first == ' ' {
		first, err = c.input.ReadByte()
	}
	if err != nil {
		return false, err
	}
	if first == '"' {
		return c.readQuoted()
	}
	_ = c.input.UnreadByte() // it follows ReadByte
	end, err := c.readUntil(c.delimiter)
	if end != c.delimiter {
		c.trimCarriageReturn()
	}
	return end == c.delimiter, err
}

func (c *cellReader) readQuoted() (hasNext bool, _ error) {
	for {
		end, err := c.readUntil('"')
		switch {
		case errors.Is(err, io.EOF):
			return false, errUnclosedQuote
		case err != nil:
			return false, err
		case end == '\n':
			c.trimCarriageReturn()
			c.append('\n')
			continue
		}
		next, err := c.input.Peek(len("\r\n"))
		switch {
		case len(next) == 0 || string(next) == "\r":
			return false, err
		case next[0] == c.delimiter || next[0] == '\n':
			_, err = c.input.Discard(1)
			return next[0] == c.delimiter, err
		case string(next) == "\r\n":
			_, err = c.input.Discard(len(next))
			return false, err
		case next[0] == '"':
			_, _ = c.input.Discard(1) // the byte is buffered
		default:
			c.hasStrayQuote = true
		}
		c.append('"')
	}
}

// readUntil appends the bytes before the next stop byte or line feed, and consumes and returns that byte.
func (c *cellReader) readUntil(stop byte) (end byte, _ error) {
	for {
		if _, err := c.input.Peek(1); err != nil {
			return 0, err
		}
		buffered, _ := c.input.Peek(c.input.Buffered())
		for i, b := range buffered {
			if b == stop || b == '\n' {
				c.append(buffered[:i]...)
				_, err := c.input.Discard(i + 1)
				return b, err
			}
		}
		c.append(buffered...)
		_, _ = c.input.Discard(len(buffered)) // the bytes are buffered
	}
}

func (c *cellReader) trimCarriageReturn() { c.text = bytes.TrimSuffix(c.text, []byte("\r")) }
