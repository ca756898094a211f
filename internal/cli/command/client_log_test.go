package command

import (
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

// The scenarios in test/replay/scenarios run explain with the logs of real applications. These tests cover its flags.

// writeClientLog saves a gzipped thread dump, which is shown whatever the state of the group.
func writeClientLog(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "app.log.gz")
	file, err := os.Create(path)
	require.NoError(t, err)
	packed := gzip.NewWriter(file)
	fmt.Fprint(packed, "\"closed\" #1 prio=5\n\tat java.net.Socket.read(Socket.java:1)\n\tat shop.Ledger.store(Ledger.java:40)\n\tat shop.Main.run(Main.java:9)\n")
	require.NoError(t, packed.Close())
	require.NoError(t, file.Close())
	return path
}

func TestClientLogFlags(t *testing.T) {
	_, source := unpackBrokerLogs(t, "4.4")
	path := writeClientLog(t)
	assert.Contains(t, runLine("explain closed "+source+" --client-log "+path).stdout, `Thread "closed" is in Ledger.store (Ledger.java:40)`)
	assert.Contains(t, runLine("explain closed -o wide "+source+" --client-log "+path+" "+path).stdout, "Ledger.store")
	assert.Contains(t, runLine("explain closed "+source+" --client-log "+filepath.Dir(path)).stdout, "Ledger.store")
	assert.NotContains(t, runLine("explain closed --client-log-quotes=false "+source+" --client-log "+path).stdout, "Ledger")
	assert.NotContains(t, runLine("explain closed "+source+" --client-log "+path).stderr, "the diagnosis does not use")
	for flags, want := range map[string]string{
		"closed --client-log missing.log":                          "no such file",
		"closed --client-log " + t.TempDir():                       "has no files",
		"closed --client-log-zone UTC":                             "requires --client-log",
		"closed --client-log - --client-log-zone Mars":             "not a known time zone",
		"closed --client-log - --broker-log -":                     "only one of",
		"--all --client-log -":                                     "cannot be combined",
		"closed --client-log a.log --broker-log b.log another.log": "specify one group",
	} {
		got := runLine("explain " + flags + " " + source)
		assert.Equal(t, cli.BadUsage, got.code, flags)
		assert.Contains(t, got.stderr, want, flags)
	}
}

// repeatedLogFlag returns a --client-log flag for a log that repeats one line 40 times.
func repeatedLogFlag(t *testing.T, line string) string {
	path := filepath.Join(t.TempDir(), "app.log")
	require.NoError(t, os.WriteFile(path, []byte(strings.Repeat(line+"\n", 40)), 0o644))
	return " --client-log " + path
}

// assertNoReassurance checks the text of an answer about payments, whose log is a repeated error.
func assertNoReassurance(t *testing.T, text string) {
	assert.Contains(t, text, "The brokers show no problem in payments, but its log has errors near its end.")
	assert.Contains(t, text, "40 times")
	assert.NotRegexp(t, `is healthy|is keeping up`, text)
}

func TestClientLogIsSearchedWithoutProblem(t *testing.T) {
	const failure = "cannot store the event, dropping it"
	failing, quiet := repeatedLogFlag(t, "ERROR "+failure), repeatedLogFlag(t, "INFO stored the event")
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	_, files := unpackBrokerLogs(t, "4.4")

	got := runJSON[answer.Explanation](t, "explain payments"+server+quiet).Answer
	assert.Equal(t, []string{"ok", "No error or warning was found."}, []string{got.State, got.Log})
	for _, line := range []string{"explain payments" + server, "explain closed " + files} {
		got = runJSON[answer.Explanation](t, line+failing).Answer
		assert.Equal(t, "unknown", got.State, line)
		assert.Contains(t, got.What, "log has errors near its end", line)
		assert.Equal(t, []string{failure}, got.Quote, line)
	}
	assert.Contains(t, runLine("explain payments --at 1m"+server+failing).stdout, failure)
	assertNoReassurance(t, runLine("explain payments -o wide"+server+failing).stdout)
}

func TestNewFailureAtInfoIsQuoted(t *testing.T) {
	var log strings.Builder
	for minute := range 20 {
		status := 200
		if minute >= 10 {
			status = 401
		}
		fmt.Fprintf(&log, "2020-01-01T00:%02d:00Z INFO the sink returned %d\n", minute, status)
	}
	path := filepath.Join(t.TempDir(), "app.log")
	require.NoError(t, os.WriteFile(path, []byte(log.String()), 0o644))
	line := "explain payments --server " + recorded.Serve(t, recorded.SixGroups) + " --client-log " + path

	got := runJSON[answer.Explanation](t, line).Answer
	assert.Equal(t, "The brokers show no problem in payments, but its log has new lines that may report failures.", got.What)
	assert.Contains(t, got.Log, "A new status code, 10 times")
	assert.Equal(t, []string{"the sink returned 401"}, got.Quote)
	assert.Equal(t, cli.OK, runLine(line).code)
	assert.Regexp(t, `(?s)A new status code.*> the sink returned 401.*against the log from`, runLine(line+" -o wide").stdout)
	assert.NotContains(t, runLine(line+" -o json --client-log-quotes=false").stdout, "the sink")
}

func TestEndedConsumerIsNamedWithoutProblem(t *testing.T) {
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	log := repeatedLogFlag(t, "ERROR [Consumer clientId=c, groupId=payments] Stopping container due to an Error")
	got := runJSON[answer.Explanation](t, "explain payments"+server+log).Answer
	assert.Equal(t, "The brokers show no problem in payments, but its log has an error that ended a consumer.", got.What)
	assert.Contains(t, got.Next, "restart the consumer")
}

func TestDeadlockIsNamed(t *testing.T) {
	const dumps = " --client-log ../../logs/applog/testdata/deadlocks/"
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	got := runJSON[answer.Explanation](t, "explain payments"+server+dumps+"main-25.txt").Answer
	assert.Equal(t, "unknown", got.State)
	assert.Equal(t, "The brokers show no problem in payments, but its thread dump has a deadlock.", got.What)
	assert.Equal(t, `Thread "main" is blocked in App.main (App.java:24). The JVM reports a deadlock between "main" and "cache-refresh".`, got.Stack)
}
