package describe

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
	"github.com/kraftside/kraftside/web/api"
)

// Cost summarizes the cost in one line, whose wording may change. It returns "" if c is nil, or if nothing was
// paused, read again or skipped.
func Cost(c *api.Cost) string {
	if c == nil || c.Partitions == 0 {
		return redeliveryOf(c)
	}
	text := wording.PausedFor(pausedOf(c))
	if c.LongestMs > 0 && c.Recovery != nil {
		if n := c.Recovery.MinMessages; n > 0 {
			text += ", fell at least " + humanize.Count(n, "message") + " behind,"
		}
		text += " and " + recoveryOf(c)
	}
	if redelivery := redeliveryOf(c); redelivery != "" {
		text += "; " + redelivery
	}
	return text
}

// redeliveryOf returns the clause on messages that were read again or skipped, or "" if there were none or c is nil.
func redeliveryOf(c *api.Cost) string {
	if c == nil {
		return ""
	}
	return wording.Redelivery(c.RereadMessages, c.SkippedMessages)
}

func pausedOf(c *api.Cost) wording.Paused {
	return wording.Paused{
		Count: c.Partitions, Of: c.Assigned, Tasks: c.Tasks, LongestMs: c.LongestMs, AtMostMs: c.AtMostMs,
		Unequal: c.TotalMs < int64(c.Partitions)*c.LongestMs,
	}
}

// recoveryOf returns the part of a sentence that states whether the paused partitions have caught up. c.Recovery must be
// set.
func recoveryOf(c *api.Cost) string {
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
func costLines(t *display.Text, r *api.Rebalance) (lines []string) {
	hasNoCost := r.Cost != nil && len(r.Pauses) == 0 && redeliveryOf(r.Cost) == ""
	if hasNoCost && r.CompletedAt != nil && keepsTopics(r) {
		return []string{"none: nothing was paused"}
	}
	indent := ""
	if text := Cost(r.Cost); text != "" {
		lines, indent = append(lines, text), "  "
	}
	longest := sorting.Collect(slices.Values(r.Pauses), func(a, b api.Pause) int {
		return cmp.Compare(pauseLength(&b), pauseLength(&a))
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
func keepsTopics(r *api.Rebalance) bool {
	before, after := make(api.Assignment), make(api.Assignment)
	for i := range r.Members {
		maps.Copy(before, *cmp.Or(r.Members[i].Before, new(api.Assignment)))
		maps.Copy(after, *cmp.Or(r.Members[i].After, new(api.Assignment)))
	}
	for topic := range before {
		if len(after[topic]) == 0 {
			return false
		}
	}
	return len(before) > 0
}

// pauseLength returns the duration of the pause in milliseconds. A pause that has not ended counts as longer than any other.
func pauseLength(p *api.Pause) int64 {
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

func pauseText(t *display.Text, r *api.Rebalance, p *api.Pause) string {
	why := cmp.Or(pauseReasons[p.Reason], humanize.Name(p.Reason))
	if p.Until == nil {
		return fmt.Sprintf("%s paused around %s (not resumed in this rebalance): %s", assignmentText(r, p.Partitions), t.Format(int64(p.From)), why)
	}
	lasted := humanize.Millis(pauseLength(p))
	if p.From-p.Earliest > wording.PauseToleranceMs {
		lasted += " to " + humanize.Millis(*p.Until-p.Earliest)
	}
	return fmt.Sprintf("%s for %s until %s: %s", assignmentText(r, p.Partitions), lasted, t.Format(int64(*p.Until)), why)
}
