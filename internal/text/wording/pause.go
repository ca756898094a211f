package wording

import (
	"fmt"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Paused describes partitions that were not consumed during a rebalance, or tasks that did not run.
type Paused struct {
	Count int
	Of    int // how many the group was assigned; 0 if that should not be mentioned
	Tasks bool
	// LongestMs is the longest total pause of one partition. AtMostMs is its upper bound, given the offset commits.
	LongestMs, AtMostMs int64
	Unequal             bool // some partitions were paused for less than LongestMs
}

// PauseToleranceMs is the uncertainty, in milliseconds, above which a pause's duration is reported as a bound instead
// of an exact value.
const PauseToleranceMs = 1000

// PausedFor returns a message stating how many partitions were paused, and for how long.
func PausedFor(p Paused) string {
	noun, verb := "partition", " were paused for "
	if p.Tasks {
		noun = "task"
	}
	if p.Count == 1 {
		verb = " was paused for "
	}
	subject := humanize.Count(p.Count, noun)
	if p.Of > p.Count {
		subject = fmt.Sprintf("%d of %d %ss", p.Count, p.Of, noun)
	}
	lowerBound := p.AtMostMs-p.LongestMs > max(PauseToleranceMs, p.LongestMs/4)
	switch {
	case p.LongestMs == 0:
		return subject + verb + "at most " + humanize.Millis(p.AtMostMs)
	case lowerBound && p.Unequal:
		return subject + " were paused (the longest for at least " + humanize.Millis(p.LongestMs) + ")"
	case lowerBound:
		verb += "at least "
	case p.Count > 1:
		verb += "up to "
	}
	return subject + verb + humanize.Millis(p.LongestMs)
}

// Movable formats the count n followed by the noun for what a rebalance moves: "tasks" if protocolType identifies a
// Kafka Connect group, and "partitions" otherwise.
func Movable(n int, protocolType string) string {
	noun := "partition"
	if protocolType == "connect" {
		noun = "task"
	}
	if n == 0 {
		return "no " + noun + "s"
	}
	return humanize.Count(n, noun)
}

// GroupLines holds the text that describes a group's current state. Each field may be empty.
type GroupLines struct {
	Findings     []LabeledLine
	Lag, Verdict []string
	// PartitionNotes holds the lines of Lag that qualify particular partitions.
	PartitionNotes []string
	// Usually and NotVisible repeat the lines of Findings about the baseline, and about what the brokers cannot show.
	Usually, NotVisible string
}

// LabeledLine is a line of text with the label that commands print next to it.
type LabeledLine struct{ Label, Line string }

// RebalanceLines holds the text that describes one rebalance. Each field is a list of lines, and may be empty.
type RebalanceLines struct {
	Cost, Members []string
	Waiting       []string // what an unfinished rebalance waits for; each line starts with "for"
}
