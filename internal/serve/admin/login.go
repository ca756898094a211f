package admin

import "github.com/kraftside/kraftside/internal/serve/admin/internal/authn"

// These are the supported SASL mechanisms.
const (
	Plain       = "PLAIN"
	ScramSHA256 = "SCRAM-SHA-256"
	ScramSHA512 = "SCRAM-SHA-512"
	OAuthBearer = "OAUTHBEARER"
)

// Login configures client authentication. With no mechanisms and no client CA, authentication is disabled and every
// client may see everything. Files are reloaded when they change.
type Login struct {
	// Mechanisms lists the enabled SASL mechanisms. SCRAM uses the credentials stored in the cluster metadata.
	Mechanisms []string
	// UsersFile holds the users for PLAIN, one NAME:PASSWORD per line.
	UsersFile string
	Tokens    Tokens
	TLS       TLSFiles
}

// TLSFiles names PEM files. Cert and Key must be set together, and ClientCA requires both. With ClientCA, clients must
// present a certificate, which also determines their principal unless SASL is enabled.
type TLSFiles struct{ Cert, Key, ClientCA string }

// Tokens configures OAUTHBEARER token validation (BrokerJwtValidator). A token must be signed by one of the keys, be
// unexpired, and have the expected issuer and audience.
type Tokens struct {
	// Keys is the path or URL of a JSON Web Key Set (JWKS). A URL is fetched again when its keys are an hour old or a
	// token names an unknown key, at most once per minute.
	Keys string
	// If set, Issuer must equal the iss claim, and Audience must be in the aud claim.
	Issuer, Audience string
	// Claim is the claim that holds the user name. The default is sub.
	Claim string
}

func (l *Login) config() authn.Config {
	return authn.Config{
		Mechanisms: l.Mechanisms, UsersFile: l.UsersFile,
		Tokens: authn.TokenConfig(l.Tokens), TLS: authn.TLSFiles(l.TLS),
	}
}

// precedesLogin reports whether the API with the given key is available to clients that have not authenticated yet.
func precedesLogin(key int16) bool {
	return key == apiVersionsKey || key == saslHandshakeKey || key == saslAuthenticateKey
}
