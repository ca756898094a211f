// Package await polls real servers in tests. Every wait has a generous deadline, so that a missed event fails its own
// test instead of using up the timeout of the whole run. AWAIT_SCALE multiplies the deadline, for slow machines.
package await

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"strconv"
	"testing"
	"time"
)

const (
	// reportMargin is the time reserved before the test binary's deadline, so that a test can report what it waited
	// for.
	reportMargin = 30 * time.Second
	// waitTimeout bounds a single wait. It exceeds the longest Kafka timeout that a test waits for.
	waitTimeout  = 8 * time.Minute
	pollInterval = 20 * time.Millisecond
)

// Context returns a context for a single wait. It is canceled when the test ends, or at the same deadline that Until
// uses.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithDeadline(t.Context(), deadline(t))
	t.Cleanup(cancel)
	return ctx
}

func deadline(t testing.TB) time.Time {
	own := time.Now().Add(scaled(t, waitTimeout))
	if end, limited := limit(t); limited && end.Before(own) {
		return end
	}
	return own
}

// Until polls until check returns nil. At the deadline, it fails the test with the description in what and the last
// error from check, which should describe the observed value. The cleanup functions of the test's servers then print
// their logs.
func Until(t testing.TB, what string, check func() error) {
	t.Helper()
	began, end := time.Now(), deadline(t)
	// A check that never returns cannot be interrupted, so the only way to report it is to end the test binary.
	watchdog := time.AfterFunc(2*time.Until(end)+reportMargin, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("%s is blocked in a check while waiting for: %s", t.Name(), what))
	})
	defer watchdog.Stop()
	for {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("timed out after %v waiting for: %s\nlast result: %v", time.Since(began).Round(time.Second), what, err)
		}
		time.Sleep(pollInterval)
	}
}

func scaled(t testing.TB, d time.Duration) time.Duration {
	text := cmp.Or(os.Getenv("AWAIT_SCALE"), "1")
	factor, err := strconv.ParseFloat(text, 64)
	if err != nil || !(factor > 0 && factor <= 1000) {
		t.Fatalf("AWAIT_SCALE is %q; want a number greater than 0 and at most 1000", text)
	}
	return time.Duration(float64(d) * factor)
}

// True polls until ok returns true.
func True(t testing.TB, what string, ok func() bool) {
	t.Helper()
	Until(t, what, func() error {
		if !ok() {
			return errors.New("the condition is false")
		}
		return nil
	})
}

// limit returns the latest time at which any wait must end, or false if the test binary has no deadline.
func limit(t testing.TB) (time.Time, bool) {
	run, ok := t.(interface{ Deadline() (time.Time, bool) }) // benchmarks and fuzz tests have no deadline
	if !ok {
		return time.Time{}, false
	}
	end, limited := run.Deadline()
	return end.Add(-min(reportMargin, time.Until(end)/10)), limited
}
