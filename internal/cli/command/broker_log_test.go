package command

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/test/harness/sampling"
)

// brokerLogRecordings holds a broker's log directory and its application log in several layouts, recorded by make
// record-broker-logs in the time zone +05:30. Each group is named after what happened to it, and names that start with new-
// use KIP-848. Clients of other groups imitate lines about the group victim, whose only member leaves normally.
const brokerLogRecordings = "testdata/brokerlogs"

func unpackBrokerLogs(t *testing.T, release string) (dir, flags string) {
	return unpackLogs(t, filepath.Join(brokerLogRecordings, release+".zip"))
}

// certainCauses returns the summaries of the certain causes of a group's last rebalance that quote a line, one per line.
func certainCauses(t *testing.T, group, flags string) (summaries string) {
	for _, c := range runJSON[answer.Explanation](t, "explain "+group+" "+flags).Rebalances[0].Causes {
		if c.Confidence == "certain" && c.Evidence[len(c.Evidence)-1].Log == "broker" {
			summaries += c.Summary + "\n"
		}
	}
	return summaries
}

func loggedKinds(t *testing.T, group, flags string) (kinds []string) {
	for _, e := range runJSON[answer.Explanation](t, "explain "+group+" "+flags).BrokerLog.Events {
		kinds = append(kinds, e.Kind)
	}
	return kinds
}

func checkLoggedCauses(t *testing.T, release, flags string) {
	for group, want := range map[string]string{
		"closed":     "left normally",
		"slow":       "left after exceeding max.poll.interval.ms",
		"silent":     "sent no heartbeat within its session timeout",
		"blocked":    "joined\n.* did not rejoin within the rebalance timeout",
		"requested":  `requested a rebalance, with the reason "new config"`,
		"new-closed": "left",
		"new-silent": "sent no heartbeat within its session timeout",
	} {
		if release > "4" || !strings.HasPrefix(group, "new-") {
			assert.Regexp(t, "^.* "+want+"\n$", certainCauses(t, group, flags), "%s %s", group, flags)
		}
	}
	if release > "4" {
		assert.Contains(t, loggedKinds(t, "new-refused", flags), "joinRefused", flags)
	}
	assert.Contains(t, loggedKinds(t, "oversized", flags), "recordTooLarge", flags)
	assert.Contains(t, runLine("explain denied "+flags).stderr, "User:alice is Denied", flags)
	assert.Regexp(t, `broker log, [^"]*"Preparing to rebalance`, runLine("explain closed -o wide "+flags).stdout, flags)
	waited := runJSON[answer.Explanation](t, "explain blocked "+flags).Rebalances[0].DurationMs
	if assert.NotNil(t, waited, flags) {
		assert.GreaterOrEqual(t, *waited, int64(2900), "the rebalance timeout is 3 s: %s", flags)
	}
}

func checkVictimIsUnharmed(t *testing.T, flags string) {
	assert.Regexp(t, "^.* left normally\n$", certainCauses(t, "victim", flags))
	assert.ElementsMatch(t, []string{"rebalanceStarted", "memberLeft", "rebalanceStarted"}, loggedKinds(t, "victim", flags))
}

func checkForgeriesRaiseNothing(t *testing.T, plainText, withoutLog string) {
	require.Subset(t, loggedKinds(t, "victim", plainText), []string{"denied", "sessionExpired", "recordTooLarge"}, "the forgeries must work")
	assert.Empty(t, certainCauses(t, "victim", plainText), "they contradict the true line")
	findings := func(flags string) (all []string) {
		for _, f := range runJSON[answer.Explanation](t, "explain victim "+flags).Diagnosis.Findings {
			all = append(all, f.Severity+" "+f.Kind)
		}
		return all
	}
	assert.Equal(t, findings(withoutLog), findings(plainText))
}

func TestRecordedBrokerLogs(t *testing.T) {
	for _, release := range sampling.Pick([]string{"3.3", "3.9", "4.0", "4.4"}, []string{"4.4"}) {
		t.Run(release, func(t *testing.T) {
			dir, flags := unpackBrokerLogs(t, release)
			with := flags + " --broker-log " + dir
			for _, layout := range []string{"/server.log", "/strimzi.log", "/cfk.log"} {
				checkLoggedCauses(t, release, with+layout)
			}
			checkForgeriesRaiseNothing(t, with+"/server.log", flags)
			if release > "4" {
				checkLoggedCauses(t, release, with+"/json.log")
				checkVictimIsUnharmed(t, with+"/json.log")
			}
			assert.Contains(t, strings.Join(strings.Fields(runLine("explain closed -o wide "+flags).stdout), " "), wording.SuggestBrokerLog)

			log, err := os.ReadFile(dir + "/server.log")
			require.NoError(t, err)
			honest, _, _ := bytes.Cut(log, []byte("joins group victim"))
			lines := brokerlog.Lines{Parser: &brokerlog.Parser{Emit: func(*brokerlog.Event) {}}}
			for line := range bytes.Lines(honest) {
				before := lines.Counts
				_, _ = lines.Write(line)
				assert.Equal(t, before.Unrecognized+before.Rejected, lines.Unrecognized+lines.Rejected, "%s", line)
			}
			t.Logf("%+v", lines.Counts)
		})
	}
}

