package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/config/clientprops"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

const commandConfigKey = "kafka.command-config"

// commandConfig applies a Kafka client's configuration file to the kafka settings that no other source has set. Each
// property is removed once it has been used. Properties are listed by their Java names first, then librdkafka's.
type commandConfig struct {
	*keys
	kafka      *Kafka
	properties map[string]string
	librdkafka bool // the file uses librdkafka's names
	errs       []error
}

func (k *keys) loadCommandConfig(to *Kafka) error {
	if to.CommandConfig == "" {
		return nil
	}
	text, err := textfile.Read(to.CommandConfig, maxFile)
	if err != nil {
		return fmt.Errorf("%s: %w", commandConfigKey, err)
	}
	c := &commandConfig{keys: k, kafka: to}
	if c.properties, err = clientprops.Parse(text); err != nil {
		return fmt.Errorf("%s: %w", to.CommandConfig, err)
	}
	to.PropertyNames, to.PropertiesFile = make(map[string]string), to.CommandConfig
	c.librdkafka = isLibrdkafka(c.properties)
	if c.properties["config.providers"] != "" {
		c.failf("config.providers is not supported: put the values in this file, or in KRAFTSIDE_ environment variables")
	}
	c.apply("bootstrap", "bootstrap.servers", "metadata.broker.list")
	protocol, _ := c.take("security.protocol")
	protocol = strings.ToUpper(protocol)
	if !slices.Contains([]string{"", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
		c.failf("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	c.suggest("sasl.mechanism", "sasl.mechanism")
	if strings.HasSuffix(protocol, "SSL") || to.TLS == (TLS{Enabled: Auto}) { // no other setting has enabled TLS
		c.suggest("tls.enabled", "security.protocol")
	}
	// As in Kafka's clients, the protocol decides which other properties apply.
	if to.TLS.Enabled == On || to.TLS.Enabled == Auto && strings.HasSuffix(protocol, "SSL") {
		if to.TLS.Enabled == Auto { // even if auto was set explicitly
			to.TLS.Enabled, k.origins["kafka.tls.enabled"] = On, c.origin("security.protocol")
		}
		c.tls()
	}
	if c.isSet("sasl.mechanism") && to.SASL.Mechanism != NoSASL ||
		!c.isSet("sasl.mechanism") && strings.HasPrefix(protocol, "SASL_") {
		c.sasl()
	}
	to.IgnoredProperties = ignored(c.properties)
	return errors.Join(c.errs...)
}

func (c *commandConfig) failf(format string, args ...any) {
	c.errs = append(c.errs, fmt.Errorf("%s: %w", c.kafka.CommandConfig, fmt.Errorf(format, args...)))
}

// take removes the named properties, and returns the first value that is not empty, and its name.
func (c *commandConfig) take(names ...string) (value, name string) {
	for _, n := range names {
		if value == "" && c.properties[n] != "" {
			value, name = c.properties[n], n
		}
		delete(c.properties, n)
	}
	return value, name
}

// isSet reports whether any of the given settings under kafka has been set.
func (c *commandConfig) isSet(settings ...string) bool {
	return slices.ContainsFunc(settings, func(s string) bool { return c.origins["kafka."+s].From != "" })
}

// apply sets a setting under kafka to the first of the named properties that has a value.
func (c *commandConfig) apply(setting string, names ...string) {
	value, name := c.take(names...)
	c.set(setting, name, value)
	c.suggest(setting, names...)
}

// set sets a setting under kafka to the value of the named property, unless the value is empty or the setting is set.
func (c *commandConfig) set(setting, name, value string) {
	if value == "" || c.isSet(setting) {
		return
	}
	s := c.byKey["kafka."+setting]
	if s.value.set(split(s.value, value)) != nil {
		c.failf("%s is invalid; expected %s", name, s.value.form()) // the value may be a misplaced secret
	}
	c.origins[s.key], c.kafka.PropertyNames[setting] = c.origin(name), name
}

func (c *commandConfig) origin(property string) Origin {
	return Origin{FromFile, c.kafka.CommandConfig + ": " + property}
}

// inline sets PEM text that takes the place of a file setting, unless that setting is set.
func (c *commandConfig) inline(to *Secret, setting string, names ...string) {
	if value, name := c.take(names...); value != "" && !c.isSet(setting) {
		*to, c.kafka.PropertyNames[setting] = Secret(value), name
	}
}

func (c *commandConfig) tls() {
	t := &c.kafka.TLS
	c.take("ssl.truststore.type", "ssl.keystore.type") // the content identifies the format
	c.dropProbe("ssl.ca.location")
	c.apply("tls.ca-file", "ssl.truststore.location", "ssl.ca.location")
	c.inline(&t.CAText, "tls.ca-file", "ssl.truststore.certificates", "ssl.ca.pem")
	c.apply("tls.ca-password", "ssl.truststore.password")
	if !c.isSet("tls.cert-file", "tls.key-file", "tls.keystore-file") {
		c.suggest("tls.cert-file", "ssl.keystore.certificate.chain", "ssl.certificate.location")
		c.suggest("tls.key-file", "ssl.keystore.key", "ssl.key.location")
		c.apply("tls.keystore-file", "ssl.keystore.location")
		c.apply("tls.cert-file", "ssl.certificate.location")
		c.apply("tls.key-file", "ssl.key.location")
		c.inline(&t.CertText, "tls.cert-file", "ssl.keystore.certificate.chain", "ssl.certificate.pem")
		c.inline(&t.KeyText, "tls.key-file", "ssl.keystore.key", "ssl.key.pem")
	}
	c.apply("tls.keystore-password", "ssl.keystore.password")
	c.apply("tls.key-password", "ssl.key.password")
	const algorithm = "ssl.endpoint.identification.algorithm"
	if value, given := c.properties[algorithm]; given && (value == "" || strings.EqualFold(value, "none")) {
		c.set("tls.skip-name-check", algorithm, "true")
	}
	c.take(algorithm)
}

// jaasPrefix marks the options of the JAAS line among the properties.
const jaasPrefix = "sasl.jaas.config "

func (c *commandConfig) sasl() {
	if line, name := c.take("sasl.jaas.config"); line != "" {
		options, err := clientprops.JAASOptions(line)
		if err != nil {
			c.failf("%s: %w", name, err)
		}
		for key, value := range options {
			c.properties[jaasPrefix+key] = value
		}
	}
	mechanism, name := c.take("sasl.mechanism", "sasl.mechanisms")
	user := []string{jaasPrefix + "username", "sasl.username"}
	hasUser := c.isSet("sasl.username") || c.properties[user[0]] != "" || c.properties[user[1]] != ""
	if mechanism == "" && hasUser && !c.isSet("sasl.mechanism") {
		c.failf("sasl.mechanism is missing, and its default, GSSAPI (Kerberos), does not use a username")
	}
	c.set("sasl.mechanism", cmp.Or(name, "sasl.mechanism"), cmp.Or(mechanism, string(GSSAPI)))
	if c.kafka.SASL.Mechanism == OAuthBearer {
		c.selectIAMToken()
	}
	switch {
	case c.kafka.SASL.Mechanism == GSSAPI:
		c.kerberos()
		return
	case c.kafka.SASL.UsesIAM():
		c.iam()
		return
	}
	password := []string{jaasPrefix + "password", "sasl.password"}
	if c.kafka.SASL.Mechanism == OAuthBearer {
		if c.oauth(); c.kafka.SASL.TokenURL == "" {
			return
		}
		// The names that start with "oauth." belong to Strimzi's callback handler.
		user = []string{"sasl.oauthbearer.client.credentials.client.id", jaasPrefix + "clientId",
			jaasPrefix + "oauth.client.id", "sasl.oauthbearer.client.id"}
		password = []string{"sasl.oauthbearer.client.credentials.client.secret", jaasPrefix + "clientSecret",
			jaasPrefix + "oauth.client.secret", "sasl.oauthbearer.client.secret"}
	}
	c.apply("sasl.username", user...)
	if !c.isSet("sasl.password-file") {
		c.apply("sasl.password", password...)
	}
}

func (c *commandConfig) oauth() {
	handler, _ := c.take("sasl.login.callback.handler.class")
	c.take("sasl.oauthbearer.method")
	if !c.isSet("sasl.token-url") {
		path, name := c.take(jaasPrefix + "oauth.access.token.location")
		c.set("sasl.token-file", name, path)
	}
	endpoint, name := c.take("sasl.oauthbearer.token.endpoint.url", jaasPrefix+"oauth.token.endpoint.uri")
	switch path, isFile := strings.CutPrefix(endpoint, "file:"); {
	case c.isSet("sasl.token-file", "sasl.token-url"):
	case endpoint == "":
		c.rejectHandler(handler)
	case isFile:
		c.set("sasl.token-file", name, strings.TrimPrefix(path, "//"))
	case localAddress.MatchString(endpoint):
		c.set("sasl.token-url", name, "http://"+endpoint)
	default:
		c.set("sasl.token-url", name, endpoint)
	}
	c.suggest("sasl.token-url", "sasl.oauthbearer.token.endpoint.url")
	c.apply("sasl.scope", "sasl.oauthbearer.scope", jaasPrefix+"scope", jaasPrefix+"oauth.scope")
	if c.kafka.SASL.TokenURL != "" {
		c.tokenEndpoint()
	}
	extensions, name := c.take("sasl.oauthbearer.extensions")
	for _, key := range slices.Sorted(maps.Keys(c.properties)) {
		for _, prefix := range []string{"extension_", "oauth.sasl.extension."} {
			if extension, ok := strings.CutPrefix(key, jaasPrefix+prefix); ok {
				value, _ := c.take(key)
				extensions, name = extensions+","+escapeExtension(extension+"="+value), "sasl.jaas.config"
			}
		}
	}
	c.set("sasl.extensions", name, extensions)
}

// localAddress matches a URL on this host that has no scheme. librdkafka assumes HTTP for any host, but that guess
// would send the client secret over the network in plaintext.
var localAddress = regexp.MustCompile(`^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?(/|$)`)

// rejectHandler reports a login callback handler that gets its tokens by itself, which only a JVM can run.
func (c *commandConfig) rejectHandler(class string) {
	const cannotRun = "kraftside cannot run the class in sasl.login.callback.handler.class: "
	switch {
	case class == "", strings.HasPrefix(class, "org.apache.kafka."), strings.HasPrefix(class, "io.strimzi."):
	case strings.HasSuffix(class, ".GcpLoginCallbackHandler"):
		c.failf(cannotRun + "run Google's local auth server, kafka_gcp_credentials_server.py, set " +
			`sasl.oauthbearer.token.endpoint.url to http://localhost:14293, and add the JAAS options ` +
			`clientId="unused" and clientSecret="unused"`)
	default:
		c.failf(cannotRun + "set sasl.oauthbearer.token.endpoint.url to a token endpoint, or to file:PATH for a token " +
			"that another process refreshes")
	}
}

// tokenEndpoint applies the token endpoint's audience and trust store. Kafka's handler reads its ssl options from the
// JAAS line, and Strimzi's handler reads the same options with the prefix "oauth.".
func (c *commandConfig) tokenEndpoint() {
	option := func(name string) []string {
		return []string{jaasPrefix + "ssl.truststore." + name, jaasPrefix + "oauth.ssl.truststore." + name}
	}
	c.take(option("type")...)
	c.dropProbe("https.ca.location")
	use := func(setting string, names ...string) { // suggests no property, because each handler has its own names
		value, name := c.take(names...)
		c.set(setting, name, value)
	}
	use("sasl.audience", jaasPrefix+"oauth.audience")
	use("sasl.token-ca-file", append(option("location"), "https.ca.location")...)
	c.inline(&c.kafka.SASL.TokenCAText, "sasl.token-ca-file", append(option("certificates"), "https.ca.pem")...)
	use("sasl.token-ca-password", option("password")...)
}

// dropProbe removes a librdkafka CA location with the value probe, which selects the system trust store.
func (c *commandConfig) dropProbe(name string) {
	if c.properties[name] == "probe" {
		c.take(name)
	}
}

// propertyName matches the names of Kafka properties. Any other key may be part of a secret, as after a lost backslash.
var propertyName = regexp.MustCompile(`^(acks|retries|debug|[a-z]+(\.[a-z0-9_]+)+( [A-Za-z.]+)?)$`)

// ignored returns the names of the given properties in a form that is safe to print, sorted.
func ignored(properties map[string]string) (names []string) {
	others := 0
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		if propertyName.MatchString(key) && properties[key] != "" {
			names = append(names, key)
		} else if properties[key] != "" || !strings.Contains(key, ".") {
			others++
		}
	}
	if others > 0 {
		names = append(names, humanize.Count(others, "unrecognized line"))
	}
	return names
}

// clientPropertyHint returns the hint for an unknown key that is a Kafka client property, or "" for any other key.
func clientPropertyHint(key string) string {
	key = strings.TrimPrefix(key, "kafka.")
	if key != "security.protocol" && key != "sasl.jaas.config" && !strings.HasPrefix(key, "ssl.") {
		return ""
	}
	return "; this is a Kafka client property: specify your client.properties in " + commandConfigKey +
		", or use kafka.bootstrap, kafka.tls and kafka.sasl"
}
