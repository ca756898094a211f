// Package authn authenticates the clients of the Admin API endpoint with SASL or TLS client certificates.
package authn

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/reload"
)

// These are the supported SASL mechanisms.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
)

// Config configures an Authenticator. admin.Login documents the fields.
type Config struct {
	Mechanisms []string
	UsersFile  string
	Tokens     TokenConfig
	TLS        TLSFiles
}

// TLSFiles names the PEM files of the server certificate, its key and the client CA.
type TLSFiles struct{ Cert, Key, ClientCA string }

// Authenticator holds the SASL and TLS state needed to authenticate connections. It is safe for concurrent use.
type Authenticator struct {
	mechanisms []string
	users      *reload.File[map[string]digest] // nil unless PLAIN is enabled
	tokens     *tokens                         // nil unless OAUTHBEARER is enabled
	keyPair    *reload.File[*tls.Certificate]  // nil without TLS
	clientCA   *reload.File[*x509.CertPool]    // nil unless client certificates are required
}

var (
	errTLSFiles  = errors.New("the TLS certificate and key must be set together, and a client CA requires both")
	errMechanism = errors.New("unsupported SASL mechanism")
)

// New returns an Authenticator. If a file named in the configuration is unusable, the error identifies it.
func New(c Config) (a *Authenticator, err error) {
	a = &Authenticator{mechanisms: c.Mechanisms}
	for _, m := range c.Mechanisms {
		if m != Plain && m != ScramSHA256 && m != ScramSHA512 && m != OAuthBearer {
			return nil, fmt.Errorf("%w: %q", errMechanism, m)
		}
	}
	if slices.Contains(c.Mechanisms, Plain) {
		if a.users, err = reload.Open(parseUsers, c.UsersFile); err != nil {
			return nil, err
		}
	}
	if slices.Contains(c.Mechanisms, OAuthBearer) {
		if a.tokens, err = newTokens(c.Tokens); err != nil {
			return nil, err
		}
	}
	return a, a.openTLS(c.TLS)
}

func (a *Authenticator) openTLS(f TLSFiles) (err error) {
	if (f.Cert == "") != (f.Key == "") || f.Cert == "" && f.ClientCA != "" {
		return errTLSFiles
	}
	if f.Cert != "" {
		a.keyPair, err = reload.Open(reload.KeyPair, f.Cert, f.Key)
	}
	if err == nil && f.ClientCA != "" {
		a.clientCA, err = reload.Open(reload.Pool, f.ClientCA)
	}
	return err
}

// Mechanisms returns the enabled SASL mechanisms. The caller must not modify the result.
func (a *Authenticator) Mechanisms() []string { return a.mechanisms }

// Required reports whether clients must authenticate.
func (a *Authenticator) Required() bool { return len(a.mechanisms) > 0 || a.clientCA != nil }

// TLSConfig returns the server's TLS configuration, or nil if there is no certificate. Each connection uses the
// latest version of the files.
func (a *Authenticator) TLSConfig() *tls.Config {
	if a.keyPair == nil {
		return nil
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			c := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*a.keyPair.Get()}}
			if a.clientCA != nil {
				c.ClientAuth, c.ClientCAs = tls.RequireAndVerifyClientCert, a.clientCA.Get()
			}
			return c, nil
		},
	}
}

// digest is a password hash. Digests are compared in constant time, so timing reveals nothing about the password.
type digest [sha256.Size]byte

var errUsers = errors.New("expected NAME:PASSWORD on each line")

// parseUsers parses one NAME:PASSWORD per line. A password may contain colons, but a name may not.
func parseUsers(contents ...[]byte) (map[string]digest, error) {
	users := map[string]digest{}
	lines := bufio.NewScanner(bytes.NewReader(contents[0]))
	lines.Buffer(nil, len(contents[0])+1)
	for n := 1; lines.Scan(); n++ {
		name, password, ok := strings.Cut(lines.Text(), ":")
		switch {
		case strings.TrimSpace(lines.Text()) == "":
		case !ok || name == "" || password == "":
			return nil, fmt.Errorf("line %d: %w", n, errUsers)
		default:
			users[name] = sha256.Sum256([]byte(password))
		}
	}
	return users, lines.Err()
}

// checkPassword reports whether password is correct for the named user.
func (a *Authenticator) checkPassword(name, password string) bool {
	// An unknown user takes as long as a wrong password, so timing does not reveal which users exist.
	want, known := a.users.Get()[name]
	have := digest(sha256.Sum256([]byte(password)))
	return subtle.ConstantTimeCompare(want[:], have[:]) == 1 && known
}

// exchange is the server side of a SASL exchange, in which the client sends the first message. name is the user name,
// and is empty until authentication succeeds.
type exchange interface {
	next(message []byte) (answer []byte, name string, err error)
}

// errCredentials is the error for invalid credentials. It deliberately does not say what was wrong with them.
var errCredentials = errors.New("invalid credentials")

// newExchange starts a SASL exchange. It returns false if the mechanism is not enabled.
func (a *Authenticator) newExchange(
	mechanism string, credentials *image.ScramImage, now func() time.Time,
) (exchange, bool) {
	if !slices.Contains(a.mechanisms, mechanism) {
		return nil, false
	}
	switch mechanism {
	case Plain:
		return plainExchange{a.checkPassword}, true
	case OAuthBearer:
		return &bearerExchange{
			check: func(token string) (string, time.Time, error) { return a.tokens.check(token, now()) },
		}, true
	}
	return newScramExchange(mechanism, credentials), true
}

// plainExchange is the PLAIN exchange: one message with an authorization ID, a user name and a password, separated by
// NUL bytes (PlainSaslServer).
type plainExchange struct {
	checkPassword func(name, password string) bool
}

func (p plainExchange) next(message []byte) ([]byte, string, error) {
	// As in Kafka, the authorization ID must be empty or equal to the user name.
	parts := strings.Split(string(message), "\x00")
	if len(parts) != 3 || parts[1] == "" || parts[2] == "" || parts[0] != "" && parts[0] != parts[1] ||
		!p.checkPassword(parts[1], parts[2]) {
		return nil, "", errCredentials
	}
	return nil, parts[1], nil
}
