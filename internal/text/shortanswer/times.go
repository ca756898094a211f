package shortanswer

import (
	"strconv"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Dating is how an output words times.
type Dating struct {
	now   int64
	stamp func(int64) string
}

// Absolute words a time as "at 2027-01-04 03:04:11 UTC", which stays true.
var Absolute Dating

// Ago returns a Dating that words a time as "7 min ago", for a reader at now, in Unix milliseconds.
func Ago(now int64) Dating { return Dating{now: now} }

// Stamped is like Absolute, with a function that formats a time.
func Stamped(stamp func(ms int64) string) Dating { return Dating{stamp: stamp} }

// timeMark encloses a time in a draft. Escaped text has no control characters, so a name cannot contain it.
const timeMark = "\x00"

// At returns a placeholder for a time in Unix milliseconds, which fits into a sentence like "7 min ago". Text that contains one is a
// draft: pass it to Parts.Add or Dating.Finish.
func At(ms int64) string { return timeMark + strconv.FormatInt(ms, 10) + timeMark }

// Finish words the times in a draft.
func (d Dating) Finish(draft string) string { return d.Word(ExtractTimes(draft)) }

// ExtractTimes splits a draft into the text up to its first time, and the times with the rest.
func ExtractTimes(draft string) (text string, times []api.PartTime) {
	text, rest, hasTime := strings.Cut(draft, timeMark)
	for hasTime {
		number, after, _ := strings.Cut(rest, timeMark)
		at, _ := strconv.ParseInt(number, 10, 64) // At has formatted it
		t := api.PartTime{At: api.Time(at)}
		t.Then, rest, hasTime = strings.Cut(after, timeMark)
		times = append(times, t)
	}
	return text, times
}

// Word is the inverse of ExtractTimes, with the times in words.
func (d Dating) Word(text string, times []api.PartTime) string {
	stamp := d.stamp
	if stamp == nil {
		stamp = Stamp
	}
	for _, t := range times {
		switch {
		case d.now != 0:
			text += humanize.Seconds(max(0, d.now-int64(t.At))) + " ago"
		case text == "":
			text = "At " + stamp(int64(t.At))
		default:
			text += "at " + stamp(int64(t.At))
		}
		text += t.Then
	}
	return text
}

// Stamp formats a time with its date and zone, so that it can be copied to --at.
func Stamp(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateTime + " MST") }
