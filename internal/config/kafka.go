package config

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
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
	GSSAPI      Mechanism = "GSSAPI"
	AWSMSKIAM   Mechanism = "AWS_MSK_IAM"
)

// Kafka configures connections to brokers.
type Kafka struct {
	// ProbeListeners allows connections that only check a listener.
	ProbeListeners bool
	// ProbeWrites allows the requests that measure slow and lost writes.
	ProbeWrites bool
	Bootstrap   []string // HOST:PORT
	// CommandConfig is the path of a Kafka client's configuration file. IgnoredProperties lists its unused properties.
	CommandConfig     string
	IgnoredProperties []string
	Security
}

// Security holds the TLS and SASL settings for either brokers or controllers.
type Security struct {
	TLS  TLS
	SASL SASL
	// PropertyNames maps settings, such as tls.ca-file, to the property in PropertiesFile that provides them, or that
	// would provide them if it were added. PropertiesFile is Kafka.CommandConfig.
	PropertyNames  map[string]string
	PropertiesFile string
	// IsFromChart is set if the Helm chart generated the configuration, so that the user knows the settings as chart values.
	IsFromChart bool
}

// IsPlaintext reports whether connections use neither TLS nor SASL, so that Kafka's tools need no client properties.
func (s *Security) IsPlaintext() bool { return s.TLS.Enabled != On && s.SASL.Mechanism == NoSASL }

// TLS configures client TLS. Its files are reread for every connection.
type TLS struct {
	Enabled    Toggle
	CAFile     string // empty means CAText, or the system trust store
	CAPassword Secret
	CertFile   string
	KeyFile    string
	// KeystoreFile holds both the certificate and its key.
	KeystoreFile                  string
	KeystorePassword, KeyPassword Secret
	// CAText, CertText and KeyText hold PEM text from Kafka.CommandConfig, in place of the corresponding file.
	CAText, CertText, KeyText Secret
	ServerName                string // empty means the host being connected to
	SkipNameCheck             bool
}

// HasCertificate reports whether a client certificate is configured.
func (t *TLS) HasCertificate() bool {
	return t.CertFile != "" || t.CertText != "" || t.KeystoreFile != ""
}

// SASL holds client credentials. Its files are reread for every authentication.
type SASL struct {
	Mechanism    Mechanism
	Username     string
	PasswordFile string
	Password     Secret
	TokenFile    string
	// TokenURL is an OAuth token endpoint, for which Username and the password are the client ID and secret.
	TokenURL, Scope string
	Audience        string
	// TokenCAFile holds the CAs that verify TokenURL. TokenCAText is PEM text from Kafka.CommandConfig in its place. If
	// both are empty, the system trust store applies.
	TokenCAFile                  string
	TokenCAText, TokenCAPassword Secret
	Extensions                   []string // KEY=VALUE
	Kerberos                     Kerberos
	AWS                          AWS
}

func (k *Kafka) settings() []setting {
	return slices.Concat([]setting{
		{"bootstrap", words(&k.Bootstrap, "HOST:PORT", "", serverAddress),
			"broker addresses; one reachable broker is enough to discover the rest; also --bootstrap-server"},
		{"command-config", filePath(&k.CommandConfig), "client.properties file of Kafka's tools or librdkafka, " +
			"which provides the kafka settings that are not set otherwise; also --command-config"},
		{"probe-listeners", boolean(&k.ProbeListeners), "check that the advertised listeners respond, and when their " +
			"certificates expire: hourly, and more often during a fault"},
		{"probe-writes", boolean(&k.ProbeWrites), "measure slow and lost writes, with small ListOffsets requests every 5 s"},
	}, k.Security.settings(), k.SASL.AWS.settings())
}

