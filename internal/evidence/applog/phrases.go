package applog

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/clients"
)

// wording is the ways in which libraries report one thing. Phrases match whatever their case, spaces and punctuation.
type wording struct {
	kind facts.Kind
	// errors holds the Kafka errors whose names and texts are phrases too. The first is the code of the other phrases, if it is the only one.
	errors  []*kerr.Error
	phrases []string
	// atInfo holds further phrases that are logged below WARN. Those lines are too many to fold, so these must match exactly.
	atInfo []string
}

func errorsOf(all ...*kerr.Error) []*kerr.Error { return all }

// wordings is ordered by precedence, because one entry can match several: a failed handshake also fails the connection, and an eviction
// the commit. The phrases are from the sources of the versions in internal/facts/clients/README.md, and of Spring Kafka and Kafka Streams.
var wordings = []wording{
	{kind: facts.MissingCodec, errors: errorsOf(kerr.UnsupportedCompressionType), phrases: []string{
		"UnsupportedCodecError", "compression not implemented", "compression codec not found", "bytes failed: Local: Not implemented",
		"unknown compression codec", "its codec has not been imported", "Could not initialize class org.xerial.snappy",
		"Could not initialize class com.github.luben.zstd", "SnappyError: [FAILED_TO_LOAD_NATIVE_LIBRARY]",
	}},
	{kind: facts.TLSFailed, phrases: []string{
		"SSL handshake failed", "SslAuthenticationException", "Local: SSL error", "unable to dial: tls", "unable to dial: x509",
	}},
	{kind: facts.TLSRequired, phrases: []string{"broker appears to be expecting TLS"}},
	{kind: facts.AuthenticationFailed, errors: errorsOf(kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState),
		phrases: []string{
			"failed authentication due to", "SASL authentication error", "SaslAuthenticationException", "Local: Authentication failure",
			"Error while performing SASL", "invalid credentials with SASL mechanism",
		}},
	// protocolMismatch revises these by the size that they state.
	{kind: facts.TooLarge, phrases: []string{
		"increase receive.message.max.bytes", "might be too large to fetch", "invalid large response size", "error decoding packet: message of length",
		"larger than Consumer.Fetch.Max", "whose size is larger than the fetch size", "invalid negative response size",
		"InvalidReceiveError: Invalid frame length", "than MaxDecompressBatchBytes", "batch decompressed to more than",
	}},
	{kind: facts.Corrupt, errors: errorsOf(kerr.CorruptMessage), phrases: []string{
		"Encountered corrupt message", "Record is corrupt", "CorruptRecordException", "CorruptRecordError", "failed CRC32C check",
		"failed CRC32 check", "CRC didn't match", "does not match calculated crc", "Broker: Invalid message",
		// The client has the codec, which rejects the data.
		"unable to decompress batch", "Local: Invalid compressed data",
	}},
	{kind: facts.Denied, errors: errorsOf(kerr.TopicAuthorizationFailed), phrases: []string{
		"TopicAuthorizationException", "Not authorized to read from", "Not authorized to access topics", "Not authorized to commit to topics",
		"not authorized to access this topic",
	}},
	{kind: facts.Denied, errors: errorsOf(kerr.GroupAuthorizationFailed), phrases: []string{
		"GroupAuthorizationException", "Not authorized to access group", "not authorized to access this group",
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.InvalidSessionTimeout), phrases: []string{"session timeout is outside the allowed range"}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.InconsistentGroupProtocol), phrases: []string{
		"group protocol type is incompatible", "supported protocols are incompatible",
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.GroupMaxSizeReached), phrases: []string{"group has reached maximum size"}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.FencedInstanceID), phrases: []string{
		"Static consumer fenced by other consumer", "has been fenced by a newer instance", "is now owned by another member",
	}},
	{kind: facts.JoinRefused, errors: errorsOf(kerr.UnreleasedInstanceID, kerr.UnsupportedAssignor, kerr.InvalidRegularExpression, kerr.InvalidGroupID)},
	{kind: facts.CommitRejected, errors: errorsOf(kerr.OffsetMetadataTooLarge), phrases: []string{
		"Offset metadata string too large", "larger than the configured maximum for offset metadata",
	}},
	{kind: facts.CommitRejected, errors: errorsOf(kerr.InvalidCommitOffsetSize), phrases: []string{"Commit offset data size is not valid"}},
	{kind: facts.PollTimeout, phrases: []string{
		"poll timeout has expired", "maximum poll interval (", "Maximum application poll interval", "Heartbeat poll expired",
	}, atInfo: []string{"poll timeout has expired"}},
	// The Java client's CommitFailedException blames the poll interval, whatever removed the member.
	{kind: facts.Evicted, errors: errorsOf(kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.FencedMemberEpoch), phrases: []string{
		"CommitFailedException", "CommitFailedError", "Broker: Unknown member", "Consumer group session timed out",
		"local member_id was not recognized", "member is not known in the current generation", "Heartbeat session expired",
	}, atInfo: []string{"Lost previously assigned partitions", "from STABLE to FENCED"}},
	{kind: facts.OffsetReset, phrases: []string{
		"Offset out of range, resetting to default offset", "]: offset reset (at", "is reading before the first offset for partition",
	}, atInfo: []string{"Resetting offset for partition", ", resetting offset"}},
	{kind: facts.OutOfRange, errors: errorsOf(kerr.OffsetOutOfRange), phrases: []string{
		"NoOffsetForPartition", "No offset to automatically reset to", "offset is outside the range of offsets", "is out of range for partition",
	}, atInfo: []string{"raising error to the application"}},
	{kind: facts.DeserializerFailed, phrases: []string{
		"RecordDeserializationException", "Error deserializing key", "Error deserializing value", "Deserializers with error",
		"Exception caught during Deserialization", "Deserialization exception handler is set to fail", "Local: Key deserialization error",
		"Local: Value deserialization error", "ValueDeserializationError", "KeyDeserializationError", "serializer.DeserializationException",
		"Converting byte[] to Kafka Connect data failed", "cannot process 'SerializationException's directly",
	}},
	// These frameworks wrap a handler's error, whose text could be about any other system.
	{kind: facts.Failed, phrases: []string{
		"ListenerExecutionFailedException", "Exception caught in process", "Error when calling each", "Task threw an uncaught and unrecoverable",
		"RetriableException from SinkTask",
	}, atInfo: []string{"Record in retry and not yet recovered"}},
	{kind: facts.Throttled, phrases: []string{"ms until timestamp", "throttled by broker", "waiting for throttle timer", "broker is throttling"}},
	{kind: facts.UnknownTopic, errors: errorsOf(kerr.UnknownTopicOrPartition), phrases: []string{
		"Subscribed topic not available", "topic or partition that does not exist", "MissingSourceTopicException",
	}},
	{kind: facts.Unreachable, phrases: []string{
		"could not be established. Node may not", "could not be established. Broker may not", "Error connecting to node",
		"No resolvable bootstrap urls", "Couldn't resolve server", "Connect to ipv4#", "Connect to ipv6#", "Connection setup timed out",
		"brokers are down", "Local: Broker transport failure", "Local: Host resolution failure", "in state CONNECT",
		"request(s) timed out: disconnect", "Failed to connect to broker", "Failed to connect to seed broker",
		"run out of available brokers", "unable to dial", "failed to dial: failed to open connection", "Unable to establish connection to consumer group coordinator",
		"KafkaConnectionError", "NoBrokersAvailable", "Unable connect to", "KafkaJSConnectionError", "KafkaJSRequestTimeoutError",
		// A connection that ends before its first response has hit a proxy without a backend, or a listener with another security protocol.
		"terminated during authentication. This may happen", "broker closed the connection immediately", "broker might require SASL authentication",
		"rack: null) disconnected", "isFenced: false) disconnected", // the end of the Java client's warning about a bootstrap broker
	}, atInfo: []string{
		"due to request timeout", "due to socket connection setup timeout", "Cancelled in-flight API_VERSIONS", "in state APIVERSION_QUERY",
	}},
	{kind: facts.CoordinatorUnavailable, errors: errorsOf(kerr.CoordinatorNotAvailable, kerr.NotCoordinator, kerr.CoordinatorLoadInProgress),
		phrases: []string{"Marking the coordinator dead", "Local: Waiting for coordinator", "broker is not the coordinator"},
		atInfo:  []string{"is unavailable or invalid", "Marking the coordinator"}},
	{kind: facts.Seek, phrases: []string{"seek consumer to offset", "seeking back to offset"}, atInfo: []string{"Seeking to offset", "Seeking to latest offset", "Seeking to LATEST offset"}},
	{kind: facts.Paused, atInfo: []string{"Pausing fetching from", "Pausing partitions [", "Paused consumption from"}},
	{kind: facts.Restoring, atInfo: []string{"Restoration in progress"}},
}

