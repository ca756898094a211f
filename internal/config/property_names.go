package config

import (
	"cmp"
	"slices"
	"strings"
)

// NameOf returns the name under which the user knows a setting in the section with the given prefix.
func (s *Security) NameOf(prefix, setting string) string {
	if name := s.PropertyNames[setting]; name != "" {
		if option, ok := strings.CutPrefix(name, jaasPrefix); ok {
			name = "the JAAS option " + option
		}
		return name + " in " + s.PropertiesFile
	}
	if strings.HasSuffix(setting, "password") { // passwords have no flag or YAML key
		return variable(prefix + "." + setting)
	}
	if s.IsFromChart {
		return "the chart value config." + prefix + "." + setting
	}
	return prefix + "." + setting
}

// IsProperty reports whether the user configures a setting, such as tls.ca-file, in Kafka.CommandConfig.
func (s *Security) IsProperty(setting string) bool { return s.PropertyNames[setting] != "" }

// nameOf returns the name under which the user knows the setting with the given fully qualified key.
func (c *Config) nameOf(key string) string {
	switch section, setting, _ := strings.Cut(key, "."); section {
	case "kafka":
		return c.Kafka.NameOf(section, setting)
	case "controllers":
		return c.Controllers.NameOf(section, setting)
	}
	return key
}

// librdkafkaProperties lists common properties that Java clients do not have.
var librdkafkaProperties = []string{
	"metadata.broker.list", "sasl.mechanisms", "sasl.username", "sasl.password", "sasl.oauthbearer.method",
	"sasl.kerberos.keytab", "sasl.kerberos.principal", "ssl.ca.location", "ssl.ca.pem", "ssl.certificate.location",
	"ssl.certificate.pem", "ssl.key.location", "ssl.key.pem",
}

func isLibrdkafka(properties map[string]string) bool {
	return slices.ContainsFunc(librdkafkaProperties, func(name string) bool { return properties[name] != "" })
}

// suggest records the property that would provide a setting, so that advice to add it names that property. The first
// name is Java's and the last is librdkafka's. It does nothing if the setting is set or already has a name.
func (c *commandConfig) suggest(setting string, names ...string) {
	if c.isSet(setting) || c.kafka.IsProperty(setting) {
		return
	}
	if strings.HasPrefix(setting, "sasl.") && c.isSet("sasl.mechanism") && !c.kafka.IsProperty("sasl.mechanism") {
		return // the user configures SASL with settings
	}
	c.kafka.PropertyNames[setting] = names[0]
	if c.librdkafka {
		c.kafka.PropertyNames[setting] = names[len(names)-1]
	}
}

// present returns the settings of s that have a value, including those that inline PEM text provides.
func (s *Security) present() (settings []string) {
	inline := map[string]Secret{
		"tls.ca-file": s.TLS.CAText, "tls.cert-file": s.TLS.CertText, "tls.key-file": s.TLS.KeyText,
		"sasl.token-ca-file": s.SASL.TokenCAText,
	}
	for _, one := range s.settings() {
		if cmp.Or(shown(one.value), inline[one.key].String()) != "" {
			settings = append(settings, one.key)
		}
	}
	return settings
}

// inheritNames copies the property names of the settings that s has inherited. own lists the settings that s had
// before. The mechanism keeps its name, because changing the property would also change it for the brokers.
func (s *Security) inheritNames(from *Security, own []string) {
	for _, setting := range s.present() {
		if !from.IsProperty(setting) || slices.Contains(own, setting) || setting == "sasl.mechanism" {
			continue
		}
		if s.PropertyNames == nil {
			s.PropertyNames, s.PropertiesFile = make(map[string]string), from.PropertiesFile
		}
		s.PropertyNames[setting] = from.PropertyNames[setting]
	}
}
