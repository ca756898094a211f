package brokerlog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The fetch error, the failed authentication and the timeout are as Kafka 4.4 logs them.
const (
	fetchMessage = "[ReplicaManager broker=1] Error processing fetch with max size 1048576 from consumer on partition " +
		"XRDPBArVQCGb9TsriuA4zw:broken-0: PartitionData(topicId=XRDPBArVQCGb9TsriuA4zw, fetchOffset=0, logStartOffset=-1, " +
		"maxBytes=1048576, currentLeaderEpoch=Optional[0], lastFetchedEpoch=Optional.empty)"
	corruptClass = "org.apache.kafka.common.errors.CorruptRecordException"
	corrupt      = corruptClass + ": Found record size 1 smaller than minimum record overhead (14) in file /var/lib/kafka/broken-0/0.log."
	timedOut     = "CoordinatorWriteEvent(name=Timeout(key=group-size-counter)) timed out after 5000ms"
	tooFewInSync = "Messages are rejected since there are fewer in-sync replicas than required"
)

func logged(message, logger string) string {
	return "[2026-01-02 12:00:00,000] ERROR " + message + " (" + logger + ")"
}

var fetchLine = logged(fetchMessage, "kafka.server.ReplicaManager")

func authentication(address, reason string) string {
	return logged("[SocketServer listenerType=BROKER, nodeId=1] Failed authentication with "+address+
		" (channelId=127.0.0.1:32093-127.0.0.1:34004-2-75) ("+reason+")", "org.apache.kafka.common.network.Selector")
}

func timer(key, outcome string) string {
	return apache("[GroupCoordinator id=1 topic=__consumer_offsets partition=3] The write event Timeout(key=" + key + ") for the timer " +
		key + " failed due to " + outcome)
}

func coordinator(message string) string { return apache("[GroupCoordinator id=1] " + message) }

func jsonFetch(exception string) string {
	return fmt.Sprintf(`{"timeMillis":1798712044000,"message":%q,%s}`, fetchMessage, exception)
}

const (
	corruptFetch = "fetchFailed broken-0 CorruptRecordException"
	writeTimeout = "writeFailed __consumer_offsets-3 timed out after 5000ms"
	badHandshake = "authenticationFailed 10.0.0.1 SSL handshake failed"
)

// failures maps a log to the kind, the subject and the reason of its only event, or to "" if it has none.
var failures = map[string]string{
	fetchLine + "\n" + corrupt + "\n\tat a.B.c(B.java:1)\n":                                      corruptFetch,
	"[pod/k-0/kafka] " + fetchLine + "\r\n[pod/k-0/kafka] " + corrupt:                            corruptFetch,
	fmt.Sprintf("{\"log\":%q}\n{\"log\":%q}", fetchLine, corruptClass+"\n"):                      corruptFetch,
	"2026-01-02 12:00:00 ERROR [handler-0] ReplicaManager:76 - " + fetchMessage + "\n" + corrupt: corruptFetch,
	strings.Replace(fetchLine, "XRDPBArVQCGb9TsriuA4zw:", "", 1) + "\n" + corrupt:                corruptFetch,
	jsonFetch(`"thrown":{"cause":{"name":"java.io.IOException"},"name":"` + corruptClass + `"}`): corruptFetch,
	jsonFetch(`"exception":{"exception_class":"` + corruptClass + `"}`):                          corruptFetch,
	jsonFetch(`"error.type":"` + corruptClass + `"`):                                             corruptFetch,
	fetchLine + "\njava.lang.OutOfMemoryError":                                                   "fetchFailed broken-0 OutOfMemoryError",
	fetchLine + "\n" + apache("Another entry with a java.io.IOException: text"):                  "fetchFailed broken-0 ",
	fetchLine: "fetchFailed broken-0 ",
	strings.Replace(fetchLine, "from consumer", "from replica [2]", 1) + "\n" + corrupt: "",

	authentication("/10.0.0.1", "SSL handshake failed"):                                               badHandshake,
	authentication("app.example.com/10.0.0.1", "SSL handshake failed"):                                badHandshake,
	strings.Replace(authentication("/10.0.0.1", "SSL handshake failed"), "Failed ", "Failed re-", 1):  badHandshake,
	strings.Replace(authentication("/10.0.0.1", "SSL handshake failed"), "=BROKER", "=CONTROLLER", 1): "",
	authentication("/0:0:0:0:0:0:0:1", "Authentication failed: Invalid username or password"): "authenticationFailed 0:0:0:0:0:0:0:1 " +
		"Authentication failed: Invalid username or password",

	timer("group-size-counter", timedOut+". Rescheduling it. "):                                                                   writeTimeout,
	timer("heartbeat-g-m", timedOut+". Ignoring it. "):                                                                            writeTimeout,
	timer("g", "This is not the correct coordinator.. Ignoring it because the coordinator is not active."):                        "",
	timer("g failed due to "+timedOut+". Ignoring it. ", "Unknown member. Ignoring it. "):                                         "",
	coordinator("Writing records to __consumer_offsets-3 failed due to: " + tooFewInSync + ".."):                                  "writeFailed __consumer_offsets-3 " + tooFewInSync,
	coordinator("Writing records to __consumer_offsets-3 failed due to: For requests intended only for the leader, this error.."): "",
	coordinator("Failed to write records to __consumer_offsets-3 because this broker is no longer the leader of the partition."):  "",

	apache("[GroupMetadataManager brokerId=1] Error loading offsets from __consumer_offsets-3"): "loadFailed __consumer_offsets-3 ",
}

