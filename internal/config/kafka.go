package config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// Toggle is a boolean setting that can also be derived from other settings.
type Toggle string

// These are the values of a Toggle. Load resolves Auto to On or Off.
const (
	Auto Toggle = "auto"
	On   Toggle = "true"
	Off  Toggle = "false"
)

// Mechanism is a SASL mechanism.
type Mechanism string

// These are the valid values of Mechanism. Load replaces Inherit with the inherited mechanism.
const (
	Inherit     Mechanism = "" // controllers only: use the broker mechanism
	NoSASL      Mechanism = "none"
	Plain       Mechanism = "PLAIN"
	ScramSHA256 Mechanism = "SCRAM-SHA-256"
	ScramSHA512 Mechanism = "SCRAM-SHA-512"
	OAuthBearer Mechanism = "OAUTHBEARER"
)

// Kafka configures connections to brokers.
type Kafka struct {
	Bootstrap []string // HOST:PORT
	Security
}

// Security holds the TLS and SASL settings for either brokers or controllers.
type Security struct {
	TLS  TLS
	SASL SASL
}

// TLS configures client TLS. Its PEM files are reread for every connection.
type TLS struct {
	Enabled    Toggle
	CAFile     string // empty means the system trust store
	CertFile   string
	KeyFile    string
	ServerName string // empty means the host being connected to
}

// SASL holds client credentials. Its files are reread for every authentication.
type SASL struct {
	Mechanism    Mechanism
	Username     string
	PasswordFile string
	Password     Secret
	TokenFile    string
}

func (k *Kafka) settings() []setting {
	return append([]setting{
		{"bootstrap", words(&k.Bootstrap, "HOST:PORT", "", serverAddress),
			"broker addresses; one reachable broker is enough to discover the rest"},
	}, k.Security.settings()...)
}

func (s *Security) settings() []setting {
	t, a := &s.TLS, &s.SASL
	return []setting{
		{"tls.enabled", choice(&t.Enabled, Auto, On, Off),
			"whether to use TLS; auto enables it if any other tls setting is set"},
		{"tls.ca-file", filePath(&t.CAFile), "PEM file of trusted CA certificates; default: the system trust store"},
		{"tls.cert-file", filePath(&t.CertFile),
			"PEM file of the client certificate and any intermediate certificates (mTLS)"},
		{"tls.key-file", filePath(&t.KeyFile), "PEM file of the certificate's unencrypted private key"},
		{"tls.server-name", text(&t.ServerName, "NAME"),
			"name to verify server certificates against; default: the host being connected to"},
		{"sasl.mechanism", choice(&a.Mechanism, NoSASL, Plain, ScramSHA256, ScramSHA512, OAuthBearer),
			"SASL mechanism; PLAIN and OAUTHBEARER send the secret to the server, so use them only with TLS"},
		{"sasl.username", text(&a.Username, "NAME"), "username for PLAIN and SCRAM"},
		{"sasl.password-file", filePath(&a.PasswordFile),
			"file that contains the password; a trailing newline is ignored"},
		{"sasl.password", secret(&a.Password),
			"the password; use sasl.password-file instead to rotate it without a restart"},
		{"sasl.token-file", filePath(&a.TokenFile), "file that contains the OAUTHBEARER token"},
	}
}

// decide resolves the TLS toggle if it is Auto. TLS is then enabled if any other TLS setting is present.
func (t *TLS) decide() {
	if t.Enabled == Auto {
		t.Enabled = Off
		if cmp.Or(t.CAFile, t.CertFile, t.KeyFile, t.ServerName) != "" {
			t.Enabled = On
		}
	}
}

// inherit fills in the unset values of s from another Security, where the values are compatible.
func (s *Security) inherit(from *Security) {
	if t := &s.TLS; *t == (TLS{Enabled: Auto}) {
		*t = from.TLS
	} else if t.decide(); t.Enabled == On {
		t.CAFile = cmp.Or(t.CAFile, from.TLS.CAFile)
		t.ServerName = cmp.Or(t.ServerName, from.TLS.ServerName)
		if t.CertFile == "" && t.KeyFile == "" {
			t.CertFile, t.KeyFile = from.TLS.CertFile, from.TLS.KeyFile
		}
	}
	s.SASL.inherit(&from.SASL)
}

func (a *SASL) inherit(from *SASL) {
	if a.Mechanism == Inherit {
		a.Mechanism = from.Mechanism
	}
	switch {
	case a.Mechanism == OAuthBearer:
		a.TokenFile = cmp.Or(a.TokenFile, from.TokenFile)
	case a.Mechanism != NoSASL && a.Username == "" && !a.hasPassword():
		a.Username, a.PasswordFile, a.Password = from.Username, from.PasswordFile, from.Password
	}
}

func (a *SASL) hasPassword() bool { return a.PasswordFile != "" || a.Password != "" }

func (s *Security) validate(prefix string) error {
	return errors.Join(s.TLS.validate(prefix+".tls"), s.SASL.validate(prefix+".sasl"))
}

func (t *TLS) validate(prefix string) error {
	switch {
	case t.Enabled == Off && *t != (TLS{Enabled: Off}):
		return fmt.Errorf("%s.enabled is false but other %s settings are set: enable TLS or remove them", prefix,
			prefix)
	case (t.CertFile == "") != (t.KeyFile == ""):
		return fmt.Errorf("%s.cert-file and %s.key-file must be set together", prefix, prefix)
	}
	return nil
}

func (a *SASL) validate(prefix string) error {
	set := func(key string) string { return prefix + "." + key }
	switch a.Mechanism {
	case NoSASL:
		if a.Username != "" || a.hasPassword() || a.TokenFile != "" {
			return fmt.Errorf("credentials are set under %s but %s is none: specify the mechanism that they are for",
				prefix, set("mechanism"))
		}
	case OAuthBearer:
		if a.TokenFile == "" {
			return fmt.Errorf("%s is %s but %s is not set: specify the file that contains the token", set("mechanism"),
				a.Mechanism, set("token-file"))
		}
		if a.Username != "" || a.hasPassword() {
			return fmt.Errorf("%s is %s, which authenticates with a token: remove the username and password",
				set("mechanism"), a.Mechanism)
		}
	default:
		return a.validatePassword(set)
	}
	return nil
}

// validatePassword validates the settings for mechanisms that use a username and password.
func (a *SASL) validatePassword(set func(string) string) error {
	switch {
	case a.Username == "":
		return fmt.Errorf("%s is %s but %s is not set", set("mechanism"), a.Mechanism, set("username"))
	case !a.hasPassword():
		return fmt.Errorf("%s is %s but no password is set: set %s or the environment variable %s",
			set("mechanism"), a.Mechanism, set("password-file"), variable(set("password")))
	case a.PasswordFile != "" && a.Password != "":
		return fmt.Errorf("%s and the environment variable %s are both set: use only one",
			set("password-file"), variable(set("password")))
	case a.TokenFile != "":
		return fmt.Errorf("%s is %s, which does not use a token: remove %s", set("mechanism"), a.Mechanism,
			set("token-file"))
	}
	return nil
}

// Secret is a plaintext secret that is redacted when printed.
type Secret string

const redacted = "[redacted]"

// String returns a redacted placeholder, or "" if s is empty. Convert s to a string to get the secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return redacted
}

// GoString redacts the secret, like String.
func (s Secret) GoString() string { return s.String() }

// MarshalText redacts the secret, like String.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// variable returns the name of the environment variable for a key.
func variable(key string) string {
	return variablePrefix + strings.ToUpper(strings.NewReplacer(".", "_", "-", "_").Replace(key))
}
