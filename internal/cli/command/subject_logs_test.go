//go:build !beside

package command

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/test/harness/recorded"
)

func explainSubjectAsJSON(t *testing.T, flags string) (e answer.SubjectExplanation, code cli.Code) {
	o := runArgsAt(time.Now(), strings.Fields("explain -o json "+flags)) // no log is from the future
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &e), o.stderr)
	return e, o.code
}

// Broker 3 was restarted with a super.users that lacks the brokers' principal. No known message covers its denials.
func TestUnknownLineTakesThePlaceOfTheReason(t *testing.T) {
	archive, err := zip.OpenReader("testdata/brokerlogs/denied-followers.zip")
	require.NoError(t, err)
	defer archive.Close()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, archive))
	for _, log := range []string{filepath.Join(dir, "kafka-authorizer.log"), dir, "testdata/brokerlogs/denied-followers.zip"} {
		for _, subject := range []string{"--broker 3", "--cluster"} {
			e, _ := explainSubjectAsJSON(t, subject+" --metadata-dir "+dir+"/logs/__cluster_metadata-0 --broker-log "+log)
			assert.Contains(t, e.Answer.Why, "(kafka.authorizer.logger), the first of 856", log)
			require.Len(t, e.Answer.Quote, 1, log)
			assert.Regexp(t, "User:broker is Denied operation = CLUSTER_ACTION .* Fetch", e.Answer.Quote[0])
		}
	}
}

func TestProducerLogAlone(t *testing.T) {
	var log strings.Builder
	for i := range 60 {
		text := "INFO shop.Sender - Sent order %d"
		if i >= 40 {
			text = "ERROR shop.Sender - Could not send order %d\norg.apache.kafka.common.errors.RecordTooLargeException: The message is 2 MB"
		}
		fmt.Fprintf(&log, "%s "+text+"\n", time.Date(2027, 1, 2, 3, 0, 10*i, 0, time.UTC).Format(time.RFC3339), i)
	}
	path := filepath.Join(t.TempDir(), "producer.log")
	require.NoError(t, os.WriteFile(path, []byte(log.String()), 0o600))
	e, code := explainSubjectAsJSON(t, "--topic orders --client-log "+path)
	assert.Equal(t, cli.Incomplete, code)
	assert.Contains(t, e.Answer.Log, "a new error (Sender, RecordTooLargeException), the first of 20")
	assert.Equal(t, []string{"Could not send order 59", "RecordTooLargeException: The message is 2 MB"}, e.Answer.Quote)

	hidden := runLine("explain -o json --client-log-quotes=false --topic orders --client-log " + path).stdout
	assert.Contains(t, hidden, "RecordTooLargeException")
	assert.NotContains(t, hidden, "Could not send")
}

func TestLogsOfAHealthyCluster(t *testing.T) {
	const failure, denial = "ERROR Append failed\njava.io.IOException: No space left on device", "INFO User:broker is Denied"
	// Each repeats a line every 5 s in some periods, given in seconds before the end of a log of 30 minutes.
	for name, c := range map[string]struct {
		line     string
		periods  [][2]int
		isQuoted bool
	}{
		"an error all along": {failure, [][2]int{{1800, 0}}, true},
		"new denials":        {denial, [][2]int{{300, 0}}, true},
		"three restarts":     {failure, [][2]int{{1500, 1480}, {800, 780}, {30, 10}}, false},
		"a count of zero":    {"INFO Sent 90 events, 0 failed", [][2]int{{300, 0}}, false},
		"a chronic warning":  {"WARN This setting is deprecated", [][2]int{{1800, 0}}, false},
	} {
		var log strings.Builder
		for ago := 1800; ago >= 0; ago -= 5 {
			at := time.Now().Add(time.Duration(-ago) * time.Second).UTC().Format(time.RFC3339)
			fmt.Fprintln(&log, at, "INFO Rolled a segment")
			if slices.ContainsFunc(c.periods, func(p [2]int) bool { return p[0] >= ago && ago >= p[1] }) {
				fmt.Fprintln(&log, at, c.line)
			}
		}
		path := filepath.Join(t.TempDir(), "server.log")
		require.NoError(t, os.WriteFile(path, []byte(log.String()), 0o600))
		for _, flags := range []string{"--cluster --broker-log", "--broker 3001 --broker-log", "--topic orders --client-log"} {
			e, _ := explainSubjectAsJSON(t, flags+" "+path+" --server "+recorded.Serve(t, recorded.SixGroups))
			assert.Equal(t, c.isQuoted, len(e.Answer.Quote) > 0, "%s: %s", name, flags)
			assert.False(t, c.isQuoted && e.Answer.State == "noProblemSeen", "%s: %s", name, flags)
		}
	}
}

func TestUnreadLogMakesTheResultIncomplete(t *testing.T) {
	var tooMany bytes.Buffer
	archive := zip.NewWriter(&tooMany)
	for i := range 1001 {
		_, err := archive.Create(fmt.Sprint(i, ".log"))
		require.NoError(t, err)
	}
	require.NoError(t, archive.Close())
	server := " --server " + recorded.Serve(t, recorded.SixGroups)
	for name, content := range map[string][]byte{"pods.zip": tooMany.Bytes(), "cut.gz": {0x1f, 0x8b, 8}, "core": bytes.Repeat([]byte{1, 0}, 999)[1:]} {
		path := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(path, content, 0o600))
		for _, flags := range []string{"payments --client-log", "payments --broker-log", "--topic orders --client-log", "--cluster --broker-log"} {
			e, code := explainSubjectAsJSON(t, flags+" "+path+server)
			assert.Equal(t, cli.Incomplete, code, "%s %s", flags, name)
			assert.NotContains(t, []string{"ok", "noProblemSeen"}, e.Answer.State, "%s %s", flags, name)
			assert.Contains(t, fmt.Sprint(e.Missing), name, flags)
		}
	}
}
