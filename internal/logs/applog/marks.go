package applog

import "github.com/kraftside/kraftside/internal/protocol/clients"

// mark is something that a phrase says about its entry, other than the kind.
type mark uint32

const (
	ofClient       mark = 1 << iota // the Kafka consumer wrote the entry, or its error
	ofProducer                      // a producer or an admin client did
	namesConsumer                   // a client ID and a group ID follow, in the Java client's format
	namesTask                       // the ID of a Kafka Connect task follows
	joins                           // the consumer has joined its group
	resumes                         // the application has resumed its partitions
	listsSettings                   // the following lines are the Java consumer's settings
	statesVersion                   // the Java client's version follows
	aboutTLS                        // the error is about TLS, on a connection to any system
	aboutDecoding                   // something cannot be parsed
	aboutURL                        // what cannot be parsed is a URL, which is more often a setting than a part of the message
	aboutCall                       // a call to another system has failed
	aboutHTTP                       // the entry names an HTTP request or an HTTP error status
	aboutRegistry                   // the entry names a schema registry, or a schema that comes from one
	endsProcess                     // the error is fatal
	endsConsumer                    // a framework stops the consumer because of the error, and leaves the process running
	sparesConsumer                  // despite endsConsumer, a source task has failed, or the consumer was already stopping
	hasFailed                       // the consumer has stopped after such an error
	skipsMessage                    // the application continues with the next message
	dropsAtInfo                     // a routine entry says that a message was dropped
	inKafkaContext                  // the entry is about Kafka, and not about another system with similar words
	isConfigNotice                  // the entry mentions settings or errors without reporting one
)