func TestFailures(t *testing.T) {
	for text, want := range failures {
		events, counts := parse(text, 11)
		var got []string
		for _, e := range events {
			assert.Empty(t, e.Group, text)
			got = append(got, fmt.Sprint(e.Kind, " ", e.Topic+e.Host, " ", e.Reason))
		}
		assert.Equal(t, want, strings.Join(got, "\n"), text)
		assert.Zero(t, counts.Unrecognized+counts.Rejected, text)
	}
}

func TestFetchErrorInDatagram(t *testing.T) {
	var events []Event
	p := collecting(&events)
	p.ParseDatagram([]byte(fetchLine + "\n" + corrupt + "\n" + apache(expired)))
	p.ParseDatagram([]byte(fetchLine))
	require.Len(t, events, 2)
	assert.Equal(t, []string{"CorruptRecordException", ""}, []string{events[0].Reason, events[1].Reason})
}

// A client chooses the name of its SASL mechanism, which the reason quotes.
func TestReasonCannotChangeTheHost(t *testing.T) {
	for _, reason := range []string{authentication("/10.0.0.2", "x"), "x)\n" + fetchLine, apache(expired), apache(denial("g"))} {
		var events []Event
		collecting(&events).ParseDatagram([]byte(authentication("/10.0.0.1", reason)))
		require.Len(t, events, 1, reason)
		assert.Equal(t, []string{"10.0.0.1", reason}, []string{events[0].Host, events[0].Reason})
	}
}

func TestOtherLinesDoNotAllocate(t *testing.T) {
	p := Parser{}
	for _, line := range []string{
		logged("[ReplicaManager broker=1] Stopping serving replicas in dir /data", "kafka.server.ReplicaManager"),
		`{"timeMillis":1798712044000,"message":"[SocketServer listenerType=BROKER, nodeId=1] Enabling request processing."}`,
		strings.Replace(fetchLine, "from consumer", "from replica [2]", 1),
		coordinator("Writing records to __consumer_offsets-3 failed due to: This is not the correct coordinator.."),
		corrupt,
	} {
		b := []byte(line)
		assert.Zero(t, testing.AllocsPerRun(10, func() { p.Parse(b) }), line)
	}
}

func TestFloodOfFailedAuthentications(t *testing.T) {
	base := NewLog(nil)
	p := Parser{Emit: base.Add}
	p.Parse([]byte(apache(expired)))
	p.Parse([]byte(apache(denial("g"))))
	for i := range 5000 {
		p.Parse([]byte(authentication(fmt.Sprintf("/10.1.%d.%d", i/250, i%250), "SSL handshake failed")))
		p.Parse([]byte(authentication("/10.0.0.1", "SSL handshake failed")))
	}
	assert.LessOrEqual(t, base.hosts.bytes, maxHostBytes)
	l := NewLog(base)
	l.Add(&Event{Kind: AuthenticationFailed, Host: "10.0.0.2", At: 1})
	assert.Len(t, l.Of("g"), 2)
	assert.Empty(t, l.Of(""))
	events := l.OfHosts("10.0.0.1", "10.0.0.2", "10.0.0.3")
	require.Len(t, events, 2)
	assert.Equal(t, []string{"10.0.0.2", "10.0.0.1"}, []string{events[0].Host, events[1].Host})
	assert.Empty(t, (*Log)(nil).OfHosts("10.0.0.1"))
}
