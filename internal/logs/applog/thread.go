package applog

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

type language uint8

const (
	java language = iota
	python
	golang
)

// thread summarizes a stack, whose frames are added from the top.
type thread struct {
	language language
	name, id string
	// waitsFor is the state of a goroutine, such as "select". isLasting is set if it has not changed for a minute.
	waitsFor  string
	isLasting bool
	// awaitedLock is the address of the lock or the condition that a Java thread waits for, or "".
	awaitedLock string

	frames, appFrames int
	// appFrame is the application's top frame, and callee the function that it has called, if there is one.
	appFrame, appFunction, callee string
	// appDepth counts the application's frames without lambdas.
	appDepth int
	// isConsumer is set if a consumer or its framework has a frame. isPolling and isInConsumer are set if the consumer's poll method,
	// or any method, is above all frames of the application.
	isConsumer, isPolling, isInConsumer bool
	// soundsLikeConsumer is set if one of the application's frames has a name that suggests so.
	soundsLikeConsumer bool
}

// These hold parts of frames. A Python frame is matched as "FILE FUNCTION", without its line number.
var (
	pollFrames = []string{
		"consumer.KafkaConsumer.poll", "consumer.KafkaShareConsumer.poll", "kgo.(*Client).Poll", "kafka-go.(*Reader).FetchMessage",
		"kafka.(*Consumer).Poll", "kafka.(*Consumer).ReadMessage", "consumer/group.py poll", "consumer/group.py KafkaConsumer.poll",
		"rd_kafka_consumer_poll", "rd_kafka_consume_batch", "Consumer_poll", "Consumer_consume",
	}
	consumerFrames = []string{
		"consumer.KafkaConsumer.", "consumer.KafkaShareConsumer.", "kgo.(*Client).Commit", "kafka-go.(*Reader).CommitMessages",
		"kafka.(*Consumer).", "consumer/group.py ", "rd_kafka_commit", "sarama.(*consumerGroupSession).Commit",
	}
	// frameworkFrames are below a handler.
	frameworkFrames = []string{
		"KafkaMessageListenerContainer$ListenerConsumer.", "internals.StreamThread.run", "runtime.WorkerSinkTask.",
		"sarama.(*consumerGroupSession).consume", "kgo.Fetches.Each",
	}

	javaLibraries = strings.Fields(`java. javax. jakarta. jdk. sun. com.sun. kotlin. kotlinx. scala. akka. reactor. feign. okhttp3. okio.
		oracle. org.apache. org.springframework. org.hibernate. org.postgresql. org.mariadb. org.eclipse. org.jboss. org.slf4j. org.rocksdb.
		org.glassfish. org.elasticsearch. ch.qos. com.zaxxer. com.mysql. com.microsoft. com.mongodb. com.datastax. com.fasterxml. com.google.
		com.amazonaws. software.amazon. redis.clients. io.netty. io.grpc. io.lettuce. io.micrometer. io.micronaut. io.quarkus. io.smallrye.
		io.vertx. io.opentelemetry. io.confluent. io.github.resilience4j.`)
	pythonLibraries = strings.Fields(`threading.py socket.py socketserver.py ssl.py selectors.py queue.py subprocess.py runpy.py contextlib.py
		<frozen anyio/ asyncio/ concurrent/ multiprocessing/ http/ urllib/ logging/ json/ urllib3/ requests/ httpx/ httpcore/ aiohttp/ botocore/ grpc/
		psycopg sqlalchemy/ pymysql/ pymongo/ redis/ django/ click/ kafka/ aiokafka/ confluent_kafka/ sentry_sdk/ tenacity/`)
	goLibraries = strings.Fields(`runtime. runtime/ internal/ sync. sync/ syscall. os. os/ net. net/ io. bufio. time. context. crypto/ database/
		encoding/ log. log/ fmt. reflect. compress/`)
)