// markings is like wordings, for marks. identifies is the client library that the phrases prove to be in use, or 0.
var markings = []struct {
	mark       mark
	identifies clients.Set
	phrases    []phrases
}{
	{mark: ofClient | namesConsumer, identifies: clients.Java, phrases: []phrases{
		belowWarn(javaClient, "[Consumer clientId=", "[Consumer instanceId=", "[ShareConsumer clientId="),
	}},
	{mark: namesTask, phrases: []phrases{belowWarn(kafkaConnect, "WorkerSinkTask{id=", "SourceTask{id=")}},
	{mark: ofProducer, phrases: []phrases{
		from(javaClient, "[Producer clientId=", "[AdminClient clientId="),
		from(librdkafka, "rdkafka#producer", "delivery failed"),
		from(kafkaJS, `kafkajs","message":"[Producer]`, "failed to send message"),
		from(springKafka, "LoggingProducerListener", "KafkaProducerException", "Exception thrown when sending"),
		from(sarama, "failed to produce", "failed to deliver"),
		from(kafkaStreams, "Error encountered sending record"),
	}},
	{mark: ofClient, identifies: clients.Librdkafka, phrases: []phrases{
		from(confluentPython, "KafkaError{code="),
		from(librdkafka, "thrd:GroupCoordinator"),
	}},
	{mark: ofClient, identifies: clients.KafkaJS, phrases: []phrases{belowWarn(kafkaJS, `"logger":"kafkajs"`)}},
	{mark: ofClient, identifies: clients.Aiokafka, phrases: []phrases{
		belowWarn(aiokafka, "aiokafka.consumer", "aiokafka.conn"),
		from(aiokafka, "aiokafka.errors"),
	}},
	{mark: ofClient, identifies: clients.Sarama, phrases: []phrases{belowWarn(sarama, "client/coordinator requesting")}},
	{mark: ofClient, phrases: []phrases{
		from(javaClient, "org.apache.kafka.common.errors"),
		from(kafkaPython, "kafka.coordinator", "kafka.consumer.fetcher", "kafka.errors.Kafka", "kafka.net.connection"),
		from(sarama, "kafka server: Request", "kafka: broker not connected", "kafka: error decoding packet", "client/metadata",
			"client/coordinator", "consumer/broker/"),
		from(kafkaGo, "the kafka reader"),
		from(franzGo, "unable to commit offset for topic partition"),
	}},
	{mark: joins, phrases: []phrases{
		belowWarn(javaClient, "Successfully joined group", "from JOINING to RECONCILING", "from JOINING to STABLE"),
		belowWarn(aiokafka, "Joined group "),
		belowWarn(kafkaGo, "joined group "),
		belowWarn(kafkaJS, "has joined the group"),
		belowWarn(franzGo, "joined, balancing group", "joined as leader"),
		belowWarn(sarama, "added subscription to"),
	}},
	{mark: resumes, phrases: []phrases{
		belowWarn(javaClient, "Resuming partitions"),
		belowWarn(springKafka, "Resumed consumption from"),
		belowWarn(kafkaJS, "Resuming fetching from"),
	}},
	{mark: listsSettings, identifies: clients.Java, phrases: []phrases{belowWarn(javaClient, "ConsumerConfig values:")}},
	{mark: statesVersion, identifies: clients.Java, phrases: []phrases{belowWarn(javaClient, "Kafka version: ")}},
	{mark: aboutTLS, phrases: []phrases{
		from(goLibrary, "x509: certificate", "tls: failed to verify", "does not look like a TLS handshake", "remote error: tls",
			"certificate has expired"),
		from(pythonLibrary, "certificate verify failed", "self-signed certificate"),
		from(jdk, "SSLHandshakeException", "PKIX path validation", "PKIX path building", "CertificateExpiredException", "SSLException",
			"SSLPeerUnverifiedException"),
		from(nodeJS, "secure TLS connection was established", "unable to verify the first certificate"),
		from(dotNET, "SSL connection could not be established"),
	}},
	{mark: aboutDecoding, phrases: []phrases{
		from("Jackson", "JsonParseException", "JsonMappingException", "MismatchedInputException", "InvalidFormatException", "cannot deserialize"),
		from("Gson", "JsonSyntaxException"),
		from("Avro", "AvroTypeException"),
		from("Protocol Buffers", "InvalidProtocolBufferException", "protobuf.message.DecodeError", "cannot parse invalid wire-format"),
		from(javaClient, "SerializationException"),
		from(springKafka, "failed to deserialize"),
		from(confluentPython, "SerializationError"),
		from(confluentSerdes, "Unknown magic byte"),
		from(jdk, "NumberFormatException", "DateTimeParseException"),
		from(pythonLibrary, "JSONDecodeError", "UnicodeDecodeError"),
		from("Pydantic", "ValidationError"),
		from(nodeJS, "is not valid JSON", "Unexpected token"),
		from(goLibrary, "unexpected end of JSON input", "invalid character", "cannot unmarshal"),
		from("Json.NET", "JsonReaderException"),
		from("Ruby", "JSON::ParserError"),
		from("OpenTelemetry Collector", "failed to unmarshal"),
		from("OpenSearch", "failed to decode"),
		from("Elasticsearch", "failed to parse"),
	}},
	{mark: aboutURL, phrases: []phrases{from(nodeJS, "Failed to parse URL from"), from(goLibrary, `invalid character " " in host name`)}},
	{mark: aboutCall, phrases: []phrases{
		// Kafka Connect wraps every error in a ConnectException of its own.
		from(jdk, "connection refused", "connection reset", "connection timed out", "java.net.ConnectException", "SocketException",
			"SocketTimeoutException", "UnknownHostException", "Read timed out", "HttpTimeoutException"),
		from("JDBC", "SQLTransient", "SQLRecoverable", "Connection is not available", "ConnectionException"),
		from("Feign", "FeignException"),
		from(pythonLibrary, "ConnectionError", "RemoteDisconnected", "urllib.error.URLError", "Name or service not known",
			"Temporary failure in name resolution", "Service Unavailable", "Too Many Requests", "Gateway Timeout"),
		from("Requests", "requests.exceptions."),
		from("HTTPX", "HTTPStatusError"),
		from("Psycopg", "OperationalError"),
		from(nodeJS, "ECONNREFUSED", "other side closed", "TypeError: fetch failed", "getaddrinfo ENOTFOUND", "getaddrinfo EAI_AGAIN",
			"connect ETIMEDOUT", "read ECONNRESET"),
		from(kafkaJS, "connection closed"),
		from(goLibrary, "context deadline exceeded", "no route to host", "network is unreachable", "dial tcp: lookup", "53: no such host",
			"53: server misbehaving"),
		from("gRPC", "code = Unavailable desc", "code = DeadlineExceeded desc", "code = Unauthenticated desc", "code = PermissionDenied desc"),
		from(dotNET, "HttpRequestException"),
		from(confluentSerdes, "RestClientException", "Error retrieving Avro", "Error retrieving Protobuf", "Error retrieving JSON",
			"SchemaRegistryError", "SchemaRegistryException", "schema registry request failed"),
		from("Jakarta REST", "NotAuthorizedException"),
	}},
	// Confluent's Java deserializers name the ID of the schema that they need.
	{mark: aboutRegistry, phrases: []phrases{
		from(confluentSerdes, "schema registry", "schema for id", "Avro message for id", "Protobuf message for id", "JSON message for id"),
	}},
	{mark: endsProcess, phrases: []phrases{
		from(jdk, "java.lang.OutOfMemoryError"),
		from(nodeJS, "JavaScript heap out of memory"),
		from("Spring Boot", "Application run failed"),
	}},
	// Each of these entries has the error itself. KafkaJS restarts its consumer after other errors than these.
	{mark: endsConsumer, phrases: []phrases{
		from(kafkaConnect, "Task threw an uncaught and unrecoverable"),
		from(kafkaStreams, "streams client is going to shut down", "sent shutdown request for the entire application"),
		from(springKafka, "Stopping container due to", "no authExceptionRetryInterval set", "No offset and no reset policy",
			"'group.instance.id' has been fenced", "KafkaException: Stopped container"),
		from(kafkaJS, "Crash: KafkaJSNonRetriableError", "Crash: KafkaJSProtocolError"),
		from(aiokafka, "Unexpected error in coordinator routine"),
	}},
	{mark: hasFailed, phrases: []phrases{belowWarn(kafkaStreams, "from PENDING_ERROR to ERROR")}},
	{mark: sparesConsumer, phrases: []phrases{from(kafkaConnect, "unrecoverable exception during shutdown")}},
	{mark: skipsMessage, phrases: []phrases{from(kafkaStreams, "Skipping record")}},
	{mark: isConfigNotice, phrases: []phrases{
		from(javaClient, "was supplied but isn't a known config", "were supplied but are not used"),
		from(librdkafka, "Configuration property"),
	}},
}
