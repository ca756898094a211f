//go:build unix

package recorder

import (
	"bytes"
	"os"
	"regexp"
)

var (
	concernsGroups = regexp.MustCompile(`\[GroupCoordinator |kafka\.authorizer\.logger`)
	// retriedFailure matches the entries that a client can cause hundreds of times per second. It captures the time, truncated
	// to 10 s, and the partition or the host.
	retriedFailure = regexp.MustCompile(
		`^(\[.{18}).*(Error processing fetch .* on partition \S+|Failed authentication with \S+|Rejected connection from \S+)`)
	// lifecycle matches the entries about a broker's start, its log recovery and its shutdown.
	lifecycle = regexp.MustCompile(`^\[.{23}\] INFO .*(Recovering \d+ logs|Completed load of|Loaded \d+ logs|Loading logs from|` +
		`Skipping recovery|Kafka Server started|Terminating process|Transition from \w+ to \w+|Shrinking ISR)`)
	// problem captures the time, truncated to 10 s, and the beginning of the message.
	problem = regexp.MustCompile(`^(\[.{18}).{5}\] (?:WARN|ERROR|FATAL) (.{0,150})`)
	digits  = regexp.MustCompile(`\d+`)
)

// keptLines returns the entries of a broker's application log that concern consumers, and optionally those about the broker
// itself. It omits stack frames, and keeps one retriedFailure per subject, and one problem per wording, in each 10 s.
func keptLines(path string, aboutBroker bool) (kept []byte, err error) {
	content, err := os.ReadFile(path)
	seen := make(map[string]bool)
	isFirst := func(period, subject []byte) bool {
		key := string(period) + string(subject)
		wasSeen := seen[key]
		seen[key] = true
		return !wasSeen
	}
	keepsEntry := func(line []byte) bool {
		if match := retriedFailure.FindSubmatch(line); match != nil {
			return isFirst(match[1], match[2])
		}
		if concernsGroups.Match(line) {
			return true
		}
		if match := problem.FindSubmatch(line); match != nil {
			return aboutBroker && isFirst(match[1], digits.ReplaceAll(match[2], nil))
		}
		return aboutBroker && lifecycle.Match(line)
	}
	keeps := false
	for line := range bytes.Lines(content) {
		if line[0] == '[' { // other lines continue an entry
			keeps = keepsEntry(line)
		}
		if keeps && line[0] != '\t' {
			kept = append(kept, line...)
		}
	}
	return kept, err
}
