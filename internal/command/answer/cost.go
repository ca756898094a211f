package answer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/web/api"
)

func millis(ms int64) string { return span(time.Duration(ms) * time.Millisecond) }

// doubt is by how many milliseconds a pause may have been longer without a word of it.
const doubt = 1000

// longestText is for how long the worst partition was not read. Where commits leave it open whether
// that was much longer, it says so in the place of a word that it is given.
func longestText(u *api.Unread, word string) string {
	if u.AtMostMs-u.LongestMs > max(doubt, u.LongestMs/4) {
		word = "at least "
	}
	return word + millis(u.LongestMs)
}

// notRead says how many partitions were not read, and of how many if those are more.
func notRead(u *api.Unread, of int) string {
	what, did := "partition", "were not read"
	switch {
	case u.Tasks:
		what, did = "task", "did not run"
	case u.Partitions == 1:
		did = "was not read"
	}
	if of > u.Partitions {
		return fmt.Sprintf("%d of %d %ss %s", u.Partitions, of, what, did)
	}
	return count(u.Partitions, what, what+"s") + " " + did
}

// costText is a cost in one line; empty if there was none, or it is not known.
func costText(c *api.Cost) string {
	if c == nil || c.Partitions == 0 {
		return ""
	}
	text := notRead(&c.Unread, c.Assigned)
	if c.LongestMs == 0 {
		return text + " for a time that no commit shows, " + millis(c.AtMostMs) + " at most"
	}
	text += " for " + longestText(&c.Unread, "up to ")
	if r := c.Recovery; r != nil {
		text += "; lag grew by " + count(int(r.Messages), "message", "messages") + ", and " + recoveryText(c)
	}
	return text
}

// recoveryText says whether the partitions that were not read have caught up.
func recoveryText(c *api.Cost) string {
	who, r := "the last of them", c.Recovery
	if c.Partitions == 1 {
		who = "it"
	}
	switch {
	case r.AfterMs == nil:
		return who + " has not caught up yet"
	case r.State == "caughtUp":
		return who + " caught up after " + millis(*r.AfterMs)
	}
	return who + " had not caught up when it was last watched, after " + millis(*r.AfterMs)
}

// maxPauses are shown of a rebalance, unless all are wanted.
const maxPauses = 3

// costLines are what a rebalance cost, and its longest pauses.
func costLines(t *cli.Text, r *api.Rebalance) (lines []string) {
	if r.Cost != nil && len(r.Pauses) == 0 && r.CompletedAt != nil && readsOn(r) {
		return []string{"none: nothing stood still"}
	}
	indent := ""
	if text := costText(r.Cost); text != "" {
		lines, indent = append(lines, text), "  "
	}
	longest := slices.SortedStableFunc(slices.Values(r.Pauses), func(a, b api.Pause) int { return cmp.Compare(length(&b), length(&a)) })
	for i := range longest {
		if i == maxPauses && !t.Wide {
			return append(lines, indent+"and "+count(len(longest)-i, "shorter pause", "shorter pauses"))
		}
		lines = append(lines, indent+pauseText(t, &longest[i]))
	}
	return lines
}

// readsOn reports whether the group had partitions, and has all their topics still. Of a topic that it
// gave up there is no pause, though nobody reads it.
func readsOn(r *api.Rebalance) bool {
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

// length puts a pause without an end above all others.
func length(p *api.Pause) int64 {
	if p.Until == nil {
		return math.MaxInt64
	}
	return int64(*p.Until - p.From)
}

var pauseReasons = map[string]string{
	"revoked":        "handed over",
	"rejoined":       "given up to join again",
	"left":           "the member was gone",
	"sessionTimeout": "the member was silent for its session timeout (likely)",
	"pollTimeout":    "the member did not go on within its max.poll.interval.ms (likely)",
}

func pauseText(t *cli.Text, p *api.Pause) string {
	why := cmp.Or(pauseReasons[p.Reason], cli.Name(p.Reason))
	if p.Until == nil {
		return fmt.Sprintf("%s without a reader from %s: %s", partitions(p.Partitions), t.Format(int64(p.From)), why)
	}
	lasted := millis(length(p))
	if p.From-p.Earliest > doubt {
		lasted += " to " + millis(int64(*p.Until-p.Earliest))
	}
	return fmt.Sprintf("%s for %s until %s: %s", partitions(p.Partitions), lasted, t.Format(int64(*p.Until)), why)
}
