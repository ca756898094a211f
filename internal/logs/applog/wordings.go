package applog

import (
	"github.com/twmb/franz-go/pkg/kerr"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
)

// wording is the ways in which libraries report one thing.
type wording struct {
	kind facts.Kind
	// errors holds the Kafka errors whose names and texts are phrases too. If there is only one, it is the code of the other phrases.
	errors  []*kerr.Error
	phrases []phrases
}

func errorsOf(all ...*kerr.Error) []*kerr.Error { return all }

// wordings is ordered by precedence, because one entry can match several: a failed handshake also fails the connection, and an eviction
// the commit.
var wordings = []wording{
	{kind: facts.MissingCodec, errors: errorsOf(kerr.UnsupportedCompressionType), phrases: []phrases{
		from(kafkaPython, "UnsupportedCodecError", "compression codec not found"),
		from(kafkaJS, "compression not implemented"),
		from(librdkafka, "bytes failed: Local: Not implemented"),
		from(aiokafka, "unknown compression codec"),
		from(kafkaGo, "its codec has not been imported"),
		from("snappy-java", "Could not initialize class org.xerial.snappy", "SnappyError: [FAILED_TO_LOAD_NATIVE_LIBRARY]"),
		from("zstd-jni", "Could not initialize class com.github.luben.zstd"),
	}},
	{kind: facts.TLSFailed, phrases: []phrases{
		from(javaClient, "SSL handshake failed", "SslAuthenticationException"),
		from(librdkafka, "Local: SSL error"),
		from(franzGo, "unable to dial: tls"),
	}},
	{kind: facts.TLSRequired, phrases: []phrases{from(kafkaGo, "broker appears to be expecting TLS")}},
	{kind: facts.AuthenticationFailed, errors: errorsOf(kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState),
		phrases: []phrases{
			from(javaClient, "failed authentication due to", "SaslAuthenticationException", "invalid credentials with SASL mechanism"),
			from(librdkafka, "SASL authentication error", "Local: Authentication failure"),
			from(sarama, "Error while performing SASL"),
		}},
	{kind: facts.UnsupportedProtocol, phrases: []phrases{
		from(javaClient, "does not support the new CONSUMER group protocol", "does not support the share group protocol",
			"does not support the STREAMS group protocol", "does not support CONSUMER_GROUP_HEARTBEAT"),
		from(librdkafka, "ConsumerGroupHeartbeat fatal error: Broker: API version"),
	}},
	// The name UNSUPPORTED_VERSION is no phrase, because an application says the same about the version of a message.
	{kind: facts.UnsupportedVersion, phrases: []phrases{
		from(javaClient, "common.errors.UnsupportedVersionException"),
		from(librdkafka, "Broker: API version not supported", "Required feature not supported by broker"),
		from(franzGo, "The version of API is not supported", "broker is too old; the broker has"),
		from(kafkaGo, "no matching versions were found between the client and the broker"),
		from(kafkaJS, "does not support the requested API version"),
		from(kafkaPython, "IncompatibleBrokerVersion", "UnrecognizedBrokerVersion", "[Error 35] UnsupportedVersionError"),
	}},
	// protocolMismatch revises these by the size that they state.
	{kind: facts.TooLarge, phrases: []phrases{
		from(librdkafka, "increase receive.message.max.bytes", "might be too large to fetch"),
		from(franzGo, "invalid large response size", "invalid negative response size", "than MaxDecompressBatchBytes"),
		from(sarama, "error decoding packet: message of length", "larger than Consumer.Fetch.Max", "batch decompressed to more than"),
		from(javaClient, "whose size is larger than the fetch size"),
		from(kafkaPython, "InvalidReceiveError: Invalid frame length"),
	}},
	// A client that has the codec can still reject the data.
	{kind: facts.Corrupt, errors: errorsOf(kerr.CorruptMessage), phrases: []phrases{
		from(javaClient, "Encountered corrupt message", "Record is corrupt", "CorruptRecordException"),
		from(kafkaPython, "CorruptRecordError"),
		from(librdkafka, "failed CRC32C check", "failed CRC32 check", "Broker: Invalid message", "Local: Invalid compressed data"),
		from(sarama, "CRC didn't match"),
		from(franzGo, "does not match calculated crc", "unable to decompress batch"),
	}},
	{kind: facts.Denied, errors: errorsOf(kerr.TopicAuthorizationFailed), phrases: []phrases{
		from(javaClient, "TopicAuthorizationException", "Not authorized to read from", "Not authorized to access topics",
			"Not authorized to commit to topics"),
		from(sarama, "not authorized to access this topic"),
	}},
	{kind: facts.Denied, errors: errorsOf(kerr.GroupAuthorizationFailed), phrases: []phrases{
		from(javaClient, "GroupAuthorizationException", "Not authorized to access group"),
		from(sarama, "not authorized to access this group"),
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.InvalidSessionTimeout), phrases: []phrases{
		from(sarama, "session timeout is outside the allowed range"),
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.InconsistentGroupProtocol), phrases: []phrases{
		from(sarama, "group protocol type is incompatible"),
		from(javaClient, "supported protocols are incompatible"),
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.GroupMaxSizeReached), phrases: []phrases{from(librdkafka, "group has reached maximum size")}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.FencedInstanceID), phrases: []phrases{
		from(librdkafka, "Static consumer fenced by other consumer"),
		from(aiokafka, "is now owned by another member"),
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.UnreleasedInstanceID, kerr.UnsupportedAssignor, kerr.InvalidRegularExpression, kerr.InvalidGroupID)},
	{kind: facts.CommitRejected, errors: errorsOf(kerr.OffsetMetadataTooLarge), phrases: []phrases{
		from(librdkafka, "Offset metadata string too large"),
		from(sarama, "larger than the configured maximum for offset metadata"),
	}},
	{kind: facts.CommitRejected, errors: errorsOf(kerr.InvalidCommitOffsetSize), phrases: []phrases{
		from(librdkafka, "Commit offset data size is not valid"),
	}},
	{kind: facts.PollTimeout, phrases: []phrases{
		from(javaClient, "poll timeout has expired"),
		belowWarn(javaClient, "poll timeout has expired"),
		from(librdkafka, "maximum poll interval (", "Maximum application poll interval"),
		from(kafkaPython, "Heartbeat poll expired"),
	}},
	// The Java client's CommitFailedException blames the poll interval, whatever removed the member.
	{kind: facts.Evicted, errors: errorsOf(kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.FencedMemberEpoch), phrases: []phrases{
		from(javaClient, "CommitFailedException"),
		belowWarn(javaClient, "Lost previously assigned partitions", "from STABLE to FENCED"),
		from(kafkaPython, "CommitFailedError", "local member_id was not recognized", "Heartbeat session expired"),
		from(librdkafka, "Broker: Unknown member", "Consumer group session timed out"),
		from(sarama, "member is not known in the current generation"),
	}},
	{kind: facts.OffsetReset, phrases: []phrases{
		belowWarn(javaClient, "Resetting offset for partition", ", resetting offset"),
		from(kafkaJS, "Offset out of range, resetting to default offset"),
		from(librdkafka, "]: offset reset (at"),
		from(kafkaGo, "is reading before the first offset for partition"),
	}},
	{kind: facts.OutOfRange, errors: errorsOf(kerr.OffsetOutOfRange), phrases: []phrases{
		from(javaClient, "NoOffsetForPartition", "is out of range for partition"),
		belowWarn(javaClient, "raising error to the application"),
		from(librdkafka, "No offset to automatically reset to"),
		from(sarama, "offset is outside the range of offsets"),
	}},
	{kind: facts.DeserializerFailed, phrases: []phrases{
		from(javaClient, "RecordDeserializationException", "Error deserializing key", "Error deserializing value", "Deserializers with error"),
		from(kafkaStreams, "Exception caught during Deserialization", "Deserialization exception handler is set to fail"),
		from(librdkafka, "Local: Key deserialization error", "Local: Value deserialization error"),
		from(confluentPython, "ValueDeserializationError", "KeyDeserializationError"),
		from(springKafka, "serializer.DeserializationException", "cannot process 'SerializationException's directly"),
		from(kafkaConnect, "Converting byte[] to Kafka Connect data failed"),
	}},
	// These frameworks wrap a handler's error, whose text could be about any other system.
	{kind: facts.Failed, phrases: []phrases{
		from(springKafka, "ListenerExecutionFailedException"),
		belowWarn(springKafka, "Record in retry and not yet recovered"),
		from(kafkaStreams, "Exception caught in process"),
		from(kafkaJS, "Error when calling each"),
		from(kafkaConnect, "Task threw an uncaught and unrecoverable", "RetriableException from SinkTask"),
	}},
	// librdkafka and kafka-go do not log throttling.
	{kind: facts.Throttled, phrases: []phrases{
		belowWarn(javaClient, "ms until timestamp"),
		belowWarn(franzGo, "broker is throttling us"),
		belowWarn(kafkaJS, "Client side throttling in effect"),
		from(kafkaPython, "throttled by broker"),
		from(sarama, "waiting for throttle timer", "FetchResponse throttled"),
	}},
	{kind: facts.UnknownTopic, errors: errorsOf(kerr.UnknownTopicOrPartition), phrases: []phrases{
		from(librdkafka, "Subscribed topic not available"),
		from(sarama, "topic or partition that does not exist"),
		from(kafkaStreams, "MissingSourceTopicException"),
	}},
	// A connection that ends before its first response has hit a proxy without a backend, or a listener with another security protocol.
	{kind: facts.Unreachable, phrases: []phrases{
		from(javaClient, "could not be established. Node may not", "could not be established. Broker may not", "Error connecting to node",
			"No resolvable bootstrap urls", "Couldn't resolve server", "terminated during authentication. This may happen",
			"rack: null) disconnected", "isFenced: false) disconnected"), // the last two end the warning about a bootstrap broker
		belowWarn(javaClient, "due to request timeout", "due to socket connection setup timeout", "Cancelled in-flight API_VERSIONS"),
		from(librdkafka, "Connect to ipv4#", "Connect to ipv6#", "Connection setup timed out", "brokers are down", "in state CONNECT",
			"Local: Broker transport failure", "Local: Host resolution failure", "request(s) timed out: disconnect"),
		belowWarn(librdkafka, "in state APIVERSION_QUERY", "broker might require SASL authentication"),
		from(sarama, "Failed to connect to broker", "run out of available brokers", "error processing FetchRequest: EOF"),
		from(franzGo, "unable to dial", "broker closed the connection immediately"),
		from(kafkaGo, "failed to dial: failed to open connection", "Unable to establish connection to consumer group coordinator"),
		from(kafkaPython, "KafkaConnectionError", "NoBrokersAvailable"),
		from(aiokafka, "Unable connect to"),
		from(kafkaJS, "Failed to connect to seed broker", "KafkaJSConnectionError", "KafkaJSRequestTimeoutError"),
	}},
	{kind: facts.CoordinatorUnavailable, errors: errorsOf(kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.CoordinatorLoadInProgress),
		phrases: []phrases{
			belowWarn(javaClient, "is unavailable or invalid", "Marking the coordinator"),
			from(kafkaPython, "Marking the coordinator dead"),
			from(librdkafka, "Local: Waiting for coordinator"),
			from(sarama, "group that is not coordinated by this broker"),
		}},
	{kind: facts.ClientError, errors: errorsOf(kerr.ConcurrentTransactions)},
	{kind: facts.Seek, phrases: []phrases{
		belowWarn(javaClient, "Seeking to offset", "Seeking to latest offset", "Seeking to LATEST offset", "{type=latest} offset of partition"),
		from("Apache Camel", "seek consumer to offset"),
	}},
	{kind: facts.Paused, phrases: []phrases{
		belowWarn(javaClient, "Pausing partitions ["),
		belowWarn(springKafka, "Paused consumption from"),
		belowWarn(kafkaJS, "Pausing fetching from"),
	}},
	{kind: facts.Restoring, phrases: []phrases{belowWarn(kafkaStreams, "Restoration in progress")}},
}
