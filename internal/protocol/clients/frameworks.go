package clients

import (
	"strconv"
	"strings"
)

// These sets tag a library with the framework that runs it. A tag changes the names of the library's settings.
const (
	ConnectWorker Set = (Unknown + 1) << iota
	ConnectSink
	Streams
	Spring
	Quix

	// Unconfirmed marks libraries that were recognized only by the shape of their protocol data. A library without a profile can
	// send the same.
	Unconfirmed
)

// framework describes how a framework configures its library.
type framework struct {
	name    string
	library Set
	// prefix precedes the name of each setting, and where follows it.
	prefix, where string
	// sharesSettings is set if all consumers of the group have the same settings, so that they cannot be static members.
	sharesSettings bool
	// leave says how to make the members leave the group when they shut down, if closing them is not enough.
	leave string
}

var frameworks = map[Set]framework{
	ConnectWorker: {name: "Kafka Connect worker", library: Java},
	ConnectSink: {
		name: "Kafka Connect sink", library: Java, prefix: "consumer.override.", where: " (in the connector's config)", sharesSettings: true,
	},
	Streams: {
		name: "Kafka Streams", library: Java,
		leave: "Close Kafka Streams with CloseOptions.groupMembershipOperation(LEAVE_GROUP), which needs version 4.2.",
	},
	Spring: {name: "Spring Kafka", library: Java, prefix: "spring.kafka.consumer.properties."},
	Quix:   {name: "Quix Streams", library: Librdkafka, where: " (in consumer_extra_config)"},
}

// Libraries returns s without its framework.
func (s Set) Libraries() Set { return s & Unknown }

// Framework returns the tag of the framework that the members use, or 0 if there is none or there are several.
func (s Set) Framework() Set {
	if tag := s &^ (Unknown | Unconfirmed); frameworks[tag].library != 0 && s.Libraries() == frameworks[tag].library {
		return tag
	}
	return 0
}

// FrameworkName returns the name of the framework that the members use, or "".
func (s Set) FrameworkName() string { return frameworks[s.Framework()].name }

// LeaveOnShutdown returns the framework's instruction for leaving the group at shutdown, or "" if it needs none.
func (s Set) LeaveOnShutdown(isClassic bool) string {
	if s.Framework() == Streams && !isClassic { // with KIP-1071, it leaves by default
		return ""
	}
	return frameworks[s.Framework()].leave
}

// inFramework returns the name of a library's setting as the framework's users write it.
func (s Set) inFramework(setting string) string {
	if f := frameworks[s.Framework()]; setting != "" {
		return f.prefix + setting + f.where
	}
	return ""
}

// ProvesFramework reports whether the group's protocol identifies its framework. Otherwise only names do, which any application
// can choose.
func (g *Group) ProvesFramework() bool { return g.frameworkByProtocol() != 0 }

func (g *Group) frameworkByProtocol() Set {
	switch {
	case g.ProtocolType == "connect":
		return ConnectWorker
	case g.Type == "streams", g.Assignor == "stream":
		return Streams
	}
	return 0
}

// framework returns the tag of a member's framework, or 0.
func (g *Group) framework(m *Member) Set {
	if proven := g.frameworkByProtocol(); proven != 0 {
		return proven
	}
	if connector, _ := SinkTask(m.ClientID); connector != "" {
		return ConnectSink
	}
	if knowsAssignor := g.Assignor != ""; !knowsAssignor && isStreamsClientID(m.ClientID) {
		return Streams
	}
	for _, topic := range g.Topics {
		switch suffix, delay := RetryTier(topic); {
		case delay > 0 && strings.HasSuffix(g.ID, suffix) && strings.HasPrefix(m.ClientID, "consumer-"+g.ID+"-"):
			return Spring
		case IsQuixChangelog(g.ID, topic):
			return Quix
		}
	}
	return 0
}

func isStreamsClientID(id string) bool {
	return strings.Contains(id, "-StreamThread-") && strings.HasSuffix(id, "-consumer")
}

// SinkGroupPrefix precedes a connector's name in the default group ID of its sink tasks.
const SinkGroupPrefix = "connect-"

// SinkTask returns the connector and the task that the default client ID of a Kafka Connect sink task names. connector is empty
// for any other client ID.
func SinkTask(clientID string) (connector string, task int32) {
	rest, isSink := strings.CutPrefix(clientID, "connector-consumer-")
	at := strings.LastIndexByte(rest, '-')
	if !isSink || at < 0 || !isNumber(rest[at+1:]) {
		return "", 0
	}
	number, _ := strconv.Atoi(rest[at+1:])
	return rest[:at], int32(number)
}

// isNumber reports whether s is a decimal number that fits an int32.
func isNumber(s string) bool { return s != "" && len(s) < 10 && strings.Trim(s, "0123456789") == "" }

// maxTierIndex separates the two meanings of the number in a retry topic's name: its index, or its delay in milliseconds.
const maxTierIndex = 99

// RetryTier recognizes the names that Spring Kafka gives to retry topics: TOPIC-retry, TOPIC-retry-INDEX, TOPIC-retry-DELAY and
// TOPIC-retry-DELAY-INDEX. It returns the part after TOPIC, or "" for another name, and the delay in milliseconds, or 0.
func RetryTier(topic string) (suffix string, delayMs int64) {
	const marker = "-retry"
	at := strings.LastIndex(topic, marker)
	if at <= 0 {
		return "", 0
	}
	if topic[at:] == marker {
		return marker, 0
	}
	numbers, hasNumbers := strings.CutPrefix(topic[at:], marker+"-")
	first, index, hasIndex := strings.Cut(numbers, "-")
	if !hasNumbers || !isNumber(first) || hasIndex && !isNumber(index) {
		return "", 0
	}
	if delayMs, _ = strconv.ParseInt(first, 10, 64); delayMs <= maxTierIndex {
		delayMs = 0
	}
	return topic[at:], delayMs
}

// IsDeadLetterTopic reports whether a topic has one of the names that Spring Kafka gives to dead letter topics.
func IsDeadLetterTopic(topic string) bool {
	return strings.HasSuffix(topic, "-dlt") || strings.HasSuffix(topic, ".DLT")
}

// IsChangelog reports whether a topic has the name of one of a Kafka Streams application's changelogs.
func IsChangelog(group, topic string) bool { return isInternalTopic(group, topic, "-changelog") }

// IsRepartitionTopic reports whether a topic has the name of one of a Kafka Streams application's repartition topics.
func IsRepartitionTopic(group, topic string) bool {
	return isInternalTopic(group, topic, "-repartition")
}

func isInternalTopic(group, topic, suffix string) bool {
	rest, isOwn := strings.CutPrefix(topic, group)
	return isOwn && strings.HasPrefix(rest, "-") && strings.HasSuffix(rest[1:], suffix)
}

// IsQuixChangelog reports whether a topic has the name of one of a Quix Streams application's changelogs. The application
// subscribes to them, but commits no offsets there.
func IsQuixChangelog(group, topic string) bool {
	rest, isChangelog := strings.CutPrefix(topic, "changelog__")
	rest, isOwn := strings.CutPrefix(rest, group)
	return isChangelog && isOwn && strings.HasPrefix(rest, "--")
}
