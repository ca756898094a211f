//go:build e2e && unix

package e2e

import (
	"flag"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/jvm"
)

var releases = flag.String("kafka", os.Getenv("KRAFTSIDE_KAFKA_VERSIONS"),
	"comma-separated Kafka versions to test; \"all\" for every version, empty for the newest")

// versions returns the Kafka versions selected for this run.
func versions(t *testing.T) []string {
	switch *releases {
	case "":
		return []string{jvm.Newest}
	case "all":
		return jvm.Versions()
	}
	asked := strings.Split(*releases, ",")
	for _, v := range asked {
		sameLine := func(known string) bool { return strings.HasPrefix(v, known[:strings.LastIndex(known, ".")+1]) }
		require.True(t, slices.ContainsFunc(jvm.Versions(), sameLine), "%s is not one of %v, or another patch release of those versions", v, jvm.Versions())
	}
	return asked
}

// hasNewest reports whether the newest Kafka version is selected.
func hasNewest(t *testing.T) bool { return slices.Contains(versions(t), jvm.Newest) }

// slots is a semaphore that limits the number of concurrent tests. A test keeps about half a CPU busy, and on an
// overloaded machine Kafka holds unexpected elections.
var slots = make(chan struct{}, max(2, runtime.NumCPU()))

// parallel is t.Parallel for a test that starts a cluster. It waits for a free slot.
func parallel(t *testing.T) {
	t.Parallel()
	slots <- struct{}{}
	t.Cleanup(func() { <-slots })
}

const (
	// patience is the value for Kafka and sidecar timeouts and staleness limits that must never expire in a test.
	patience     = 10 * time.Minute
	pollInterval = 20 * time.Millisecond
)

// Short names for the helpers that these tests use most.
var eventually, within = await.Until, await.Context

// throughout polls check for the duration d and fails the test if it ever returns an error.
func throughout(t testing.TB, d time.Duration, what string, check func() error) {
	t.Helper()
	for deadline := time.Now().Add(d); time.Now().Before(deadline); pause(t, pollInterval) {
		require.NoError(t, check(), what)
	}
}

func pause(t testing.TB, d time.Duration) {
	select {
	case <-t.Context().Done():
	case <-time.After(d):
	}
}