func TestBrokerLogAsPeopleSaveIt(t *testing.T) {
	dir, flags := unpackBrokerLogs(t, "4.4")
	log, err := os.ReadFile(dir + "/server.log")
	require.NoError(t, err)
	save := func(content []byte) string {
		path := filepath.Join(t.TempDir(), "log")
		require.NoError(t, os.WriteFile(path, content, 0o644))
		return path
	}
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, _ = w.Write(log) // Close returns the error
	require.NoError(t, w.Close())
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(bytes.ReplaceAll(log, []byte("\n"), []byte("\r\n")))
	require.NoError(t, err)
	prefixed := func(prefix string) string { return save(regexp.MustCompile(`(?m)^`).ReplaceAll(log, []byte(prefix))) }
	flags += " --broker-log "
	for name, paths := range map[string]string{
		"gzip": save(zipped.Bytes()), "PowerShell": save(wide),
		"kubectl": prefixed("[pod/kafka-0/kafka] "), "journald": prefixed("Dec 31 10:00:00 kafka-1 kafka-server-start.sh[812]: "),
		"overlapping files": save(log) + " " + save(log) + " " + save(nil), "explicit zone": save(log) + " --broker-log-zone +05:30",
	} {
		assert.Contains(t, certainCauses(t, "closed", flags+paths), "left normally", name)
	}
	truncated := runLine("explain closed -o json " + flags + save(zipped.Bytes()[:zipped.Len()-20]))
	assert.Equal(t, cli.Incomplete, truncated.code)
	assert.Contains(t, truncated.stdout, "has left group through explicit")
	wrongZone := flags + save(log) + " --broker-log-zone UTC"
	assert.Contains(t, certainCauses(t, "closed", wrongZone), "left normally")
	assert.Contains(t, runLine("explain closed "+wrongZone).stderr, "only in the time zone UTC+05:30")
	assert.NotContains(t, runLine("explain closed "+flags+save(log)+" --broker-log-zone Asia/Kolkata").stderr, "zone")

	denial := save(regexp.MustCompile(`.*User:alice is Denied.*`).Find(log))
	departure := save(regexp.MustCompile(`.*Member .* in group silent has failed.*`).Find(log))
	assert.Contains(t, runLine("explain silent "+flags+departure+" --broker-log-zone UTC").stderr, "could not be checked")
	for args, want := range map[string]string{
		denial: "add --broker-log-zone", t.TempDir(): "has no files", dir + "/absent": "no such file",
		denial + " --broker-log-zone Mars": "not a known time zone",
	} {
		o := runLine("explain denied " + flags + args)
		assert.Equal(t, cli.BadUsage, o.code)
		assert.Contains(t, o.stderr, want)
	}
	reworded := runLine("explain closed " + flags + save(bytes.ReplaceAll(log, []byte("] Preparing to"), []byte("] About to"))))
	assert.Contains(t, strings.Join(strings.Fields(reworded.stdout+reworded.stderr), " "), "unknown layout or wording")
}

// A log without recognized events can still have lines about the group.
func TestBrokerLogWithoutEvents(t *testing.T) {
	dir, flags := unpackBrokerLogs(t, "4.4")
	log, err := os.ReadFile(dir + "/server.log")
	require.NoError(t, err)
	for name, content := range map[string][]byte{
		"healthy KIP-848 group": regexp.MustCompile(`.*\[GroupId new-closed\].* left .*\n`).ReplaceAll(log, nil),
		"unknown layout":        regexp.MustCompile(`(?m)^\[20.*?\] `).ReplaceAll(log, nil),
	} {
		require.Contains(t, string(content), "[GroupId new-closed]", name)
		path := filepath.Join(t.TempDir(), "server.log")
		require.NoError(t, os.WriteFile(path, content, 0o644))
		text := strings.Join(strings.Fields(runLine("explain new-closed "+flags+" --broker-log "+path).stdout), " ")
		assert.Contains(t, text, "no departure, refusal or failure of this group was recognized", name)
		assert.NotContains(t, text, "has no lines about", name)
	}
}

func TestFailuresReachTheirGroup(t *testing.T) {
	dir, flags := unpackBrokerLogs(t, "4.4")
	log, err := os.ReadFile(dir + "/server.log")
	require.NoError(t, err)
	const topic, host = "orders", "/127.0.0.1" // of the group "blocked"
	at := string(regexp.MustCompile(`(?m)^\[20.*?\]`).Find(log))
	for _, name := range []string{topic, topic + "-0"} { // the second is another topic
		log = fmt.Appendf(log, "%s ERROR [ReplicaManager broker=1] Error processing fetch with max size 1 from consumer on partition "+
			"%s-0: PartitionData() (kafka.server.ReplicaManager)\njava.io.EOFException\n", at, name)
	}
	for _, address := range []string{host, "/192.0.2.1"} {
		log = fmt.Appendf(log, "%s INFO [SocketServer listenerType=BROKER, nodeId=1] Failed authentication with %s (channelId=1) "+
			"(SSL handshake failed) (org.apache.kafka.common.network.Selector)\n", at, address)
	}
	for partition := range 4 {
		log = fmt.Appendf(log, "%s ERROR [GroupMetadataManager brokerId=1] Error loading offsets from __consumer_offsets-%d "+
			"(kafka.coordinator.group.GroupMetadataManager)\n", at, partition)
	}
	path := filepath.Join(t.TempDir(), "server.log")
	require.NoError(t, os.WriteFile(path, log, 0o644))
	counts := make(map[string]int)
	for _, kind := range loggedKinds(t, "blocked", flags+" --broker-log "+path) {
		counts[kind]++
	}
	assert.Subset(t, counts, map[string]int{"fetchFailed": 1, "authenticationFailed": 1, "loadFailed": 1})
	assert.NotContains(t, runLine("explain absent "+flags+" --broker-log "+path).stderr, "Failed authentication")
}
