package applog

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

func TestFailedDependencies(t *testing.T) {
	const (
		java = "ERROR Consumer exception\norg.apache.kafka.common.errors.RecordDeserializationException: Error deserializing VALUE for " +
			"partition orders-1 at offset 90\nCaused by: org.apache.kafka.common.errors.SerializationException: "
		python    = `ERROR cannot consume orders [1] at offset 90: ValueDeserializationError: KafkaError{code=_VALUE_DESERIALIZATION,val=-159,str="`
		handler   = "ERROR handle message topic=orders partition=1 offset=90 err="
		errorPage = "invalid character '<' looking for beginning of value"
	)
	for entry, want := range map[string]string{
		java + "Error deserializing Protobuf message for id 7\nCaused by: javax.net.ssl.SSLHandshakeException: validity check failed": "dependencyFailed schemaRegistry",
		java + "Error retrieving Avro value schema for id 7":                                                                          "dependencyFailed schemaRegistry",
		java + "x\nCaused by: java.security.cert.CertificateExpiredException: NotAfter":                                               "dependencyFailed ",
		java + "Error deserializing Avro message for id 7\nCaused by: java.io.EOFException":                                           "deserializerFailed ",
		java + "Unknown magic byte!":                                                                                      "deserializerFailed ",
		python + `Unauthorized (HTTP status code 401, SR code 401)"}`:                                                     "dependencyFailed schemaRegistry",
		python + `[SSL: CERTIFICATE_VERIFY_FAILED] certificate has expired"}`:                                             "dependencyFailed ",
		python + `Unexpected magic byte 123. This message was not produced with a Confluent Schema Registry serializer"}`: "deserializerFailed ",
		handler + "status 502: " + errorPage:                                                                              "dependencyFailed httpService",
		handler + "403 Forbidden: " + errorPage:                                                                           "dependencyFailed httpService",
		handler + `Post "https://tax.internal/v1/quote": ` + errorPage:                                                    "dependencyFailed httpService",
		java + "x\nCaused by: org.apache.kafka.common.errors.AuthorizationException: Denied; error code: 40301":           "dependencyFailed httpService",
		java + "x\nCaused by: io.apicurio.rest.client.auth.exception.NotAuthorizedException":                              "dependencyFailed ",
		handler + "failed to deserialize: schema registry request failed error code: 40403":                               "dependencyFailed schemaRegistry",
		handler + "failed to deserialize: lookup registry on 10.96.0.10:53: no such host":                                 "dependencyFailed ",
		handler + "failed to decode: dial tcp 10.0.0.4:8081: i/o timeout":                                                 "dependencyFailed ",
		handler + "failed to decode: Error: getaddrinfo EAI_AGAIN registry":                                               "dependencyFailed ",
		handler + "failed to decode: rpc error: code = Unavailable desc = no children":                                    "dependencyFailed ",
		handler + "requests.exceptions.JSONDecodeError: Expecting value: line 1 column 1":                                 "dependencyFailed ",
		handler + `cannot unmarshal {"path":"/cart","status":503}`:                                                        "undecodable ",
		handler + errorPage: "undecodable ",
		handler + `cannot unmarshal {"link":"https://example.com","total":502}`: "undecodable ",
		handler + `cannot unmarshal {"status":"new","total":404}`:               "undecodable ",
	} {
		e := firstEvent(t, entry)
		assert.Equal(t, want, fmt.Sprint(string(e.Kind), " ", string(e.Dependency)), entry)
		assert.Equal(t, int64(90), e.Offset, entry)
	}
}

func TestStatusInJSONLogs(t *testing.T) {
	for line, want := range map[string]mark{
		`{"level":"error","status":503,"msg":"cannot decode the response"}`:           aboutHTTP,
		`{"http.response.status_code": "401"}`:                                        aboutHTTP,
		`{"level":"error","msg":"cannot decode","value":"{\"id\":7,\"status\":503}"}`: 0,
	} {
		assert.Equal(t, want, httpMarks([]byte(line), logentry.AppendFolded(nil, []byte(line))), line)
	}
}
