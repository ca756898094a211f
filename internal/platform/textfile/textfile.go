// Package textfile reads and normalizes text files. Windows editors and shells may write a byte order mark, UTF-16 or
// CRLF line endings, none of which the user typed. Every user-written file is therefore read through this package.
package textfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Read reads a file of at most limit bytes and normalizes it with Decode.
func Read(path string, limit int64) ([]byte, error) { return decoded(ReadBytes(path, limit)) }

// ReadFrom is like Read, but reads from r. name identifies the input in errors.
func ReadFrom(r io.Reader, name string, limit int64) ([]byte, error) {
	return decoded(readLimited(r, name, limit))
}

// ReadBytes is like Read, but leaves the content unchanged. It is for files that may be binary.
func ReadBytes(path string, limit int64) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readLimited(f, path, limit)
}

func readLimited(r io.Reader, name string, limit int64) ([]byte, error) {
	b, err := io.ReadAll(io.LimitReader(r, limit+1))
	if err == nil && int64(len(b)) > limit {
		return nil, fmt.Errorf("%s is larger than %d bytes", name, limit)
	}
	return b, err
}

func decoded(b []byte, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	return Decode(b), nil
}

// Decode converts text to UTF-8 with LF line endings and no byte order mark. Bytes in encodings other than UTF-8 and
// UTF-16 are left unchanged.
func Decode(b []byte) []byte {
	// The transformer does not fail, because it replaces invalid characters.
	text, _, err := transform.Bytes(unicode.BOMOverride(unmarked(b)), b)
	if err != nil {
		return b
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
}

// Plain removes copy-and-paste artifacts. It replaces non-breaking spaces, as copied from a web page, with ordinary
// spaces, and blanks out a surrounding Markdown code fence. YAML and JSON parsers would treat these as parts of tokens,
// with errors that are hard to diagnose.
func Plain(b []byte) []byte {
	b = bytes.ReplaceAll(b, []byte("\u00a0"), []byte(" "))
	if opens := opening.FindIndex(b); opens != nil {
		b = closing.ReplaceAll(b[opens[1]:], nil)
		return append([]byte("\n"), b...) // preserve line numbers in error messages
	}
	return b
}

var (
	opening = regexp.MustCompile("^```[^\n]*\n")
	closing = regexp.MustCompile("(?m)^```\\s*\\z")
)

// tabbed matches a line that is indented with a tab.
var tabbed = regexp.MustCompile(`(?m)^ *\t+ *[^\s#]`)

// YAMLError returns a clearer error than the YAML parser's err if b is indented with a tab or is not UTF-8, and err
// otherwise. The parser's message does not mention the tab, which looks like spaces, nor the line of an invalid byte.
func YAMLError(b []byte, err error) error {
	if n := slices.IndexFunc(bytes.Split(b, []byte("\n")), func(line []byte) bool { return !utf8.Valid(line) }); n >= 0 {
		return fmt.Errorf("line %d: save the file as UTF-8", n+1)
	}
	if at := tabbed.FindIndex(b); at != nil {
		return fmt.Errorf("line %d: indent with spaces, not tabs", 1+bytes.Count(b[:at[0]], []byte("\n")))
	}
	return err
}

// unmarked guesses the encoding of text that has no byte order mark, and returns a decoder for it. It assumes that
// every supported file starts with an ASCII character and contains no NUL.
func unmarked(b []byte) transform.Transformer {
	switch {
	case len(b) >= 2 && b[0] != 0 && b[1] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder()
	case len(b) >= 2 && b[0] == 0 && b[1] != 0:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder()
	}
	return encoding.Nop.NewDecoder()
}
