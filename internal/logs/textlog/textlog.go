// Package textlog opens saved or piped logs as people have them, and parses the name of their time zone.
package textlog

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
)

// Decode returns the text of a log, which may be gzipped, or UTF-16 as PowerShell saves it.
func Decode(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(r, 256<<10)
	start, _ := buffered.Peek(2) // the next read returns the error
	switch string(start) {
	case "\x1f\x8b":
		return gzip.NewReader(buffered)
	case "\xff\xfe", "\xfe\xff":
		return transform.NewReader(buffered, unicode.BOMOverride(transform.Nop)), nil
	}
	// A client can put a carriage return into a line, so it ends lines only in a file that starts without any line feed.
	if start, _ = buffered.Peek(64 << 10); bytes.Count(start, []byte("\r")) > 1 && !bytes.Contains(start, []byte("\n")) {
		return transform.NewReader(buffered, runes.Map(returnToLineFeed)), nil
	}
	return buffered, nil
}

func returnToLineFeed(r rune) rune {
	if r == '\r' {
		return '\n'
	}
	return r
}

// ParseZone parses the name of a time zone, "local", or an offset such as +02:00.
func ParseZone(text string) (*time.Location, error) {
	for _, layout := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.ParseInLocation(layout, strings.TrimPrefix(text, "UTC"), time.UTC); err == nil {
			return t.Location(), nil
		}
	}
	switch strings.ToLower(text) {
	case "local":
		return time.Local, nil
	case "utc":
		return time.UTC, nil
	}
	zone, err := time.LoadLocation(text)
	if err != nil {
		return nil, fmt.Errorf("%.60q is not a known time zone: use UTC, local, a name such as Europe/Berlin, or an offset such as +02:00", text)
	}
	return zone, nil
}