func (s *Security) settings() []setting {
	t, a := &s.TLS, &s.SASL
	return append([]setting{
		{"tls.enabled", choice(&t.Enabled, Auto, On, Off),
			"whether to use TLS; auto enables it if any tls file or name setting is set"},
		{"tls.ca-file", filePath(&t.CAFile),
			"PEM, JKS or PKCS12 file of trusted CA certificates, or a directory of PEM files; " +
				"default: the system trust store"},
		{"tls.ca-password", secret(&t.CAPassword), "password of tls.ca-file, if it is a PKCS12 file"},
		{"tls.cert-file", filePath(&t.CertFile),
			"PEM file of the client certificate and any intermediate certificates (mTLS)"},
		{"tls.key-file", filePath(&t.KeyFile), "PEM file of the certificate's private key"},
		{"tls.keystore-file", filePath(&t.KeystoreFile),
			"JKS, PKCS12 or PEM file of the client certificate and its key, in place of tls.cert-file and tls.key-file"},
		{"tls.keystore-password", secret(&t.KeystorePassword), "password of tls.keystore-file"},
		{"tls.key-password", secret(&t.KeyPassword),
			"password of an encrypted private key; default: the key store's password"},
		{"tls.server-name", text(&t.ServerName, "NAME"),
			"name to verify server certificates against; default: the host being connected to"},
		{"tls.skip-name-check", boolean(&t.SkipNameCheck), "verify the chain of a server certificate but not its " +
			"name, which lets any holder of a certificate from the same CA impersonate the server"},
		{"sasl.mechanism", choice(&a.Mechanism, NoSASL, Plain, ScramSHA256, ScramSHA512, OAuthBearer, GSSAPI, AWSMSKIAM),
			"SASL mechanism; PLAIN, OAUTHBEARER and AWS_MSK_IAM send reusable credentials, so use them only with TLS"},
		{"sasl.username", text(&a.Username, "NAME"), "username for PLAIN and SCRAM, or client ID for sasl.token-url"},
		{"sasl.password-file", filePath(&a.PasswordFile),
			"file that contains the password; a trailing newline is ignored"},
		{"sasl.password", secret(&a.Password),
			"the password; use sasl.password-file instead to rotate it without a restart"},
		{"sasl.token-file", filePath(&a.TokenFile), "file that contains the OAUTHBEARER token"},
		{"sasl.token-url", endpoint(&a.TokenURL),
			"OAuth token endpoint for OAUTHBEARER; the username and password are the client ID and secret"},
		{"sasl.scope", text(&a.Scope, "SCOPE"), "space-separated scopes to request from sasl.token-url"},
		{"sasl.audience", text(&a.Audience, "NAME"), "audience to request from sasl.token-url"},
		{"sasl.token-ca-file", filePath(&a.TokenCAFile),
			"trusted CA certificates for sasl.token-url, in any form of tls.ca-file; default: the system trust store"},
		{"sasl.token-ca-password", secret(&a.TokenCAPassword), "password of sasl.token-ca-file, if it is a PKCS12 file"},
		{"sasl.extensions", extensions(&a.Extensions),
			"SASL extensions for OAUTHBEARER, such as logicalCluster=lkc-123"},
	}, a.Kerberos.settings()...)
}

// decide resolves the TLS toggle if it is Auto. TLS is then enabled if any other TLS setting is present.
func (t *TLS) decide() {
	if t.Enabled == Auto {
		t.Enabled = Off
		if cmp.Or(t.CAFile, t.CertFile, t.KeyFile, t.KeystoreFile, t.ServerName) != "" || t.SkipNameCheck {
			t.Enabled = On
		}
	}
}

