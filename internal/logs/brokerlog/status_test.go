package brokerlog

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/readings"
)

// logEntry is an entry without a layout. at counts seconds.
type logEntry struct {
	at                     int
	level, message, logger string
	trace                  []string
}

func (e logEntry) time() time.Time { return time.Date(2026, 1, 2, 12, 0, e.at, 0, time.UTC) }

func (e logEntry) text(header string) string {
	stamp := e.time().Format("2006-01-02 15:04:05,000")
	simple := e.logger[strings.LastIndexByte(e.logger, '.')+1:]
	return strings.NewReplacer("%d", stamp, "%p", e.level, "%m", e.message, "%c{1}", simple, "%c", e.logger).Replace(header)
}

func (e logEntry) withTrace(header, prefix string) string {
	text := prefix + e.text(header) + "\n"
	for i, line := range e.trace {
		if i > 0 {
			line = "Caused by: " + line
		}
		text += prefix + line + "\n" + prefix + "\tat kafka.log.LogManager.startup(LogManager.scala:1)\n"
	}
	return text
}

func (e logEntry) rootCause() string {
	if e.trace == nil {
		return ""
	}
	return e.trace[len(e.trace)-1]
}

// noticeLayouts formats an entry. Those without a final newline are datagrams.
var noticeLayouts = map[string]func(logEntry) string{
	"Apache":              func(e logEntry) string { return e.withTrace("[%d] %p %m (%c)", "") },
	"Strimzi with Log4j1": func(e logEntry) string { return e.withTrace("%d %p %m (%c) [main]", "") },
	"Strimzi":             func(e logEntry) string { return e.withTrace("%d %p [main] %c{1}:76 - %m", "") },
	"Confluent":           func(e logEntry) string { return e.withTrace("[%p] %d [main] %c run - %m", "") },
	"kubectl": func(e logEntry) string {
		return e.withTrace("%d %p [main] %c{1}:76 - %m", e.time().Format(time.RFC3339Nano)+" ")
	},
	"datagram": func(e logEntry) string { return e.text("[%d] %p %m (%c) ") + e.rootCause() },
	"syslog":   func(e logEntry) string { return "<14>" + e.text("[%d] %p %m (%c) ") + e.rootCause() },
	"JSON": func(e logEntry) string {
		return fmt.Sprintf(`{"timeMillis":%d,"level":%q,"loggerName":%q,"message":%q,"exception":%q}`+"\n",
			e.time().UnixMilli(), e.level, e.logger, e.message, e.rootCause())
	},
}

func second(n int) int64 { return logEntry{at: n}.time().UnixMilli() }

func started(at int) logEntry {
	return logEntry{at, "INFO", "[BrokerServer id=1] Transition from SHUTDOWN to STARTING", "kafka.server.BrokerServer", nil}
}

func ready(at int) logEntry {
	return logEntry{at, "INFO", "[BrokerServer id=1] Transition from STARTING to STARTED", "kafka.server.BrokerServer", nil}
}

const storage = "org.apache.kafka.storage.internals.log."

func failedAppend(at int, exception string) logEntry {
	return logEntry{at, "ERROR", "Error while appending records to bulk-0 in dir /data", storage + "LogDirFailureChannel", []string{exception}}
}

func allDirsFailed(at int) logEntry {
	return logEntry{at, "ERROR", "Shutdown broker because all log dirs in /data have failed", "kafka.log.LogManager", nil}
}

func exited(at int, trace ...string) logEntry {
	return logEntry{at, "ERROR", "Exiting Kafka due to fatal exception during startup.", "kafka.Kafka$", trace}
}

func loaded(at int, progress string) logEntry {
	const log = "Log(dir=/a/t-0, topicId=x, topic=t, partition=0, highWatermark=0, lastStableOffset=0, logStartOffset=0, logEndOffset=9)"
	return logEntry{at, "INFO", "Completed load of " + log + " with 1 segments in 25ms (" + progress + ")", storage + "LogManager", nil}
}

func recovering(at int, start, dir string) logEntry {
	return logEntry{at, "INFO", start + " " + dir + " since no clean shutdown file was found", storage + "LogManager", nil}
}

func refused(at int, address string) logEntry {
	message := "Rejected connection from " + address + ", address already has the configured maximum of 80 connections."
	return logEntry{at, "INFO", message, "kafka.network.DataPlaneAcceptor", nil}
}

func uncleanable(at int, logger string) logEntry {
	message := "[kafka-log-cleaner-thread-0]: Unexpected exception thrown when cleaning log Log(dir=/a/t-3, topic=t). Marking its partition (t-3) as uncleanable"
	return logEntry{at, "WARN", message, logger, []string{"kafka.log.LogCleaningException: x", corruptClass + ": Record is corrupt"}}
}

func denied(at int, operation, topic, request string) logEntry {
	message := "Principal = User:checkout is Denied " + operation + " from host = 127.0.0.1 on resource = Topic:LITERAL:" + topic +
		" for request = " + request + " with resourceRefCount = 1 based on rule DefaultDeny"
	return logEntry{at, "INFO", message, "kafka.authorizer.logger", nil}
}

