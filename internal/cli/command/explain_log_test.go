package command

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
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

// useDefaultServer replaces the default address, so its callers cannot run in parallel.
func useDefaultServer(t *testing.T, url string) {
	previous := defaultServer
	t.Cleanup(func() { defaultServer = previous })
	defaultServer = url
}

// withoutSidecar makes the default address one at which nothing listens, and returns it.
func withoutSidecar(t *testing.T) string {
	stopped := httptest.NewServer(nil)
	stopped.Close()
	useDefaultServer(t, stopped.URL)
	return stopped.URL
}

const undecodable = "ERROR [Consumer clientId=c, groupId=payments] Error deserializing key/value for partition private-1 at offset 7"

func TestLogAlone(t *testing.T) {
	withoutSidecar(t)
	log := repeatedLogFlag(t, undecodable)
	for _, args := range []string{"payments", ""} {
		got := runLine("explain " + args + log + " -o json")
		require.Equal(t, cli.Incomplete, got.code, got.stderr)
		var e answer.Explanation
		require.NoError(t, json.Unmarshal([]byte(got.stdout), &e))
		assert.Equal(t, []any{"payments", true, "unknown"}, []any{e.Group, e.LogOnly, e.Answer.State})
		assert.Equal(t, "The log of payments reports a decoding error at offset 7 of private-1.", e.Answer.What)
		assert.Empty(t, e.Answer.Kind+e.Answer.Impact+e.Answer.Where+e.Answer.Why, "only the brokers know those")
		assert.Nil(t, e.Diagnosis)
		assert.Len(t, e.Missing, 1)
		assert.Contains(t, got.stderr, "add --server, --target or --bootstrap-server")
	}
	for _, format := range []string{"text", "wide"} {
		got := runLine("explain -o " + format + log).stdout
		assert.Regexp(t, `(?s)^UNKNOWN  The log of payments.*40 times.*Next.*Not checked: the lag`, got)
		assert.NotRegexp(t, `no longer exists|rebalances`, got)
		assert.NotRegexp(t, `private|payments`, runLine("explain --client-log-quotes=false -o "+format+log).stdout)
	}
	assert.NotRegexp(t, `private|payments`, runLine("explain --client-log-quotes=false -o json"+log).stdout)

	other := runLine("explain audit" + log).stdout
	assert.Contains(t, other, "The files have nothing to analyze.")
	assert.Contains(t, strings.Join(strings.Fields(other), " "), "it is from group payments")
	assert.Contains(t, runLine("explain audit"+repeatedLogFlag(t, "panic: no database")).stdout, "Nothing shows that this is about audit.")
	assert.Contains(t, runLine("explain"+repeatedLogFlag(t, "INFO stored")).stdout, "UNKNOWN  No error or warning was found in the log.")
	// The shell has expanded *.log.
	assert.Contains(t, runLine("explain"+repeatedLogFlag(t, "INFO stored")+strings.TrimPrefix(log, " --client-log")).stdout, "The log of payments")
}

func TestLogAloneClaimsNothingAboutAnUnknownFormat(t *testing.T) {
	withoutSidecar(t)
	path := filepath.Join(t.TempDir(), "otlp.json")
	const export = `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"the handler has stopped"}}]}]}]}`
	require.NoError(t, os.WriteFile(path, []byte(export), 0o600))
	got := runLine("explain --client-log " + path).stdout
	assert.Contains(t, got, "UNKNOWN  Most of the log is in a format that was not recognized.")
}

func TestLogAloneIsNoFallbackForAFailedSource(t *testing.T) {
	stopped, log := withoutSidecar(t), repeatedLogFlag(t, undecodable)
	fails := func(flags string) {
		got := runLine("explain payments " + flags + log)
		assert.Equal(t, []any{cli.Failed, ""}, []any{got.code, got.stdout}, flags)
	}
	for _, flags := range []string{"--server " + stopped, "--at 1m", "--last 2", "--server-name a"} {
		fails(flags)
	}
	t.Run("environment", func(t *testing.T) {
		t.Setenv("KRAFTSIDE_SERVER", stopped)
		fails("")
	})
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer refusing.Close()
	useDefaultServer(t, refusing.URL)
	fails("")
}

func TestGroupIsTakenFromTheLog(t *testing.T) {
	useDefaultServer(t, recorded.Serve(t, recorded.SixGroups))
	got := runJSON[answer.Explanation](t, "explain"+repeatedLogFlag(t, undecodable))
	assert.Equal(t, []any{"payments", false, true}, []any{got.Group, got.LogOnly, got.Diagnosis != nil})
	const twoGroups = "INFO [Consumer clientId=c, groupId=a] x\nINFO [Consumer clientId=c, groupId=b] x"
	for flags, want := range map[string]string{
		repeatedLogFlag(t, "ERROR x"): "names no group", repeatedLogFlag(t, twoGroups): "names 2 groups", " --client-log -": "only once",
	} {
		refused := runLine("explain" + flags)
		assert.Equal(t, cli.BadUsage, refused.code)
		assert.Contains(t, refused.stderr, want)
	}
}

// TestLogAloneAnswers checks the answers for the output of real applications and JVMs.
func TestLogAloneAnswers(t *testing.T) {
	withoutSidecar(t)
	const dir = "../../logs/applog/testdata/"
	for file, want := range map[string]string{
		"deadlocks/locks-17.txt":     `The thread dump shows a deadlock\..*between "billing-consumer" and "cache-refresh".*restart the process`,
		"deadlocks/behind-25.txt":    `shows a deadlock\..*It waits for a thread in a deadlock between "rate-loader" and "cache-refresh"`,
		"deadlocks/elsewhere-17.txt": `is polling\. Other threads are in a deadlock between`,
		"jstack.txt":                 `shows a consumer's thread in a call\..*Take another thread dump`,
	} {
		got := runLine("explain --client-log " + dir + file).stdout
		assert.Regexp(t, want, strings.Join(strings.Fields(got), " "), file)
	}
}