// mark is something that a phrase says about its entry, other than the kind.
type mark uint32

const (
	ofClient       mark = 1 << iota // the Kafka consumer wrote the entry, or its error
	ofProducer                      // a producer or an admin client did
	namesConsumer                   // a client ID and a group ID follow, in the Java client's format
	joins                           // the consumer has joined its group
	resumes                         // the application has resumed its partitions
	listsSettings                   // the following lines are the Java consumer's settings
	statesVersion                   // the Java client's version follows
	aboutTLS                        // the error is about TLS, on a connection to any system
	aboutDecoding                   // something cannot be parsed
	aboutCall                       // a call to another system has failed
	aboutHTTP                       // the entry names an HTTP request or an HTTP error status
	aboutRegistry                   // the entry names a schema registry, or a schema that comes from one
	endsProcess                     // the error is fatal
	skipsMessage                    // the application continues with the next message
	dropsAtInfo                     // a routine entry says that a message was dropped
	inKafkaContext                  // the entry is about Kafka, and not about another system with similar words
	isConfigNotice                  // the entry mentions settings or errors without reporting one
)

// markings is like wordings, for marks.
var markings = []struct {
	mark            mark
	library         clients.Set
	phrases, atInfo []string
}{
	{mark: ofClient | namesConsumer, library: clients.Java, atInfo: []string{"[Consumer clientId=", "[Consumer instanceId=", "[ShareConsumer clientId="}},
	{mark: ofProducer, phrases: []string{
		"[Producer clientId=", "[AdminClient clientId=", "rdkafka#producer", "kafkajs\",\"message\":\"[Producer]",
		"LoggingProducerListener", "KafkaProducerException", "Exception thrown when sending", "delivery failed", "failed to produce", "failed to deliver",
		"failed to publish", "failed to send message", "Error encountered sending record",
	}},
	{mark: ofClient, library: clients.Librdkafka, phrases: []string{"KafkaError{code=", "thrd:GroupCoordinator"}},
	{mark: ofClient, library: clients.KafkaJS, atInfo: []string{`"logger":"kafkajs"`}},
	{mark: ofClient, library: clients.Aiokafka, atInfo: []string{"aiokafka.consumer", "aiokafka.errors", "aiokafka.conn"}},
	{mark: ofClient, phrases: []string{
		"org.apache.kafka.common.errors", "kafka.coordinator", "kafka.consumer.fetcher", "kafka.errors.Kafka", "kafka.net.connection",
		"kafka server: Request", "kafka: broker not connected", "kafka: error decoding packet", "the kafka reader", "client/metadata", "client/coordinator", "consumer/broker/",
	}},
	{mark: ofClient, library: clients.Sarama, atInfo: []string{"client/coordinator requesting"}},
	{mark: joins, atInfo: []string{
		"Successfully joined group", "from JOINING to RECONCILING", "from JOINING to STABLE", "Joined group ", "joined group ",
		"has joined the group", "joined, balancing group", "joined as leader", "added subscription to",
	}},
	{mark: resumes, atInfo: []string{"Resuming fetching from", "Resuming partitions", "Resumed consumption from"}},
	{mark: listsSettings, library: clients.Java, atInfo: []string{"ConsumerConfig values:"}},
	{mark: statesVersion, library: clients.Java, atInfo: []string{"Kafka version: "}},
	{mark: aboutTLS, phrases: []string{
		"x509: certificate", "tls: failed to verify", "does not look like a TLS handshake", "remote error: tls", "certificate verify failed",
		"SSLHandshakeException", "secure TLS connection was established", "self-signed certificate", "certificate has expired",
		"PKIX path validation", "PKIX path building", "CertificateExpiredException", "SSLException", "SSLPeerUnverifiedException",
		"unable to verify the first certificate", "SSL connection could not be established",
	}},
	{mark: aboutDecoding, phrases: []string{
		"JsonParseException", "JsonMappingException", "MismatchedInputException", "InvalidFormatException", "JsonSyntaxException",
		"SerializationException", "SerializationError", "InvalidProtocolBufferException", "Unknown magic byte", "AvroTypeException",
		"NumberFormatException", "DateTimeParseException", "JSONDecodeError", "UnicodeDecodeError", "protobuf.message.DecodeError",
		"is not valid JSON", "Unexpected token", "unexpected end of JSON input", "invalid character", "cannot unmarshal", "failed to unmarshal",
		"cannot parse invalid wire-format", "JsonReaderException", "failed to deserialize", "cannot deserialize", "could not deserialize",
		"failed to decode", "failed to parse", "JSON::ParserError", "ValidationError",
	}},
	{mark: aboutCall, phrases: []string{
		"connection refused", "connection reset", "connection closed", "connection timed out", "ConnectException", "ConnectionError",
		"ConnectionException", "SocketException", "SocketTimeoutException", "UnknownHostException", "RestClientException", "SQLTransient",
		"SQLRecoverable", "OperationalError", "RemoteDisconnected", "urllib.error.URLError", "ECONNREFUSED", "other side closed",
		"TypeError: fetch failed", "context deadline exceeded", "no route to host", "Service Unavailable", "Too Many Requests", "Gateway Timeout",
		"Read timed out", "Error retrieving Avro", "Connection is not available",
		"Name or service not known", "Temporary failure in name resolution", "getaddrinfo ENOTFOUND", "dial tcp: lookup", "network is unreachable",
		"HttpRequestException", "HttpTimeoutException", "HTTPStatusError", "SchemaRegistryError", "SchemaRegistryException",
		"Error retrieving Protobuf", "Error retrieving JSON", "schema registry request failed", "NotAuthorizedException", "FeignException",
		"requests.exceptions.", "getaddrinfo EAI_AGAIN", "53: no such host", "53: server misbehaving", "connect ETIMEDOUT", "read ECONNRESET",
		"code = Unavailable desc", "code = DeadlineExceeded desc", "code = Unauthenticated desc", "code = PermissionDenied desc",
	}},
	// Confluent's Java deserializers name the ID of the schema that they need.
	{mark: aboutRegistry, phrases: []string{
		"schema registry", "schema for id", "Avro message for id", "Protobuf message for id", "JSON message for id",
	}},
	{mark: endsProcess, phrases: []string{
		"java.lang.OutOfMemoryError", "JavaScript heap out of memory", "Application run failed", "streams client is going to shut down",
	}},
	{mark: skipsMessage, phrases: []string{"Skipping record", "skipping message", "skipping the message", "dead letter topic", "dead letter queue"}},
	{mark: dropsAtInfo, atInfo: dropPhrases()},
	{mark: isConfigNotice, phrases: []string{"were supplied but are not used", "was supplied but isn't a known config", "Configuration property"}},
}