// inherit fills in the unset values of s from another Security, where the values are compatible.
func (s *Security) inherit(from *Security) {
	own := s.present()
	if t := &s.TLS; *t == (TLS{Enabled: Auto}) {
		*t = from.TLS
	} else if t.decide(); t.Enabled == On {
		b := &from.TLS
		if t.CAFile == "" {
			t.CAFile, t.CAText, t.CAPassword = b.CAFile, b.CAText, cmp.Or(t.CAPassword, b.CAPassword)
		}
		t.ServerName = cmp.Or(t.ServerName, b.ServerName)
		if !t.HasCertificate() && t.KeyFile == "" {
			t.CertFile, t.CertText, t.KeyFile, t.KeyText = b.CertFile, b.CertText, b.KeyFile, b.KeyText
			t.KeystoreFile, t.KeystorePassword, t.KeyPassword = b.KeystoreFile, b.KeystorePassword, b.KeyPassword
		}
	}
	s.SASL.inherit(&from.SASL)
	s.inheritNames(from, own)
}

func (a *SASL) inherit(from *SASL) {
	if a.Mechanism == Inherit {
		a.Mechanism = from.Mechanism
	}
	switch a.Mechanism {
	case GSSAPI:
		a.Kerberos.inherit(&from.Kerberos)
		return
	case AWSMSKIAM:
		a.AWS = from.AWS
		return
	case OAuthBearer:
		if a.TokenFile == "" && a.TokenURL == "" {
			if from.AWS.SignToken {
				a.AWS = from.AWS
			}
			a.TokenFile, a.TokenURL, a.Scope = from.TokenFile, from.TokenURL, cmp.Or(a.Scope, from.Scope)
			a.Audience = cmp.Or(a.Audience, from.Audience)
			if a.TokenCAFile == "" {
				a.TokenCAFile, a.TokenCAText = from.TokenCAFile, from.TokenCAText
				a.TokenCAPassword = cmp.Or(a.TokenCAPassword, from.TokenCAPassword)
			}
		}
		if a.Extensions == nil {
			a.Extensions = from.Extensions
		}
	}
	usesPassword := a.Mechanism != NoSASL && (a.Mechanism != OAuthBearer || a.TokenURL != "")
	sameKind := (a.Mechanism == OAuthBearer) == (from.Mechanism == OAuthBearer) // a password is not a client secret
	if usesPassword && sameKind && a.Username == "" && !a.hasPassword() {
		a.Username, a.PasswordFile, a.Password = from.Username, from.PasswordFile, from.Password
	}
}

// extensions returns a list setting for SASL extensions (RFC 7628). A value may contain commas, semicolons and spaces,
// so these separate two items only if KEY= follows. As in librdkafka, a backslash escapes a separator.
func extensions(target *[]string) value {
	return &texts{
		target: target, item: "KEY=VALUE", cut: cutExtensions, escape: escapeExtension,
		parse: func(s string) (string, bool) { return s, validExtension.MatchString(s) },
	}
}

var (
	validExtension = regexp.MustCompile(`^[A-Za-z]+=[ -~]+$`)
	// nextExtension matches the last character of an extension, the separators, and the key of the next extension.
	nextExtension    = regexp.MustCompile(`([^\\,;\s])([,;\s]+)([A-Za-z]+=)`)
	escapedSeparator = regexp.MustCompile(`\\([,;\s])`)
)

func cutExtensions(s string) []string {
	s = nextExtension.ReplaceAllString(strings.Trim(s, ",; \t\r\n"), "$1\n$3")
	return trimmed(strings.Split(escapedSeparator.ReplaceAllString(s, "$1"), "\n"))
}

func escapeExtension(s string) string { return nextExtension.ReplaceAllString(s, `$1\$2$3`) }

func (a *SASL) hasPassword() bool { return a.PasswordFile != "" || a.Password != "" }

// validateSecurity validates the TLS and SASL settings. It does not repeat an error that the controllers inherited.
func (c *Config) validateSecurity() error {
	brokers, controllers := &c.Kafka.Security, &c.Controllers
	errs := []error{brokers.validateTLS("kafka"), brokers.validateSASL("kafka")}
	if controllers.TLS != brokers.TLS {
		errs = append(errs, controllers.validateTLS("controllers"))
	}
	if errs[1] == nil || controllers.SASL.Mechanism != brokers.SASL.Mechanism {
		errs = append(errs, controllers.validateSASL("controllers"))
	}
	return errors.Join(errs...)
}

