package api

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

// Describe summarizes the cost in one line, whose wording may change. It returns "" if c is nil, or if nothing was
// paused, read again or skipped.
func (c *Cost) Describe() string {
	if c == nil || c.Partitions == 0 {
		return c.redelivery()
	}
	text := wording.PausedFor(c.paused())
	if c.LongestMs > 0 && c.Recovery != nil {
		if n := c.Recovery.MinMessages; n > 0 {
			text += ", fell at least " + humanize.Count(n, "message") + " behind,"
		}
		text += " and " + c.recovery()
	}
	if redelivery := c.redelivery(); redelivery != "" {
		text += "; " + redelivery
	}
	return text
}

// redelivery returns the clause on messages that were read again or skipped, or "" if there were none or c is nil.
func (c *Cost) redelivery() string {
	if c == nil {
		return ""
	}
	return wording.Redelivery(c.RereadMessages, c.SkippedMessages)
}

func (c *Cost) paused() wording.Paused {
	return wording.Paused{
		Count: c.Partitions, Of: c.Assigned, Tasks: c.Tasks, LongestMs: c.LongestMs, AtMostMs: c.AtMostMs,
		Unequal: c.TotalMs < int64(c.Partitions)*c.LongestMs,
	}
}

// recovery returns the part of a sentence that states whether the paused partitions have caught up. c.Recovery must be
// set.
func (c *Cost) recovery() string {
	have, were := "have", "were"
	if c.Partitions == 1 {
		have, were = "has", "was"
	}
	switch r := c.Recovery; {
	case r.AfterMs == nil:
		return have + " not caught up yet"
	case r.State == "caughtUp" && *r.AfterMs == 0:
		return "caught up immediately"
	case r.State == "caughtUp":
		return "caught up " + humanize.Millis(*r.AfterMs) + " later"
	default:
		return were + " still behind at the last check, " + humanize.Millis(*r.AfterMs) + " later"
	}
}

// maxPauses is how many pauses of a rebalance are listed without -o wide.
const maxPauses = 3

// costLines returns the lines that describe the cost of a rebalance and its longest pauses.
func costLines(t *display.Text, r *Rebalance) (lines []string) {
	if r.Cost != nil && len(r.Pauses) == 0 && r.Cost.redelivery() == "" && r.CompletedAt != nil && keepsTopics(r) {
		return []string{"none: nothing was paused"}
	}
	indent := ""
	if text := r.Cost.Describe(); text != "" {
		lines, indent = append(lines, text), "  "
	}
	longest := sorting.Collect(slices.Values(r.Pauses), func(a, b Pause) int {
		return cmp.Compare(b.length(), a.length())
	})
	for i := range longest {
		if i == maxPauses && !t.Wide {
			return append(lines, indent+"and "+humanize.Count(len(longest)-i, "shorter pause"))
		}
		lines = append(lines, indent+pauseText(t, r, &longest[i]))
	}
	return lines
}

// keepsTopics reports whether the group had partitions before the rebalance, and still consumes all of their topics.
// This matters because dropping a topic stops its consumption without counting as a pause.
func keepsTopics(r *Rebalance) bool {
	before, after := make(Assignment), make(Assignment)
	for i := range r.Members {
		maps.Copy(before, *cmp.Or(r.Members[i].Before, new(Assignment)))
		maps.Copy(after, *cmp.Or(r.Members[i].After, new(Assignment)))
	}
	for topic := range before {
		if len(after[topic]) == 0 {
			return false
		}
	}
	return len(before) > 0
}

// length returns the duration of the pause in milliseconds. A pause that has not ended counts as longer than any other.
func (p *Pause) length() int64 {
	if p.Until == nil {
		return math.MaxInt64
	}
	return int64(*p.Until - p.From)
}

var pauseReasons = map[string]string{
	"revoked":        "handed over to another member",
	"rejoined":       "revoked while the member rejoined",
	"left":           "the member had left or was removed",
	"sessionTimeout": "the member's session timed out (likely)",
	"pollTimeout":    "the member exceeded its poll interval or rebalance timeout (likely)",
}

func pauseText(t *display.Text, r *Rebalance, p *Pause) string {
	why := cmp.Or(pauseReasons[p.Reason], humanize.Name(p.Reason))
	if p.Until == nil {
		return fmt.Sprintf("%s paused around %s (not resumed in this rebalance): %s", r.assignmentText(p.Partitions), t.Format(int64(p.From)), why)
	}
	lasted := humanize.Millis(p.length())
	if p.From-p.Earliest > wording.PauseToleranceMs {
		lasted += " to " + humanize.Millis(*p.Until-p.Earliest)
	}
	return fmt.Sprintf("%s for %s until %s: %s", r.assignmentText(p.Partitions), lasted, t.Format(int64(*p.Until)), why)
}
