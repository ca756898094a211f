package applog

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The dumps are the output of jcmd and jstack -l for a Java consumer. Their names end with the JDK's version.
func loadDeadlock(t *testing.T, name string) string {
	content, err := os.ReadFile("testdata/deadlocks/" + name + ".txt")
	require.NoError(t, err)
	return string(content)
}

func TestDeadlocks(t *testing.T) {
	const inCycle = "blocked billing-consumer deadlocked=true [billing-consumer cache-refresh]"
	monitors, behind := loadDeadlock(t, "monitors-17"), loadDeadlock(t, "behind-25")
	threads, section, _ := strings.Cut(monitors, "JNI global")
	// The JVM starts at the oldest thread, which may only lead to the cycle.
	const leadIn = "=\n\"billing-consumer\":\n  waiting to lock monitor 0x1 (object 0x2, a java.lang.Object),\n  which is held by \"rate-loader\"\n\"rate-"
	for name, c := range map[string]struct{ dump, want string }{
		"monitors":               {monitors, inCycle},
		"locks in Java 17":       {loadDeadlock(t, "locks-17"), inCycle},
		"locks in Java 25":       {loadDeadlock(t, "locks-25"), inCycle},
		"twice":                  {monitors + monitors, inCycle},
		"with moved objects":     {threads + "JNI global" + strings.ReplaceAll(section, "0x0", "0x1"), inCycle},
		"in the main thread":     {loadDeadlock(t, "main-25"), "blocked main deadlocked=true [main cache-refresh]"},
		"behind the cycle":       {behind, "blocked billing-consumer deadlocked=true [rate-loader cache-refresh]"},
		"listed before it":       {strings.Replace(behind, "=\n\"rate-", leadIn, 1), "blocked billing-consumer deadlocked=true [rate-loader cache-refresh]"},
		"among other threads":    {loadDeadlock(t, "elsewhere-17"), "polling billing-consumer deadlocked=false [rate-loader cache-refresh]"},
		"without the section":    {threads, "blocked billing-consumer deadlocked=false []"},
		"without a Kafka client": {strings.ReplaceAll(loadDeadlock(t, "main-25"), `"consumer_background`, `"kafka-producer-network-thread`), "busy main deadlocked=true [main cache-refresh]"},
	} {
		result := read(t, NewSubject("billing", nil, nil, now), c.dump).Finish(time.UTC)
		require.NotEmpty(t, result.observations, name)
		got := result.observations[0].thread
		assert.Equal(t, c.want, fmt.Sprintf("%s %s deadlocked=%t %v", got.State, got.Name, got.IsDeadlocked, got.Deadlock), name)
		assert.Equal(t, got.IsDeadlocked, result.Facts.Events[0].IsDeadlocked, name)
		assert.NotContains(t, fmt.Sprint(result.Report(nil, utc, true).Threads), "Attach Listener", name)
		assert.NotContains(t, fmt.Sprint(result.Report(nil, utc, false)), "cache-refresh", name)
	}
}
