package unwrap

import (
	"errors"
	"io"
)

// This file limits how far compressed text may expand, so that a small file cannot take minutes to read. One ratio cannot do that: with
// zstd, an error that is logged in a tight loop compresses about as well as blank lines do, but it has far fewer lines to parse.

// These are the highest compression ratios, by the kind of text.
const (
	// maxSparseRatio applies to blank or very short lines, and to empty rows and records.
	maxSparseRatio = 20
	// maxUndatedRatio applies to text without timestamps, and to lines that hold little else.
	maxUndatedRatio = 300
	// maxDatedRatio applies to text with timestamps. It exceeds what gzip and zstd can achieve for repeated lines.
	maxDatedRatio = 20_000
)

const (
	// freeInput is added to the size of each input, so that no ratio applies to a small text.
	freeInput = 32 << 10
	// expansionBlock is the number of bytes that are classified together. It is longer than most stack traces, which have no timestamps.
	expansionBlock = 64 << 10
)

var (
	errSparseText = errors.New("it unpacks to more than 20 times its size in empty or very short lines; if it is a log, unpack it first")
	errUndated    = errors.New("it unpacks to more than 300 times its size in short lines or lines without timestamps; if it is a log, unpack it first")
	errExpansion  = errors.New("it unpacks to more than 20,000 times its size; if it is a log, unpack it first")
)

// expansion compares the texts of one input with the input's size.
type expansion struct {
	// packed is the size of the input in bytes, or the part of a pipe that has been read.
	packed int64
	// needed is the smallest size that may unpack to the blocks so far.
	needed int64
	block  textBlock
}

// take accounts for unpacked text, and returns an error if the input is too small for it.
func (e *expansion) take(text []byte) error {
	for len(text) > 0 {
		n := min(len(text), expansionBlock-e.block.size)
		e.block.scan(text[:n])
		text = text[n:]
		if e.block.size < expansionBlock {
			break
		}
		ratio, err := e.block.maxRatio()
		e.block = textBlock{}
		e.needed += expansionBlock / ratio
		if e.needed > e.packed+freeInput {
			return err
		}
	}
	return nil
}

// textBlock holds statistics about consecutive bytes of text.
type textBlock struct {
	// wordBytes counts the bytes of letters and digits, in any script.
	size, lines, wordBytes, zeros int
	// hasTime is set if the block has something like 02:00:23 or a Unix time. digits counts the latest digits, which colons may separate.
	hasTime bool
	digits  int
}

func (b *textBlock) scan(text []byte) {
	const clockDigits = 6
	b.size += len(text)
	for _, c := range text {
		switch {
		case 'a' <= c|0x20 && c|0x20 <= 'z' || c >= 0x80:
			b.wordBytes++
		case '0' <= c && c <= '9':
			b.wordBytes++
			b.digits++
			b.hasTime = b.hasTime || b.digits >= clockDigits
			continue
		case c == ':':
			continue
		case c == '\n':
			b.lines++
		case c == 0:
			b.zeros++
		}
		b.digits = 0
	}
}

// maxRatio returns the highest compression ratio for the block, and the error for exceeding it.
func (b *textBlock) maxRatio() (int64, error) {
	// Indented JSON is the sparsest form of a real log, and stays above both thresholds.
	const minWordBytesPerLine, maxBytesPerWordByte = 5, 16
	const minDatedLine = len("02:00:00 WARN ab")
	switch {
	case b.zeros == b.size: // a log that was truncated while it was open starts with zeros
		return maxDatedRatio, errExpansion
	case b.wordBytes < minWordBytesPerLine*b.lines || b.size > maxBytesPerWordByte*b.wordBytes:
		return maxSparseRatio, errSparseText
	case !b.hasTime || b.size < minDatedLine*b.lines:
		return maxUndatedRatio, errUndated
	}
	return maxDatedRatio, errExpansion
}

// unpackedReader fails once its text exceeds the limits of an expansion.
type unpackedReader struct {
	r         io.Reader
	expansion *expansion
}

func (u *unpackedReader) Read(b []byte) (int, error) {
	n, err := u.r.Read(b)
	if limitErr := u.expansion.take(b[:n]); limitErr != nil {
		return n, limitErr
	}
	return n, err
}
