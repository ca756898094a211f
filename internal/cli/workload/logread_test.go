package workload

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
)

// busyLog returns a log with lines of 1 kB, which has an error shortly after the onset and another one at its end.
func busyLog(from, linesPerSecond int) string {
	var b strings.Builder
	line := func(ago, n int, text string) {
		at := testNow.Add(-time.Duration(ago)*time.Second + time.Duration(n)*time.Microsecond)
		fmt.Fprintf(&b, "%s %s\n", at.Format("2006-01-02T15:04:05.000000000Z"), text)
	}
	filler := strings.Repeat("x", 968)
	for ago := from; ago > 0; ago-- {
		if ago == 290 {
			line(ago, 0, "ERROR at the onset")
		}
		for n := range linesPerSecond {
			line(ago, n+1, filler)
		}
	}
	line(0, 0, "ERROR at the end")
	return b.String()
}

func readLog(t *testing.T, text string, edit func(*world)) (read, notes string) {
	w := newWorld(rootcause.Stalled, 300)
	w.deployOne(app("1"), steady("app", true))
	w.member("10.0.0.5", longAgo, 0)
	w.logs = map[string]string{recording.LogKey("shop", onlyPod, "app", false): text}
	if edit != nil {
		edit(w)
	}
	found, err := Find(t.Context(), w.serve(t), &w.Subject, Choice{})
	require.NoError(t, err)
	for _, log := range found.Logs(t.Context()) {
		read += string(log.Text)
	}
	return read, strings.Join(found.Report().Notes, " ")
}

func TestLogIsReadInFullUpToTheKubeletsSize(t *testing.T) {
	for _, kBPerSecond := range []int{1, 5, 12, 21} {
		text := busyLog(480, kBPerSecond)
		read, notes := readLog(t, text, nil)
		assert.True(t, read == text, "%d kB/s: %d of %d bytes", kBPerSecond, len(read), len(text))
		assert.Empty(t, notes)
	}
}

func TestLargerLogKeepsItsOnsetAndItsEnd(t *testing.T) {
	read, notes := readLog(t, busyLog(480, 100), nil)
	assert.Equal(t, 1, strings.Count(read, "ERROR at the onset"))
	assert.Equal(t, 1, strings.Count(read, "ERROR at the end"))
	assert.Regexp(t, `is too large, and was not read from 11:52:20 UTC to 11:54:\d+ UTC or from 11:56:\d+ UTC to 11:59:40 UTC\.$`, notes)
}

func TestUnreadLogIsReported(t *testing.T) {
	_, notes := readLog(t, busyLog(100, 1), nil)
	assert.Contains(t, notes, "begins at 11:58:20 UTC, after the onset")

	_, notes = readLog(t, stamp(longAgo)+" started\n"+busyLog(100, 1), nil)
	assert.Empty(t, notes, "it was only quiet")

	_, notes = readLog(t, busyLog(480, 1), func(w *world) { w.refuse(http.StatusForbidden, "log") })
	assert.Equal(t, "The log of "+onlyPod+" could not be read: permission denied.", notes)

	read, notes := readLog(t, busyLog(480, 12), func(w *world) {
		w.intercept = func(response http.ResponseWriter, r *http.Request) bool {
			isRefused := r.FormValue("limitBytes") == fmt.Sprint(onsetBytes)
			if isRefused {
				response.WriteHeader(http.StatusInternalServerError)
			}
			return isRefused
		}
	})
	assert.Contains(t, read, "ERROR at the end")
	assert.Contains(t, notes, "A part of the log of "+onlyPod+" could not be read")
}