// dropPhrases returns phrases such as "dropping event" and "Message discarded". A plural as in "dropped events: 0" does not match.
func dropPhrases() (all []string) {
	add := func(phrase string) { all = append(all, phrase, strings.ToUpper(phrase[:1])+phrase[1:]) }
	for _, noun := range []string{"event", "message", "record"} {
		for _, verb := range []string{"dropping", "discarding", "skipping"} {
			add(verb + " " + noun)
		}
		for _, verb := range []string{"dropped", "discarded", "skipped"} {
			add(verb + " " + noun + " ")
			add(noun + " " + verb)
		}
	}
	return append(all, "to dead letter", "to dead-letter", "to the dead letter", "to the dead-letter")
}

// meaning is what one phrase says.
type meaning struct {
	// rank is the position of the phrase's wording from the end, or 0 for a mark.
	rank    int
	kind    facts.Kind
	code    int16
	mark    mark
	library clients.Set
}

// foldedPhrases holds all phrases, and exactPhrases those that are logged below WARN.
var foldedPhrases, exactPhrases = new(index[*meaning]), new(index[*meaning])

func indexPhrases() {
	add := func(m meaning, phrases, atInfo []string) {
		for _, phrase := range atInfo {
			exactPhrases.add([]byte(phrase), &m)
		}
		for _, phrase := range phrases {
			foldedPhrases.add(appendFolded(nil, []byte(phrase)), &m)
		}
	}
	for i, w := range wordings {
		m := meaning{rank: len(wordings) - i, kind: w.kind}
		for _, e := range w.errors {
			const distinct = 40 // libraries shorten the texts, and Kafka has changed the end of some
			m.code = e.Code
			add(m, []string{e.Message}, nil)
			withText := m
			withText.mark = inKafkaContext
			add(withText, []string{e.Description[:min(len(e.Description), distinct)]}, nil)
		}
		if len(w.errors) > 1 {
			m.code = 0
		}
		add(m, w.phrases, w.atInfo)
	}
	for _, m := range markings {
		add(meaning{mark: m.mark, library: m.library}, m.phrases, m.atInfo)
	}
}

// deserializerFrame is the meaning of a frame in the deserializer of kafka-python or aiokafka, which do not wrap its exceptions.
var deserializerFrame = &meaning{rank: 1, mark: inKafkaContext, kind: facts.DeserializerFailed}
