// Package textfile reads and normalizes text files. Windows editors and shells may write a byte order mark, UTF-16 or
// CRLF line endings, none of which the user typed. Every user-written file is therefore read through this package.
package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Read reads a file of at most limit bytes and normalizes it with Decode.
func Read(path string, limit int64) ([]byte, error) {
	b, err := ReadBytes(path, limit)
	if err != nil {
		return nil, err
	}
	return decodeFile(path, b)
}

// ReadFrom is like Read, but reads from r. name identifies the input in errors.
func ReadFrom(r io.Reader, name string, limit int64) ([]byte, error) {
	b, err := readLimited(r, name, limit)
	if err != nil {
		return nil, err
	}
	return decodeFile(name, b)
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

func decodeFile(name string, b []byte) ([]byte, error) {
	text := Decode(b)
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, fmt.Errorf("%s is binary, or UTF-16 without a byte order mark; save it as UTF-8", name)
	}
	return text, nil
}

// NewReader returns the text in r without its byte order mark. It converts UTF-16 that has such a mark to UTF-8, and leaves
// all other bytes unchanged.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, unicode.BOMOverride(transform.Nop))
}

// Decode is like NewReader, and also converts line endings to LF.
func Decode(b []byte) []byte {
	text, _ := io.ReadAll(NewReader(bytes.NewReader(b))) // the decoder replaces invalid characters instead of failing
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
}

// Plain replaces non-breaking spaces, as copied from a web page, with ordinary spaces. YAML and JSON parsers would treat
// them as parts of tokens, with errors that are hard to diagnose.
func Plain(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\u00a0"), []byte(" ")) }

// tabbed matches a line that is indented with a tab.
var tabbed = regexp.MustCompile(`(?m)^ *\t+ *[^\s#]`)

// YAMLError returns a clearer error than the YAML parser's err if b is indented with a tab, is not UTF-8 or was copied
// with its Markdown code fence, and err otherwise. The parser's message mentions none of these.
func YAMLError(b []byte, err error) error {
	if n := slices.IndexFunc(bytes.Split(b, []byte("\n")), func(line []byte) bool { return !utf8.Valid(line) }); n >= 0 {
		return fmt.Errorf("line %d: save the file as UTF-8", n+1)
	}
	if bytes.HasPrefix(b, []byte("```")) {
		return errors.New("line 1: remove the Markdown code fence")
	}
	if at := tabbed.FindIndex(b); at != nil {
		return fmt.Errorf("line %d: indent with spaces, not tabs", 1+bytes.Count(b[:at[0]], []byte("\n")))
	}
	return err
}
