package kafkaclient

import (
	"crypto/tls"
	"crypto/x509"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/kraftside/kraftside/internal/config"
)

func TestServerVerification(t *testing.T) {
	ca, other := newAuthority(t), newAuthority(t)
	onlyCN := func(c *x509.Certificate) { c.Subject.CommonName, c.DNSNames, c.IPAddresses = "*.example", nil, nil }
	for name, c := range map[string]struct {
		signer *authority
		change func(*x509.Certificate)
		client config.TLS
		want   string
	}{
		"common name":       {ca, onlyCN, config.TLS{ServerName: "b1.example"}, ""},
		"other common name": {ca, onlyCN, config.TLS{ServerName: "b1.elsewhere"}, "does not match the host name"},
		"common name beside a DNS name": {
			ca, func(c *x509.Certificate) { c.Subject.CommonName = "b1" }, config.TLS{ServerName: "b1"}, "does not match",
		},
		"common name for an IP address": {
			ca, func(c *x509.Certificate) { onlyCN(c); c.Subject.CommonName = "127.0.0.1" }, config.TLS{}, "does not match",
		},
		"no name check":              {ca, onlyCN, config.TLS{SkipNameCheck: true}, ""},
		"the chain is still checked": {other, nil, config.TLS{SkipNameCheck: true}, "unknown CA"},
		"a client's certificate": {
			ca, func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} },
			config.TLS{SkipNameCheck: true}, "not valid for this purpose",
		},
	} {
		t.Run(name, func(t *testing.T) {
			certificate, _, _ := c.signer.sign(c.change)
			cluster := start(t, kfake.TLS(&tls.Config{Certificates: []tls.Certificate{certificate}}))
			c.client.Enabled, c.client.CAText = config.On, config.Secret(ca.pem())
			a := New("kafka", config.Security{TLS: c.client}, "v1")
			_, err := ask(t, a, cluster.ListenAddrs())
			require.Equal(t, c.want != "", err != nil, "%v", err)
			require.Contains(t, a.Advice(err), c.want)
		})
	}
}

func TestCommonNameUnderNameConstraints(t *testing.T) {
	ca := newAuthority(t)
	ca.cert.PermittedDNSDomains = []string{"team-a.example"}
	certificate, _, _ := ca.sign(func(c *x509.Certificate) { c.Subject.CommonName, c.DNSNames = "kafka-1", nil })
	err := New("kafka", config.Security{}, "").verify([]*x509.Certificate{certificate.Leaf}, ca.pool(), "kafka-1")
	require.ErrorAs(t, err, new(x509.HostnameError))
}

func TestKeyPairHasEachCertificateOnce(t *testing.T) {
	ca, f := newAuthority(t), newFiles(t)
	leaf, cert, key := ca.sign(nil)
	chain := slices.Concat(cert, ca.pem())
	both := f.write("both.pem", slices.Concat(chain, key))
	for name, c := range map[string]config.TLS{
		"one file":            {CertFile: both, KeyFile: both},
		"chain in a key file": {CertFile: f.write("chain.pem", chain), KeyFile: both},
		"key store":           {KeystoreFile: both},
	} {
		pair, err := New("kafka", config.Security{TLS: c}, "").keyPair()
		require.NoError(t, err, name)
		require.Equal(t, [][]byte{leaf.Certificate[0], ca.cert.Raw}, pair.Certificate, name)
	}
}

func TestCheckFilesNamesWhatTheUserSet(t *testing.T) {
	const dir = "certfile/testdata/"
	s := config.Security{TLS: config.TLS{Enabled: config.On, CAFile: dir + "trust.p12"}}
	require.Equal(t, []string{"kafka.tls.ca-file and KRAFTSIDE_KAFKA_TLS_CA_PASSWORD: " + dir +
		"trust.p12: read the PKCS12 file: the password is wrong or missing"}, New("kafka", s, "").CheckFiles())
	s.TLS.CAPassword, s.PropertyNames = "storepass", map[string]string{"tls.ca-file": "ssl.truststore.location"}
	s.PropertiesFile = "client.properties"
	require.Equal(t, []string{"ssl.truststore.location in client.properties: read as a PKCS12 trust store"},
		New("kafka", s, "").CheckFiles())
}
