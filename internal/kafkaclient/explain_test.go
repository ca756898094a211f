package kafkaclient

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/internal/config"
)

func TestAdviceNamesClientProperties(t *testing.T) {
	const (
		ssl   = "security.protocol=SSL\n"
		scram = "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=M required username=u password=p;"
	)
	unknownCA, notTLS := &handshakeError{x509.UnknownAuthorityError{}}, &handshakeError{tls.RecordHeaderError{}}
	needsTLS := &protocolError{isTLS: true}
	badCertificate := &net.OpError{Op: "remote error", Err: errors.New("tls: bad certificate")}
	for _, c := range []struct {
		properties, flag     string
		err                  error
		brokers, controllers string
	}{
		{ssl, "", unknownCA, "set ssl.truststore.location in FILE to", "set controllers.tls.ca-file to"},
		{ssl + "ssl.ca.pem=x", "", unknownCA, "set ssl.ca.pem in FILE to", "set ssl.ca.pem in FILE to"},
		{ssl + "metadata.broker.list=b:1", "", unknownCA, "set ssl.ca.location in FILE to", "controllers.tls.ca-file"},
		{ssl + "ssl.ca.location=x", "--controllers.tls.ca-file=y", unknownCA, "ssl.ca.location in FILE", "controllers.tls.ca-file"},
		{ssl + "ssl.ca.location=x", "--kafka.tls.ca-file=y", unknownCA, "set kafka.tls.ca-file to", "controllers.tls.ca-file"},
		{ssl, "", badCertificate, "set ssl.keystore.location in FILE", "set controllers.tls.cert-file and"},
		{ssl + "ssl.keystore.location=k", "", badCertificate, "ssl.keystore.location in FILE", "ssl.keystore.location in FILE"},
		{ssl, "", notTLS, "set security.protocol in FILE to PLAINTEXT", "set controllers.tls.enabled to false"},
		{scram, "", notTLS, "set security.protocol in FILE to SASL_PLAINTEXT", "set controllers.tls.enabled to false"},
		{"", "--kafka.tls.ca-file=y", notTLS, "set kafka.tls.enabled to false", "set controllers.tls.enabled to false"},
		{"", "", needsTLS, "set security.protocol in FILE to SSL,", "set controllers.tls.enabled to true,"},
		{scram, "", kerr.IllegalSaslState, "set security.protocol in FILE to SSL", "set controllers.sasl.mechanism to none"},
		{scram, "", kerr.UnsupportedSaslMechanism, "set sasl.mechanism in FILE to", "set controllers.sasl.mechanism to"},
		{scram, "", kerr.SaslAuthenticationFailed, "the JAAS option password in FILE", "the JAAS option password in FILE"},
		{"security.protocol=SASL_SSL", "", &kerberosError{}, "set the JAAS option keyTab in FILE", "keytab-file"},
	} {
		path := newFiles(t).write("client.properties", []byte(c.properties))
		flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
		loader := config.NewLoader(flags)
		require.NoError(t, flags.Parse(append(strings.Fields(c.flag), "--bootstrap-server=b:1", "--command-config", path)))
		loaded, err := loader.Load(nil)
		require.NoError(t, err)
		advice := func(prefix string, s config.Security) string {
			return strings.ReplaceAll(New(prefix, s, "").Advice(c.err), path, "FILE")
		}
		require.Contains(t, advice("kafka", loaded.Kafka.Security), c.brokers, c.properties)
		require.Contains(t, advice("controllers", loaded.Controllers), c.controllers, c.properties)
	}
}
