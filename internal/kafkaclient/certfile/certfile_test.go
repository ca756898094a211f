package certfile

import (
	"bytes"
	"crypto/x509"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// read returns the concatenated content of files in testdata, which keytool and openssl created.
func read(t *testing.T, names ...string) (content []byte) {
	for _, name := range names {
		b, err := os.ReadFile("testdata/" + name)
		require.NoError(t, err)
		content = append(content, b...)
	}
	return content
}

func TestTrusted(t *testing.T) {
	for _, c := range []struct{ file, password string }{
		{"cert.pem", ""}, {"cert.der", ""}, {"trust.jks", ""}, {"trust.jks", "storepass"}, {"trust.p12", "storepass"},
		{"key.jks", "storepass"}, {"key.p12", "storepass"}, {"openssl.p12", "storepass"},
	} {
		certs, err := Trusted(read(t, c.file), c.password)
		require.NoError(t, err, c)
		require.Len(t, certs, 1, c)
		require.Equal(t, read(t, "cert.der"), certs[0].Raw, c)
	}
	for _, c := range []struct{ file, password string }{{"trust.jks", "wrong"}, {"trust.p12", "wrong"}, {"trust.p12", ""}} {
		_, err := Trusted(read(t, c.file), c.password)
		require.ErrorIs(t, err, ErrPassword, c)
	}
	_, err := Trusted(read(t, "key.pem"), "")
	require.EqualError(t, err, "no PEM certificate found")
	_, err = Trusted(read(t, "trust.jks")[:100], "")
	require.ErrorContains(t, err, "read the JKS file")
}

func TestKeyPair(t *testing.T) {
	encrypted := read(t, "encrypted.pem", "cert.pem")
	for name, c := range map[string]struct {
		content    []byte
		store, key string
	}{
		"PEM":                  {read(t, "cert.pem", "key.pem"), "", ""},
		"encrypted PEM":        {encrypted, "", "keypass"},
		"PEM on one line":      {bytes.ReplaceAll(encrypted, []byte("\n"), []byte(" ")), "", "keypass"},
		"PEM without spaces":   {bytes.ReplaceAll(encrypted, []byte("\n"), nil), "", "keypass"},
		"PEM saved on Windows": {slices.Concat([]byte("\ufeff"), bytes.ReplaceAll(encrypted, []byte("\n"), []byte("\r\n"))), "", "keypass"},
		"JKS":                  {read(t, "key.jks"), "storepass", "keypass"},
		"PKCS12 from keytool":  {read(t, "key.p12"), "storepass", ""},
		"PKCS12 from openssl":  {read(t, "openssl.p12"), "storepass", ""},
	} {
		pair, err := KeyPair(c.content, c.store, c.key)
		require.NoError(t, err, name)
		require.Equal(t, [][]byte{read(t, "cert.der")}, pair.Certificate, name)
		if c.store+c.key != "" {
			_, err = KeyPair(c.content, "wrong", "")
			require.ErrorIs(t, err, ErrPassword, name)
		}
	}
	_, err := KeyPair(read(t, "key.jks"), "storepass", "")
	require.ErrorIs(t, err, ErrPassword, "the key has its own password")
	_, err = KeyPair(read(t, "trust.jks"), "storepass", "")
	require.EqualError(t, err, "the JKS file has no private key")
	_, err = KeyPair(read(t, "legacy.pem", "cert.pem"), "", "keypass")
	require.ErrorContains(t, err, "openssl pkcs8")
}

// As in Java, a key is paired with its certificate wherever that is, and only its issuers are sent along with it.
func TestKeyPairAmongOtherCertificates(t *testing.T) {
	for _, file := range []string{"mixed.p12", "mixed.pem"} {
		pair, err := KeyPair(read(t, file), "storepass", "")
		require.NoError(t, err, file)
		var names []string
		for _, der := range pair.Certificate {
			c, err := x509.ParseCertificate(der)
			require.NoError(t, err)
			names = append(names, c.Subject.CommonName)
		}
		require.Equal(t, []string{"leaf", "intermediate", "root"}, names, file)
	}
	_, err := KeyPair(JoinPEM(read(t, "cert.pem"), read(t, "mixed.pem")), "", "")
	require.ErrorContains(t, err, "does not match")
	_, err = KeyPair(read(t, "key.pem"), "", "")
	require.EqualError(t, err, "no certificate found")
	_, err = KeyPair(read(t, "keys.p12"), "storepass", "")
	require.ErrorContains(t, err, "several private keys")
}