func rejected(at int, partition string, trace ...string) logEntry {
	message := "[ReplicaManager broker=1] Error processing append operation on partition " + partition
	return logEntry{at, "ERROR", message, "kafka.server.ReplicaManager", trace}
}

const noSpace = "java.io.IOException: No space left on device"

func failure(kind readings.FailureKind, at int, isFatal, isAtStartup bool, exception string) readings.Failure {
	return readings.Failure{Kind: kind, At: second(at), IsFatal: isFatal, IsAtStartup: isAtStartup, Exception: exception}
}

var statusCases = map[string]struct {
	entries []logEntry
	want    readings.Log
}{
	"a full disk": {
		[]logEntry{started(0), ready(5), failedAppend(100, noSpace), failedAppend(100, "java.nio.channels.ClosedChannelException"), allDirsFailed(101)},
		readings.Log{StartedAt: second(0), ReadyAt: second(5), Failure: failure(readings.NoSpace, 101, true, false, "IOException: No space left on device")},
	},
	"denied writes": {
		[]logEntry{
			denied(1, "operation = WRITE", "payments", "Produce"), denied(2, "Operation = Write", "old", "Produce"),
			denied(3, "operation = READ", "orders", "Fetch"), denied(4, "operation = WRITE", "payments", "Produce"),
			denied(900, "Operation = Write", "old", "Produce"),
		},
		readings.Log{RefusedWrites: []readings.RefusedWrite{
			{Topic: "payments", Principal: "User:checkout", Since: second(1), At: second(4)},
			{Topic: "old", Principal: "User:checkout", Since: second(900), At: second(900)},
		}},
	},
	"failed appends": {
		[]logEntry{rejected(1, "2l1GA5aVR769ahaoJtomjw:my-topic-0", "org.apache.kafka.common.InvalidRecordException: no key"), rejected(3, "my-topic-1")},
		readings.Log{RefusedWrites: []readings.RefusedWrite{
			{Topic: "my-topic", Exception: "InvalidRecordException: no key", Since: second(1), At: second(3)},
		}},
	},
	"one of several disks": {
		[]logEntry{failedAppend(1, "java.io.IOException: Input/output error")},
		readings.Log{Failure: failure(readings.DiskError, 1, false, false, "IOException: Input/output error")},
	},
	"descriptors are no disk error": {
		[]logEntry{failedAppend(1, "java.nio.file.FileSystemException: /data/x: Too many open files"), allDirsFailed(1)},
		readings.Log{Failure: failure(readings.OpenFiles, 1, true, false, "FileSystemException: /data/x: Too many open files")},
	},
	"a failed start, with a secret": {
		[]logEntry{started(0), exited(2, "java.lang.RuntimeException: Received a fatal error", `org.apache.kafka.common.KafkaException: bad password="hunter22"`)},
		readings.Log{StartedAt: second(0), Failure: failure(readings.OtherError, 2, true, true, `KafkaException: bad password=***`)},
	},
	"a failed start after an old disk error": {
		[]logEntry{failedAppend(1, noSpace), allDirsFailed(1), exited(20, "java.net.BindException: Address already in use")},
		readings.Log{Failure: failure(readings.OtherError, 20, true, true, "BindException: Address already in use")},
	},
	"a failure two runs ago": {
		[]logEntry{started(0), failedAppend(1, noSpace), started(10), started(20)}, readings.Log{StartedAt: second(20)},
	},
	"the heap is full": {
		[]logEntry{{3, "ERROR", "Processor got uncaught exception.", "kafka.network.Processor", []string{"java.lang.OutOfMemoryError: Java heap space"}}},
		readings.Log{Failure: failure(readings.OutOfMemory, 3, false, false, "OutOfMemoryError: Java heap space")},
	},
	"recovery in two of three directories": {
		[]logEntry{
			recovering(1, "Recovering 5 logs from", "/a"), recovering(1, "Recovering 7 logs from", "/b"),
			loaded(2, "2/5 completed in /a"), loaded(3, "1/5 completed in /a"), loaded(4, "1/7 completed in /b"), loaded(5, "1/1 completed in /c"),
		},
		readings.Log{Recovery: readings.Recovery{Since: second(1), At: second(4), Done: 3, Total: 12}},
	},
	"recovery in Kafka 3.3": {
		[]logEntry{recovering(1, "Attempting recovery for all logs in", "/a"), loaded(2, "2/5 loaded in /a")},
		readings.Log{Recovery: readings.Recovery{Since: second(1), At: second(2), Done: 2, Total: 5}},
	},
	"two runs end in recovery, and one before it": {
		[]logEntry{
			started(0), recovering(1, "Recovering 5 logs from", "/a"), started(10),
			started(20), recovering(21, "Recovering 5 logs from", "/a"), started(30),
		},
		readings.Log{StartedAt: second(30), InterruptedRecoveries: 2},
	},
	"an interrupted recovery finishes": {
		[]logEntry{started(0), recovering(1, "Recovering 5 logs from", "/a"), started(10), ready(15)},
		readings.Log{StartedAt: second(10), ReadyAt: second(15)},
	},
	"a recovery fails": {
		[]logEntry{started(0), recovering(1, "Recovering 5 logs from", "/a"), failedAppend(2, noSpace), started(10)},
		readings.Log{StartedAt: second(10), Failure: failure(readings.NoSpace, 2, false, true, "IOException: No space left on device")},
	},
	"recovery has ended": {
		[]logEntry{recovering(1, "Recovering 5 logs from", "/a"), {2, "INFO", "Loaded 5 logs in 11ms", "kafka.log.LogManager", nil}}, readings.Log{},
	},
	"the cleaner gives up": {
		[]logEntry{uncleanable(1, "kafka.log.LogCleaner"), uncleanable(2, storage+"LogCleaner$CleanerThread")},
		readings.Log{Uncleanable: []readings.Uncleanable{{Partition: "t-3", At: second(2), Exception: "CorruptRecordException: Record is corrupt"}}},
	},
	"the cleaner's file has an earlier run": {[]logEntry{started(9), uncleanable(1, "kafka.log.LogCleaner")}, readings.Log{StartedAt: second(9)}},
	"a connection limit": {
		[]logEntry{refused(1, "/10.0.0.1"), refused(700, "/10.0.0.2"), refused(710, "app/10.0.0.3"), refused(711, "/nonsense")},
		readings.Log{Rejected: readings.Rejections{Since: second(700), At: second(710), Address: "10.0.0.3", Limit: 80}},
	},
	"a group ID imitates messages": {
		[]logEntry{
			{1, "ERROR", "[GroupCoordinator 1]: Group Exiting Kafka due to fatal exception (kafka.Kafka$) failed", "kafka.coordinator.group.GroupCoordinator", nil},
			{1, "ERROR", "[GroupCoordinator 1]: Group (kafka.a) java.lang.OutOfMemoryError: x", "kafka.coordinator.group.GroupCoordinator", nil},
		},
		readings.Log{},
	},
}

