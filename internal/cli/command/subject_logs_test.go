//go:build !beside

package command

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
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
			assert.Contains(t, e.Answer.Why, "(kafka.authorizer.logger) 856 times", log)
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
	assert.Contains(t, e.Answer.Log, "a new line (shop.Sender, RecordTooLargeException) 20 times")
	assert.Equal(t, []string{"Could not send order 59", "RecordTooLargeException: The message is 2 MB"}, e.Answer.Quote)

	hidden := runLine("explain -o json --client-log-quotes=false --topic orders --client-log " + path).stdout
	assert.Contains(t, hidden, "RecordTooLargeException")
	assert.NotContains(t, hidden, "Could not send")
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