func containsAny(text string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// maxFrames limits the frames that are examined in one thread.
const maxFrames = 300

func (t *thread) addFrame(functionBytes, fileBytes []byte) {
	if t.frames++; t.frames > maxFrames {
		return
	}
	function, file := clip(string(functionBytes), maxName), clip(string(fileBytes), maxName)
	frame := function
	if t.language == python {
		name, _, _ := strings.Cut(file, ":")
		frame = name + " " + function
	}
	isPoll := containsAny(frame, pollFrames)
	switch isInConsumer := isPoll || containsAny(frame, consumerFrames); {
	case isInConsumer:
		t.isConsumer = true
		t.isPolling, t.isInConsumer = t.isPolling || isPoll && t.appFrames == 0, t.isInConsumer || t.appFrames == 0
	case containsAny(frame, frameworkFrames):
		t.isConsumer = true
	case t.language.isApplication(function, file):
		t.addApplicationFrame(function, file)
	}
	if t.appFrames == 0 {
		t.callee = t.language.shorten(function)
	}
}

func (t *thread) addApplicationFrame(function, file string) {
	if t.appFrames++; t.appFrames == 1 {
		t.appFunction = t.language.shorten(function)
		t.appFrame = t.appFunction + " (" + path.Base(file) + ")"
	}
	if !strings.Contains(function, "lambda$") && function != "<module>" {
		t.appDepth++
	}
	t.soundsLikeConsumer = t.soundsLikeConsumer || soundsLikeConsumer([]byte(t.language.shorten(function)))
}

func (l language) isApplication(function, file string) bool {
	switch l {
	case java:
		return !logentry.StartsWith([]byte(function), javaLibraries...) && !strings.Contains(function, "$$")
	case python:
		return strings.Contains(file, ".py") && !logentry.StartsWith([]byte(file), pythonLibraries...) && !strings.Contains(file, "/lib/python")
	}
	isDependency := strings.Contains(file, "@v") || strings.Contains(file, "vendor/")
	return !logentry.StartsWith([]byte(function), goLibraries...) && !isDependency && !strings.Contains(file, "/src/runtime/")
}

// shorten removes the package of a Java class, and the import path of a Go package.
func (l language) shorten(function string) string {
	if l == golang {
		return path.Base(function)
	}
	parts := strings.Split(function, ".")
	return strings.Join(parts[max(0, len(parts)-2):], ".")
}

func soundsLikeConsumer(name []byte) bool {
	name = bytes.ToLower(name)
	return containsAny(string(name), []string{"consum", "kafka", "listener", "poll", "message", "record", "handle"})
}

func isNamedLikeConsumer(thread string) bool {
	return containsAny(strings.ToLower(thread), []string{"consum", "kafka", "streamthread"})
}

// isClientInternal reports whether the thread is one of the Java client's own.
func (t *thread) isClientInternal() bool {
	return logentry.StartsWith([]byte(t.name), "kafka-coordinator-heartbeat-thread", "consumer_background_thread", "kafka-producer-network-thread",
		"kafka-admin-client-thread", "kafka-kerberos-refresh-thread", "kafka-expiring-relogin-thread")
}

// isIdle reports whether the thread waits as a server, a timer or a main thread does, and not for the result of a call.
func (t *thread) isIdle() bool {
	awaitsWork := containsAny(t.callee, []string{".accept", ".Accept", "Serve", "serve_forever", "Group).Wait", "Thread.join", "Queue.take", "Queue.get"})
	// A goroutine that waits for a channel has no callee.
	if awaitsWork && !t.isConsumer || t.language == golang && (t.callee == "" || strings.HasPrefix(t.callee, "runtime.")) {
		return true
	}
	waits := t.callee == "" || containsAny(t.callee, []string{"sleep", "Sleep", ".park", ".wait", ".join", ".await", "Event.wait", ".Wait"})
	return waits && t.appDepth <= 1 || t.appDepth == 0 && t.language == python && t.callee == "run" // an event loop
}