func (s *Security) validateTLS(prefix string) error {
	set := func(key string) string { return s.NameOf(prefix, "tls."+key) }
	switch t := &s.TLS; {
	case t.Enabled == Off && *t != (TLS{Enabled: Off}):
		return fmt.Errorf("%s.tls.enabled is false but other %s.tls settings are set: enable TLS or remove them",
			prefix, prefix)
	case (t.CertFile == "" && t.CertText == "") != (t.KeyFile == "" && t.KeyText == ""):
		return fmt.Errorf("%s and %s must be set together", set("cert-file"), set("key-file"))
	case t.KeystoreFile != "" && (t.CertFile != "" || t.CertText != ""):
		return fmt.Errorf("%s and %s are both set: use only one", set("keystore-file"), set("cert-file"))
	}
	return nil
}

func (s *Security) validateSASL(prefix string) error {
	a := &s.SASL
	set := func(key string) string { return s.NameOf(prefix, "sasl."+key) }
	if a.Mechanism != OAuthBearer && (a.TokenURL != "" || a.Scope != "" || len(a.Extensions) > 0) {
		return fmt.Errorf("%s, %s and %s apply only if %s is %s", set("token-url"), set("scope"), set("extensions"),
			set("mechanism"), OAuthBearer)
	}
	if a.TokenURL == "" && (a.Audience != "" || a.TokenCAFile != "") {
		return fmt.Errorf("%s and %s apply only if %s is set", set("audience"), set("token-ca-file"), set("token-url"))
	}
	if err := a.validateKerberosAndAWS(set); err != nil || a.Mechanism == GSSAPI || a.UsesIAM() {
		return err
	}
	switch a.Mechanism {
	case NoSASL:
		if a.Username != "" || a.hasPassword() || a.TokenFile != "" {
			return fmt.Errorf("credentials are set under %s.sasl but %s is none: specify the mechanism that they are for",
				prefix, set("mechanism"))
		}
	case OAuthBearer:
		switch {
		case a.TokenFile != "" && a.TokenURL != "":
			return fmt.Errorf("%s and %s are both set: use only one", set("token-file"), set("token-url"))
		case a.TokenURL != "":
			return s.validatePassword(set)
		case a.TokenFile == "":
			return fmt.Errorf("%s is %s but neither %s nor %s is set: specify where the token comes from",
				set("mechanism"), a.Mechanism, set("token-file"), set("token-url"))
		}
		if a.Username != "" || a.hasPassword() {
			return fmt.Errorf("%s is %s, which authenticates with a token: remove the username and password",
				set("mechanism"), a.Mechanism)
		}
	default:
		return s.validatePassword(set)
	}
	return nil
}

// validatePassword validates the settings for mechanisms that use a username and password.
func (s *Security) validatePassword(set func(string) string) error {
	switch a := &s.SASL; {
	case a.Username == "":
		return fmt.Errorf("%s is %s but %s is not set", set("mechanism"), a.Mechanism, set("username"))
	case !a.hasPassword() && s.IsProperty("sasl.password"):
		return fmt.Errorf("%s is %s but %s is not set", set("mechanism"), a.Mechanism, set("password"))
	case !a.hasPassword():
		return fmt.Errorf("%s is %s but no password is set: set %s or the environment variable %s",
			set("mechanism"), a.Mechanism, set("password-file"), set("password"))
	case a.PasswordFile != "" && a.Password != "":
		return fmt.Errorf("%s and the environment variable %s are both set: use only one",
			set("password-file"), set("password"))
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
	return variablePrefix + strings.ToUpper(strings.ReplaceAll(strings.ReplaceAll(key, ".", "_"), "-", "_"))
}
