// Package textlog opens saved or piped logs as people have them, and parses the name of their time zone.
package textlog

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"

	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// Decode returns the text of a log, which may be gzipped.
func Decode(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(r, 256<<10)
	if start, _ := buffered.Peek(2); string(start) != "\x1f\x8b" { // the next read returns the error
		return textfile.NewReader(buffered), nil
	}
	unzipped, err := gzip.NewReader(buffered)
	if err != nil {
		return nil, err
	}
	return textfile.NewReader(unzipped), nil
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
