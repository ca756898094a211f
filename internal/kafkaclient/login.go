package kafkaclient

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/textfile"
)

// mechanism returns the configured SASL mechanism, or nil. kgo requests credentials from it for every authentication,
// including re-authentication when a session expires (KIP-368).
func (a *Access) mechanism() sasl.Mechanism {
	if a.security.SASL.UsesIAM() {
		return iamMechanism{a}
	}
	switch a.security.SASL.Mechanism {
	case config.GSSAPI:
		return kerberosMechanism{a}
	case config.Plain:
		return plain.Plain(func(context.Context) (plain.Auth, error) {
			password, err := a.password()
			return plain.Auth{User: a.security.SASL.Username, Pass: password}, err
		})
	case config.ScramSHA256:
		return scram.Sha256(a.scram)
	case config.ScramSHA512:
		return scram.Sha512(a.scram)
	case config.OAuthBearer:
		return oauth.Oauth(a.oauth)
	}
	return nil
}

func (a *Access) oauth(ctx context.Context) (auth oauth.Auth, err error) {
	auth.Extensions = a.extensions()
	if a.security.SASL.TokenURL != "" {
		auth.Token, err = a.fetchToken(ctx)
	} else {
		auth.Token, err = a.token()
	}
	return auth, err
}

func (a *Access) extensions() map[string]string {
	all := make(map[string]string)
	for _, e := range a.security.SASL.Extensions {
		key, value, _ := strings.Cut(e, "=")
		all[key] = value
	}
	return all
}

// checkLogin returns an error if the credential files cannot be read. It sends no requests.
func (a *Access) checkLogin() (err error) {
	switch s := &a.security.SASL; {
	case s.UsesIAM(): // the credential chain may send requests
	case s.Mechanism == config.GSSAPI:
		err = a.checkKerberosFiles()
	case s.Mechanism == config.OAuthBearer && s.TokenURL == "":
		_, err = a.token()
	case s.Mechanism == config.OAuthBearer:
		if _, err = a.password(); err == nil {
			_, err = a.tokenRoots()
		}
	case a.mechanism() != nil:
		_, err = a.password()
	}
	return err
}

func (a *Access) scram(context.Context) (scram.Auth, error) {
	password, err := a.password()
	return scram.Auth{User: a.security.SASL.Username, Pass: password}, err
}

func (a *Access) password() (string, error) {
	s := &a.security.SASL
	if s.Password != "" {
		return string(s.Password), nil
	}
	b, err := readFile(s.PasswordFile)
	if err != nil {
		return "", a.fileError(err, "sasl.password-file")
	}
	// Strip only the trailing newline and blank lines that an editor may add. A password may legitimately begin or end
	// with a space.
	b = linesAtEnd.ReplaceAll(b, nil)
	if len(b) == 0 {
		return "", a.fileError(fmt.Errorf("%s is empty", s.PasswordFile), "sasl.password-file")
	}
	return string(b), nil
}

var linesAtEnd = regexp.MustCompile(`\n\s*$`)

var errNotToken = errors.New("expected a single token without spaces or line breaks")

func (a *Access) token() (string, error) {
	path := a.security.SASL.TokenFile
	b, err := readFile(path)
	if err != nil {
		return "", a.fileError(err, "sasl.token-file")
	}
	b = bytes.TrimSpace(b)
	if len(b) == 0 || bytes.ContainsFunc(b, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", a.fileError(fmt.Errorf("%s: %w", path, errNotToken), "sasl.token-file")
	}
	return string(b), nil
}

// maxFile is the maximum size of a secret file, in bytes. It allows for CA bundles with many certificates.
const maxFile = 1 << 20

func readFile(path string) ([]byte, error) { return textfile.Read(path, maxFile) }
