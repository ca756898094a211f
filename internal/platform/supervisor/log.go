package supervisor

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"
)

// logger writes lines in the formats of log/slog, which this package cannot import.
type logger struct {
	to   io.Writer
	json bool
}

// print writes one line. fields holds alternating names and values.
func (l logger) print(level, message string, fields ...any) {
	now := time.Now().Format("2006-01-02T15:04:05.000Z07:00")
	fields = append([]any{"time", now, "level", level, "msg", message}, fields...)
	var pairs []string
	for i := 0; i < len(fields); i += 2 {
		value, _ := json.Marshal(fields[i+1]) // a string, a number or a boolean
		switch bare := strings.Trim(string(value), `"`); {
		case l.json:
			pairs = append(pairs, fmt.Sprintf("%q:%s", fields[i], value))
		case bare == "" || strings.ContainsAny(bare, ` =\`):
			pairs = append(pairs, fmt.Sprintf("%s=%s", fields[i], value))
		default:
			pairs = append(pairs, fmt.Sprintf("%s=%s", fields[i], bare))
		}
	}
	line := strings.Join(pairs, " ")
	if l.json {
		line = "{" + strings.Join(pairs, ",") + "}"
	}
	fmt.Fprintln(l.to, line)
}