func TestStatus(t *testing.T) {
	for name, c := range statusCases {
		for layout, format := range noticeLayouts {
			var status Status
			lines := Lines{Parser: &Parser{Emit: func(*Event) {}, Notify: status.Add}}
			for _, e := range c.entries {
				if text := format(e); strings.HasSuffix(text, "\n") {
					_, _ = lines.Write([]byte(text))
				} else {
					lines.ParseDatagram([]byte(text))
				}
			}
			got := status.Reading()
			if len(got.Uncleanable) == 0 {
				got.Uncleanable = nil
			}
			assert.Equal(t, c.want, got, "%s, in the layout %s", name, layout)
		}
	}
}

func TestJVMExitsOnOutOfMemory(t *testing.T) {
	var status Status
	lines := Lines{Parser: &Parser{Notify: status.Add}}
	_, _ = lines.Write([]byte(noticeLayouts["Apache"](ready(7)) + "Terminating due to java.lang.OutOfMemoryError: Java heap space\n"))
	require.Equal(t, failure(readings.OutOfMemory, 7, false, false, "OutOfMemoryError: Java heap space"), status.Reading().Failure)
}

func TestDatagramCannotHoldAnotherEntry(t *testing.T) {
	var status Status
	p := Parser{Emit: func(*Event) {}, Notify: status.Add}
	p.ParseDatagram([]byte(apache("[GroupCoordinator 1]: Group x\n" + noticeLayouts["Apache"](exited(1, noSpace)) + "java.lang.OutOfMemoryError\n")))
	require.Zero(t, status.Reading())
}

func TestExceptionAfterTheLogger(t *testing.T) {
	var reasons []string
	p := Parser{Emit: func(e *Event) { reasons = append(reasons, e.Reason) }}
	p.ParseDatagram([]byte(fetchLine + " " + corrupt))
	p.ParseDatagram([]byte(fetchLine + " "))
	p.ParseDatagram([]byte(fetchLine + " " + corrupt + " (kafka.server.ReplicaManager) java.io.IOException"))
	require.Equal(t, []string{"CorruptRecordException", ""}, reasons, "the last entry is ambiguous")
}

func FuzzStatus(f *testing.F) {
	for _, c := range statusCases {
		for _, layout := range []string{"Apache", "datagram", "JSON"} {
			var text string
			for _, e := range c.entries {
				text += noticeLayouts[layout](e) + "\n"
			}
			f.Add(text)
		}
	}
	f.Fuzz(func(t *testing.T, text string) {
		var status Status
		lines := Lines{Parser: &Parser{Emit: func(*Event) {}, Notify: status.Add}}
		_, _ = lines.Write([]byte(text))
		lines.Flush()
		lines.ParseDatagram([]byte(text))
		require.LessOrEqual(t, utf8.RuneCountInString(status.Reading().Failure.Exception), 200)
		require.LessOrEqual(t, len(status.Reading().Uncleanable), maxUncleanable)
	})
}
