// Package certfile decodes certificates and private keys from the formats that Kafka clients use: PEM, JKS and PKCS12.
// It recognizes the format by the content, because file names and ssl.keystore.type are often wrong, which Java
// tolerates.
package certfile

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// These are the formats that Format returns.
const (
	PEM    = "PEM"
	JKS    = "JKS"
	PKCS12 = "PKCS12"
)

// ErrPassword is wrapped by the errors for a wrong or missing password.
var ErrPassword = errors.New("the password is wrong or missing")

// Format returns the format of a file's content. Anything that is not a Java key store counts as PEM.
func Format(content []byte) string {
	switch {
	case bytes.HasPrefix(content, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return JKS
	case len(content) > 1 && content[0] == 0x30 && content[1] >= 0x80: // an ASN.1 sequence with a long length
		return PKCS12
	}
	return PEM
}

// Trusted returns the certificates in a CA bundle or trust store, of which there is at least one. As in Java, a JKS
// file needs no password, and the certificate of a private key is trusted too.
func Trusted(content []byte, password string) (certs []*x509.Certificate, err error) {
	switch Format(content) {
	case JKS:
		certs, err = trustedInJKS(content, password)
	case PKCS12:
		certs, err = trustedInPKCS12(content, password)
	default:
		for _, block := range pemBlocks(content) {
			if c, err := x509.ParseCertificate(block.Bytes); err == nil {
				certs = append(certs, c)
			}
		}
	}
	if err == nil && len(certs) == 0 {
		err = fmt.Errorf("no %s certificate found", Format(content))
	}
	return certs, err
}

func trustedInJKS(content []byte, password string) (certs []*x509.Certificate, err error) {
	store, err := openJKS(content, password)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		entry, _ := store.GetTrustedCertificateEntry(alias) // empty for a private key
		if chain, _ := store.GetPrivateKeyEntryCertificateChain(alias); len(chain) > 0 {
			entry.Certificate = chain[0]
		}
		// A JVM's cacerts file may hold old certificates that Go rejects.
		if c, err := x509.ParseCertificate(entry.Certificate.Content); err == nil {
			certs = append(certs, c)
		}
	}
	return certs, nil
}

// openJKS reads a JKS file. Its password protects only the integrity of the file, so an empty password skips that
// check.
func openJKS(content []byte, password string) (keystore.KeyStore, error) {
	store := keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases())
	err := store.Load(bytes.NewReader(content), latin1(password))
	switch {
	case err == nil:
	case !strings.Contains(err.Error(), "invalid digest"): // the library has no error values
		return store, fmt.Errorf("read the JKS file: %w", err)
	case password != "":
		return store, fmt.Errorf("read the JKS file: %w", ErrPassword)
	}
	return store, nil
}

// latin1 converts a password to the form that the JKS library expects, with one byte per character.
func latin1(password string) (b []byte) {
	for _, r := range password {
		b = append(b, byte(r))
	}
	return b
}

func trustedInPKCS12(content []byte, password string) ([]*x509.Certificate, error) {
	certs, err := pkcs12.DecodeTrustStore(content, password)
	if err == nil {
		return certs, nil
	}
	if _, leaf, others, keyErr := pkcs12.DecodeChain(content, password); keyErr == nil {
		return append(others, leaf), nil
	}
	if c, derErr := x509.ParseCertificate(content); derErr == nil { // a single DER certificate starts the same way
		return []*x509.Certificate{c}, nil
	}
	return nil, pkcs12Error(err)
}

func pkcs12Error(err error) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		err = ErrPassword
	}
	return fmt.Errorf("read the PKCS12 file: %w", err)
}

// KeyPair returns the first private key in a key store or in PEM text, together with its certificate chain. An empty
// keyPassword means that the key has the store's password.
func KeyPair(content []byte, storePassword, keyPassword string) (*tls.Certificate, error) {
	if keyPassword == "" {
		keyPassword = storePassword
	}
	var blocks []*pem.Block
	var err error
	switch Format(content) {
	case JKS:
		blocks, err = keyInJKS(content, storePassword, keyPassword)
	case PKCS12:
		blocks, err = keyInPKCS12(content, storePassword)
	default:
		blocks, err = decrypted(pemBlocks(content), keyPassword)
	}
	if err != nil {
		return nil, err
	}
	var certs []*pem.Block
	var keys []byte
	for _, block := range blocks {
		if block.Type == certificateBlock {
			certs = append(certs, block)
		} else {
			keys = append(keys, pem.EncodeToMemory(block)...)
		}
	}
	return pairUp(certs, keys)
}

