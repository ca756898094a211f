package shortanswer

import (
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Time is a moment that a part mentions, in Unix milliseconds, and the part's text from there to its next time or its end.
type Time struct {
	At   int64  `cbor:"At"`
	Then string `cbor:"Then,omitempty"`
}

// Dating is how an output words times.
type Dating struct{ now int64 }

// Absolute words a time as "at 2027-01-04 03:04:11 UTC", which stays true.
var Absolute Dating

// Ago returns a Dating that words a time as "7 min ago", for a reader at now, in Unix milliseconds.
func Ago(now int64) Dating { return Dating{now} }

// timeMark encloses a time in a draft. Escaped text has no control characters, so a name cannot contain it.
const timeMark = "\x00"

// At returns a placeholder for a time in Unix milliseconds, which fits into a sentence like "7 min ago". Text that contains one is a
// draft: pass it to Parts.Add or Dating.Finish.
func At(ms int64) string { return timeMark + strconv.FormatInt(ms, 10) + timeMark }

// Finish words the times in a draft.
func (d Dating) Finish(draft string) string { return d.word(extractTimes(draft)) }

func extractTimes(draft string) (text string, times []Time) {
	text, rest, hasTime := strings.Cut(draft, timeMark)
	for hasTime {
		var t Time
		number, after, _ := strings.Cut(rest, timeMark)
		t.At, _ = strconv.ParseInt(number, 10, 64) // At has formatted it
		t.Then, rest, hasTime = strings.Cut(after, timeMark)
		times = append(times, t)
	}
	return text, times
}

func (d Dating) word(text string, times []Time) string {
	for _, t := range times {
		switch {
		case d != Absolute:
			text += humanize.Seconds(max(0, d.now-t.At)) + " ago"
		case text == "":
			text = "At " + stamp(t.At)
		default:
			text += "at " + stamp(t.At)
		}
		text += t.Then
	}
	return text
}

func stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime + " MST") }