// pairUp finds the certificate that belongs to the first key in keyPEM, and builds its chain from the other
// certificates. A key store lists its certificates in any order, and may also hold unrelated trusted certificates.
func pairUp(certs []*pem.Block, keyPEM []byte) (*tls.Certificate, error) {
	var pair tls.Certificate
	var others []*x509.Certificate
	var firstErr error
	for _, block := range certs {
		if pair.Certificate == nil {
			var err error
			if pair, err = tls.X509KeyPair(pem.EncodeToMemory(block), keyPEM); err == nil {
				continue
			}
			firstErr = cmp.Or(firstErr, err)
		}
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			others = append(others, c)
		}
	}
	if pair.Certificate == nil {
		return nil, cmp.Or(firstErr, errors.New("no certificate found"))
	}
	leaf, err := x509.ParseCertificate(pair.Certificate[0]) // GODEBUG can leave pair.Leaf unset
	if err != nil {
		return nil, err
	}
	chain := []*x509.Certificate{leaf}
	for i := 0; i < len(chain); i++ {
		for _, c := range others { // a cross-signed CA has several certificates
			if strings.EqualFold(c.Subject.String(), chain[i].Issuer.String()) && !slices.ContainsFunc(chain, c.Equal) {
				chain, pair.Certificate = append(chain, c), append(pair.Certificate, c.Raw)
			}
		}
	}
	return &pair, nil
}

// JoinPEM returns the certificates in certPEM followed by the keys in keyPEM, as input for KeyPair. Either argument may
// hold both kinds of block, as when the certificate and the key are in one file.
func JoinPEM(certPEM, keyPEM []byte) (joined []byte) {
	for _, block := range pemBlocks(certPEM) {
		if block.Type == certificateBlock {
			joined = append(joined, pem.EncodeToMemory(block)...)
		}
	}
	for _, block := range pemBlocks(keyPEM) {
		if block.Type != certificateBlock {
			joined = append(joined, pem.EncodeToMemory(block)...)
		}
	}
	return joined
}

const (
	certificateBlock = "CERTIFICATE"
	keyBlock         = "PRIVATE KEY"
)

func keyInJKS(content []byte, storePassword, keyPassword string) ([]*pem.Block, error) {
	store, err := openJKS(content, storePassword)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, latin1(keyPassword))
		if err != nil {
			return nil, fmt.Errorf("decrypt the key in the JKS file: %w", ErrPassword)
		}
		blocks := []*pem.Block{{Type: keyBlock, Bytes: entry.PrivateKey}}
		for _, c := range entry.CertificateChain {
			blocks = append(blocks, &pem.Block{Type: certificateBlock, Bytes: c.Content})
		}
		return blocks, nil
	}
	return nil, errors.New("the JKS file has no private key")
}

func keyInPKCS12(content []byte, password string) ([]*pem.Block, error) {
	key, first, others, err := pkcs12.DecodeChain(content, password)
	if err != nil && strings.Contains(err.Error(), "exactly one key bag") { // the library has no error value
		return nil, errors.New("the PKCS12 file has several private keys; copy one to a new file with " +
			"keytool -importkeystore -srcalias")
	} else if err != nil {
		return nil, pkcs12Error(err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	blocks := []*pem.Block{{Type: keyBlock, Bytes: der}, {Type: certificateBlock, Bytes: first.Raw}}
	for _, c := range others {
		blocks = append(blocks, &pem.Block{Type: certificateBlock, Bytes: c.Raw})
	}
	return blocks, err
}

// decrypted replaces the encrypted private keys among the blocks with their plaintext.
func decrypted(blocks []*pem.Block, password string) ([]*pem.Block, error) {
	for i, block := range blocks {
		switch {
		case strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, errors.New("the key uses OpenSSL's legacy encryption; convert it with openssl pkcs8 -topk8")
		case block.Type != "ENCRYPTED PRIVATE KEY":
			continue
		}
		key, _, err := pkcs8.ParsePrivateKey(block.Bytes, []byte(password))
		if password == "" || err != nil && strings.Contains(err.Error(), "incorrect password") {
			return nil, fmt.Errorf("decrypt the PEM key: %w", ErrPassword)
		} else if err != nil {
			return nil, fmt.Errorf("decrypt the PEM key: %w; convert it with openssl pkcs8 -topk8 -v2 aes256", err)
		}
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return nil, err
		}
		blocks[i] = &pem.Block{Type: keyBlock, Bytes: der}
	}
	return blocks, nil
}

var pemBoundary = regexp.MustCompile(`\s*(-----(?:BEGIN|END) [A-Z0-9 ]+-----)\s*`)

// pemBlocks decodes PEM text. Like Kafka, it accepts text without line breaks, which is what the continuation lines of
// a properties file leave.
func pemBlocks(content []byte) (blocks []*pem.Block) {
	content = pemBoundary.ReplaceAll(textfile.Decode(content), []byte("\n$1\n"))
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	return blocks
}
